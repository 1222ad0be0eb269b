using System.Diagnostics.Metrics;

namespace ActorBroker.Tests.Observability;

/// <summary>Listens to the meter of one node, as an application would.</summary>
internal sealed class MeterReading : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly List<Instrument> _instruments = [];
    private readonly Dictionary<string, long> _values = [];

    /// <param name="node">The node id, unique in the process.</param>
    public MeterReading(int node)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == BrokerNode.MeterName
                && instrument.Meter.Tags!.Any(tag => tag is ("actorbroker.node.id", int id) && id == node))
            {
                _instruments.Add(instrument);
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
            _values[string.Join(' ', [instrument.Name["actorbroker.".Length..], .. tags.ToArray().Select(tag => $"{tag.Value}")])] = value);
        _listener.Start();
    }

    public IReadOnlyList<Instrument> Instruments => _instruments;

    /// <summary>The current measurements, by instrument and tags: <c>produce.records orders</c>.</summary>
    public IReadOnlyDictionary<string, long> Read()
    {
        _values.Clear();
        _listener.RecordObservableInstruments();
        return _values.ToDictionary();
    }

    public void Dispose() => _listener.Dispose();
}

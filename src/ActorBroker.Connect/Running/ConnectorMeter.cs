using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>The statuses of one worker's connectors, as metrics.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class ConnectorMeter : IDisposable
{
    private readonly Meter _meter = new(ConnectWorker.MeterName);
    private readonly ConcurrentDictionary<string, ConnectorStatus> _statuses = [];

    public ConnectorMeter()
    {
        Gauge("lag", "What the source has beyond what is stored, in the connector's own unit.", status => status.Lag?.Amount);
        Gauge("stuck", "1 while it fails, or is stalled.", status => status.State is ConnectorState.Failing or ConnectorState.Stalled ? 1 : 0);
        Gauge("alarm", "1 while its source needs attention, such as a replication slot that retains too much WAL.", status => status.Lag?.Alarm is null ? 0 : 1);
        _meter.CreateObservableCounter("actorbroker.connector.records", () => Each(status => status.Records), "{record}", "Records delivered since the connector started on this worker.");
        _meter.CreateObservableCounter("actorbroker.connector.dead_letters", () => Each(status => status.DeadLetters), "{record}", "Records rejected since the connector started on this worker.");
    }

    public void Show(string connector, ConnectorStatus status) => _statuses[connector] = status;

    /// <summary>Unless a newer revision is shown by now.</summary>
    public void Forget(string connector, ConnectorStatus status) => _statuses.TryRemove(KeyValuePair.Create(connector, status));

    public void Dispose() => _meter.Dispose();

    private void Gauge(string name, string description, Func<ConnectorStatus, long?> read) =>
        _meter.CreateObservableGauge($"actorbroker.connector.{name}", () => Each(read), description: description);

    private IEnumerable<Measurement<long>> Each(Func<ConnectorStatus, long?> read) =>
        from each in _statuses
        let value = read(each.Value)
        where value is not null
        select new Measurement<long>(value.Value, new KeyValuePair<string, object?>("connector", each.Key));
}

using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

/// <summary>A source that reads its state by declared entries, where a custom one gets the texts.</summary>
internal abstract class BuiltInSource : SourceConnector
{
    public sealed override IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
        ReadAsync(new StateView(positions), ct);

    public sealed override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
        MeasureAsync(new StateView(positions), ct);

    protected abstract IAsyncEnumerable<SourceBatch> ReadAsync(StateView state, CancellationToken ct);

    protected abstract Task<ConnectorLag?> MeasureAsync(StateView state, CancellationToken ct);
}

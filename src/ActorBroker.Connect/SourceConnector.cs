using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

/// <summary>Brings records into topics, each exactly once.</summary>
public abstract class SourceConnector : Connector
{
    /// <summary>Gives what comes after the positions, until it is cancelled. When the next batch is asked for, the one before is in the log for good.</summary>
    /// <remarks>It counts as running from its first batch on: give an empty one as soon as the source is found in order.</remarks>
    /// <param name="positions">As all batches so far have left them; empty at first.</param>
    public abstract IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct);

    /// <summary>Asks the source how much it has beyond the positions. Called every few seconds, also while the connector is paused or failing.</summary>
    /// <returns>Null: it cannot say.</returns>
    public abstract Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct);

    /// <summary>The connector is deleted: takes away what it has set up at the source, which it does after its first batch only. May be called more than once.</summary>
    public virtual Task RemoveAsync(CancellationToken ct) => Task.CompletedTask;
}

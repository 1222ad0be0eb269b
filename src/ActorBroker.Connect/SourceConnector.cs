using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect;

/// <summary>Produces records from an external system to topics, exactly once.</summary>
public abstract class SourceConnector : Connector
{
    /// <summary>Encodes the source's typed records; null if it has none.</summary>
    internal virtual SchemaEncoding? Schemas => null;

    /// <summary>Whether the source itself deletes the rows that leave the filter or their route. Its other records are events.</summary>
    internal virtual bool DeletesMovedRows => false;

    /// <summary>Whether the source copies tables, and has <see cref="KnownLosses"/> among its offsets.</summary>
    internal bool StoresLosses => DeletesMovedRows;

    /// <summary>The topic of a source whose records are all rows with a key, although they are no change events.</summary>
    internal virtual string? KeyedTopic => null;

    /// <summary>Whether the source's offsets include its <see cref="SourceResources"/>.</summary>
    internal virtual bool CreatesResources => false;

    /// <summary>Reads the offsets from before a reset, as long as they are still stored. The string argument is the ID of that set of
    /// offsets (its lineage); each reset starts a set with a new ID. Null outside a worker.</summary>
    internal Func<string, CancellationToken, Task<StoredState>>? ReadOffsetsOf { get; set; }

    /// <summary>Names the internal topic that the source may create for state that is too large for its offsets. The topic outlasts a
    /// reset. Null outside a worker.</summary>
    internal string? StateTopic { get; set; }

    /// <summary>Reads from the given source offsets until cancelled. A batch is committed before the next is requested.</summary>
    /// <remarks>The connector counts as running from its first batch, so emit an empty one once the source is validated.</remarks>
    /// <param name="positions">The committed source offsets; empty on the first run.</param>
    public abstract IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct);

    /// <summary>Measures the lag. Called every few seconds, even while the connector is paused or failing.</summary>
    /// <returns>Null if the lag is unknown.</returns>
    public abstract Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct);

    /// <summary>Cleans up at the source when the connector is deleted; may be called repeatedly. Create anything that needs this cleanup
    /// only after the first batch, because the method is not called for a connector that has stored no offset.</summary>
    public virtual Task RemoveAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Called with each measurement while the source is paused or failing, because the evidence of a loss can vanish.</summary>
    /// <exception cref="LostChangesException">The server cannot continue from the offsets.</exception>
    internal virtual Task CheckPositionAsync(StateView state, CancellationToken ct) => Task.CompletedTask;

    /// <summary>The tables that the stored offsets show the source to have captured.</summary>
    internal virtual IEnumerable<string> TablesIn(StateView state) => [];

    /// <summary>Whether one of those tables is an outbox, whose records are events.</summary>
    internal virtual bool IsOutbox(string table) => false;

    /// <summary>Edits the offsets so that the next run publishes all rows of one of those tables again, if it takes snapshots.</summary>
    internal virtual void ScheduleSnapshot(StateEditor state, string table)
    {
    }

    /// <summary>Whether a row's latest record may lack values that only its earlier records have, which compaction would remove.</summary>
    internal virtual Task<bool> MayHaveOmittedValuesAsync(StateView state, string table, CancellationToken ct) => Task.FromResult(false);

    /// <summary>Cleans up with the stored offsets at hand, which record what the connector created.</summary>
    internal virtual Task RemoveAsync(StateView state, CancellationToken ct) => RemoveAsync(ct);
}

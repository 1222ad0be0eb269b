using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Stores;

/// <summary>A compare-and-set of the position that a store keeps for a partition.</summary>
/// <param name="Expected">Null if none is stored yet.</param>
internal readonly record struct PositionUpdate(TopicPartition Partition, string? Expected, string Next)
{
    public ConnectorException Conflict() =>
        new($"the stored position of {Partition} changed during a write: the server has restarted, or another run has taken over");
}

/// <summary>The change at this index can never be written.</summary>
internal sealed record Refusal(int Index, string Reason)
{
    /// <summary>Another row has its value in a unique index.</summary>
    public bool IsDuplicate { get; init; }
}

/// <summary>One connection to a store that keeps a value for each key.</summary>
internal interface IKeyedStore : IKeyProbe, IAsyncDisposable
{
    /// <summary>Whether values that are not JSON objects are stored, instead of becoming dead letters.</summary>
    bool TakesOpaqueValues { get; }

    /// <inheritdoc cref="SinkConnector.Address"/>
    string Address { get; }

    /// <inheritdoc cref="SinkConnector.Modes"/>
    TopicModes Modes { get; }

    /// <summary>Connects unless it is connected, and checks the server's settings.</summary>
    Task OpenAsync(CancellationToken ct);

    /// <summary>Returns a text that stays the same as long as the target has what was written to it.</summary>
    /// <param name="known">The previous result; null if the target has not been written.</param>
    /// <exception cref="ConnectorException">The target was replaced, or cannot have this name.</exception>
    Task<string> PrepareAsync(string target, string? known, CancellationToken ct);

    Task<string?> ReadPositionAsync(TopicPartition partition, CancellationToken ct);

    /// <param name="partition">If not null, the rows of other partitions do not count.</param>
    Task<bool> HasRowsAsync(string target, TopicPartition? partition, CancellationToken ct);

    /// <summary>Changes of the same row must have the same key.</summary>
    /// <exception cref="FormatException">The store cannot hold the change.</exception>
    LastKey KeyOf(StoreChange change);

    /// <summary>Applies upserts and deletes in order, and stores the position with them.</summary>
    /// <param name="needsWholeRows">Whether to refuse an update whose unchanged fields are not stored.</param>
    /// <returns>Null on success. Otherwise the position is unchanged.</returns>
    Task<Refusal?> WriteAsync(ArraySegment<StoreChange> changes, PositionUpdate position, bool needsWholeRows, CancellationToken ct);

    /// <summary>Writes the rows that have waited for an equal key or a unique value to become free.</summary>
    /// <param name="isCheck">True for the regular check, by which waits age.</param>
    /// <returns>Null unless some still wait.</returns>
    Task<RowWait?> WriteWaitingAsync(string target, bool isCheck, CancellationToken ct) => Task.FromResult<RowWait?>(null);

    /// <summary>Deletes the target's rows that came from the partition, as long as the position is the expected one.</summary>
    Task TruncateAsync(string target, PositionUpdate position, CancellationToken ct);

    /// <summary>Creates a reader on the same connection.</summary>
    IStoreReader CreateReader();
}

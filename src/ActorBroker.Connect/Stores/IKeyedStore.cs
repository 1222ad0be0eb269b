using ActorBroker.Messages;

namespace ActorBroker.Connect.Stores;

/// <summary>A change of one key in a target, which is a key prefix or a collection.</summary>
/// <param name="Content">The decoded record.</param>
internal sealed record StoreChange(string Target, RowChange Row, DecodedRecord Content)
{
    /// <summary>The value is not a row, and is stored as it is.</summary>
    public bool IsOpaque { get; init; }

    public long Offset => Row.Record.Offset.Value;

    /// <summary>Whether a stored field is, or was flattened from, one that the update omits as unchanged.</summary>
    public bool Keeps(string field) =>
        !Row.Fields.ContainsKey(field) && Row.Unchanged.Any(name => $"{field}_".StartsWith($"{name}_", StringComparison.Ordinal));
}

/// <summary>A compare-and-set of the position that a store keeps for a partition.</summary>
/// <param name="Expected">Null if none is stored yet.</param>
internal readonly record struct PositionUpdate(TopicPartition Partition, string? Expected, string Next)
{
    public ConnectorException Conflict() =>
        new($"the stored position of {Partition} changed during a write: the server has restarted, or another run has taken over");
}

/// <summary>The change at this index can never be written.</summary>
internal sealed record Refusal(int Index, string Reason);

/// <summary>A stored row in the form in which it is compared.</summary>
/// <param name="Fields">Equal values have the same text.</param>
internal sealed record StoredRow(string Key, IEnumerable<KeyValuePair<string, string?>> Fields)
{
    /// <summary>The partition that the row came from, if the store knows it.</summary>
    public string? Origin { get; init; }

    public DateTimeOffset? Expiry { get; init; }
}

/// <summary>One connection to a store that keeps a value for each key.</summary>
internal interface IKeyedStore : IAsyncDisposable
{
    /// <summary>Whether values that are not JSON objects are stored, instead of becoming dead letters.</summary>
    bool TakesOpaqueValues { get; }

    /// <inheritdoc cref="SinkConnector.Address"/>
    string Address { get; }

    /// <summary>Connects unless it is connected, and checks the server's settings.</summary>
    Task OpenAsync(CancellationToken ct);

    /// <summary>Names a target for the operator.</summary>
    string Describe(string target);

    /// <summary>Returns a text that stays the same as long as the target has what was written to it.</summary>
    /// <param name="known">The previous result; null if the target has not been written.</param>
    /// <exception cref="ConnectorException">The target was replaced, or cannot have this name.</exception>
    Task<string> PrepareAsync(string target, string? known, CancellationToken ct);

    Task<string?> ReadPositionAsync(TopicPartition partition, CancellationToken ct);

    /// <summary>Applies upserts and deletes in order, and stores the position with them.</summary>
    /// <param name="needsWholeRows">Whether to refuse an update whose unchanged fields are not stored.</param>
    /// <returns>Null on success. Otherwise the position is unchanged.</returns>
    Task<Refusal?> WriteAsync(ArraySegment<StoreChange> changes, PositionUpdate position, bool needsWholeRows, CancellationToken ct);

    /// <summary>Deletes the target's rows that came from the partition, as long as the position is the expected one.</summary>
    Task TruncateAsync(string target, PositionUpdate position, CancellationToken ct);

    /// <summary>Reads all rows of a target. A row may be returned twice.</summary>
    IAsyncEnumerable<StoredRow> ScanAsync(string target, CancellationToken ct);

    /// <summary>What <see cref="ScanAsync"/> would return for the change, without writing it.</summary>
    /// <exception cref="FormatException">The store cannot hold it.</exception>
    StoredRow Convert(StoreChange change);
}

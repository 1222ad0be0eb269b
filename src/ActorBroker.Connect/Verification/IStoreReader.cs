namespace ActorBroker.Connect.Verification;

/// <summary>A stored row in the form in which it is compared.</summary>
/// <param name="Fields">Equal values have the same text.</param>
internal sealed record StoredRow(string Key, IEnumerable<KeyValuePair<string, string?>> Fields)
{
    /// <summary>The partition that the row came from, if the store knows it.</summary>
    public string? Origin { get; init; }

    public DateTimeOffset? Expiry { get; init; }
}

/// <summary>Reads what a sink has written to a store of keyed values, and says what the manual promises instead.</summary>
/// <remarks>It must not call the sink's conversions, because their mistakes would then look right.</remarks>
internal interface IStoreReader
{
    /// <summary>Whether the store has values that are not JSON objects.</summary>
    bool HasOpaqueValues => false;

    /// <summary>The name that a target has in the store.</summary>
    string NameOf(string target) => target;

    /// <summary>Names a target for the operator.</summary>
    string Describe(string name);

    /// <summary>Connects.</summary>
    /// <returns>The partitions that the store knows the connector to have written, also before a reset.</returns>
    Task<IEnumerable<string>> OpenAsync(CancellationToken ct);

    /// <summary>Reads all rows of a target. A row may be returned twice.</summary>
    IAsyncEnumerable<StoredRow> ScanAsync(string name, CancellationToken ct);

    /// <summary>What <see cref="ScanAsync"/> should return for the change.</summary>
    /// <exception cref="FormatException">The store cannot hold it.</exception>
    StoredRow Expect(StoreChange change);
}

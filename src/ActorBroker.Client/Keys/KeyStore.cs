using System.Runtime.CompilerServices;

namespace ActorBroker.Client;

/// <summary>Reads a topic with <c>key.index=true</c> by key, and appends to its keys conditionally. Reads are linearizable, and see only
/// committed records. Concurrent calls share requests.</summary>
/// <remarks>Thread-safe. Calls follow leader changes, and retry until the client's request timeout. They fail with
/// <see cref="BrokerException"/>, whose error is <see cref="SessionError.InvalidConfig"/> if the topic has no key index.</remarks>
public sealed class KeyStore
{
    /// <summary>The expected version of an unconditional append.</summary>
    public const long AnyVersion = -1;

    /// <summary>The header in which consumers find a record's version, as decimal text.</summary>
    public const string VersionHeader = KeyNames.Version;

    private readonly KeyRouter _router;
    private readonly KeyEraser _eraser;
    private readonly BrokerAdmin _admin;

    internal KeyStore(BrokerAdmin admin, string topic) =>
        (Topic, _admin, _router, _eraser) = (topic, admin, new KeyRouter(admin, topic), new KeyEraser(admin, topic));

    public string Topic { get; }

    internal KeyEraser Eraser => _eraser;

    /// <summary>The key's latest record, which may be a tombstone; null if it has none, or that record has been deleted.</summary>
    public async Task<KeyRecord?> GetAsync(ReadOnlyMemory<byte> key, CancellationToken ct = default) =>
        (await GetLatestAsync(key, ct).ConfigureAwait(false)).Records is [var latest] ? latest : null;

    /// <summary>The key's version together with its latest record, if that still exists.</summary>
    public Task<KeyPage> GetLatestAsync(ReadOnlyMemory<byte> key, CancellationToken ct = default) =>
        _router.ReadAsync(new KeyQuery(key, KeyQuery.Latest, 1)).WaitAsync(ct);

    /// <summary>The number of records that were ever appended to the key, including those that have been deleted.</summary>
    public async Task<long> GetVersionAsync(ReadOnlyMemory<byte> key, CancellationToken ct = default) =>
        (await _router.ReadAsync(new KeyQuery(key, KeyQuery.Latest, 0)).WaitAsync(ct).ConfigureAwait(false)).Version;

    /// <summary>Reads one page of the key's history. It is empty only if it is the last one.</summary>
    /// <param name="maxRecords">A page may have fewer records, and still be followed by another.</param>
    public async Task<KeyPage> ReadAsync(
        ReadOnlyMemory<byte> key, long fromVersion = 1, int maxRecords = 1000, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(fromVersion);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxRecords);
        while (true)
        {
            var page = await _router.ReadAsync(new KeyQuery(key, Math.Max(fromVersion, 1), maxRecords)).WaitAsync(ct).ConfigureAwait(false);
            if (page is not { Records.Count: 0, NextVersion: { } next })
            {
                return page;
            }

            fromVersion = next;
        }
    }

    /// <summary>Reads the key's records, oldest first, at least up to the version that it had when the enumeration began.</summary>
    public async IAsyncEnumerable<KeyRecord> HistoryAsync(
        ReadOnlyMemory<byte> key, long fromVersion = 1, [EnumeratorCancellation] CancellationToken ct = default)
    {
        long? last = null;
        for (long? from = fromVersion; from is { } next && !(next > last);)
        {
            var page = await ReadAsync(key, next, ct: ct).ConfigureAwait(false);
            (from, last) = (page.NextVersion, last ?? page.Version);
            foreach (var record in page.Records)
            {
                yield return record;
            }
        }
    }

    /// <summary>Appends records to a key atomically, and completes when they are committed. Calls are applied in their order.</summary>
    /// <param name="expectedVersion">The version that the key must have: 0 for a new key, or <see cref="AnyVersion"/>.</param>
    /// <param name="records">They and the key must not change until the task completes.</param>
    /// <param name="ct">Ends the wait. The records may still be written.</param>
    /// <exception cref="VersionConflictException">The key has another version. Nothing was written.</exception>
    /// <exception cref="ProduceException">The broker has refused the records. Nothing was written.</exception>
    /// <exception cref="BrokerException">Any other kind leaves the outcome unknown.</exception>
    public Task<KeyAppendResult> AppendAsync(
        ReadOnlyMemory<byte> key, long expectedVersion, IReadOnlyList<KeyValue> records, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(records);
        ArgumentOutOfRangeException.ThrowIfZero(records.Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(expectedVersion, AnyVersion);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(expectedVersion, long.MaxValue - records.Count);
        if (records.Any(record => record.Headers?.Any(header => header.Name == KeyNames.ExpectedVersion) == true))
        {
            throw new ArgumentException($"Pass the condition as {nameof(expectedVersion)}, and not as a header.", nameof(records));
        }

        ct.ThrowIfCancellationRequested();
        return _router.AppendAsync(new KeyAppend(key, expectedVersion, records)).WaitAsync(ct);
    }

    /// <summary>Erases a key's records for good, and completes when reads by key no longer return them. Offsets and the key's version
    /// stay. It needs Delete on the topic, and can be repeated after a failure.</summary>
    /// <remarks>Erasing all versions needs no key index, and also reaches the deleted topic that this one was restored from.</remarks>
    /// <param name="throughVersion">The last version to erase, from 1. By default all are, with the key's delayed records.</param>
    public Task<KeyErasure> EraseAsync(ReadOnlyMemory<byte> key, long throughVersion = long.MaxValue, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(throughVersion);
        return _eraser.EraseAsync([key], throughVersion, _ => true, ct);
    }

    /// <summary>Like <see cref="EraseAsync"/>, for all records of 1 to 100,000 keys. After a failure, some may be erased.</summary>
    public Task<KeyErasure> EraseManyAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentOutOfRangeException.ThrowIfZero(keys.Count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(keys.Count, KeyNames.ErasedPerCallMax);
        return _eraser.EraseAsync(keys, long.MaxValue, _ => true, ct);
    }

    /// <summary>The erasure of this topic with a <see cref="KeyErasure.Id"/>, to wait for. Its versions and copies are empty.</summary>
    /// <exception cref="FormatException">The text is no such ID.</exception>
    public KeyErasure GetErasure(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        return new KeyErasure(_admin, Topic, [.. id.Split('~').Select(ErasureReceipt.Parse)], [], []);
    }
}

using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Scan;

/// <summary>The internal, compacted topic from which any worker rebuilds the <see cref="HashFile"/>. Its records are committed in the
/// transaction of their change events, so it is independent of the retention, the encoding and the routes of those.</summary>
/// <remarks>Partition 0 has the hashes. A key is the table's name and then the key from the <see cref="RowHasher"/>; a value is the hash
/// (8 bytes) and its generation (4 bytes), big-endian. Partition 1 has the requests of <c>connect verify</c> to scan a table now. The
/// number of a request is its offset plus one.</remarks>
internal sealed class HashTopic(BrokerClient client, string name)
{
    private const int ValueBytes = sizeof(long) + sizeof(int);

    /// <summary>The lag bounds how long the key of a deleted row stays.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["cleanup.policy"] = "compact",
        ["segment.bytes"] = $"{32 * ByteSizes.MiB}",
        ["max.compaction.lag.ms"] = $"{(long)TimeSpan.FromDays(1).TotalMilliseconds}",
    };

    private readonly TopicPartition _hashes = new(name, 0), _requests = new(name, 1);
    private long _requestsRead;

    public string Name => name;

    public Task EnsureAsync(CancellationToken ct) => client.Admin.EnsureTopicAsync(new NewTopic(name, 2, Configs: Settings), ct);

    public Task DeleteAsync(CancellationToken ct)
    {
        Check.That(InternalNames.HasPrefix(name));
        return new CompactedTopic(client, name).DeleteAsync(ct);
    }

    /// <param name="table">Its name in UTF-8.</param>
    public ProducerRecord<byte[], byte[]> RecordOf(byte[] table, ReadOnlySpan<byte> key, long hash, int generation)
    {
        var value = new byte[ValueBytes];
        BinaryPrimitives.WriteInt64BigEndian(value, hash);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(sizeof(long)), generation);
        return TombstoneOf(table, key) with { Value = value };
    }

    public ProducerRecord<byte[], byte[]> TombstoneOf(byte[] table, ReadOnlySpan<byte> key) =>
        new(name, [.. table, .. key], null) { Partition = _hashes.Partition };

    /// <summary>Fills the rows of the tables. It yields now and then, so that the caller can report progress.</summary>
    /// <param name="rowsOf">Gives null for a table that is not scanned.</param>
    public async IAsyncEnumerable<long> LoadAsync(Func<string, PublishedRows?> rowsOf, [EnumeratorCancellation] CancellationToken ct)
    {
        const int RecordsPerReport = 10_000;
        (byte[] Name, PublishedRows? Rows) table = ([], null);
        var count = 0L;
        await foreach (var record in ReadAsync(_hashes, 0, await EndAsync(_hashes, ct), ct))
        {
            if (++count % RecordsPerReport == 0) yield return count;
            if (Array.IndexOf(record.Key ?? [], RowHasher.Separator) is not (> 0 and var start)) continue;
            var key = record.Key!;
            if (!key.AsSpan(..start).SequenceEqual(table.Name)) table = (key[..start], rowsOf(Encoding.UTF8.GetString(key, 0, start)));
            if (record.Value is not { Length: ValueBytes } value)
            {
                table.Rows?.RemoveUnseen(key.AsSpan(start));
                continue;
            }

            var generation = BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(sizeof(long)));
            table.Rows?.Load(key.AsSpan(start), BinaryPrimitives.ReadInt64BigEndian(value), generation);
        }
    }

    /// <returns>The number of the request.</returns>
    public async Task<long> RequestScanAsync(string table, CancellationToken ct)
    {
        await using var producer = client.CreateProducer<string, string>(new() { IsTraced = false });
        return (await producer.SendAsync(new(name, table, "") { Partition = _requests.Partition }, ct).WaitAsync(ct)).Offset.Value + 1;
    }

    /// <summary>Returns the requests since the last call.</summary>
    public async Task<List<(string Table, long Number)>> ReadRequestsAsync(CancellationToken ct)
    {
        (var start, _requestsRead) = (_requestsRead, await EndAsync(_requests, ct));
        return await ReadAsync(_requests, start, _requestsRead, ct)
            .Select(record => (Encoding.UTF8.GetString(record.Key ?? []), record.Offset.Value + 1)).ToListAsync(ct);
    }

    private async Task<long> EndAsync(TopicPartition partition, CancellationToken ct) =>
        (await client.Admin.OffsetsAsync([partition], OffsetSpec.ConfirmedLatest, ct: ct))[partition].Offset.Value;

    private async IAsyncEnumerable<ConsumeResult<byte[], byte[]>> ReadAsync(
        TopicPartition partition, long start, long end, [EnumeratorCancellation] CancellationToken ct)
    {
        if (start >= end) yield break;
        await using var consumer = client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartitionStart(partition, start == 0 ? Start.Earliest : Start.At(new Offset(start))) { End = new(end) }]);
        await foreach (var record in consumer.WithCancellation(ct)) yield return record;
    }
}

using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Persistence.Storage;

/// <summary>A topic with a key index, which exists and has the settings that its plugin needs.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IndexedTopic(BrokerClient client, string name, Guid id, int partitions, int batchBytesMax, string partitioner)
{
    /// <summary>Upper bounds of what the wire format adds. That of a record includes its expected-version header.</summary>
    private const int BatchOverhead = 61, RecordOverhead = 72, HeaderOverhead = 10;

    /// <summary>A broker closes the connection after a request of over 100 MiB. This leaves room for the request's other fields.</summary>
    private const int RequestBatchBytesMax = (100 << 20) - 4096;
    private const int ScanRecordsMax = 512, ScanBytesMax = 1 << 20;

    /// <summary>Throws for a lone surrogate, which would otherwise give two persistence IDs the same key.</summary>
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public string Name => name;

    public Guid Id => id;

    public int Partitions => partitions;

    public KeyStore Keys { get; } = client.Keys(name);

    /// <summary>The most that the records of one append may take, as counted by <see cref="SizeOf"/>.</summary>
    public int AppendBytesMax => Math.Min(batchBytesMax, RequestBatchBytesMax) - BatchOverhead;

    /// <summary>The same for records that need not stay together. A read by key verifies the whole batch of each record.</summary>
    public int SharedAppendBytes => Math.Min(AppendBytesMax, 1 << 20);

    public static byte[] KeyOf(string text) => StrictUtf8.GetBytes(text);

    public static long SizeOf(byte[] key, params ReadOnlySpan<KeyValue> records)
    {
        var bytes = 0L;
        foreach (var (value, headers) in records)
        {
            bytes += (long)RecordOverhead + key.Length + (value?.Length ?? 0);
            for (var i = 0; i < headers?.Count; i++)
            {
                bytes += HeaderOverhead + headers[i].Name.Length + (headers[i].Value?.Length ?? 0);
            }
        }

        return bytes;
    }

    /// <summary>Completes the sentence that begins with what is too large.</summary>
    public string TooLarge(long bytes) => $"takes up to {bytes + BatchOverhead} bytes, but " + (bytes + BatchOverhead > RequestBatchBytesMax
        ? "a broker accepts less than 100 MiB, whatever the topic's max.message.bytes. Store less at once."
        : $"topic {name} accepts {batchBytesMax}. Raise its max.message.bytes, and restart the application.");

    public byte[] AnyKeyOf(int partition) => Enumerable.Range(0, int.MaxValue).Select(BitConverter.GetBytes)
        .First(key => KeyPartitioner.PartitionOf(partitioner, key, partitions) == partition);

    /// <summary>The offset after the committed records of each partition.</summary>
    public async Task<long[]> EndsAsync(CancellationToken ct)
    {
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(number => new TopicPartition(name, number))];
        var ends = await client.Admin.OffsetsAsync(all, OffsetSpec.ConfirmedLatest, ct: ct).ConfigureAwait(false);
        return Array.ConvertAll(all, partition => ends[partition].Offset.Value);
    }

    /// <summary>Replaces a key's value with one that is derived from it, and starts again if another writer came first.</summary>
    /// <param name="change">Gets an empty value if the key has none. Returns null to leave the value as it is.</param>
    public async Task UpdateAsync(byte[] key, Func<ReadOnlyMemory<byte>, Task<byte[]?>> change, CancellationToken ct)
    {
        while (true)
        {
            var current = await Keys.GetLatestAsync(key, ct).ConfigureAwait(false);
            if (await change(current.Records is [{ Value: { } old }] ? old : default).ConfigureAwait(false) is not { } value)
            {
                return;
            }

            try
            {
                await Keys.AppendAsync(key, current.Version, [new KeyValue(value)], ct).ConfigureAwait(false);
                return;
            }
            catch (VersionConflictException)
            {
                // The next round sees the other writer's value.
            }
        }
    }

    /// <summary>Reads all partitions, each in its order, and returns the records that have arrived together.</summary>
    /// <param name="from">The first offset of each partition.</param>
    /// <param name="isLive">If false, ends after the records that were committed when it began.</param>
    /// <exception cref="BrokerException">A partition is unavailable.</exception>
    public async IAsyncEnumerable<List<ConsumeResult<string, byte[]>>> ScanAsync(
        long[] from, bool isLive, [EnumeratorCancellation] CancellationToken ct)
    {
        var starts = await StartsAsync(from, isLive, ct).ConfigureAwait(false);
        if (starts.Count == 0)
        {
            yield break;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var consumer = client.CreateConsumer<string, byte[]>(new() { OffsetReset = OffsetReset.Error, IsTraced = false });
        await using var closing = ((IAsyncDisposable)consumer).ConfigureAwait(false);
        consumer.Assign(starts);
        var records = consumer.GetAsyncEnumerator(stop.Token);
        var next = records.MoveNextAsync().AsTask();
        try
        {
            while (await (isLive ? next : WhileAvailableAsync(next, ct)).ConfigureAwait(false))
            {
                List<ConsumeResult<string, byte[]>> arrived = [];
                for (var bytes = 0; arrived.Count < ScanRecordsMax && bytes < ScanBytesMax && IsTrue(next);)
                {
                    arrived.Add(records.Current);
                    bytes += records.Current.Value?.Length ?? 0;
                    next = records.MoveNextAsync().AsTask();
                }

                yield return arrived;
            }
        }
        finally
        {
            // An enumerator cannot be disposed during a read.
            await stop.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await records.DisposeAsync().ConfigureAwait(false);
        }

        static bool IsTrue(Task<bool> task) => task is { IsCompletedSuccessfully: true, Result: true };
    }

    /// <summary>The key of every record that has one.</summary>
    public IAsyncEnumerable<string> ScanKeysAsync(bool isLive, CancellationToken ct) =>
        ScanAsync(new long[partitions], isLive, ct).SelectMany(records => records.Select(record => record.Key).OfType<string>());

    /// <summary>A consumer waits for its brokers without a limit, so they are checked whenever it is silent.</summary>
    private async Task<bool> WhileAvailableAsync(Task<bool> next, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return await next.WaitAsync(client.Settings.RequestTimeout, client.Admin.Options.Clock, ct).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!next.IsFaulted)
            {
                await EndsAsync(ct).ConfigureAwait(false);
            }
        }
    }

    private async Task<List<TopicPartitionStart>> StartsAsync(long[] from, bool isLive, CancellationToken ct)
    {
        var ends = await EndsAsync(ct).ConfigureAwait(false);
        List<TopicPartitionStart> starts = [];
        for (var number = 0; number < partitions; number++)
        {
            var (partition, start, end) = (new TopicPartition(name, number), from[number], new Offset(ends[number]));
            if (start > end.Value)
            {
                throw new ArgumentException(
                    $"The query starts at offset {start} of {partition}, which ends at {end}. Its offset is from another topic.");
            }

            if (isLive || start < end.Value)
            {
                starts.Add(new(partition, start == 0 ? Start.Earliest : Start.At(new Offset(start))) { End = isLive ? null : end });
            }
        }

        return starts;
    }
}

using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Connectors;

/// <summary>A small table of texts, kept in a compacted topic.</summary>
/// <remarks>Thread-safe. Methods fail with <see cref="BrokerException"/>.</remarks>
public sealed class CompactedTopic(BrokerClient client, string name, int partitions = 1)
{
    /// <summary>Segments are small, because the active one is not compacted and readers scan all of it.</summary>
    private static readonly Dictionary<string, string> Settings = new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "1048576" };

    public string Name => name;

    /// <summary>Creates the topic if it does not exist.</summary>
    public Task<TopicDescription> EnsureAsync(CancellationToken ct) =>
        client.Admin.EnsureTopicAsync(new NewTopic(name, partitions, Configs: Settings), ct);

    /// <summary>Reads the last committed record of each key that is not deleted. Empty if the topic does not exist.</summary>
    /// <param name="waitsForTransactions">
    /// If false, reading stops at the first open transaction and may miss the latest records during a leader change.
    /// </param>
    public async Task<IReadOnlyDictionary<string, ConsumeResult<string, string>>> ReadAsync(bool waitsForTransactions, CancellationToken ct)
    {
        Dictionary<string, ConsumeResult<string, string>> last = [];
        if (await client.Admin.FindTopicAsync(name, ct).ConfigureAwait(false) is not { } topic)
        {
            return last;
        }

        var latest = waitsForTransactions
            ? OffsetSpec.ConfirmedLatest
            : OffsetSpec.CommittedEnd;
        var ends = await client.Admin.OffsetsAsync(
            [.. topic.Partitions.Select(each => new TopicPartition(name, each.Number))], latest, ct: ct).ConfigureAwait(false);
        var consumer = client.CreateConsumer<string, string>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        await using (((IAsyncDisposable)consumer).ConfigureAwait(false))
        {
            consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.Earliest) { End = end.Value.Offset }));
            await foreach (var record in consumer.WithCancellation(ct).ConfigureAwait(false))
            {
                if (record.Value is null) last.Remove(record.Key ?? "");
                else last[record.Key ?? ""] = record;
            }
        }

        return last;
    }

    /// <param name="value">Null deletes the key.</param>
    public Task WriteAsync(string key, string? value, CancellationToken ct) => WriteAllAsync([new(key, value)], "", ct);

    /// <summary>Reads all keys, and waits for open transactions.</summary>
    internal async Task<StoredState> ReadStateAsync(CancellationToken ct) => new(
        (await ReadAsync(waitsForTransactions: true, ct).ConfigureAwait(false))
        .ToImmutableDictionary(each => each.Key, each => each.Value.Value));

    /// <summary>Writes without a transaction, which would hold up all readers. Without changes, it creates no topic.</summary>
    internal async Task WriteAllAsync(IReadOnlyCollection<KeyValuePair<string, string?>> changes, string prefix, CancellationToken ct)
    {
        if (changes.Count == 0) return;
        await EnsureAsync(ct).ConfigureAwait(false);
        var producer = client.CreateProducer<string, string>(new() { IsTraced = false });
        await using (producer.ConfigureAwait(false))
        {
            var sent = changes.Select(each => producer.SendAsync(new(name, prefix + each.Key, each.Value), ct));
            await Task.WhenAll(sent).WaitAsync(ct).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes the topic if it exists.</summary>
    public async Task DeleteAsync(CancellationToken ct)
    {
        try
        {
            await client.Admin.DeleteTopicAsync(name, ct: ct).ConfigureAwait(false);
        }
        catch (UnknownTopicOrPartitionException)
        {
            // Already deleted.
        }
    }
}

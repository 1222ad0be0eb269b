using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DeleteRecordsRequest;

namespace ActorBroker.Client;

/// <summary>A record to erase without the others of its key.</summary>
/// <param name="Place">See <see cref="ErasureBatch.HashOfRecord"/>.</param>
internal sealed record FoundRecord(int Partition, long Offset, int Place, byte[]? Key);

/// <summary>Sends each key's erasure to its partition's leader.</summary>
/// <remarks>It needs no Read permission, so it learns the topic's partitioner from a refusal. Thread-safe.</remarks>
internal sealed class KeyEraser(BrokerAdmin admin, string topic)
{
    private const int RequestBytes = ByteSizes.MiB;

    /// <summary>A node takes receipts of 8 MiB, and a batch has up to 120 kB.</summary>
    private const int BatchesPerReceipt = 50;

    private readonly string _failure = $"Could not erase keys of {topic}";
    private volatile string _partitioner = KeyNames.Murmur2Partitioner;

    /// <exception cref="BrokerException">The node has refused the request.</exception>
    public static async Task<DeleteRecordsResponse.ErasureData> RequestAsync(
        BrokerAdmin admin, KafkaConnection node, TopicPartition name, DeleteRecordsRequest request, string failure, CancellationToken ct)
    {
        request.Topics = [new() { Name = name.Topic, Partitions = [new() { PartitionIndex = name.Partition }] }];
        var response = await admin.Brokers.RequestAsync<DeleteRecordsResponse>(node, request, ct).ConfigureAwait(false);
        var code = response.Topics[0].Partitions[0].ErrorCode;
        PartitionBatches.ThrowIf(code, failure, code.ToSessionError() == SessionError.NotAllowed
            ? KafkaErrors.OfTopic(SessionError.NotAllowed, "Delete on the topic")
            : response.Erasure?.Reason);
        return response.Erasure ?? throw new BrokerException(
            SessionError.UnsupportedVersion, $"{failure}: broker {node.Address} cannot erase keys; that needs ActorBroker 1.4.");
    }

    /// <summary>Erases keys wherever they may be, and in the deleted topics that this one was restored from.</summary>
    /// <param name="reaches">Whether to go on to such a topic. The broker names only those on which the client has Delete.</param>
    public async Task<KeyErasure> EraseAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> keys, long throughVersion, Func<string, bool> reaches, CancellationToken ct)
    {
        var (erasure, origin) = await EraseHereAsync(keys, throughVersion, ct).ConfigureAwait(false);
        if (origin is null) return erasure;
        if (!reaches(origin)) return erasure.WithCopy($"the topic {origin}, from which {topic} was restored");

        // Anyone who may alter the topics' settings can make two of them each other's origin.
        var next = new KeyEraser(admin, origin).EraseAsync(keys, throughVersion, name => name != topic && reaches(name), ct);
        return erasure.WithOrigin(await next.ConfigureAwait(false));
    }

    /// <summary>Erases what a scan has found, in the partitions where it has found it. The result has no versions.</summary>
    public async Task<KeyErasure> EraseFoundAsync(
        IEnumerable<(int Partition, byte[] Key)> keys, IEnumerable<FoundRecord> records, CancellationToken ct)
    {
        var commands = keys.GroupBy(each => each.Partition, each => (ReadOnlyMemory<byte>)each.Key)
            .SelectMany(same => CommandsOf([.. same], long.MaxValue, isAnywhere: true), (same, command) => (same.Key, command))
            .Concat(records.GroupBy(record => record.Partition).SelectMany(same => CommandsOf([.. same]), (same, it) => (same.Key, it)));
        return Combined(await SendAsync(commands, ct).ConfigureAwait(false), []).Erasure;
    }

    private static int PerRequest(int longestKey) => Math.Clamp(RequestBytes / (longestKey + 1), 1, KeyNames.ErasedPerRequestMax);

    private static IEnumerable<EraseCommand> CommandsOf(IReadOnlyList<ReadOnlyMemory<byte>> keys, long through, bool isAnywhere) =>
        keys.Chunk(PerRequest(keys.Max(key => key.Length))).Select(part => new EraseCommand
        {
            ThroughVersion = through,
            IsAnywhere = isAnywhere,
            Keys = [.. part.Select(key => new ErasedKey { Key = key })],
        });

    private static IEnumerable<EraseCommand> CommandsOf(FoundRecord[] records) =>
        records.Chunk(PerRequest(records.Max(record => record.Key?.Length ?? 0))).Select(part => new EraseCommand
        {
            ThroughVersion = long.MaxValue,
            IsAnywhere = true,
            Records = [.. part.Select(record => new ErasedRecord
            {
                Offset = record.Offset,
                Place = record.Place,
                Key = record.Key is null ? default(ReadOnlyMemory<byte>?) : record.Key,
            })],
        });

    private async Task<Outcome> EraseHereAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys, long through, CancellationToken ct)
    {
        var partitions = (await admin.DescribeTopicsAsync([topic], ct: ct).ConfigureAwait(false))[0].Partitions.Length;
        var partitioner = _partitioner;
        try
        {
            return await ErasePlacedAsync(keys, through, partitioner, partitions, ct).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidBatch)
        {
            _partitioner = partitioner = partitioner == KeyNames.Crc32Partitioner ? KeyNames.Murmur2Partitioner : KeyNames.Crc32Partitioner;
            return await ErasePlacedAsync(keys, through, partitioner, partitions, ct).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidConfig && through == long.MaxValue)
        {
            // Only an index vouches for a key's partition.
            var commands = Enumerable.Range(0, partitions).SelectMany(_ => CommandsOf(keys, through, true), (number, it) => (number, it));
            return Combined(await SendAsync(commands, ct).ConfigureAwait(false), [.. keys.Select(_ => KeyNames.UnknownVersion)]);
        }
    }

    private async Task<Outcome> ErasePlacedAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> keys, long through, string partitioner, int partitions, CancellationToken ct)
    {
        var places = Enumerable.Range(0, keys.Count).ToLookup(at => KeyPartitioner.PartitionOf(partitioner, keys[at].Span, partitions));
        var commands =
            places.SelectMany(same => CommandsOf([.. same.Select(at => keys[at])], through, false), (same, it) => (same.Key, it));
        var (sent, versions) = (await SendAsync(commands, ct).ConfigureAwait(false), new long[keys.Count]);
        foreach (var (partition, replies) in sent)
        {
            foreach (var (at, version) in places[partition].Zip(replies.SelectMany(reply => reply.Versions))) versions[at] = version;
        }

        return Combined(sent, versions);
    }

    private Task<Sent[]> SendAsync(IEnumerable<(int Partition, EraseCommand Command)> commands, CancellationToken ct) =>
        Task.WhenAll(commands.GroupBy(each => each.Partition, each => each.Command).Select(async same =>
        {
            var leader = new PartitionBatches(admin, new TopicPartition(topic, same.Key));
            List<DeleteRecordsResponse.ErasureData> replies = [];
            foreach (var command in same)
            {
                replies.Add(await leader.AskLeaderAsync(
                    _failure, (node, end) => RequestAsync(admin, node, leader.Partition, new() { Erase = command }, _failure, end),
                    timeout: null, ct).ConfigureAwait(false));
            }

            return new Sent(same.Key, replies);
        }));

    private Outcome Combined(Sent[] sent, long[] versions)
    {
        var receipts = sent.SelectMany(each => each.Replies.Chunk(BatchesPerReceipt), (each, replies) =>
            new ErasureReceipt(replies[0].TopicId, each.Partition, [.. replies.SelectMany(reply => reply.Receipt.ToArray())]));
        var first = sent[0].Replies[0];
        return new(new KeyErasure(admin, topic, [.. receipts], versions, first.OtherCopies), first.DeletedOrigin);
    }

    private sealed record Sent(int Partition, List<DeleteRecordsResponse.ErasureData> Replies);

    private sealed record Outcome(KeyErasure Erasure, string? DeletedOrigin);
}

using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Sends each key's erasure to its partition's leader.</summary>
/// <remarks>It needs no Read permission, so it learns the topic's partitioner from a refusal. Thread-safe.</remarks>
internal sealed class KeyEraser(BrokerAdmin admin, string topic)
{
    private const int RequestBytes = ByteSizes.MiB;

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

    public async Task<KeyErasure> EraseAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys, long throughVersion, CancellationToken ct)
    {
        var partitioner = _partitioner;
        try
        {
            return await EraseAsync(keys, throughVersion, partitioner, ct).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidBatch)
        {
            _partitioner = partitioner = partitioner == KeyNames.Crc32Partitioner ? KeyNames.Murmur2Partitioner : KeyNames.Crc32Partitioner;
            return await EraseAsync(keys, throughVersion, partitioner, ct).ConfigureAwait(false);
        }
    }

    private async Task<KeyErasure> EraseAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> keys, long through, string partitioner, CancellationToken ct)
    {
        var partitions = (await admin.DescribeTopicsAsync([topic], ct: ct).ConfigureAwait(false))[0].Partitions.Length;
        var (versions, perRequest) = (new long[keys.Count], RequestBytes / (keys.Max(key => key.Length) + 1));
        var groups = Enumerable.Range(0, keys.Count).GroupBy(at => KeyPartitioner.PartitionOf(partitioner, keys[at].Span, partitions));
        var results = await Task.WhenAll(groups.Select(async group =>
        {
            var leader = new PartitionBatches(admin, new TopicPartition(topic, group.Key));
            List<DeleteRecordsResponse.ErasureData> replies = [];
            foreach (var places in group.Chunk(Math.Clamp(perRequest, 1, KeyNames.ErasedPerRequestMax)))
            {
                var command = new DeleteRecordsRequest.EraseCommand { ThroughVersion = through };
                command.Keys.AddRange(places.Select(at => new DeleteRecordsRequest.ErasedKey { Key = keys[at] }));
                replies.Add(await leader.AskLeaderAsync(
                    _failure, (node, end) => RequestAsync(admin, node, leader.Partition, new() { Erase = command }, _failure, end),
                    timeout: null, ct).ConfigureAwait(false));
                foreach (var (at, version) in places.Zip(replies[^1].Versions)) versions[at] = version;
            }

            byte[] batches = [.. replies.SelectMany(reply => reply.Receipt.ToArray())];
            return (Receipt: new ErasureReceipt(replies[0].TopicId, group.Key, batches), replies[0].OtherCopies);
        })).ConfigureAwait(false);
        return new KeyErasure(admin, topic, [.. results.Select(each => each.Receipt)], versions, results[0].OtherCopies);
    }
}

using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>What <see cref="BrokerAdmin"/> does about the cluster as a whole, and the places of its partitions.</summary>
public static class ClusterAdmin
{
    /// <summary>Of a node; "true" while it is drained.</summary>
    internal const string DrainSetting = "broker.drain";

    /// <summary>The nodes, by number; also those that cannot be reached, where the brokers tell of them.</summary>
    public static Task<ClusterDescription> DescribeClusterAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default) => admin.Brokers.TryAsync("The cluster is not described", async end =>
    {
        var metadata = await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
        var broker = await admin.Brokers.ToAnyAsync(end).ConfigureAwait(false);
        IEnumerable<NodeDescription> nodes = metadata.Brokers.Select(node => new NodeDescription(new NodeId(node.NodeId), node.Host, node.Port, node.Rack ?? ""));
        if (broker.Versions.Choose(ApiKey.DescribeCluster) is not null)
        {
            var request = new DescribeClusterRequest { IncludeFencedBrokers = true };
            var response = await admin.Brokers.AskAsync<DescribeClusterResponse>(broker, request, end).ConfigureAwait(false);
            Refusal.ThrowIf(response.ErrorCode, "The cluster is not described", response.ErrorMessage);
            nodes = response.Brokers.Select(node => new NodeDescription(new NodeId(node.BrokerId), node.Host, node.Port, node.Rack ?? "") { IsFenced = node.IsFenced });
        }

        return new ClusterDescription(metadata.ClusterId ?? "", new NodeId(metadata.ControllerId), [.. nodes.OrderBy(node => node.Id.Value)]);
    }, timeout, ct);

    /// <summary>Lets a node hand over all its partitions, and gives it no new ones. Only brokers of ActorBroker know this.</summary>
    /// <param name="isDraining">False: the node is used again.</param>
    public static Task DrainNodeAsync(
        this BrokerAdmin admin, NodeId node, bool isDraining = true, TimeSpan? timeout = null, CancellationToken ct = default) => admin.AlterResourceAsync(
        ConfigAdmin.NodeResource,
        node.ToString(),
        isDraining ? $"Node {node} is not drained" : $"Node {node} stays drained",
        new Dictionary<string, string> { [DrainSetting] = isDraining ? "true" : "false" },
        reset: null,
        isValidateOnly: false,
        timeout,
        ct);

    /// <summary>Forgets a node that has ended and does not come back, as soon as others have its replicas.</summary>
    /// <param name="mayLoseData">Partitions that cannot be led without it go on with what another node has, or begin anew. Only brokers of ActorBroker know this.</param>
    /// <returns>What becomes of partitions that cannot be led without it; null: there are none.</returns>
    /// <exception cref="BrokerException">The node is online, or data would be lost; the message says what.</exception>
    public static async Task<string?> RemoveNodeAsync(this BrokerAdmin admin, NodeId node, bool mayLoseData = false, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.ChangeAsync<UnregisterBrokerResponse>(
            $"Node {node} is not removed",
            new UnregisterBrokerRequest { BrokerId = node.Value, MayLoseData = mayLoseData },
            answer => (answer.ErrorCode, answer.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        return response.ErrorMessage;
    }

    /// <summary>Has partitions led by their preferred leaders.</summary>
    /// <param name="partitions">Null: all that are not.</param>
    /// <param name="mayLoseData">Instead, partitions that wait for replicas which do not come back go on with what is left of them.</param>
    /// <returns>Who needed an election, and what has become of it.</returns>
    public static async Task<IReadOnlyList<LeaderElection>> ElectLeadersAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition>? partitions = null, bool mayLoseData = false, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.ChangeAsync<ElectLeadersResponse>(
            "No leaders are elected",
            new ElectLeadersRequest
            {
                ElectionType = (sbyte)(mayLoseData ? 1 : 0),
                TimeoutMs = admin.BrokersTimeoutMs(timeout),
                TopicPartitions = partitions?.ByTopic(
                    partition => partition,
                    partition => partition.Partition,
                    (topic, numbers) => new ElectLeadersRequest.TopicPartitionsData { Topic = topic, Partitions = numbers }),
            },
            answer => (answer.ErrorCode, null),
            timeout,
            ct).ConfigureAwait(false);
        return [.. response.ReplicaElectionResults
            .SelectMany(topic => topic.PartitionResult, (topic, result) => (Partition: new TopicPartition(topic.Topic, result.PartitionId), result.ErrorCode, result.ErrorMessage))
            .Where(each => (ErrorCode)each.ErrorCode != ErrorCode.ElectionNotNeeded)
            .Select(each => new LeaderElection(each.Partition, each.ErrorCode == 0 ? null : each.ErrorMessage ?? ((ErrorCode)each.ErrorCode).ToString()))];
    }

    /// <summary>Who keeps the cluster's metadata, and how far each has come.</summary>
    /// <exception cref="BrokerException">UnsupportedVersion: the brokers keep it in another way.</exception>
    public static async Task<MetadataQuorum> DescribeQuorumAsync(this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.AskControllerAsync<DescribeQuorumResponse>(
            "The metadata log is not described",
            new DescribeQuorumRequest { Topics = [new() { TopicName = OwnNames.ClusterMetadata, Partitions = [new() { PartitionIndex = 0 }] }] },
            answer => (answer.ErrorCode != 0 ? answer.ErrorCode : answer.Topics[0].Partitions[0].ErrorCode, null),
            timeout,
            ct).ConfigureAwait(false);
        var quorum = response.Topics[0].Partitions[0];
        return new MetadataQuorum(new NodeId(quorum.LeaderId), new LeaderEpoch(quorum.LeaderEpoch), new Offset(quorum.HighWatermark),
        [
            .. quorum.CurrentVoters.OrderBy(voter => voter.ReplicaId).Select(voter => Member(voter, isVoter: true)),
            .. quorum.Observers.OrderBy(observer => observer.ReplicaId).Select(observer => Member(observer, isVoter: false)),
        ]);
    }

    /// <summary>Partitions that are on their way to other nodes.</summary>
    /// <exception cref="BrokerException">UnsupportedVersion: the brokers do not move partitions.</exception>
    public static async Task<IReadOnlyList<PartitionMove>> ListMovesAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.AskControllerAsync<ListPartitionReassignmentsResponse>(
            "Moves are not listed",
            new ListPartitionReassignmentsRequest { TimeoutMs = admin.BrokersTimeoutMs(timeout), Topics = null },
            answer => (answer.ErrorCode, answer.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        return [.. response.Topics
            .SelectMany(topic => topic.Partitions, (topic, move) => new PartitionMove(
                new TopicPartition(topic.Name, move.PartitionIndex), TopicAdmin.Nodes(move.RemovingReplicas), TopicAdmin.Nodes(move.AddingReplicas)))
            .OrderBy(move => move.Partition.Topic, StringComparer.Ordinal).ThenBy(move => move.Partition.Partition)];
    }

    /// <summary>Begins to move partitions. Who wants to know the end looks at <see cref="ListMovesAsync"/>.</summary>
    /// <param name="to">The nodes that shall have each of them, the preferred leader first.</param>
    /// <exception cref="BrokerException">One of them cannot move; the others do.</exception>
    public static Task MovePartitionsAsync(
        this BrokerAdmin admin,
        IReadOnlyCollection<TopicPartition> partitions,
        IReadOnlyCollection<NodeId> to,
        TimeSpan? timeout = null,
        CancellationToken ct = default) =>
        admin.ReassignAsync(partitions, [.. to.Select(node => node.Value)], timeout, ct);

    /// <summary>Begins to give partitions another number of replicas, on nodes that the cluster chooses. Who wants to know the end looks at <see cref="ListMovesAsync"/>.
    /// Only brokers of ActorBroker know this.</summary>
    /// <param name="replicas">Of each of them; at least 1.</param>
    /// <exception cref="BrokerException">There are fewer nodes.</exception>
    public static Task ReplicatePartitionsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, int replicas, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(replicas, 1);
        return admin.ReassignAsync(partitions, [.. Enumerable.Repeat(NodeId.None.Value, replicas)], timeout, ct);
    }

    /// <summary>Ends moves, and leaves the partitions to the cluster's own placement.</summary>
    /// <returns>Those for which something has changed: the others neither moved nor had a place of their own.</returns>
    public static Task<IReadOnlyList<TopicPartition>> CancelMovesAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.ReassignAsync(partitions, null, timeout, ct);

    private static QuorumMember Member(DescribeQuorumResponse.QuorumReplicaState replica, bool isVoter) =>
        new(new NodeId(replica.ReplicaId), isVoter, new Offset(replica.LogEndOffset));

    private static async Task<IReadOnlyList<TopicPartition>> ReassignAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, List<int>? to, TimeSpan? timeout, CancellationToken ct)
    {
        var response = await admin.ChangeAsync<AlterPartitionReassignmentsResponse>(
            to is null ? "Moves are not ended" : "Partitions are not moved",
            new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = admin.BrokersTimeoutMs(timeout),
                Topics = partitions.ByTopic(
                    partition => partition,
                    partition => new AlterPartitionReassignmentsRequest.ReassignablePartition { PartitionIndex = partition.Partition, Replicas = to },
                    (topic, parts) => new AlterPartitionReassignmentsRequest.ReassignableTopic { Name = topic, Partitions = parts }),
            },
            answer => (answer.ErrorCode, answer.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        var answers = response.Responses.ByPartition(topic => topic.Name, topic => topic.Partitions, partition => partition.PartitionIndex)
            .Where(answer => (ErrorCode)answer.Value.ErrorCode != ErrorCode.NoReassignmentInProgress).ToArray();
        if (answers.Where(answer => answer.Value.ErrorCode != 0).ToArray() is [var first, .. var rest])
        {
            var others = rest.Length == 0 ? "" : $", nor that of {string.Join(", ", rest.Select(answer => answer.Key))}";
            Refusal.ThrowIf(first.Value.ErrorCode, $"The move of {first.Key} is not {(to is null ? "ended" : "begun")}{others}", first.Value.ErrorMessage);
        }

        return [.. answers.Select(answer => answer.Key)];
    }
}

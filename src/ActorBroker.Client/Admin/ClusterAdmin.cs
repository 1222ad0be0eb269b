using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Cluster and reassignment operations of <see cref="BrokerAdmin"/>.</summary>
public static class ClusterAdmin
{
    /// <summary>The node setting that is "true" while the node is drained.</summary>
    public const string DrainSetting = "broker.drain";

    /// <summary>Lists the nodes by ID, including offline ones if the broker reports them.</summary>
    public static Task<ClusterDescription> DescribeClusterAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default) =>
            admin.Brokers.RetryAsync("Could not describe the cluster", async end =>
    {
        var metadata = await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
        var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
        IEnumerable<NodeDescription> nodes = metadata.Brokers.Select(
            node => new NodeDescription(new NodeId(node.NodeId), node.Host, node.Port, node.Rack ?? ""));
        if (broker.Versions.Choose(ApiKey.DescribeCluster) is not null)
        {
            var request = new DescribeClusterRequest { IncludeFencedBrokers = true };
            var response = await admin.Brokers.RequestAsync<DescribeClusterResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, "Could not describe the cluster", response.ErrorMessage);
            nodes = response.Brokers.Select(
                node => new NodeDescription(new NodeId(node.BrokerId), node.Host, node.Port, node.Rack ?? "") { IsFenced = node.IsFenced });
        }

        return new ClusterDescription(
            metadata.ClusterId ?? "", new NodeId(metadata.ControllerId), [.. nodes.OrderBy(node => node.Id.Value)]);
    }, timeout, ct);

    /// <summary>Moves all partitions off a node, and assigns it no new ones. ActorBroker only.</summary>
    /// <param name="isDraining">False returns the node to service.</param>
    public static Task DrainNodeAsync(
        this BrokerAdmin admin, NodeId node, bool isDraining = true, TimeSpan? timeout = null, CancellationToken ct = default) =>
            admin.AlterResourceAsync(
        ConfigAdmin.NodeResource,
        node.ToString(),
        isDraining ? $"Could not drain node {node}" : $"Could not return node {node} to service",
        new Dictionary<string, string> { [DrainSetting] = isDraining ? "true" : "false" },
        reset: null,
        isValidateOnly: false,
        timeout,
        ct);

    /// <summary>Decommissions an offline node once its replicas are rebuilt elsewhere.</summary>
    /// <param name="mayLoseData">Lets partitions without a majority continue from a surviving replica, or empty. ActorBroker only.</param>
    /// <returns>A description of the data loss; null if there is none.</returns>
    /// <exception cref="BrokerException">The node is online, or data would be lost; the message says what.</exception>
    public static async Task<string?> RemoveNodeAsync(
        this BrokerAdmin admin, NodeId node, bool mayLoseData = false, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.ChangeAsync<UnregisterBrokerResponse>(
            $"Could not remove node {node}",
            new UnregisterBrokerRequest { BrokerId = node.Value, MayLoseData = mayLoseData },
            reply => (reply.ErrorCode, reply.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        return response.ErrorMessage;
    }

    /// <summary>Elects the preferred leaders.</summary>
    /// <param name="partitions">Null for all that need an election.</param>
    /// <param name="mayLoseData">Runs an unclean leader election instead, for partitions without a majority.</param>
    /// <returns>The outcome for each partition that needed an election.</returns>
    public static async Task<IReadOnlyList<LeaderElection>> ElectLeadersAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition>? partitions = null, bool mayLoseData = false, TimeSpan? timeout = null,
        CancellationToken ct = default)
    {
        var response = await admin.ChangeAsync<ElectLeadersResponse>(
            "Could not elect leaders",
            new ElectLeadersRequest
            {
                ElectionType = (sbyte)(mayLoseData ? 1 : 0),
                TimeoutMs = admin.ServerTimeoutMs(timeout),
                TopicPartitions = partitions?.ByTopic(
                    partition => partition,
                    partition => partition.Partition,
                    (topic, numbers) => new ElectLeadersRequest.TopicPartitionsData { Topic = topic, Partitions = numbers }),
            },
            reply => (reply.ErrorCode, null),
            timeout,
            ct).ConfigureAwait(false);
        return [.. response.ReplicaElectionResults
            .SelectMany(
                topic => topic.PartitionResult,
                (topic, result) => (Partition: new TopicPartition(topic.Topic, result.PartitionId), result.ErrorCode, result.ErrorMessage))
            .Where(each => (ErrorCode)each.ErrorCode != ErrorCode.ElectionNotNeeded)
            .Select(
                each => new LeaderElection(
                    each.Partition, each.ErrorCode == 0 ? null : each.ErrorMessage ?? ((ErrorCode)each.ErrorCode).ToString()))];
    }

    /// <summary>Describes the metadata quorum and its replication progress.</summary>
    /// <exception cref="BrokerException">UnsupportedVersion: the cluster has no metadata quorum.</exception>
    public static async Task<MetadataQuorum> DescribeQuorumAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.AskControllerAsync<DescribeQuorumResponse>(
            "Could not describe the metadata log",
            new DescribeQuorumRequest
            {
                Topics = [new() { TopicName = InternalNames.ClusterMetadata, Partitions = [new() { PartitionIndex = 0 }] }],
            },
            reply => (reply.ErrorCode != 0 ? reply.ErrorCode : reply.Topics[0].Partitions[0].ErrorCode, null),
            timeout,
            ct).ConfigureAwait(false);
        var quorum = response.Topics[0].Partitions[0];
        return new MetadataQuorum(new NodeId(quorum.LeaderId), new LeaderEpoch(quorum.LeaderEpoch), new Offset(quorum.HighWatermark),
        [
            .. quorum.CurrentVoters.OrderBy(voter => voter.ReplicaId).Select(voter => Member(quorum, voter, isVoter: true)),
            .. quorum.Observers.OrderBy(observer => observer.ReplicaId).Select(observer => Member(quorum, observer, isVoter: false)),
        ]);
    }

    /// <summary>Lists the partition reassignments in progress.</summary>
    /// <exception cref="BrokerException">UnsupportedVersion: the brokers do not support reassignments.</exception>
    public static Task<IReadOnlyList<PartitionMove>> ListReassignmentsAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.ReadReassignmentsAsync(withHidden: false, timeout, ct);

    /// <param name="withHidden">Includes those of the deleted topics that are hidden in the trash.</param>
    internal static async Task<IReadOnlyList<PartitionMove>> ReadReassignmentsAsync(
        this BrokerAdmin admin, bool withHidden, TimeSpan? timeout, CancellationToken ct)
    {
        var response = await admin.AskControllerAsync<ListPartitionReassignmentsResponse>(
            "Could not list reassignments",
            new ListPartitionReassignmentsRequest { TimeoutMs = admin.ServerTimeoutMs(timeout), IncludeHiddenTopics = withHidden },
            reply => (reply.ErrorCode, reply.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        return [.. response.Topics
            .SelectMany(topic => topic.Partitions, (topic, move) => new PartitionMove(
                new TopicPartition(topic.Name, move.PartitionIndex), TopicAdmin.Nodes(move.RemovingReplicas),
                TopicAdmin.Nodes(move.AddingReplicas)))
            .OrderBy(move => move.Partition.Topic, StringComparer.Ordinal).ThenBy(move => move.Partition.Partition)];
    }

    /// <summary>Starts partition reassignments. Poll <see cref="ListReassignmentsAsync"/> for completion.</summary>
    /// <param name="to">The target replicas, with the preferred leader first.</param>
    /// <exception cref="BrokerException">A partition cannot be reassigned. The other reassignments still start.</exception>
    public static Task ReassignPartitionsAsync(
        this BrokerAdmin admin,
        IReadOnlyCollection<TopicPartition> partitions,
        IReadOnlyCollection<NodeId> to,
        TimeSpan? timeout = null,
        CancellationToken ct = default) =>
        admin.ReassignAsync(partitions, [.. to.Select(node => node.Value)], timeout, ct);

    /// <summary>Starts changing the replication factor, with automatic placement. Poll <see cref="ListReassignmentsAsync"/> for completion.
    /// ActorBroker only.</summary>
    /// <param name="replicas">The new replication factor, at least 1.</param>
    /// <exception cref="BrokerException">The cluster has too few nodes.</exception>
    public static Task ReplicatePartitionsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, int replicas, TimeSpan? timeout = null,
        CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(replicas, 1);
        return admin.ReassignAsync(partitions, [.. Enumerable.Repeat(NodeId.None.Value, replicas)], timeout, ct);
    }

    /// <summary>Cancels reassignments, and returns the partitions to automatic placement.</summary>
    /// <returns>The partitions that had a reassignment or a manual placement.</returns>
    public static Task<IReadOnlyList<TopicPartition>> CancelReassignmentsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.ReassignAsync(partitions, null, timeout, ct);

    /// <summary>Lists the topics of which a node has replicas. The caller needs the Describe permission on the cluster, but no permission
    /// on the topics.</summary>
    internal static Task<IReadOnlyList<string>> ListStoredTopicsAsync(this BrokerAdmin admin, NodeId node, CancellationToken ct)
    {
        var failure = $"Could not list the replicas of node {node}";
        return admin.Brokers.RetryAsync<IReadOnlyList<string>>(failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
            var request = new DescribeLogDirsRequest { Topics = null };
            var response = await admin.Brokers.RequestAsync<DescribeLogDirsResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure);
            return [.. response.Results.SelectMany(folder => folder.Topics, (_, topic) => topic.Name)];
        }, timeout: null, ct);
    }

    private static QuorumMember Member(
        DescribeQuorumResponse.QuorumPartitionResponse quorum, DescribeQuorumResponse.QuorumReplicaState replica, bool isVoter)
    {
        // The newest timestamp is the leader's own, which is its current time.
        var now = quorum.CurrentVoters.Select(voter => voter.LastCaughtUpTimestamp).DefaultIfEmpty(-1).Max();
        return new(new NodeId(replica.ReplicaId), isVoter, new Offset(replica.LogEndOffset))
        {
            SinceCaughtUp = replica.LastCaughtUpTimestamp < 0 ? null : TimeSpan.FromMilliseconds(now - replica.LastCaughtUpTimestamp),
        };
    }

    private static async Task<IReadOnlyList<TopicPartition>> ReassignAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, List<int>? to, TimeSpan? timeout, CancellationToken ct)
    {
        var response = await admin.ChangeAsync<AlterPartitionReassignmentsResponse>(
            to is null ? "Could not cancel reassignments" : "Could not reassign partitions",
            new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = admin.ServerTimeoutMs(timeout),
                Topics = partitions.ByTopic(
                    partition => partition,
                    partition =>
                        new AlterPartitionReassignmentsRequest.ReassignablePartition
                        {
                            PartitionIndex = partition.Partition,
                            Replicas = to,
                        },
                    (topic, parts) => new AlterPartitionReassignmentsRequest.ReassignableTopic { Name = topic, Partitions = parts }),
            },
            reply => (reply.ErrorCode, reply.ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        var responses = response.Responses.ByPartition(
            topic => topic.Name, topic => topic.Partitions, partition => partition.PartitionIndex)
            .Where(reply => (ErrorCode)reply.Value.ErrorCode != ErrorCode.NoReassignmentInProgress).ToArray();
        if (responses.Where(reply => reply.Value.ErrorCode != 0).ToArray() is [var first, .. var rest])
        {
            var others = rest.Length == 0 ? "" : $", nor that of {string.Join(", ", rest.Select(reply => reply.Key))}";
            var outcome = to is null ? "cancelled" : "started";
            KafkaErrors.ThrowIf(
                first.Value.ErrorCode, $"The reassignment of {first.Key} was not {outcome}{others}", first.Value.ErrorMessage);
        }

        return [.. responses.Select(reply => reply.Key)];
    }
}

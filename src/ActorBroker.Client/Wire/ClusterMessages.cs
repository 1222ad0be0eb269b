using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Request: describe the cluster and topics. Any node. Answered by <see cref="ClusterDescribed"/>.</summary>
/// <param name="Topics">Null: all topics.</param>
/// <param name="CreateMissing">Topics that are missing are created with the defaults, where the cluster allows that.</param>
internal sealed record DescribeCluster(ImmutableArray<string>? Topics, bool CreateMissing) : ISessionRequest;

/// <summary>Reply: the cluster as this node knows it.</summary>
/// <param name="ClusterId">22 characters.</param>
internal sealed record ClusterDescribed(
    string ClusterId, NodeId Controller, ImmutableArray<ClusterNode> Nodes, ImmutableArray<ClusterTopic> Topics) : ISessionReply
{
    /// <summary>A broker that hears nothing from the others knows no controller. It keeps naming the leaders and partitions that it knew
    /// last, so the topics do not give it away.</summary>
    public bool MayBeCutOff => Controller == NodeId.None;
}

/// <param name="Rack">"" when unknown.</param>
internal sealed record ClusterNode(NodeId Id, BrokerAddress At, string Rack)
{
    /// <summary><c>host:port</c>.</summary>
    public string Address { get; } = At.ToString();
}

/// <summary>A topic, or why it cannot be described.</summary>
/// <param name="KeyPartitioner">The partitioner that a topic with a key index demands, or null.</param>
internal sealed record ClusterTopic(
    string Name, Guid Id, bool IsInternal, SessionError Error, ImmutableArray<ClusterPartition> Partitions, string? KeyPartitioner = null);

/// <param name="Leader"><see cref="NodeId.None"/> if the partition has no leader.</param>
internal sealed record ClusterPartition(int Number, NodeId Leader, LeaderEpoch Epoch, ImmutableArray<NodeId> Replicas);

using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>Builds cluster samples for the tests of pure checks and views.</summary>
internal static class ClusterSamples
{
    /// <summary>Three nodes on this machine with nothing wrong.</summary>
    public static ClusterSample Of(params TopicDescription[] topics) => new(
        new ClusterState(
            new("id", new(1), [.. Enumerable.Range(1, 3).Select(id => new NodeDescription(new(id), "127.0.0.1", 9091 + id, ""))]), topics,
            [], new HashSet<NodeId>()),
        new Dictionary<NodeId, NodeMetrics>(),
        new Dictionary<NodeId, string>(),
        new Dictionary<TopicPartition, long>(),
        [],
        [],
        0);

    /// <summary>A topic with one partition. Each digit of <paramref name="replicas"/> and <paramref name="inSync"/> is a node id.</summary>
    public static TopicDescription Topic(string name, int leader = 1, string replicas = "123", string? inSync = null) =>
        new(name, Guid.Empty, false,
            [new(0, new(leader), LeaderEpoch.None, [.. replicas.Select(IdOf)], [.. (inSync ?? replicas).Select(IdOf)])]);

    public static ClusterSample With(this ClusterSample sample, NodeMetrics metrics) =>
        sample with { Metrics = new Dictionary<NodeId, NodeMetrics> { [new(1)] = metrics } };

    private static NodeId IdOf(char digit) => new(digit - '0');
}

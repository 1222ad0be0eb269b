using ActorBroker.MultiNode.Conducting;

namespace ActorBroker.MultiNode.Releases;

/// <summary>The paths of <c>actorbroker-node.dll</c>.</summary>
internal static class NodePrograms
{
    /// <summary>A published one if a script has named it, and otherwise the one that was built with the tests.</summary>
    public static string Current =>
        Environment.GetEnvironmentVariable("ACTORBROKER_PUBLISHED_NODE") ?? Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll");

    public static string LastRelease => Environment.GetEnvironmentVariable("ACTORBROKER_EARLIER_NODE")
        ?? throw new MultiNodeException("there is no node of the last release: run `.ci/full upgrades`, which builds one");
}

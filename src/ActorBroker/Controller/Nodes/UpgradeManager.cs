using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Versions;
using Akka.Event;

namespace ActorBroker.Controller.Nodes;

/// <summary>Command: raise the cluster's metadata version, after which no node can return to an earlier release. Idempotent. Answered by
/// <see cref="MetadataCommitted"/>.</summary>
internal sealed record FinalizeUpgrade(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Version")] int Version,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly) : IControllerCommand;

/// <summary>Raises the cluster's metadata version on the metadata leader.</summary>
internal sealed class UpgradeManager(IMetadataLeader leader)
{
    private ClusterImage Image => leader.ProposedState.Image;

    /// <summary>This program cannot write the formats of an older cluster, so it does not wait for nodes that are offline. But a node
    /// that has joined such a cluster with an empty directory must not lock out the nodes that run it.</summary>
    private bool MayFinalizeMigration =>
        leader.Settings.PeerVersionMin == leader.Settings.Release.Version || !leader.Peers.OlderThan(leader.Settings.Release.Version).Any();

    private bool MayFinalizeAutomatically => leader.Settings is { Cluster.AutoFinalize: true, Release.Version: var version }
        && Image.ClusterVersion < version && NodesOf(Image).All(node => VersionOf(node) >= version && leader.IsResponsive(node.Id));

    /// <summary>Names the nodes that may lack a version; null if there are none.</summary>
    /// <param name="versionOf">Returns null if a node's version is unknown.</param>
    public static string? FindObstacles(ClusterImage image, int version, Func<NodeImage, int?> versionOf)
    {
        var release = BrokerRelease.Current.RequiredBy(version).Name;
        string[] obstacles = [.. NodesOf(image).Where(node => !(versionOf(node) >= version)).Select(node => versionOf(node) is null
            ? $"node {node.Id} is offline, so its release is unknown: start it with {release} or later, or decommission it"
            : $"node {node.Id} runs an older release: upgrade it to {release} or later")];
        return obstacles.Length > 0 ? string.Join("; ", obstacles) : null;
    }

    /// <summary>Finalizes the upgrades that need no operator.</summary>
    public void Advance()
    {
        var release = leader.Settings.Release;
        if (Image.ClusterVersion < release.OldestPeer.Version ? MayFinalizeMigration : MayFinalizeAutomatically)
        {
            Raise(release.Version, done: null);
        }
    }

    public void Execute(FinalizeUpgrade command, CommandSender sender)
    {
        var isRaised = Image.ClusterVersion >= command.Version;
        if (!isRaised && FindObstacles(Image, command.Version, VersionOf) is { } obstacles)
        {
            Refuse(ControllerError.InvalidConfig, obstacles);
        }
        else if (!isRaised && NodesOf(Image).FirstOrDefault(node => !leader.IsResponsive(node.Id)) is { } silent)
        {
            // Akka.Cluster takes seconds to notice that a process has ended, perhaps for a rollback. The client retries.
            Refuse(ControllerError.NotAvailable, $"node {silent.Id} does not respond, so its release is unknown");
        }
        else if (isRaised || command.ValidateOnly)
        {
            Reply(isCommitted: true);
        }
        else
        {
            Raise(command.Version, Reply);
        }

        void Refuse(ControllerError error, string reason) => leader.Reply(sender, new ControllerRefused(command.Id, error, reason));

        void Reply(bool isCommitted) => leader.Reply(
            sender, isCommitted
                ? new MetadataCommitted(command.Id, leader.ProposedState.ProducerIdsEnd)
                : CommandOutcomes.Unknown(command));
    }

    /// <summary>Offline nodes count unless they are decommissioned, because they may still run replicas beyond a network split.</summary>
    private static IEnumerable<NodeImage> NodesOf(ClusterImage image) =>
        image.Nodes.Values.Where(node => !node.IsDecommissioned).OrderBy(node => node.Id.Value);

    private int? VersionOf(NodeImage node) =>
        node.Id == leader.Settings.Node.Id ? leader.Settings.Release.Version : leader.Peers.RunningVersionOf(node);

    /// <summary>The audit topic has every setting pinned, so it would not follow the new default flush policy by itself.</summary>
    private IMetadataEvent[] EventsOf(int version) =>
        leader.Settings.Defaults.With(Image.SharedDefaults).FlushPolicy == FlushPolicy.BeforeAck
        && AuditTopic.WithoutFormerFlushPolicy(Image, leader.Settings.AuditTopic) is { } flushed
            ? [flushed, new ClusterUpgraded(version)]
            : [new ClusterUpgraded(version)];

    private void Raise(int version, Action<bool>? done) => leader.Propose(EventsOf(version), isCommitted =>
    {
        if (isCommitted)
        {
            leader.Log.Info("The upgrade to {0} is finalized: earlier releases are refused from now on", leader.Settings.Release.Name);
        }

        done?.Invoke(isCommitted);
    });
}

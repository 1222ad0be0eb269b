using Akka.Actor;

namespace ActorBroker.Versions;

/// <summary>What a node tells the operator when it refuses older peers. A rolling upgrade works only from the finalized previous release.
/// Any older cluster is stopped, and migrated.</summary>
internal static class UpgradeRule
{
    private static readonly string Current = BrokerRelease.Current.Name, Previous = BrokerRelease.Previous.Name;

    private static string Rule => $"A rolling upgrade to {Current} needs a finalized {Previous} cluster";

    private static string Downtime => $"stop all nodes, and then start them all with {Current}, which migrates their data for good";

    private static string Detour =>
        $"install and finalize each release up to {Previous} (`{UpgradeNames.FinalizeCommand}`), and then upgrade the nodes one by one";

    /// <summary>For a node whose data is older than the previous release's.</summary>
    public static string OlderData(string folder, int format, IEnumerable<Address> peers) =>
        $"data folder {folder} has format {format}, and another release still runs at {ListOf(peers)}. {Rule}, which has format "
        + $"{BrokerRelease.Previous.Format}. Nothing was changed. Either {Downtime}. "
        + $"Or, to avoid the downtime, start this node with its earlier release, {Detour}";

    /// <summary>For a node that is migrated already, or is new.</summary>
    public static string OlderPeers(IEnumerable<Address> peers, bool isMigrated) =>
        $"an older release runs at {ListOf(peers)}. " + (isMigrated
            ? $"This node's data needs {Current} on all nodes: stop those, start them with {Current}, and start this one again"
            : $"{Rule}. Either {Downtime}. Or, to avoid the downtime, {Detour}");

    /// <summary>For a new node, which learns the cluster's version only from the metadata.</summary>
    public static string NotFinalized =>
        $"the cluster's upgrade to {Previous} is not finalized. {Rule}: start this node with {Previous}, run "
        + $"`{UpgradeNames.FinalizeCommand}`, and then upgrade the nodes one by one";

    private static string ListOf(IEnumerable<Address> peers) =>
        string.Join(", ", peers.Select(peer => $"{peer.Host}:{peer.Port}").Order(StringComparer.Ordinal));
}

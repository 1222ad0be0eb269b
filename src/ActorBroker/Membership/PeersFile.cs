using System.Globalization;
using System.Text;
using ActorBroker.Log.Files;
using ActorBroker.Messages;

namespace ActorBroker.Membership;

/// <summary>The last known addresses of the other nodes. A restarted node uses them as seeds, so that it never forms a second cluster
/// because its configuration names no other node.</summary>
/// <remarks><code>cluster.peers   one line per node: ID, space, Akka address</code>
/// The node lists itself only if it is the cluster's sole node, and can then start alone.</remarks>
internal static class PeersFile
{
    public const string Name = "cluster.peers";

    /// <returns>Empty if the file is missing. Invalid lines are skipped, because the file is only a hint.</returns>
    public static IReadOnlyList<(NodeId Node, string Address)> Read(ILogFiles files, string dataFolder)
    {
        var peers = new List<(NodeId, string)>();
        if (files.ReadAll(Path.Combine(dataFolder, Name)) is not { } bytes)
        {
            return peers;
        }

        foreach (var line in Encoding.UTF8.GetString(bytes)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var space = line.IndexOf(' ', StringComparison.Ordinal);
            if (space > 0 && int.TryParse(line.AsSpan(0, space), NumberStyles.None, CultureInfo.InvariantCulture, out var node)
                && Akka.Actor.Address.TryParse(line[(space + 1)..], out var address) && address.HasGlobalScope)
            {
                peers.Add((new NodeId(node), address.ToString()));
            }
        }

        return peers;
    }

    public static void Write(ILogFiles files, string dataFolder, IEnumerable<(NodeId Node, string Address)> peers) =>
        files.Replace(
            Path.Combine(dataFolder, Name), Encoding.UTF8.GetBytes(string.Concat(peers.Select(peer => $"{peer.Node} {peer.Address}\n"))));

    /// <summary>The seed nodes to join.</summary>
    /// <param name="configured">These come first. The first seed forms the cluster if none exists.</param>
    /// <param name="self">The node's own address; null when it is not known before it listens.</param>
    public static IReadOnlyList<string> Seeds(
        IReadOnlyList<string> configured, IReadOnlyList<(NodeId Node, string Address)> peers, NodeId node, string? self)
    {
        if (peers.Count == 0)
        {
            return configured;
        }

        // Include this node, so that it gets a turn to form the cluster after a full restart without the configured seeds.
        var nodes = self is null ? peers : peers.Append((Node: node, Address: self));
        var known = nodes.OrderBy(peer => peer.Node.Value).Select(peer => peer.Address);
        var first = self is not null && peers.Any(peer => peer.Node == node) ? configured.Prepend(self) : configured;
        return [.. first.Concat(known).Distinct()];
    }
}

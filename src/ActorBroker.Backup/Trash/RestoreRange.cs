using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Backup.Trash;

/// <summary>Which offsets of a partition are restored, and from which nodes.</summary>
/// <param name="Nodes">Those whose copies are part of the chosen log, the most complete first.</param>
/// <param name="Doubt">Why acknowledged records may lie outside that range; null if none does.</param>
internal sealed record RestoreRange(long Start, long End, NodeId[] Nodes, string? Doubt)
{
    /// <summary>Chooses as an election does: among a majority of the replicas, the most up-to-date log has every committed
    /// record.</summary>
    /// <param name="copies">What each node that has responded holds.</param>
    /// <param name="live">The offsets of the partition, if it still exists. The trash then has only committed records.</param>
    public static RestoreRange Choose((NodeId Node, TrashPartitionData Copy)[] copies, (long Start, long End)? live)
    {
        var held = copies.Where(each => each.Copy.EndOffset >= 0)
            .OrderByDescending(each => (each.Copy.LeaderEpoch, each.Copy.EndOffset)).ToArray();

        // A partition that was never written has no directory. Once it has one anywhere, a replica without it has lost it.
        var (replicas, witnesses) = (copies[0].Copy.Replicas, held.Any(each => each.Copy.EndOffset > 0) ? held : copies);
        var missing = replicas.Except(witnesses.Where(each => each.Copy.Problem is null).Select(each => each.Node.Value)).ToArray();
        var doubt = 2 * missing.Length > replicas.Count ? string.Join("; ", missing.Select(Explain)) : null;
        var best = held.FirstOrDefault().Copy ?? new();

        // A log start that lags must not bring deleted records back.
        var (start, end) = live ?? (held.Select(each => each.Copy.StartOffset).DefaultIfEmpty().Max(), best.EndOffset);
        var removed = Array.FindAll(copies, each => each.Copy.RemovedFrom >= 0);
        var sources = held.Where(each => each.Copy.LeaderEpoch == best.LeaderEpoch)
            .Concat(copies.Where(each => each.Copy.RemovedFrom >= 0 || replicas.Contains(each.Node.Value)).Except(held));
        return new(
            removed.Select(each => each.Copy.RemovedFrom).Append(start).Append(end).Min(), end, [.. sources.Select(it => it.Node)], doubt);

        string Explain(int node) => Array.Find(copies, each => each.Node.Value == node).Copy is { } copy
            ? $"node {node}: {copy.Problem ?? "it has no copy"}"
            : $"node {node} does not respond";
    }
}

using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Doctor;

/// <summary>The check of a node's free disk space.</summary>
internal static class DiskChecks
{
    /// <summary>Measures the trash of the nodes whose disks are filling.</summary>
    public static async Task<ILookup<NodeId, TrashEntryData>> MeasureTrashAsync(
        BrokerAdmin admin, ClusterSample sample, CancellationToken ct)
    {
        var filling = sample.Metrics.Where(node => IsFilling(node.Value.Disk)).Select(node => node.Key);
        var responses = await Task.WhenAll(filling.Select(async node =>
            (Node: node, Trash: await admin.MeasureTrashAsync(node, "", ClusterSample.TimeoutOf(admin), ct).OrNullAsync())));
        return responses.SelectMany(each => each.Trash?.Entries ?? [], (each, entry) => (each.Node, Entry: entry))
            .ToLookup(each => each.Node, each => each.Entry);
    }

    /// <param name="sink">The finding of the sink that holds most of the disk, if any. A lower retention would wait for it too.</param>
    /// <returns>Null if the node has enough space.</returns>
    public static Finding? Of(ClusterSample sample, NodeId node, string name, IEnumerable<TrashEntryData> trash, Finding? sink)
    {
        var metrics = sample.Metrics[node];
        if (metrics.Disk is not { } disk || !IsFilling(disk)) return null;
        var trashBytes = trash.Sum(BytesOf);
        var text = $"{name} has {MessageFormat.Size(disk.FreeBytes)} of {MessageFormat.Size(disk.Bytes)} free"
            + (disk.IsFull ? ", and refuses producers" : "")
            + (trashBytes > 0 ? $"; its trash takes {MessageFormat.Size(trashBytes)}" : "");
        var (remedy, command) = PurgeTrash(disk, metrics, trash) ?? ReleaseHold(sink) ?? DeleteRecords(sample, disk, metrics)
            ?? FixOrDrain(sample, node, "no topic takes much of it: make room");
        return new(disk.IsFull ? StorageDefinitions.DiskFull : StorageDefinitions.DiskNearlyFull, $"{node}", text, remedy, command);
    }

    /// <summary>Offers a drain only once, and only if another node can take over. The last one would be left unable to take new
    /// partitions.</summary>
    public static (string Remedy, string[] Command) FixOrDrain(ClusterSample sample, NodeId node, string fix) =>
        sample.State.UsableNodes.Any(other => other != node) && !sample.State.Draining.Contains(node)
            ? ($"{fix}; or drain the node to replace the disk", ["cluster", "drain", $"{node}", "--wait"])
            : ($"{fix}; then check again", ["doctor"]);

    public static bool IsFilling(DiskMetrics? disk) => disk is not null && (disk.IsFull || disk.FreeBytes < disk.Bytes / 10);

    private static long BytesOf(TrashEntryData entry) => entry.Sizes.Sum(size => size.Bytes);

    /// <summary>What was deleted on purpose goes before live records. Data with an alarm may be the last copy, and is left out.</summary>
    private static (string Remedy, string[] Command)? PurgeTrash(DiskMetrics disk, NodeMetrics metrics, IEnumerable<TrashEntryData> trash)
    {
        var restoredAs = metrics.Notices.Where(notice => notice.Kind == TrashNames.RestoreUnfinished)
            .ToLookup(notice => notice.Text, notice => notice.Subject);
        var entry = trash.Where(each => each.Kind is TrashNames.Deleted or TrashNames.Retention or TrashNames.Tail)
            .Where(each => IsWorthPurging(BytesOf(each), disk))
            .OrderBy(each => restoredAs.Contains(each.EntryId)).ThenByDescending(BytesOf).FirstOrDefault();
        if (entry is null) return PurgeDeletedTopics(disk, trash);
        var what = $"the {entry.Kind} entry of {entry.Topic}, which takes {MessageFormat.Size(BytesOf(entry))} there";
        return restoredAs[entry.EntryId].FirstOrDefault() is { } copy
            ? ($"make room; or give up the unfinished restore of {what}. The node may then destroy that entry to free space",
                ["topics", "delete", copy])
            : ($"make room; or purge {what}, and can then no longer be restored", ["trash", "purge", entry.EntryId]);
    }

    /// <summary>Many small or empty topics, as a test suite leaves them, can fill a disk although no single one matters.</summary>
    private static (string Remedy, string[] Command)? PurgeDeletedTopics(DiskMetrics disk, IEnumerable<TrashEntryData> trash)
    {
        var bytes = trash.Where(each => each.Kind == TrashNames.Deleted).Sum(BytesOf);
        return !IsWorthPurging(bytes, disk) ? null : (
            $"make room; or purge all deleted topics, which take {MessageFormat.Size(bytes)} there, and can then no longer be restored",
            ["trash", "purge", "--kind", TrashNames.Deleted]);
    }

    private static bool IsWorthPurging(long bytes, DiskMetrics disk) => bytes >= disk.Bytes / 100;

    private static (string Remedy, string[] Command)? ReleaseHold(Finding? sink) =>
        sink is null ? null : ($"make room; or end the hold of sink {sink.Subject}: {sink.Remedy}", [.. sink.Command]);

    /// <summary>Suggests deleting records only if that frees significant space.</summary>
    private static (string Remedy, string[] Command)? DeleteRecords(ClusterSample sample, DiskMetrics disk, NodeMetrics metrics)
    {
        var own = sample.State.Topics.Where(topic => !topic.IsInternal).Select(topic => topic.Name).ToHashSet();
        var largest = metrics.Topics.Where(topic => own.Contains(topic.Name)).MaxBy(topic => topic.Replicas.Sum(replica => replica.Bytes));
        var bytes = largest?.Replicas.Sum(replica => replica.Bytes) ?? 0;
        if (largest is null || bytes < disk.Bytes / 20) return null;
        var half = largest.Replicas.Max(replica => replica.Bytes) / 2;
        return (
            $"make room; or delete the older half of {largest.Name} for good, which takes {MessageFormat.Size(bytes)} there. The limit "
                + "stays until you raise it. Only whole segments are deleted, so a partition below segment.bytes frees nothing until "
                + "retention.ms expires all its records",
            ["topics", "alter", largest.Name, "--config", $"retention.bytes={half}", "--purge"]);
    }
}

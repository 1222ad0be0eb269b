using ActorBroker.Backup.Trash;
using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>Refuses a restore that would fill a node, or make it purge its trash. Another kind of broker reports no room, and is not
/// checked.</summary>
internal static class RestoreRoom
{
    /// <summary>Whether a topic's records move on to the object store during the restore, so that the disks need not hold them all.
    /// </summary>
    public static bool LeavesDisk(IEnumerable<ConfigEntry> settings) =>
        settings.Any(setting => setting is { Name: "remote.storage.enable", Value: "true" })
        && settings.Any(setting => setting is { Name: "local.retention.ms" or "local.retention.bytes", Value: [not '-', ..] });

    /// <summary>Before any topic is created, only those that every node will have can be counted against a node.</summary>
    /// <exception cref="BackupException">They do not fit.</exception>
    public static async Task RequireForNewTopicsAsync(BrokerAdmin admin, IReadOnlyList<RestoreTopic> topics, CancellationToken ct)
    {
        var nodes = (await admin.DescribeClusterAsync(ct: ct)).Nodes.Length;
        var bytes = topics.Where(topic => topic.Existing is null && topic.Replicas >= nodes)
            .Sum(topic => topic.Entry.Partitions.Sum(partition => ReplicaSpace.Of(topic.LeavesDisk ? 0 : partition.Bytes)));
        if ((await ReadAsync(admin, topics, ct)).FindShortage(_ => bytes) is { } shortage)
        {
            throw new BackupException($"nothing was written: {shortage}. Free that much disk space, or restore less with --topics");
        }
    }

    /// <summary>Counts what each node has yet to receive, now that the topics are placed and their <c>Parts</c> are resumed.</summary>
    /// <exception cref="BackupException">It does not fit.</exception>
    public static async Task RequireForRecordsAsync(BrokerAdmin admin, IReadOnlyList<RestoreTopic> topics, CancellationToken ct)
    {
        var placed = (await admin.DescribeTopicsAsync([.. topics.Select(topic => topic.State.Name)], ct: ct))
            .ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        var missing = topics.Select(topic => (Topic: placed[topic.State.Name], Bytes: MissingBytesOf(topic))).ToArray();
        var usage = await ReadAsync(admin, topics, ct);
        if (usage.FindShortage(node => missing.Sum(each => TrashUsage.BytesOn(node, each.Topic, each.Bytes))) is { } shortage)
        {
            throw new BackupException($"{shortage}. Free that much disk space, or reassign partitions to other nodes");
        }
    }

    /// <summary>A node tells its room to a user who may write the topic that the request names.</summary>
    private static Task<TrashUsage> ReadAsync(BrokerAdmin admin, IReadOnlyList<RestoreTopic> topics, CancellationToken ct) =>
        TrashUsage.ReadAsync(admin, topics[0].State.Name, absent: [], timeout: null, ct);

    /// <summary>Estimates from the number of records what an earlier run has left. A partition that is complete needs nothing.</summary>
    private static long[] MissingBytesOf(RestoreTopic topic) =>
    [
        .. from part in topic.Parts
           let share = Math.Clamp(1 - ((double)part.Resumed / Math.Max(1, part.Stored.Records)), 0, 1)
           select (long)(share * ReplicaSpace.Of(topic.LeavesDisk ? 0 : part.Stored.Bytes)),
    ];
}

using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Backup.Trash;

/// <summary>Restores an entry of the trash. A hidden topic that gets its own name back is undeleted. Anything else is copied to a new
/// topic, at its original offsets. Until that is complete, it is read-only and its link setting names the entry, so repeating an
/// interrupted restore continues it.</summary>
internal sealed class TrashRestore(BrokerAdmin admin, TrashItem item, string target)
{
    private const int PartitionsAtOnce = 4, OpenAttempts = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private PartitionCopy[] _copies = [];
    private NodeId[] _absent = [];
    private long _aborted;

    /// <summary>Restores what is left instead of failing.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Called on any thread when more is copied.</summary>
    public Action<TrashRestore> Progress { get; init; } = _ => { };

    /// <summary>For a caller that acts on behalf of a user with fewer permissions.</summary>
    public Func<string, bool> MayRestoreGroup { get; init; } = _ => true;

    public RestoreAdvice Advice { get; init; } = RestoreAdvice.ForTool;

    public ConcurrentQueue<string> Losses { get; } = [];

    public long OffsetsTotal { get; private set; }

    /// <summary>Whether the topic itself is back, and nothing was copied.</summary>
    public bool IsUndeleted { get; private set; }

    public long OffsetsCopied => IsUndeleted ? OffsetsTotal : _copies.Sum(copy => copy.OffsetsCopied);

    public long BytesCopied => _copies.Sum(copy => copy.BytesCopied);

    public long AbortedTransactions => _aborted;

    public int Groups { get; private set; }

    /// <summary>Whether the restore undeletes the topic or fails. It then writes no records and no settings.</summary>
    public bool Undeletes => item.IsHiddenTopic && target == item.Entry.Topic;

    private string Token => TrashNames.TokenOf(item.Entry.EntryId);

    /// <exception cref="BackupException">The name is in use, data is missing, a group has members, or the copy does not
    /// fit.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        var isResumed = await admin.FindTopicAsync(target, ct: ct) is not null;
        if (isResumed && (Undeletes || !await IsUnfinishedCopyAsync(ct)))
        {
            throw new BackupException(Undeletes
                ? $"topic {target} exists again. Stop its clients, {Advice.Delete(target)} and then "
                    + $"{Advice.Restore(item.Entry.EntryId)}; or copy the deleted topic to {Advice.OtherName}"
                : $"topic {target} exists: unless it is restored already, choose {Advice.OtherName}");
        }

        await (Undeletes ? UndeleteAsync(ct) : CopyAsync(isResumed, ct));
    }

    private async Task<bool> IsUnfinishedCopyAsync(CancellationToken ct) =>
        (await admin.DescribeConfigsAsync(target, ct: ct)).Any(it => (it.Name, it.Value) == (LinkNames.Source, Token));

    private async Task UndeleteAsync(CancellationToken ct)
    {
        // Consumers may keep running, unless they may have read a namesake, and would commit its offsets.
        var nodes = await OpenAsync(needsAllOffsets: item.Entry.WasNameReused, ct);
        TrashOffsetData[] offsets = [.. nodes.SelectMany(node => node.Data.Offsets)];
        if (item.Entry.WasNameReused) await ChooseGroupsAsync(offsets, ct);

        // The metadata leader judges the replicas that are offline. Only the others know of damage.
        var copies = nodes.SelectMany(node => node.Data.Partitions.Index()).ToLookup(each => each.Index, each => each.Item);
        foreach (var partition in copies)
        {
            if (partition.FirstOrDefault(copy => copy is { EndOffset: >= 0, Problem: not null }) is { } flawed)
            {
                GiveUp($"records of partition {partition.Key} may be missing ({flawed.Problem})");
            }
        }

        // After a restart, the partitions need a moment to elect their leaders.
        for (var attempt = 1; await admin.UndeleteAsync(item, acceptsLoss: false, ct) is var (loss, isLasting); attempt++)
        {
            if (isLasting || attempt == OpenAttempts)
            {
                GiveUp(loss);
                await admin.UndeleteAsync(item, acceptsLoss: true, ct);
                break;
            }

            await Task.Delay(RetryDelay, admin.Options.Clock, ct);
        }

        IsUndeleted = true;
        Groups = offsets.DistinctBy(each => (each.GroupId, each.IsShare)).Count();
        OffsetsTotal = copies.Sum(partition => partition.Max(copy => copy.EndOffset) - partition.Max(copy => copy.StartOffset));
    }

    private async Task CopyAsync(bool isResumed, CancellationToken ct)
    {
        var nodes = await OpenAsync(needsAllOffsets: item.Entry.Kind == TrashNames.Deleted, ct);
        var sources = await ChooseSourcesAsync(nodes, ct);
        if (item.IsDeliberate && item.Entry.Reason.Length > 0) Losses.Enqueue(item.Entry.Reason);
        var settings = nodes[0].Data.Configs.Select(config => config.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]);
        var groups = await ChooseGroupsAsync(nodes.SelectMany(node => node.Data.Offsets), ct);
        var usage = await TrashUsage.ReadAsync(admin, item.Entry.Topic, _absent, timeout: null, ct);
        var sizes = usage.CopyBytesOf(item.Entry.EntryId, sources.Length);
        if (!isResumed)
        {
            var first = new Dictionary<string, string>(settings.Where(setting => !IsDeferred(setting))) { [LinkNames.Source] = Token };
            var oldReplicas = item.IsDeliberate ? nodes[0].Data.Partitions[0].Replicas.Count : -1;
            var (placeable, replicas) = await ChooseReplicasAsync(new NewTopic(target, sources.Length, oldReplicas, first), ct);
            RequireRoom(usage.FindShortage(sizes, replicas));
            await admin.CreateTopicAsync(placeable, ct: ct);
        }

        // Racks and the other topics can give a node more than the even share that was checked above.
        var topic = await TargetTopics.AwaitAsync(admin, target, sources.Length, ct);
        var missing = isResumed ? await MissingBytesAsync(sources, sizes, ct) : sizes;
        RequireRoom(usage.FindShortage(node => TrashUsage.BytesOn(node, topic, missing)));

        OffsetsTotal = sources.Sum(source => source.End - source.Start);
        _copies = [.. sources.Select((source, number) => new PartitionCopy(admin, item, new(target, number), source, GiveUp))];
        var waiting = new ConcurrentQueue<PartitionCopy>(_copies);
        await Task.WhenAll(Enumerable.Range(0, PartitionsAtOnce).Select(async _ =>
        {
            while (waiting.TryDequeue(out var copy)) Interlocked.Add(ref _aborted, await copy.RunAsync(() => Progress(this), ct));
        }));
        await RestoreOffsetsAsync(groups, ct);
        await FinishAsync(topic, settings.Where(IsDeferred).ToDictionary(), ct);
    }

    /// <summary>A table would begin too early, and the copy must not need a node that is down.</summary>
    private static bool IsDeferred(KeyValuePair<string, string> setting) =>
        TableNames.IsSetting(setting.Key) || setting.Key == "min.insync.replicas";

    private static void RequireRoom(string? shortage)
    {
        if (shortage is not null) throw new BackupException($"{shortage}. Free that much disk space, and repeat the restore");
    }

    private void GiveUp(string loss) => Losses.Enqueue(AcceptsLoss
        ? loss
        : throw new BackupException($"{loss}. Fix that and repeat the restore, or {Advice.AcceptLoss}"));

    private async Task<(NodeId Node, TrashData Data)[]> OpenAsync(bool needsAllOffsets, CancellationToken ct)
    {
        var request = new OpenTrashEntryRequest { EntryId = item.Entry.EntryId, Topic = item.Entry.Topic };
        if (!item.IsDeliberate)
        {
            return [(item.Node, (await admin.AskAsync<OpenTrashEntryResponse>(item.Node, request, timeout: null, ct)).Trash!)];
        }

        for (var attempt = 1; ; attempt++)
        {
            var responses = await admin.AskAllAsync<OpenTrashEntryResponse>(request, timeout: null, ct);
            _absent = [.. responses.Where(each => each.Response is null).Select(each => each.Node)];
            (NodeId Node, TrashData Data)[] nodes = [.. responses
                .Where(each => each.Response?.Trash?.Entries[0].Kind == item.Entry.Kind)
                    .Select(each => (each.Node, each.Response!.Trash!))];
            if (nodes.Length == 0)
            {
                throw new BackupException("the entry has changed, or no node responds: list the trash, and repeat the restore");
            }

            var hasAllOffsets = item.Entry.Kind != TrashNames.Deleted
                || nodes.Sum(node => node.Data.Coordinators) >= nodes.Max(node => node.Data.CoordinatorsTotal);
            if (hasAllOffsets || attempt == OpenAttempts)
            {
                if (needsAllOffsets && !hasAllOffsets) GiveUp("a group coordinator is unavailable, so committed offsets may be missing");
                return nodes;
            }

            await Task.Delay(RetryDelay, admin.Options.Clock, ct);
        }
    }

    private async Task<RestoreRange[]> ChooseSourcesAsync((NodeId Node, TrashData Data)[] nodes, CancellationToken ct)
    {
        TopicPartition[] partitions =
            [.. Enumerable.Range(0, nodes.Max(node => node.Data.Partitions.Count)).Select(it => new TopicPartition(item.Entry.Topic, it))];
        var exists = item.Entry.Kind == TrashNames.Retention;
        if (exists && (await admin.FindTopicAsync(item.Entry.Topic, ct: ct))?.Id != item.Entry.TopicId)
        {
            throw new BackupException("the entry's topic has been deleted since. Undelete it first: "
                + Advice.Restore(TrashNames.HiddenNameOf(item.Entry.Topic, item.Entry.TopicId)));
        }

        var starts = exists ? await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct) : null;
        var ends = exists ? await admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest, ct: ct) : null;
        nodes = exists ? await OpenAsync(needsAllOffsets: false, ct) : nodes;    // retention may have moved those starts meanwhile
        return Array.ConvertAll(partitions, partition =>
        {
            var number = partition.Partition;
            var source = RestoreRange.Choose(
                [.. nodes.Where(node => number < node.Data.Partitions.Count).Select(node => (node.Node, node.Data.Partitions[number]))],
                exists ? (starts![partition].Offset.Value, ends![partition].Offset.Value) : null);
            if (source.Doubt is { } doubt) GiveUp($"records of partition {number} may be missing ({doubt})");
            return source;
        });
    }

    /// <summary>The old replication factor if the cluster can place it. Otherwise the highest one that it can, or its default, which also
    /// uses drained nodes.</summary>
    private async Task<(NewTopic Topic, int Replicas)> ChooseReplicasAsync(NewTopic old, CancellationToken ct)
    {
        if (await admin.PreviewReplicasAsync(old, ct) is > 0 and var same) return (old, same);
        var byDefault = new NewTopic(old.Name, old.Partitions, -1, old.Configs);
        var defaultReplicas = await admin.PreviewReplicasAsync(byDefault, ct);
        for (var replicas = old.ReplicationFactor - 1; replicas > defaultReplicas; replicas--)
        {
            var fewer = new NewTopic(old.Name, old.Partitions, replicas, old.Configs);
            if (await admin.PreviewReplicasAsync(fewer, ct) > 0) return (fewer, replicas);
        }

        return (byDefault, Math.Max(1, defaultReplicas));
    }

    /// <summary>Estimates from the offsets how much of each partition an earlier attempt has left to copy.</summary>
    private async Task<long[]> MissingBytesAsync(RestoreRange[] sources, long[] sizes, CancellationToken ct)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, sources.Length).Select(number => new TopicPartition(target, number))];
        var ends = await admin.OffsetsAsync(partitions, OffsetSpec.Latest, ct: ct);
        return Array.ConvertAll(partitions, partition =>
        {
            var source = sources[partition.Partition];
            var missingShare = (double)(source.End - ends[partition].Offset.Value) / Math.Max(1, source.End - source.Start);
            return (long)(sizes[partition.Partition] * Math.Clamp(missingShare, 0, 1));
        });
    }

    /// <summary>Makes the topic writable. As after a promotion, the old producers and leader epochs mean nothing in it: a producer that has
    /// noticed the deletion may use its sequence numbers again.</summary>
    private Task FinishAsync(TopicDescription topic, Dictionary<string, string> settings, CancellationToken ct)
    {
        var (epoch, ends) = (topic.Partitions.Min(partition => partition.Epoch.Value), _copies.Select(copy => copy.End));
        settings[LinkNames.Promotion] =
            $"{new LinkPromotion(topic.Id, item.Entry.TopicId, epoch, [.. ends.Take(LinkNames.PartitionsMax)])}";
        return admin.AlterConfigsAsync(target, settings, [LinkNames.Source], ct: ct);
    }

    /// <summary>Running consumers would read the copy from its start, so they stop the restore before it copies.</summary>
    private async Task<List<GroupOffsets>> ChooseGroupsAsync(IEnumerable<TrashOffsetData> all, CancellationToken ct)
    {
        List<GroupOffsets> groups = [];
        foreach (var group in all.GroupBy(each => (each.GroupId, each.IsShare)).OrderBy(each => each.Key.GroupId, StringComparer.Ordinal))
        {
            if (group.Key.GroupId is not { } id || !MayRestoreGroup(id))
            {
                GiveUp("the offsets of a group cannot be restored, because you lack Read on it");
                continue;
            }

            if (!AcceptsLoss && (await admin.DescribeGroupAsync(id, ct: ct)).Members.Length is > 0 and var members)
            {
                GiveUp($"group {id} has {MessageFormat.Count(members, "member")}, which must be stopped before its offsets are restored");
            }

            var offsets = group.OrderBy(each => each.PartitionIndex).GroupBy(each => new TopicPartition(target, each.PartitionIndex))
                .ToDictionary(same => same.Key, same => new Offset(same.Max(each => each.Offset)));
            groups.Add(new(id, group.Key.IsShare, offsets));
        }

        return groups;
    }

    private async Task RestoreOffsetsAsync(List<GroupOffsets> groups, CancellationToken ct)
    {
        foreach (var (id, isShare, offsets) in groups)
        {
            try
            {
                await (isShare
                    ? admin.AlterShareGroupOffsetsAsync(id, offsets, ct: ct)
                    : admin.AlterGroupOffsetsAsync(id, offsets, ct: ct));
                Groups++;
            }
            catch (BrokerException refusal)
            {
                GiveUp(
                    $"the offsets of group {id} are not restored, which needs its consumers to be stopped: {refusal.Message.TrimEnd('.')}");
            }
        }
    }

    private sealed record GroupOffsets(string Id, bool IsShare, Dictionary<TopicPartition, Offset> Offsets);
}

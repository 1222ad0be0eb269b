using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Backup.Trash;

/// <summary>Restores an entry of the trash as a new topic, at its original offsets. Until it is complete, the topic is a read-only copy
/// whose link setting names the entry, so repeating an interrupted restore continues it.</summary>
internal sealed class TrashRestore(BrokerAdmin admin, TrashItem item, string target)
{
    private const int PartitionsAtOnce = 4, OpenAttempts = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private PartitionCopy[] _copies = [];
    private long _aborted;

    /// <summary>Restores what is left instead of failing.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Called on any thread when more is copied.</summary>
    public Action<TrashRestore> Progress { get; init; } = _ => { };

    /// <summary>For a caller that acts on behalf of a user with fewer permissions.</summary>
    public Func<string, bool> MayRestoreGroup { get; init; } = _ => true;

    public ConcurrentQueue<string> Losses { get; } = [];

    public long OffsetsTotal { get; private set; }

    public long OffsetsCopied => _copies.Sum(copy => copy.OffsetsCopied);

    public long BytesCopied => _copies.Sum(copy => copy.BytesCopied);

    public long AbortedTransactions => _aborted;

    public int Groups { get; private set; }

    private string Token => TrashNames.TokenOf(item.Entry.EntryId);

    /// <exception cref="BackupException">The name is in use, or data is missing.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        var isResumed = await admin.FindTopicAsync(target, ct: ct) is not null;
        if (isResumed && !(await admin.DescribeConfigsAsync(target, ct: ct)).Any(it => (it.Name, it.Value) == (LinkNames.Source, Token)))
        {
            throw new BackupException($"topic {target} exists: unless it is restored already, choose another name (--as)");
        }

        var nodes = await OpenAsync(ct);
        var sources = await ChooseSourcesAsync(nodes, ct);
        var settings = nodes[0].Data.Configs.Select(config => config.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]);
        if (!isResumed)
        {
            await CreateAsync(sources.Length, item.IsDeliberate ? nodes[0].Data.Partitions[0].Replicas.Count : -1, settings, ct);
        }

        var topic = await TargetTopics.AwaitAsync(admin, target, sources.Length, ct);
        OffsetsTotal = sources.Sum(source => source.End - source.Start);
        _copies = [.. sources.Select((source, number) => new PartitionCopy(admin, item, new(target, number), source, GiveUp))];
        var waiting = new ConcurrentQueue<PartitionCopy>(_copies);
        await Task.WhenAll(Enumerable.Range(0, PartitionsAtOnce).Select(async _ =>
        {
            while (waiting.TryDequeue(out var copy)) Interlocked.Add(ref _aborted, await copy.RunAsync(() => Progress(this), ct));
        }));
        await RestoreOffsetsAsync(nodes.SelectMany(node => node.Data.Offsets), ct);
        await FinishAsync(topic, settings.Where(IsDeferred).ToDictionary(), ct);
    }

    /// <summary>A table would begin too early, and the copy must not need a node that is down.</summary>
    private static bool IsDeferred(KeyValuePair<string, string> setting) =>
        TableNames.IsSetting(setting.Key) || setting.Key == "min.insync.replicas";

    private void GiveUp(string loss) => Losses.Enqueue(AcceptsLoss
        ? loss
        : throw new BackupException($"{loss}. Fix that and repeat the restore, or accept the loss (--accept-loss)"));

    private async Task<(NodeId Node, TrashData Data)[]> OpenAsync(CancellationToken ct)
    {
        var command = TrashAdmin.CommandFor(item, TrashNames.Open);
        if (!item.IsDeliberate)
        {
            return [(item.Node, (await admin.AskAsync(item.Node, command, timeout: null, ct)).Trash!)];
        }

        var needsOffsets = item.Entry.Kind == TrashNames.Deleted;
        for (var attempt = 1; ; attempt++)
        {
            (NodeId Node, TrashData Data)[] nodes = [.. (await admin.AskAllAsync(command, timeout: null, ct))
                .Where(each => each.Response?.Trash?.Entries[0].Kind == item.Entry.Kind)
                    .Select(each => (each.Node, each.Response!.Trash!))];
            if (nodes.Length == 0)
            {
                throw new BackupException("the entry has changed, or no node responds: list the trash, and repeat the restore");
            }

            var hasAllOffsets = !needsOffsets
                || nodes.Sum(node => node.Data.Coordinators) >= nodes.Max(node => node.Data.CoordinatorsTotal);
            if (hasAllOffsets || attempt == OpenAttempts)
            {
                if (!hasAllOffsets) GiveUp("a group coordinator is unavailable, so committed offsets may be missing");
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
        var starts = exists ? await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct) : null;
        var ends = exists ? await admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest, ct: ct) : null;
        nodes = exists ? await OpenAsync(ct) : nodes;    // retention may have moved those starts since the nodes responded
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

    private async Task CreateAsync(int partitions, int replicas, Dictionary<string, string> settings, CancellationToken ct)
    {
        var first = new Dictionary<string, string>(settings.Where(setting => !IsDeferred(setting))) { [LinkNames.Source] = Token };
        var nodes = (await admin.DescribeClusterAsync(ct: ct)).Nodes.Length;
        await admin.CreateTopicAsync(new NewTopic(target, partitions, Math.Min(replicas, nodes), first), ct: ct);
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

    private async Task RestoreOffsetsAsync(IEnumerable<TrashOffsetData> all, CancellationToken ct)
    {
        foreach (var group in all.GroupBy(each => (each.GroupId, each.IsShare)).OrderBy(each => each.Key.GroupId, StringComparer.Ordinal))
        {
            var offsets = group.OrderBy(each => each.PartitionIndex).GroupBy(each => new TopicPartition(target, each.PartitionIndex))
                .ToDictionary(same => same.Key, same => new Offset(same.Max(each => each.Offset)));
            if (group.Key.GroupId is not { } id || !MayRestoreGroup(id))
            {
                GiveUp("the offsets of a group are not restored, because you lack Read on it");
                continue;
            }

            try
            {
                await (group.Key.IsShare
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
}

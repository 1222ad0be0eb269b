using ActorBroker.Coordination;
using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>Saves and restores the committed offsets of the groups that this node coordinates.</summary>
internal sealed class OffsetSnapshots(BucketContext node, CancellationToken ct)
{
    private const int OffsetsPerCommit = 100;
    private readonly SnapshotWriter _writer = new(node.Store, ct);

    private int PartitionCount => node.Image.Topic(TopicNames.ConsumerOffsets)?.Partitions.Length ?? 0;

    private IEnumerable<TopicPartition> LeaderPartitions => Enumerable.Range(0, PartitionCount)
        .Select(number => new TopicPartition(TopicNames.ConsumerOffsets, number))
        .Where(name => node.Partitions.FindLeader(name) is { IsOffline: false });

    public async Task SaveAsync()
    {
        if (LeaderPartitions.Any(name => node.Offsets.Find(name) is null))
        {
            await node.AskAsync<GroupsListed>(node.Groups, id => new ListGroups(id));    // loads the coordinators
        }

        foreach (var name in LeaderPartitions)
        {
            if (node.Partitions.FindLeader(name) is { } leader && node.Offsets.Find(name) is { } table)
            {
                await WriteAsync(name, leader.Epoch, OffsetsOf(table));
            }
        }
    }

    /// <summary>A partition's first snapshot records that its offsets are restored.</summary>
    /// <returns>Whether all nodes are done.</returns>
    public async Task<bool> RestoreAsync(SnapshotOffset[] offsets)
    {
        await node.AskAsync<IReply>(node.Groups, id => new PrepareCoordinator(id, ""));    // creates the topic
        var done = (await node.Store.NamesAsync(node.Names.Offsets, ct)).Select(name => name.Split('/')[^2]).ToHashSet();
        foreach (var name in LeaderPartitions.Where(name => done.Add($"{name.Partition}")))
        {
            var own = Array.FindAll(offsets, offset => CoordinatorsActor.PartitionFor(offset.Group, PartitionCount) == name.Partition);
            foreach (var commit in own.GroupBy(offset => (offset.Group, offset.IsShare)).SelectMany(group => group.Chunk(OffsetsPerCommit)))
            {
                if (await CommitAsync(commit[0].Group, commit) is not GroupError.None and var error)
                {
                    throw new StepFailedException($"the offsets of group {commit[0].Group} were refused with {error}: stop its consumers");
                }
            }

            await WriteAsync(name, new LeaderEpoch(0), own);
        }

        return done.Count > 0 && done.Count == PartitionCount;
    }

    private SnapshotOffset[] OffsetsOf(GroupTable table) =>
    [
        .. table.PublishedOffsets.Select(each =>
            new SnapshotOffset(each.Group, each.Offset.TopicId, each.Partition.Partition, each.Offset.Offset.Value, each.Offset.Metadata)),
        .. table.Shares.Groups.SelectMany(
            group => group.OffsetsIn(node.Image).Where(each => each.Value.State.Start >= 0),
            (group, each) => new SnapshotOffset(group.Id, each.Key.TopicId, each.Key.Number, each.Value.State.Start, IsShare: true)),
    ];

    private Task WriteAsync(TopicPartition name, LeaderEpoch epoch, SnapshotOffset[] offsets) => _writer.WriteAsync(
        $"{node.Names.Offsets}/{name.Partition}", epoch, CheckedObjects.Encode(offsets, SnapshotJson.Default.SnapshotOffsetArray));

    /// <summary>The offsets are dated now, so those of an old snapshot do not expire at once.</summary>
    private async Task<GroupError> CommitAsync(string group, SnapshotOffset[] offsets)
    {
        if (offsets[0].IsShare)
        {
            var starts = offsets.Select(each => (new GroupPartition(each.TopicId, each.Partition), each.Offset));
            return (await node.AskAsync<GroupResponded>(node.Groups, id => new AlterShareOffsets(id, group, [.. starts]))).Error;
        }

        var now = node.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var committed = Array.ConvertAll(offsets, each => (
            new TopicPartition(node.Image.TopicsById[each.TopicId].Name, each.Partition),
            new CommittedOffset(new Offset(each.Offset), LeaderEpoch.None, each.Metadata, now)));
        var reply = await node.AskAsync<OffsetsCommitted>(node.Groups, id => new CommitOffsets(id, group, -1, "", null, [.. committed]));
        return reply.Outcomes.FirstOrDefault(error => error != GroupError.None, GroupError.None);
    }
}

using ActorBroker.Cluster.Trash;

namespace ActorBroker.Groups;

/// <summary>The offsets in topics that were deleted before metadata version 13, and so are in the trash without being
/// <see cref="HiddenOffsets">hidden</see>. A coordinator keeps those that it has for as long as the topic's entry lasts.</summary>
internal static class TrashedOffsets
{
    /// <summary>Any thread.</summary>
    public static IEnumerable<(Guid TopicId, TrashOffset Offset)> In(GroupTable table) => table.PublishedOffsets
        .Select(each =>
            (each.Offset.TopicId, new TrashOffset(each.Group, IsShare: false, each.Partition.Partition, each.Offset.Offset.Value)))
        .Concat(table.Shares.Groups.SelectMany(
            group => group.Offsets.Where(each => each.Value.State.Start >= 0),
            (group, each) => (each.Key.TopicId, new TrashOffset(group.Id, IsShare: true, each.Key.Number, each.Value.State.Start))));
}

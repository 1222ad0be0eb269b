using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Storage.Disposal;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>The offsets in deleted topics that are in the trash, but not <see cref="HiddenOffsets">hidden</see>. A coordinator saves them
/// in the topic's entry before it drops them, and before a commit for a new topic of the same name replaces them.</summary>
internal static class TrashedOffsets
{
    private const int OffsetsPerCommand = 1000;

    private static readonly TimeSpan SaveTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Any thread.</summary>
    public static IEnumerable<(Guid TopicId, TrashOffset Offset)> In(GroupTable table) => table.PublishedOffsets
        .Select(each => Of(each.Group, each.Partition.Partition, each.Offset))
        .Concat(table.Shares.Groups.SelectMany(
            group => group.Offsets.Where(each => each.Value.State.Start >= 0),
            (group, each) => (each.Key.TopicId, new TrashOffset(group.Id, IsShare: true, each.Key.Number, each.Value.State.Start))));

    public static (Guid TopicId, TrashOffset Offset) Of(string group, int partition, CommittedOffset committed) =>
        (committed.TopicId, new(group, IsShare: false, partition, committed.Offset.Value));

    /// <summary>Asks the metadata leader to save those of these offsets that their entries lack.</summary>
    /// <returns>Their topics, whose offsets must not be dropped yet.</returns>
    public static HashSet<Guid> Save(IActorRef controller, ClusterImage image, IEnumerable<(Guid TopicId, TrashOffset Offset)> offsets)
    {
        HashSet<Guid> unsaved = [];
        var trashed = offsets.Where(each => image.FateOf(each.TopicId) == TopicFate.Trashed);
        foreach (var topic in image.Trash.IsEmpty ? [] : trashed.GroupBy(each => each.TopicId, each => each.Offset))
        {
            var missing = topic.Except(image.Trash[topic.Key].Offsets ?? []).OrderBy(each => each.Group, StringComparer.Ordinal);
            foreach (var chunk in missing.ThenBy(each => each.Partition).Chunk(OffsetsPerCommand))
            {
                unsaved.Add(topic.Key);
                controller.Tell(new RetriedCommand(new ChangeTrash(default, Saved: new(topic.Key, chunk)), SaveTimeout), ActorRefs.Nobody);
            }
        }

        return unsaved;
    }
}

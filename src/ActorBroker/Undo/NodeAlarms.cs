using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Lists the alarms of one node that last until an operator ends them. Uses no disk.</summary>
internal static class NodeAlarms
{
    public static IEnumerable<AlarmData> Of(IClusterMetadata metadata, NodeId self, NodeStorage storage)
    {
        var store = storage.Disposal.SetAside;
        return
        [
            .. store.Alarms.Select(entry => Of(TrashContents.Of(entry, self, storage.Disposal), entry.Offsets)),
            .. TrashContents.UnknownObjectsOf(metadata, self, storage).Where(entry => store.AcceptedAtMs(entry.EntryId) is null)
                .Select(entry => Of(entry, offsets: null)),
            .. LostTailsOf(metadata, storage).Select(tail => Of(tail, self)),
        ];
    }

    /// <summary>A lost tail is stored with its log, so that it follows the replica. Those of hidden topics wait for the undelete.
    /// </summary>
    public static IEnumerable<OpenDamage> LostTailsOf(IClusterMetadata metadata, NodeStorage storage) =>
        storage.Damage.Open.Where(each => each.IsLostTail && metadata.Current.Topic(each.TopicId) is { IsHidden: false });

    public static string IdOf(OpenDamage tail) => $"lost-tail-{tail.TopicId:N}-{tail.Partition.Partition}-{tail.Range.From}";

    private static AlarmData Of(TrashEntryData entry, AffectedOffsets? offsets) => new()
    {
        EntryId = entry.EntryId,
        Kind = entry.Kind,
        Topic = entry.Topic,
        PartitionIndex = offsets?.Partition ?? -1,
        FromOffset = offsets?.From ?? 0,
        EndOffset = offsets?.End ?? -1,
        AtMs = entry.AtMs,
        Text = entry.Reason,
    };

    private static AlarmData Of(OpenDamage tail, NodeId self) => new()
    {
        EntryId = IdOf(tail),
        Kind = TrashNames.LostTail,
        Topic = tail.Partition.Topic,
        PartitionIndex = tail.Partition.Partition,
        FromOffset = tail.Range.From.Value,
        Text = $"{tail.Partition} has lost its end on node {self}: the records from offset {tail.Range.From} on were missing or "
            + "unreadable after a crash, no replica has them, and new records take their offsets",
    };
}

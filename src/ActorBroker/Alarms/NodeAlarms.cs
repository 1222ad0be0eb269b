using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Alarms;

/// <summary>Lists the alarms of one node that last until an operator ends them. Uses no disk.</summary>
internal static class NodeAlarms
{
    public static IEnumerable<AlarmData> Of(IClusterMetadata metadata, NodeId self, NodeStorage storage)
    {
        var store = storage.Disposal.SetAside;
        return
        [
            .. store.Alarms.Select(entry => Of(entry, self)),
            .. UnknownObjects.Of(metadata, self, storage).Where(objects => store.AcceptedAtMs(objects.Id) is null).Select(Of),
            .. LostTailsOf(metadata, storage).Select(tail => Of(tail, self)),
        ];
    }

    /// <summary>A lost tail is stored with its log, so that it follows the replica. Those of hidden topics wait for the undelete.
    /// </summary>
    public static IEnumerable<OpenDamage> LostTailsOf(IClusterMetadata metadata, NodeStorage storage) =>
        storage.Damage.Open.Where(each => each.IsLostTail && metadata.Current.Topic(each.TopicId) is { IsHidden: false });

    public static string IdOf(OpenDamage tail) => $"lost-tail-{tail.TopicId:N}-{tail.Partition.Partition}-{tail.Range.From}";

    /// <returns>Null for a tail, which raises no alarm.</returns>
    public static string? KindOf(SetAside entry) => entry.Kind switch
    {
        SetAsideKind.Records => AlarmKinds.SetAside,
        SetAsideKind.Rollback => AlarmKinds.Rollback,
        SetAsideKind.Unflushed => AlarmKinds.PossibleLoss,
        SetAsideKind.Unchecked => AlarmKinds.UncheckedRecords,
        SetAsideKind.Tail => null,
    };

    private static AlarmData Of(SetAside entry, NodeId self) => new()
    {
        EntryId = entry.IdOn(self),
        Kind = KindOf(entry)!,
        Topic = entry.Topic,
        PartitionIndex = entry.Offsets?.Partition ?? -1,
        FromOffset = entry.Offsets?.From ?? 0,
        EndOffset = entry.Offsets?.End ?? -1,
        AtMs = entry.AtMs,
        Text = entry.TextOn(self),
    };

    private static AlarmData Of(UnknownObjects objects) => new()
    {
        EntryId = objects.Id,
        Kind = AlarmKinds.UnknownObjects,
        Text = objects.Text,
    };

    private static AlarmData Of(OpenDamage tail, NodeId self) => new()
    {
        EntryId = IdOf(tail),
        Kind = AlarmKinds.LostTail,
        Topic = tail.Partition.Topic,
        PartitionIndex = tail.Partition.Partition,
        FromOffset = tail.Range.From.Value,
        Text = $"{tail.Partition} has lost its end on node {self}: the records from offset {tail.Range.From} on were missing or "
            + "unreadable after a crash, no replica has them, and new records take their offsets",
    };
}

using ActorBroker.Cluster.Trash;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Undo;
using Akka.Actor;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Begins a restore: describes an entry's settings and committed offsets, and this node's copies of it.</summary>
internal sealed class OpenTrashEntryHandler() : RequestHandler<OpenTrashEntryRequest>(ApiKey.OpenTrashEntry)
{
    protected override void Handle(PendingRequest request, OpenTrashEntryRequest body)
    {
        if (TrashRequests.Find(request.Node, body.EntryId, body.Topic) is not { } entry)
        {
            TrashRequests.RefuseUnknownEntry(request, body);
            return;
        }

        var opened = Describe(request, entry);
        TrashRequests.Operation(request, new OpenTrashEntryResponse { Trash = opened }, copies => opened.Partitions = copies.Partitions)
            .Send(request.Node.Trash, new ServeTrash(request.SubRequestId(0), TrashNames.Open, entry, Partition: 0, Offset: 0));
    }

    private static TrashData Describe(PendingRequest request, TrashEntryData listed)
    {
        var (node, image) = (request.Node, request.Node.Metadata.Current);
        node.Groups.Tell(new StartAllCoordinators(), ActorRefs.NoSender);
        var coordinatorsTotal = image.Topic(TopicNames.ConsumerOffsets)?.Partitions.Length ?? 0;
        GroupTable[] tables = [.. Enumerable.Range(0, coordinatorsTotal)
            .Select(number => new TopicPartition(TopicNames.ConsumerOffsets, number))
            .Where(name => node.Partitions.FindLeader(name) is not null).Select(node.CommittedOffsets.Find).OfType<GroupTable>()];
        TrashOffset[] held = [.. tables.SelectMany(TrashedOffsets.In).Where(it => it.TopicId == listed.TopicId).Select(it => it.Offset)];
        var data = new TrashData { Entries = [listed], Coordinators = tables.Length, CoordinatorsTotal = coordinatorsTotal };
        if (TrashContents.EntryOf(image, listed) is not { } entry)
        {
            data.Configs = ["retention.ms=-1", "retention.bytes=-1", "cleanup.policy=delete"];    // its settings are unknown
            return data;
        }

        var configs = TrashContents.HasOutdatedSettings(image, entry)
            ? new(entry.Configs) { ["retention.ms"] = "-1", ["retention.bytes"] = "-1" }
            : entry.Configs;
        data.Configs = [.. configs.Where(config => IsRestored(config.Key)).Select(config => $"{config.Key}={config.Value}")];
        data.Offsets = listed.Kind != TrashNames.Deleted ? [] : [.. held.Union(entry.Offsets ?? []).Select(each => new TrashOffsetData
        {
            GroupId = request.Authentication.Permissions.Allows(AccessOperation.Read, ResourceKind.Group, each.Group) ? each.Group : null,
            IsShare = each.IsShare,
            PartitionIndex = each.Partition,
            Offset = each.Offset,
        })];
        return data;
    }

    /// <summary>False for the settings in which the broker has noted something about the old topic.</summary>
    private static bool IsRestored(string setting) =>
        !LinkNames.IsSetting(setting) && setting is not (KeyNames.Status or TableNames.Offsets or TieringSettings.Restore);
}

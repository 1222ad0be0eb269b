using ActorBroker.Alarms;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Repair;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Topics;
using ActorBroker.Undo;
using Akka.Actor;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Lists, reads, undeletes and purges the trash, and accepts alarms, for a DescribeCluster request with the tagged field
/// <c>Trash</c>.</summary>
/// <remarks>The request is authorized for the topic that it names, so that has to be the entry's.</remarks>
internal sealed class TrashOperation(PendingRequest request, DescribeClusterResponse response) : ScatterGatherOperation(request)
{
    /// <summary>As in a fetch, records that may not be due yet need a permission on the cluster.</summary>
    private static readonly RequiredPermission ForDelayed = RequiredPermission.OnCluster(AccessOperation.DescribeConfigs);

    private readonly TrashData _data = response.Trash = new TrashData();

    protected override IResponse Response => response;

    private NodeServices Node => Request.Node;

    /// <summary>An entry without a topic concerns the cluster.</summary>
    public static bool IsVisible(PendingRequest request, string topic) => request.Authentication.Permissions.Allows(
        AccessOperation.Describe, topic.Length > 0 ? ResourceKind.Topic : ResourceKind.Cluster,
        topic.Length > 0 ? topic : AccessRule.ClusterName);

    public void Run(DescribeClusterRequest.TrashCommand command)
    {
        if (command.Action == TrashNames.List)
        {
            List(command.Topic, command.IncludeSizes);
        }
        else if (command.Action is < TrashNames.Open or > TrashNames.AcceptAlarm || command.PartitionIndex < 0)
        {
            Refuse(ErrorCode.InvalidRequest, $"the trash has no action {command.Action} for partition {command.PartitionIndex}");
        }
        else if (command.Action is TrashNames.Undelete or TrashNames.UndeleteWithLoss)
        {
            Undelete(command);
        }
        else if (command.Action == TrashNames.AcceptAlarm)
        {
            Accept(command.EntryId);
        }
        else if (TrashContents.Find(Node.Metadata, Node.Node, Node.Storage, command.EntryId) is { } entry && entry.Topic == command.Topic)
        {
            Serve(command, entry);
        }
        else if (command.Action != TrashNames.Purge)
        {
            Refuse(ErrorCode.NotLeaderOrFollower, $"node {Node.Node} has no such entry in the trash: it may have been purged");
        }

        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is TrashServed { Lease: { } lease }) Request.TakeOwnership(lease, bytesTaken: 0);
        switch (reply)
        {
            case TrashServed { Data.Records: { } batches } when !ForDelayed.IsSatisfied(Request.Authentication.Permissions)
                && HasDelayedRecords(batches.Span):
                RequestAccess.LogDenial(Request, ForDelayed);
                Refuse(ForDelayed.Error, ForDelayed.Refusal);
                break;
            case TrashServed { Data: { } data }:
                (_data.Partitions, _data.Records) = (data.Partitions, data.Records);
                (_data.RoomBytes, _data.IsDrained) = (data.RoomBytes, data.IsDrained);
                _data.Entries.AddRange(data.Entries);
                break;
            case TrashServed failed:
                Refuse(failed.IsTransient ? ErrorCode.NotLeaderOrFollower : ErrorCode.InvalidRequest, failed.Failure!);
                break;
            case AcceptRefused refused:
                Refuse(ErrorCode.InvalidRequest, refused.Reason);
                break;
            case ControllerRefused refused:
                Refuse(refused.Error.ToErrorCode(), refused.Message);
                break;
            case FetchRefused:
                Refuse(ErrorCode.NotLeaderOrFollower, $"the replica on node {Node.Node} is not ready");
                break;
        }
    }

    protected override void ApplyTimeout(int subRequest) => Refuse(ErrorCode.RequestTimedOut, $"node {Node.Node} is still at work");

    /// <param name="topic">Empty for all.</param>
    private void List(string topic, bool includesSizes)
    {
        List<TrashEntryData> entries = [.. TrashContents.Of(Node.Metadata, Node.Node, Node.Storage)
            .Where(entry => (topic.Length == 0 || entry.Topic == topic) && IsVisible(Request, entry.Topic))];
        if (includesSizes)
        {
            var mayRestore = topic.Length > 0 && Request.Authentication.Permissions.Allows(AccessOperation.Read, ResourceKind.Topic, topic);
            SendSubRequest(0, Node.Trash, new MeasureTrash(Request.SubRequestId(0), entries, IncludesRoom: mayRestore));
        }
        else
        {
            _data.Entries = entries;
        }
    }

    /// <summary>The topic may be visible already, if this is a retry.</summary>
    private void Undelete(DescribeClusterRequest.TrashCommand command)
    {
        var image = Node.Metadata.Current.WithHidden;
        if (TrashNames.TopicIdOf(command.EntryId) is { } id && image.Topic(id)?.OwnName == command.Topic)
        {
            var acceptsLoss = command.Action == TrashNames.UndeleteWithLoss;
            SendSubRequest(0, Node.Metadata.Controller, new UndeleteTopic(Request.SubRequestId(0), id, acceptsLoss));
        }
        else
        {
            Refuse(ErrorCode.InvalidRequest, "the trash has no such deleted topic: it may have been purged");
        }
    }

    private void Accept(string entryId)
    {
        var id = Request.SubRequestId(0);
        if (NodeAlarms.LostTailsOf(Node.Metadata, Node.Storage).FirstOrDefault(each => NodeAlarms.IdOf(each) == entryId) is { } tail
            && Node.Partitions.FindAny(tail.Partition) is { } route)
        {
            SendSubRequest(0, route.Actor, new RepairDamage(id, []) { AcceptsLostTail = true });
        }
        else
        {
            SendSubRequest(0, Node.Alarms, new AcceptAlarm(id, entryId));
        }
    }

    private void Serve(DescribeClusterRequest.TrashCommand command, TrashEntryData entry)
    {
        var id = Request.SubRequestId(0);
        _data.Entries = [entry];
        if (command.Action != TrashNames.Purge || entry.TopicId == Guid.Empty)
        {
            if (command.Action == TrashNames.Open) Describe(entry);
            SendSubRequest(0, Node.Trash, new ServeTrash(id, command.Action, entry, command.PartitionIndex, command.Offset));
        }
        else if (TrashNames.IsHiddenName(entry.EntryId))
        {
            SendSubRequest(0, Node.Metadata.Controller, new PurgeTopics(id, [entry.TopicId], "an operator has asked for it"));
        }
        else
        {
            SendSubRequest(0, Node.Metadata.Controller, new ChangeTrash(id, Purged: new([entry.TopicId])));
        }
    }

    private void Describe(TrashEntryData listed)
    {
        Node.Groups.Tell(new StartAllCoordinators(), ActorRefs.NoSender);
        _data.CoordinatorsTotal = Node.Metadata.Current.Topic(TopicNames.ConsumerOffsets)?.Partitions.Length ?? 0;
        GroupTable[] tables = [.. Enumerable.Range(0, _data.CoordinatorsTotal)
            .Select(number => new TopicPartition(TopicNames.ConsumerOffsets, number))
            .Where(name => Node.Partitions.FindLeader(name) is not null).Select(Node.CommittedOffsets.Find).OfType<GroupTable>()];
        TrashOffset[] held = [.. tables.SelectMany(TrashedOffsets.In).Where(it => it.TopicId == listed.TopicId).Select(it => it.Offset)];
        _data.Coordinators = tables.Length;
        if (TrashContents.EntryOf(Node.Metadata.Current, listed) is not { } entry)
        {
            _data.Configs = ["retention.ms=-1", "retention.bytes=-1", "cleanup.policy=delete"];    // its settings are unknown
            return;
        }

        var configs = TrashContents.HasOutdatedSettings(Node.Metadata.Current, entry)
            ? new(entry.Configs) { ["retention.ms"] = "-1", ["retention.bytes"] = "-1" }
            : entry.Configs;
        _data.Configs = [.. configs.Where(config => IsRestored(config.Key)).Select(config => $"{config.Key}={config.Value}")];
        _data.Offsets = listed.Kind != TrashNames.Deleted ? [] : [.. held.Union(entry.Offsets ?? []).Select(each => new TrashOffsetData
        {
            GroupId = Request.Authentication.Permissions.Allows(AccessOperation.Read, ResourceKind.Group, each.Group) ? each.Group : null,
            IsShare = each.IsShare,
            PartitionIndex = each.Partition,
            Offset = each.Offset,
        })];
    }

    private static bool HasDelayedRecords(ReadOnlySpan<byte> batches)
    {
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (CopiedBatches.IsDelayed(batch, out _)) return true;
        }

        return false;
    }

    /// <summary>False for the settings in which the broker has noted something about the old topic.</summary>
    private static bool IsRestored(string setting) =>
        !LinkNames.IsSetting(setting) && setting is not (KeyNames.Status or TableNames.Offsets or TieringSettings.Restore);

    private void Refuse(ErrorCode error, string message) => (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
}

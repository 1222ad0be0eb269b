using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using ActorBroker.Undo;
using ActorBroker.Versions;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Erases keys of one partition on its leader, or tells on any node whether their bytes are gone there.</summary>
/// <remarks>It is a DeleteRecords request with a tagged field, because it needs the same permission. Its offset is 0, so a node that does
/// not know the tag deletes nothing.</remarks>
internal sealed class ErasureOperation(PendingRequest request) : ScatterGatherOperation(request)
{
    private const int OfReplica = 0, OfCopies = 1, ReceiptBytesMax = 8 * ByteSizes.MiB, NamesakesMax = 100;

    private readonly DeleteRecordsResponse _response = new() { Erasure = new() };
    private EraseCopies? _copies;

    protected override IResponse Response => _response;

    private DeleteRecordsResponse.ErasureData Result => _response.Erasure!;

    public void Start(DeleteRecordsRequest body)
    {
        var image = Request.Node.Metadata.Current.WithHidden;
        _response.Topics = body.Topics.ConvertAll(topic => new DeleteRecordsResponse.DeleteRecordsTopicResult
        {
            Name = topic.Name,
            Partitions = topic.Partitions.ConvertAll(
                each => new DeleteRecordsResponse.DeleteRecordsPartitionResult { PartitionIndex = each.PartitionIndex, LowWatermark = -1 }),
        });
        if (body.Topics is not [{ Name: var name, Partitions: [{ PartitionIndex: var number }] }])
        {
            Refuse(ErrorCode.InvalidRequest, "an erasure concerns one partition");
        }
        else if (body.Erase is { } command)
        {
            Erase(image, new TopicPartition(name, number), command);
        }
        else
        {
            Check(image, new TopicPartition(name, number), body.CheckErasure!);
        }

        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        switch (reply)
        {
            case KeysErased erased:
                (Result.Receipt, Result.Versions) = (erased.Receipt, [.. erased.Versions]);
                break;
            case ErasureChecked { Pending: null } when subRequest == OfReplica:
                // Not earlier, because retention may move a segment to the trash before the pass reaches it.
                SendSubRequest(OfCopies, Request.Node.Trash, _copies!);
                break;
            case ErasureChecked progress:
                Result.Reason = progress.Pending ?? Result.Reason;
                if (progress.RewrittenFiles > 0) AuditRewrite(progress.RewrittenFiles);
                break;
            case ErasureRefused refused:
                Refuse(refused.IsTransient ? ErrorCode.OffsetNotAvailable : ErrorCode.InvalidRequest, refused.Reason);
                break;
            default:
                Refuse(((FetchRefused)reply).Error.ToErrorCode(), "the replica is not available");
                break;
        }
    }

    protected override void ApplyTimeout(int subRequest) => Refuse(ErrorCode.RequestTimedOut, "the node is still at work");

    private static IEnumerable<string> OtherCopiesOf(ClusterImage image, TopicImage topic, TopicSettings settings)
    {
        yield return "backups, volume snapshots, and the disks of decommissioned nodes";
        yield return "other clusters that link to the topic or mirror it";
        yield return "sinks, other topics, dead letters, and whatever else its consumers have stored";
        if (settings.Tiering.IsEnabled)
        {
            yield return "earlier versions and replicas of objects, if the bucket keeps any";
            yield return "deleted objects, until the retention of the bucket's soft delete ends: by default 7 days in Google Cloud Storage";
        }

        foreach (var namesake in image.HiddenTopicsNamed(topic.OwnName).Where(each => each.Id != topic.Id).Take(NamesakesMax))
        {
            yield return $"a deleted topic of the same name: erase the keys in {namesake.Name} too, or purge it from the trash";
        }

        foreach (var entry in image.Trash.Values.Where(each => each.Name == topic.OwnName && image.Topic(each.TopicId) is null))
        {
            yield return $"a deleted topic of the same name, in the trash as {entry.Id}";
        }
    }

    private static Refusal? CheckLimits(DeleteRecordsRequest.EraseCommand command) =>
        command.Keys.Count + command.Records.Count is <= 0 or > KeyNames.ErasedPerRequestMax || command.ThroughVersion <= 0
            ? new(ErrorCode.InvalidRequest, $"a request erases 1 to {KeyNames.ErasedPerRequestMax} keys, through version 1 or higher")
        : command.Records.Exists(record => record.Offset < 0 || record.Place < 0)
            ? new(ErrorCode.InvalidRequest, "a record's offset and place cannot be negative")
        : null;

    /// <summary>A client that has not chosen the partition by the index needs none, unless it names versions.</summary>
    private static Refusal? CheckAddress(
        ClusterImage image, DeleteRecordsRequest.EraseCommand command, TopicImage topic, TopicSettings settings, int partition)
    {
        var byIndex = CheckIndex(topic.Name, topic, settings) ?? CheckPlacement(command, topic, partition);
        if (byIndex is null && command.Records.Count == 0) return null;
        if (byIndex is not null && (!command.IsAnywhere || command.ThroughVersion < long.MaxValue)) return byIndex;

        return image.Supports(ClusterFeature.UnindexedErasures)
            ? null
            : new(ErrorCode.InvalidRequest, ClusterFeature.UnindexedErasures.Refusal);
    }

    /// <summary>The topic that <c>trash restore --as</c> has copied this one from, if the cluster still has it.</summary>
    private static TopicImage? OriginOf(ClusterImage image, TopicImage topic) =>
        LinkPromotion.Of(topic.Id, topic.Configs.GetValueOrDefault(LinkNames.Promotion)) is { } copied && copied.SourceId != topic.Id
            ? image.Topic(copied.SourceId)
            : null;

    private static Refusal? CheckWritable(string name, TopicSettings settings)
    {
        if (TopicNames.IsInternal(name)) return new(ErrorCode.InvalidTopicException, $"{name} is an internal topic");
        if (settings.Link.WhyReadOnly(name) is { } readOnly) return new(ErrorCode.InvalidRequest, readOnly);
        return null;
    }

    private static Refusal? CheckIndex(string name, TopicImage topic, TopicSettings settings)
    {
        if (!KeySettings.IsIndexedIn(topic.Configs))
        {
            return new(ErrorCode.InvalidConfig, $"topic {name} has no key index: set {KeyNames.Index}=true");
        }

        var keys = settings.Keys;
        if (keys.IsMisplaced) return new(ErrorCode.InvalidConfig, KeySettings.ProblemIn(name, keys.Status));
        if (keys.IsChecking || !keys.IsIndexed) return new(ErrorCode.OffsetNotAvailable, KeySettings.WhyChecking);
        return null;
    }

    private static Refusal? CheckPlacement(DeleteRecordsRequest.EraseCommand command, TopicImage topic, int partition)
    {
        var partitioner = KeySettings.PartitionerIn(topic.Configs) ?? KeyNames.Murmur2Partitioner;
        return command.Keys.TrueForAll(each => KeyPartitioner.PartitionOf(partitioner, each.Key.Span, topic.Partitions.Length) == partition)
            ? null
            : new(ErrorCode.InvalidRecord, $"{partitioner} puts a key in another partition");
    }

    private void Erase(ClusterImage image, TopicPartition name, DeleteRecordsRequest.EraseCommand command)
    {
        if (Request.Node.Partitions.FindAnyLeader(name) is not { IsOffline: false } route || image.Topic(route.TopicId) is not { } topic)
        {
            var isHidden = image.Topic(name.Topic) is { IsHidden: true } hidden && hidden.Partition(name.Partition) is not null;
            Refuse(isHidden ? ErrorCode.NotLeaderOrFollower : MissingRoute.ErrorFor(Request.Node, name), null);
            return;
        }

        var refusal = CheckLimits(command) ?? CheckWritable(name.Topic, route.Settings)
            ?? CheckAddress(image, command, topic, route.Settings, name.Partition);
        if (refusal is var (error, reason))
        {
            Refuse(error, reason);
            return;
        }

        (Result.TopicId, Result.OtherCopies) = (topic.Id, [.. OtherCopiesOf(image, topic, route.Settings)]);
        AddRestores(image, topic, isWhole: command.ThroughVersion == long.MaxValue);
        var hashes = command.Keys.ConvertAll(each => KeyHash.Of(each.Key.Span));
        SendSubRequest(OfReplica, route.Actor, new EraseKeys(Request.SubRequestId(OfReplica), hashes, command.ThroughVersion)
        {
            Records = command.Records.ConvertAll(
                each => new ErasedRecord(each.Offset, each.Place, each.Key is { } key ? KeyHash.Of(key.Span) : null)),
        });
    }

    /// <summary>Names the topics that share records with this one through a restore. The client goes on to a deleted origin.</summary>
    /// <param name="isWhole">An erasure of some versions is routine, and those of the origin may mean other records.</param>
    private void AddRestores(ClusterImage image, TopicImage topic, bool isWhole)
    {
        if (!isWhole) return;
        if (OriginOf(image, topic) is { } origin)
        {
            if (origin.IsHidden && May(AccessOperation.Delete, origin)) Result.DeletedOrigin = origin.Name;
            else Result.OtherCopies.Add($"{Called(origin)}, from which {topic.Name} was restored");
        }

        var copies = image.Topics.Values.Where(each => OriginOf(image, each)?.Id == topic.Id).Take(NamesakesMax);
        Result.OtherCopies.AddRange(copies.Select(copy => $"{Called(copy)}, which was restored from {topic.Name}"));

        string Called(TopicImage other) => May(AccessOperation.Describe, other) ? $"the topic {other.Name}" : "another user's topic";
    }

    private bool May(AccessOperation operation, TopicImage topic) =>
        new RequiredPermission(operation, ResourceKind.Topic, topic.Name).IsSatisfied(Request.Authentication.Permissions);

    private void Check(ClusterImage image, TopicPartition name, DeleteRecordsRequest.ErasureCheck check)
    {
        List<(Offset, LeaderEpoch)> batches = [];
        var receipts = new BatchSequence(check.Receipts.Length <= ReceiptBytesMax ? check.Receipts.Span : default, int.MaxValue);
        while (receipts.MoveNext() && receipts.Current is { BaseOffset.Value: >= 0 and < long.MaxValue } batch
            && VersionBatch.TryRead(batch, out _))
        {
            batches.Add((batch.BaseOffset, batch.Epoch));
        }

        // An erasure continues when its topic is hidden or undeleted.
        if (image.Topic(check.TopicId) is { } current && current.OwnName == TrashNames.OwnNameOf(name.Topic))
        {
            name = name with { Topic = current.Name };
        }

        _copies = new EraseCopies(Request.SubRequestId(OfCopies), check.TopicId, image.StoredNameOf(name), check.Receipts.ToArray());
        Result.Nodes = [.. image.Nodes.Keys.Select(node => node.Value).Order()];
        Result.Reason = batches is [.., var (last, _)] ? TableErasure.WhyPending(image, check.TopicId, name.Partition, last) : null;
        if (image.FateOf(check.TopicId) is TopicFate.Trashed or TopicFate.Deleted)
        {
            Refuse(ErrorCode.InvalidRequest, $"the topic was deleted: run `actorbroker trash purge {name.Topic}` if the trash has it");
        }
        else if (image.Topic(check.TopicId) is not { } topic)
        {
            Result.Reason = "the node does not know the topic yet";
        }
        else if (batches.Count == 0 || receipts.BytesRead != check.Receipts.Length || topic.Name != name.Topic
            || image.Partition(name) is not { } partition)
        {
            Refuse(ErrorCode.InvalidRequest, $"this is no erasure of {name}");
        }
        else if (!partition.Involves(Request.Node.Node))
        {
            SendSubRequest(OfCopies, Request.Node.Trash, _copies);
        }
        else if (Request.Node.Partitions.FindAny(name) is { IsOffline: false } route && route.TopicId == topic.Id)
        {
            SendSubRequest(OfReplica, route.Actor, new CheckErasure(Request.SubRequestId(OfReplica), batches));
        }
        else
        {
            Result.Reason = "the replica is offline";
        }
    }

    /// <summary>A node with only a trash cannot tell whether the leader has issued the receipt, and audited that erasure.</summary>
    private void AuditRewrite(int files) =>
        Request.Audit(nameof(ApiKey.DeleteRecords), $"{_copies!.Name}: erase keys in {MessageFormat.Count(files, "file")} of the trash");

    private void Refuse(ErrorCode error, string? reason)
    {
        _response.Topics.ForEach(topic => topic.Partitions.ForEach(each => each.ErrorCode = (short)error));
        Result.Reason = reason;
    }

    private sealed record Refusal(ErrorCode Error, string? Reason);
}

using ActorBroker.Alarms;
using ActorBroker.Controller.Commands;
using ActorBroker.Groups;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Scrubbing;
using ActorBroker.Storage;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Collects the node's metrics. It reads the metrics that the partitions have published and sends them no message, so idle
/// partitions are not activated. Topics that the client may not describe are omitted.</summary>
/// <remarks>In the response, <c>Positions</c> are committed offsets, <c>Waiting</c> counts delayed records
/// that are not due yet, and <c>IsFenced</c> marks a failed replica.</remarks>
internal sealed class NodeMetricsOperation(PendingRequest request) : ScatterGatherOperation(request)
{
    private readonly MetricsData _metrics = new() { DiskBytes = -1, DiskFreeBytes = -1 };

    protected override IResponse Response => new DescribeNodeMetricsResponse { Metrics = _metrics };

    public void Start()
    {
        var node = Request.Node;
        (_metrics.Connections, _metrics.IsDiskFull) = (node.Limits.Connections, node.Storage.Space.Shortage is not null);
        var missingStore = node.Storage.Bucket.IsShared
            ? null
            : TieredStorageRules.WhyStoreIsNeeded(node.TopicDefaults, node.Metadata.Current);
        _metrics.ObjectStoreProblem = missingStore ?? node.Storage.Bucket.Readings().Problem;
        _metrics.ClockProblem = Storage.ClusterClock.ReadingsOf(node.Clock).Problem;
        _metrics.SlowDisk = node.Storage.Speed.Problem;
        _metrics.BrokenLinks.AddRange((node.Peers?.Links?.BrokenLinks ?? []).Select(link =>
            new BrokenLinkData { BrokerId = link.Node, IsAkkaPort = link.IsAkkaPort, Address = link.Address, RelayId = link.Relay ?? -1 }));
        (_metrics.DamageFound, _metrics.DamageRepaired) = (node.Storage.Damage.Found, node.Storage.Damage.Repaired);
        _metrics.RepairedBeforeCleanScrub = node.Storage.Damage.RepairedBeforeCleanScrub;
        _metrics.LastScrubMs = node.Scrubs.LastEndedMs;

        // A user who may accept every alarm must not be told that none is open.
        var mayAccept = Request.Authentication.Permissions.Allows(AccessOperation.Alter, ResourceKind.Cluster, AccessRule.ClusterName);
        var alarms = NodeAlarms.Of(node.Metadata, node.Node, node.Storage);
        _metrics.Alarms = [.. alarms.Where(alarm => mayAccept || TrashRequests.IsVisible(Request, alarm.Topic))];
        AddNotices(node);
        AddCertificateNotice(node);
        AddMetadataNotice(node);
        AddSpaceNotice(node);
        AddTopics(node);
        AddCommittedOffsets(node);
        if (node.Storage.Speed.Hang is { } hang)
        {
            _metrics.Notices.Add(new NoticeData { Kind = HungDiskNames.Notice, Subject = $"{node.Node}", Text = hang });
        }
        else
        {
            SendSubRequest(0, node.Host, new MeasureDisk(Request.SubRequestId(0)));
        }

        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is DiskMeasured { HasFailed: false } disk)
        {
            (_metrics.DiskBytes, _metrics.DiskFreeBytes) = (disk.Total, disk.Usable);
        }
    }

    /// <summary>The disk size stays unknown.</summary>
    protected override void ApplyTimeout(int subRequest)
    {
    }

    private bool MayDescribe(ResourceKind resource, string name) =>
        Request.Authentication.Permissions.Allows(AccessOperation.Describe, resource, name);

    private void AddNotices(NodeServices node) => _metrics.Notices =
    [
        .. node.Metadata.Current.Agreed.Descriptions
            .Select(each => new NoticeData { Kind = TrashNames.SettingsDiffer, Subject = each.Key, Text = each.Value }),
        .. from topic in node.Metadata.Current.Topics.Values
           let entry = TrashNames.EntryOf(topic.Configs.GetValueOrDefault(LinkNames.Source))
           where entry is not null && MayDescribe(ResourceKind.Topic, topic.Name)
           select new NoticeData { Kind = TrashNames.RestoreUnfinished, Subject = topic.Name, Text = entry },
    ];

    private void AddCertificateNotice(NodeServices node)
    {
        if (node.Security.ReadExpiry?.Invoke() is { IsNear: true } expiry)
        {
            var kind = expiry.Left > TimeSpan.Zero ? CertificateNotices.Expiring : CertificateNotices.Expired;
            _metrics.Notices.Add(new() { Kind = kind, Subject = node.Node.ToString(), Text = $"node {node.Node}'s {expiry.Text}" });
        }
    }

    private void AddMetadataNotice(NodeServices node)
    {
        if (node.Metadata.IsStopped && node.Storage.Space.Shortage is null)
        {
            var text = $"node {node.Node} cannot read or write its metadata in {node.Storage.MetadataFolder}";
            _metrics.Notices.Add(new() { Kind = HungDiskNames.ErrorNotice, Subject = node.Node.ToString(), Text = text });
        }
    }

    private void AddSpaceNotice(NodeServices node)
    {
        if (node.Metadata.SpaceWait is { } text) _metrics.Notices.Add(new() { Kind = DiskNames.NoRoom, Subject = "", Text = text });
    }

    private void AddTopics(NodeServices node)
    {
        Dictionary<string, TopicData> topics = [];
        var uploads = node.Storage.Bucket.Uploads.Partitions.ToLookup(lag => lag.Partition);
        var damage = node.Storage.Damage.Open.OrderBy(each => (each.IsLostTail, !each.IsUnrepairable))
            .ToLookup(each => (each.TopicId, each.Partition));
        foreach (var (name, route) in node.Partitions.Routes.Where(each => MayDescribe(ResourceKind.Topic, each.Key.Topic)))
        {
            if (!topics.TryGetValue(name.Topic, out var topic))
            {
                var traffic = node.Partitions.Traffic.Find(route.TopicId);
                topics[name.Topic] = topic = new TopicData
                {
                    Name = name.Topic,
                    RecordsIn = traffic?.RecordsIn ?? 0,
                    BytesIn = traffic?.BytesIn ?? 0,
                    RecordsOut = traffic?.RecordsOut ?? 0,
                    BytesOut = traffic?.BytesOut ?? 0,
                };
                _metrics.Topics.Add(topic);
            }

            var upload = uploads[node.Metadata.Current.StoredNameOf(name)].FirstOrDefault();
            OpenDamage[] damaged = [.. damage[(route.TopicId, name)]];
            topic.Replicas.Add(new ReplicaData
            {
                PartitionIndex = name.Partition,
                IsLeader = route.Role == PartitionRole.Leader,
                IsFenced = route.IsOffline,
                LogStartOffset = route.Metrics?.Start ?? -1,
                HighWatermark = route.Metrics?.HighWatermark ?? -1,
                Bytes = route.Metrics?.Bytes ?? 0,
                Waiting = route.Metrics?.Waiting ?? 0,
                HasOpenTransaction = route.Metrics?.HasOpenTransaction ?? false,
                RemoteBytes = route.Metrics?.RemoteBytes ?? 0,
                UploadPendingBytes = upload?.PendingBytes ?? 0,
                UploadLagMs = (long?)upload?.Overdue.TotalMilliseconds ?? 0,
                LostObject = upload?.LostObjects is [var lost, ..] ? lost : null,
                Damage = damaged.Select(DamageEvents.Describe).FirstOrDefault(),
                DamagedRanges = damaged.Length,
                DamagedFrom = damaged.Min(each => (long?)each.Range.From.Value) ?? 0,
                DamagedEnd = damaged.Max(each => (long?)each.Range.End.Value) ?? -1,
            });
        }
    }

    private void AddCommittedOffsets(NodeServices node)
    {
        // After a restart, a group without consumers is not loaded. Load all groups for the next response.
        node.Groups.Tell(new StartAllCoordinators(), Akka.Actor.ActorRefs.NoSender);
        var image = node.Metadata.Current;
        foreach (var (group, partition, offset) in node.CommittedOffsets.All.Concat(node.CommittedOffsets.OfShareGroups(image)))
        {
            if (offset.BelongsTo(image.Topic(partition.Topic)) && MayDescribe(ResourceKind.Group, group)
                && MayDescribe(ResourceKind.Topic, partition.Topic))
            {
                _metrics.Positions.Add(
                    new PositionData
                    {
                        GroupId = group,
                        Topic = partition.Topic,
                        PartitionIndex = partition.Partition,
                        CommittedOffset = offset.Offset.Value,
                    });
            }
        }
    }
}

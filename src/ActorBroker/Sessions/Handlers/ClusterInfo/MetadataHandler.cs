using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Describes topics and their partition leaders, and auto-creates requested topics where allowed.</summary>
internal sealed class MetadataHandler() : RequestHandler<MetadataRequest>(ApiKey.Metadata)
{
    private const short FirstVersionWithAutoCreateFlag = 4;

    /// <summary>A short wait for the controller's reply. After a timeout the client retries.</summary>
    private static readonly TimeSpan CreateTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Adds the brokers, cluster ID and controller ID.</summary>
    public static void DescribeCluster(MetadataResponse response, NodeServices node, ClusterImage image)
    {
        foreach (var online in image.OnlineNodes)
        {
            response.Brokers.Add(
                new MetadataResponse.MetadataResponseBroker
                {
                    NodeId = online.Id.Value,
                    Host = online.Host,
                    Port = online.Port,
                    Rack = online.Rack,
                });
        }

        response.ClusterId = image.ClusterIdText;
        response.ControllerId = node.Metadata.ControllerId(image);
    }

    protected override void Handle(PendingRequest request, MetadataRequest body) =>
        FailoverWait.Then(request, image => TopicsOf(request, body, image), () => new Operation(request).Start(body));

    /// <summary>Version 0 has no null: an empty list means all topics. From version 1 on it means none.</summary>
    private static bool WantsAllTopics(PendingRequest request, MetadataRequest body) =>
        body.Topics is null || (request.Header.Version == 0 && body.Topics.Count == 0);

    private static IEnumerable<TopicImage?> TopicsOf(PendingRequest request, MetadataRequest body, ClusterImage image) =>
        WantsAllTopics(request, body) ? image.Topics.Values
        : body.Topics!.Select(topic => topic.Name is null || topic.TopicId != Guid.Empty
            ? image.Topic(topic.TopicId)
            : image.Topic(topic.Name));

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly MetadataResponse _response = new();
        private bool _includesOperations;
        private bool _includesPartitioners;
        private bool _includesHidden;
        private bool _mayCreate;

        protected override IResponse Response => _response;

        public void Start(MetadataRequest body)
        {
            var image = Request.Node.Metadata.Current;
            DescribeCluster(_response, Request.Node, image);
            (_includesOperations, _includesPartitioners) = (body.IncludeTopicAuthorizedOperations, body.IncludeKeyPartitioners);
            if (body.IncludeClusterAuthorizedOperations)
            {
                _response.ClusterAuthorizedOperations = Request.Authentication.Permissions.OperationsOn(
                    ResourceKind.Cluster, AccessRule.ClusterName);
            }

            var replicas = new ReplicaLists(image);
            var version = Request.Header.Version;
            if (WantsAllTopics(Request, body))
            {
                var all = (body.IncludeHiddenTopics ? image.WithHidden : image).Topics.Values;
                foreach (var topic in all.OrderBy(topic => topic.Name, StringComparer.Ordinal))
                {
                    _response.Topics.Add(Describe(image, topic, replicas));
                }

                Request.Reply(_response);
                return;
            }

            // Versions 0 to 3 cannot opt out of auto-creation.
            _mayCreate = Request.Node.AutoCreate && (version < FirstVersionWithAutoCreateFlag || body.AllowAutoTopicCreation);
            _includesHidden = body.IncludeHiddenTopics;
            foreach (var topic in body.Topics!)
            {
                AddTopic(image, topic, replicas);
            }

            RespondWhenAllReplied(CreateTimeout);
        }

        /// <summary>As in Kafka, a topic that did not exist at the time of the request is unknown even if it has now been created:
        /// frameworks test for existence this way. An existing topic that this node has not seen yet gets LEADER_NOT_AVAILABLE, because
        /// librdkafka fails the records that it has queued for a topic that is reported as unknown.</summary>
        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply
                is ControllerRefused
                {
                    Error: ControllerError.TopicExists or ControllerError.NotAvailable or ControllerError.StorageFailed,
                })
            {
                _response.Topics[subRequest].ErrorCode = (short)ErrorCode.LeaderNotAvailable;
            }
            else if (_mayCreate && reply is ControllerRefused refused)
            {
                _response.Topics[subRequest].ErrorCode = (short)refused.Error.ToErrorCode();
            }
        }

        protected override void ApplyTimeout(int subRequest) =>
            _response.Topics[subRequest].ErrorCode = (short)ErrorCode.LeaderNotAvailable;

        private void AddTopic(ClusterImage image, MetadataRequest.MetadataRequestTopic wanted, ReplicaLists replicas)
        {
            if (wanted.Name is null || wanted.TopicId != Guid.Empty)
            {
                _response.Topics.Add(image.Topic(wanted.TopicId) is { } byId
                    ? Describe(image, byId, replicas)
                    : new MetadataResponse.MetadataResponseTopic
                    {
                        Name = null,
                        TopicId = wanted.TopicId,
                        ErrorCode = (short)ErrorCode.UnknownTopicId,
                    });
                return;
            }

            if ((_includesHidden ? image.WithHidden : image).Topic(wanted.Name) is { } topic)
            {
                _response.Topics.Add(Describe(image, topic, replicas));
                return;
            }

            var response =
                new MetadataResponse.MetadataResponseTopic { Name = wanted.Name, ErrorCode = (short)ErrorCode.UnknownTopicOrPartition };
            _response.Topics.Add(response);
            if (_includesHidden && TrashNames.TopicIdOf(wanted.Name) is not null)
            {
                return;    // it has been undeleted or purged, and no topic of that name can be created
            }

            if (TopicNames.Validate(wanted.Name) is not null)
            {
                response.ErrorCode = (short)ErrorCode.InvalidTopicException;
            }
            else if (!TopicNames.IsInternal(wanted.Name))
            {
                var subRequest = _response.Topics.Count - 1;
                SendSubRequest(subRequest, Request.Node.Metadata.Controller, new CreateTopic(
                    Request.SubRequestId(subRequest), wanted.Name, -1, -1, [], ImmutableDictionary<string, string>.Empty,
                    ValidateOnly: !_mayCreate,
                    IsInternal: false));
            }
        }

        private MetadataResponse.MetadataResponseTopic Describe(ClusterImage image, TopicImage topic, ReplicaLists replicas)
        {
            var response =
                new MetadataResponse.MetadataResponseTopic { Name = topic.Name, TopicId = topic.Id, IsInternal = topic.IsInternal };
            if (_includesOperations)
            {
                response.TopicAuthorizedOperations = Request.Authentication.Permissions.OperationsOn(ResourceKind.Topic, topic.Name);
            }

            response.KeyPartitioner = _includesPartitioners ? KeySettings.PartitionerIn(topic.Configs) : null;
            response.Partitions.Capacity = topic.Partitions.Length;
            foreach (var partition in topic.Partitions)
            {
                var (leader, epoch) = CurrentLeaders.Of(Request.Node, image, topic, partition);
                var lists = replicas.Of(partition);
                response.Partitions.Add(new MetadataResponse.MetadataResponsePartition
                {
                    ErrorCode = (short)(leader != NodeId.None ? ErrorCode.None : ErrorCode.LeaderNotAvailable),
                    PartitionIndex = partition.Number,
                    LeaderId = leader.Value,
                    LeaderEpoch = epoch.Value,
                    ReplicaNodes = lists.All,
                    IsrNodes = lists.InSync,
                    OfflineReplicas = lists.Offline,
                });
            }

            return response;
        }
    }
}

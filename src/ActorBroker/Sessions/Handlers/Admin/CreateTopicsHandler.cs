using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.Configs;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Creates topics. Each succeeds or fails independently.</summary>
internal sealed class CreateTopicsHandler() : RequestHandler<CreateTopicsRequest>(ApiKey.CreateTopics)
{
    protected override void Handle(PendingRequest request, CreateTopicsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly CreateTopicsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(CreateTopicsRequest body)
        {
            UseTimeout(body.TimeoutMs);
            var twice = body.Topics.GroupBy(topic => topic.Name, StringComparer.Ordinal).Where(group => group.Count() > 1)
                .Select(group => group.Key).ToHashSet();
            foreach (var topic in body.Topics)
            {
                var response = new CreateTopicsResponse.CreatableTopicResult { Name = topic.Name };
                _response.Topics.Add(response);
                if (FindError(topic, twice, body.ValidateOnly, out var assignment) is { } wrong)
                {
                    response.ErrorCode = (short)wrong.Error;
                    response.ErrorMessage = wrong.Message;
                    Request.LogRejection(wrong.Message);
                    continue;
                }

                var subRequest = _response.Topics.Count - 1;
                var configs = topic.Configs.Where(config => config.Value is not null).GroupBy(config => config.Name, StringComparer.Ordinal)
                    .ToImmutableDictionary(group => group.Key, group => group.Last().Value!);
                SendSubRequest(subRequest, Request.Node.Metadata.Controller, new CreateTopic(
                    Request.SubRequestId(subRequest), topic.Name, topic.NumPartitions, topic.ReplicationFactor, assignment, configs,
                    body.ValidateOnly,
                    IsInternal: false));
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            var response = _response.Topics[subRequest];
            if (reply is TopicReady ready)
            {
                response.TopicId = ready.Topic.Id;
                response.NumPartitions = ready.Topic.Partitions.Length;
                response.ReplicationFactor = (short)(ready.Topic.Partition(0)?.Replicas.Length ?? -1);
                if (!Request.Authentication.Permissions.Allows(AccessOperation.DescribeConfigs, ResourceKind.Topic, response.Name))
                {
                    response.TopicConfigErrorCode = (short)ErrorCode.TopicAuthorizationFailed;    // KIP-525
                    return;
                }

                var sources = SettingSources.Of(Request.Node, ready.Topic);
                response.Configs = [.. TopicSetting.All.Values.OrderBy(setting => setting.Name, StringComparer.Ordinal).Select(setting =>
                {
                    var inForce = sources.Of(setting)[0];
                    return new CreateTopicsResponse.CreatableTopicConfigs
                    {
                        Name = setting.Name,
                        Value = inForce.Value,
                        ConfigSource = (sbyte)inForce.Source,
                    };
                })];
            }
            else if (reply is ControllerRefused refused)
            {
                response.ErrorCode = (short)refused.Error.ToErrorCode();
                response.ErrorMessage = refused.Message;
            }
        }

        protected override void ApplyTimeout(int subRequest) => _response.Topics[subRequest].ErrorCode = (short)ErrorCode.RequestTimedOut;

        private static (ErrorCode Error, string Message)? FindError(
            CreateTopicsRequest.CreatableTopic topic, HashSet<string> twice, bool validateOnly,
            out ImmutableArray<ImmutableArray<NodeId>> assignment)
        {
            assignment = [];
            if (twice.Contains(topic.Name))
            {
                return (ErrorCode.InvalidRequest, $"topic {topic.Name} appears in the request more than once");
            }

            if (TopicNames.IsInternal(topic.Name))
            {
                var error = topic.Name == TopicNames.ClusterMetadata ? ErrorCode.InvalidRequest : ErrorCode.InvalidTopicException;
                return (error, $"{topic.Name} is an internal topic");
            }

            if (topic.Assignments.Count == 0)
            {
                return null;
            }

            if (topic.NumPartitions != -1 || topic.ReplicationFactor != -1)
            {
                return (ErrorCode.InvalidRequest, $"topic {topic.Name}: with an assignment, partitions and replication factor must be -1");
            }

            var sorted = topic.Assignments.OrderBy(replicas => replicas.PartitionIndex).ToArray();
            for (var i = 0; i < sorted.Length; i++)
            {
                if (sorted[i].PartitionIndex != i)
                {
                    return (ErrorCode.InvalidReplicaAssignment, $"topic {topic.Name}: partition {i} has no assignment, or two");
                }
            }

            assignment = [.. sorted.Select(replicas => replicas.BrokerIds.Select(id => new NodeId(id)).ToImmutableArray())];
            return null;
        }
    }
}

using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Gives topics more partitions.</summary>
internal sealed class CreatePartitionsHandler() : RequestHandler<CreatePartitionsRequest>(ApiKey.CreatePartitions)
{
    protected override void Handle(PendingRequest request, CreatePartitionsRequest body) => new Call(request).Start(body);

    private sealed class Call(PendingRequest request) : ControllerCall(request)
    {
        private readonly CreatePartitionsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(CreatePartitionsRequest body)
        {
            UseTimeout(body.TimeoutMs);
            foreach (var entries in body.Topics.GroupBy(topic => topic.Name, StringComparer.Ordinal))
            {
                var topic = entries.First();
                var part = _response.Results.Count;
                _response.Results.Add(new CreatePartitionsResponse.CreatePartitionsTopicResult { Name = topic.Name });
                if (entries.Count() > 1)
                {
                    Refuse(part, ErrorCode.InvalidRequest, "the request names this topic more than once");
                    continue;
                }

                ImmutableArray<ImmutableArray<NodeId>> assignment =
                    [.. (topic.Assignments ?? []).Select(replicas => replicas.BrokerIds.Select(id => new NodeId(id)).ToImmutableArray())];
                Ask(part, Request.Node.Metadata.Controller,
                    new CreatePartitions(Request.Part(part), topic.Name, topic.Count, assignment, body.ValidateOnly));
            }

            RespondWhenAllReplied();
        }

        protected override void Refuse(int part, ErrorCode error, string message) =>
            (_response.Results[part].ErrorCode, _response.Results[part].ErrorMessage) = ((short)error, message);
    }
}

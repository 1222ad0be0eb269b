using ActorBroker.Controller.Commands;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Makes a hidden topic visible again. It may be visible already, if this is a retry.</summary>
internal sealed class UndeleteTopicHandler() : RequestHandler<UndeleteTopicRequest>(ApiKey.UndeleteTopic)
{
    protected override void Handle(PendingRequest request, UndeleteTopicRequest body)
    {
        // The request is authorized for the topic that it names, so that has to be the entry's.
        var metadata = request.Node.Metadata;
        if (TrashNames.TopicIdOf(body.EntryId) is not { } id || metadata.Current.WithHidden.Topic(id)?.OwnName != body.Topic)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, "the trash has no such deleted topic: it may have been purged");
            return;
        }

        TrashRequests.Operation(request, new UndeleteTopicResponse())
            .Send(metadata.Controller, new UndeleteTopic(request.SubRequestId(0), id, body.AcceptsLoss));
    }
}

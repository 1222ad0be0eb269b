using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Cancels all requested scrubs of this node, and describes the first of them.</summary>
internal sealed class CancelScrubsHandler() : RequestHandler<CancelScrubsRequest>(ApiKey.CancelScrubs)
{
    protected override void Handle(PendingRequest request, CancelScrubsRequest body)
    {
        var response = new CancelScrubsResponse();
        ScrubRequests.Send(request, response, new CancelScrubs(request.SubRequestId(0)), scrub => response.Scrub = scrub);
    }
}

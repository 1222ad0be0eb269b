using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Returns the progress of a scrub on this node.</summary>
internal sealed class DescribeScrubHandler() : RequestHandler<DescribeScrubRequest>(ApiKey.DescribeScrub)
{
    protected override void Handle(PendingRequest request, DescribeScrubRequest body)
    {
        if (body.ScrubId == Guid.Empty)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, ScrubRequests.NeedsId);
            return;
        }

        var response = new DescribeScrubResponse();
        ScrubRequests.Send(request, response, new DescribeScrub(request.SubRequestId(0), body.ScrubId), scrub => response.Scrub = scrub);
    }
}

using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Starts a scrub of this node. Idempotent for one ID.</summary>
internal sealed class StartScrubHandler() : RequestHandler<StartScrubRequest>(ApiKey.StartScrub)
{
    protected override void Handle(PendingRequest request, StartScrubRequest body)
    {
        if (Validate(request.Node, body) is var (error, message))
        {
            request.Refuse(body, error, message);
            return;
        }

        var response = new StartScrubResponse();
        var start = new StartScrub(request.SubRequestId(0), body.ScrubId, body.Topic, body.BytesPerSecond, body.DecodesRecords);
        ScrubRequests.Send(request, response, start, scrub => response.Scrub = scrub);
    }

    private static (ErrorCode, string)? Validate(NodeServices node, StartScrubRequest body) => body switch
    {
        _ when body.ScrubId == Guid.Empty => (ErrorCode.InvalidRequest, ScrubRequests.NeedsId),
        { BytesPerSecond: < ScrubSettings.RateMin or > ScrubSettings.RateMax } => (ErrorCode.InvalidRequest,
            $"the scrub rate {body.BytesPerSecond} is not between {ScrubSettings.RateMin} and {ScrubSettings.RateMax} bytes per second"),
        { Topic: { } topic } when node.Metadata.Current.WithHidden.Topic(topic) is null =>
            (ErrorCode.UnknownTopicOrPartition, "there is no such topic"),
        _ => null,
    };
}

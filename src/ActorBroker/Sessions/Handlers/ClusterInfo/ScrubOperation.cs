using ActorBroker.Cluster.Trash;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Starts, describes or cancels a scrub (a check of the stored data for damage) of this node, for a DescribeCluster request with
/// the tagged field <c>Scrub</c>.</summary>
internal sealed class ScrubOperation(PendingRequest request, DescribeClusterResponse response) : ScatterGatherOperation(request)
{
    public const sbyte Describe = 0, Start = 1, Cancel = 2, StartDecoding = 3;

    protected override IResponse Response => response;

    public void Run(DescribeClusterRequest.ScrubCommand command)
    {
        if (Validate(command) is var (error, message))
        {
            Refuse(error, message);
        }
        else
        {
            SendSubRequest(0, Request.Node.Scrubber, command.Action switch
            {
                Start or StartDecoding => new StartScrub(
                    Request.SubRequestId(0), command.ScrubId, command.Topic, command.BytesPerSecond, command.Action == StartDecoding),
                Cancel => new CancelScrubs(Request.SubRequestId(0)),
                _ => (object)new DescribeScrub(Request.SubRequestId(0), command.ScrubId),
            });
        }

        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        var (_, pass, refusal) = (ScrubDescribed)reply;
        if (refusal is not null)
        {
            Refuse(ErrorCode.PolicyViolation, refusal);
            return;
        }

        // Damage that stays in a deleted topic matters only to someone who asks for that topic, or restores it.
        var image = Request.Node.Metadata.Current;
        var open = Request.Node.Storage.Damage.Open
            .Where(each => pass?.Topic is not null || !(each.IsUnrepairable && image.IsHidden(each.TopicId)))
            .Select(each => image.IsHidden(each.TopicId) ? each with { Partition = each.Partition.AsHidden(each.TopicId) } : each)
            .Where(each => pass?.Covers(each.Partition) == true).ToArray();
        response.Scrub = pass is null ? new() : new()
        {
            State = (sbyte)pass.State,
            BytesChecked = pass.BytesChecked,
            BytesTotal = pass.BytesTotal,
            Found = pass.Found,
            Repaired = pass.Repaired,
            Remaining = open.Length + pass.Lost,
            FirstRemaining = open is [var first, ..] ? $"{first.Partition}, {DamageEvents.Describe(first)}" : pass.FirstLost,
            Skipped = pass.Skipped,
            SkipReason = pass.SkipReason,
        };
    }

    protected override void ApplyTimeout(int subRequest) => Refuse(ErrorCode.RequestTimedOut, "the scrubber is waiting for the disk");

    private (ErrorCode, string)? Validate(DescribeClusterRequest.ScrubCommand command) => command switch
    {
        { Action: < Describe or > StartDecoding } => (ErrorCode.InvalidRequest, $"{command.Action} is not a scrub action"),
        { Action: not Cancel } when command.ScrubId == Guid.Empty => (ErrorCode.InvalidRequest, "a scrub needs an ID"),
        { Action: Start or StartDecoding, BytesPerSecond: < ScrubSettings.RateMin or > ScrubSettings.RateMax } => (ErrorCode.InvalidRequest,
            $"the scrub rate {command.BytesPerSecond} is not between {ScrubSettings.RateMin} and {ScrubSettings.RateMax} bytes per second"),
        { Action: Start or StartDecoding, Topic: { } topic } when Request.Node.Metadata.Current.WithHidden.Topic(topic) is null =>
            (ErrorCode.UnknownTopicOrPartition, "there is no such topic"),
        _ => null,
    };

    private void Refuse(ErrorCode error, string message) => (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
}

using ActorBroker.Cluster.Trash;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>What the requests for a scrub, which checks this node's stored data for damage, have in common.</summary>
internal static class ScrubRequests
{
    public const string NeedsId = "a scrub needs an ID";

    /// <summary>Sends a message to the scrubber, and responds with the scrub that its reply describes.</summary>
    public static void Send(PendingRequest request, IResponseWithError response, object message, Action<ScrubData> setScrub)
    {
        new DelegatedOperation(request, response, "the scrubber is waiting for the disk", Apply).Send(request.Node.Scrubber, message);

        void Apply(IReply reply)
        {
            var described = (ScrubDescribed)reply;
            if (described.Refusal is { } refusal)
            {
                response.Fail(ErrorCode.PolicyViolation, refusal);
            }
            else
            {
                setScrub(described.Pass is { } pass ? DataOf(request.Node, pass) : new());
            }
        }
    }

    private static ScrubData DataOf(NodeServices node, ScrubPass pass)
    {
        // Damage that stays in a deleted topic matters only to someone who asks for that topic, or restores it.
        var image = node.Metadata.Current;
        var open = node.Storage.Damage.Open
            .Where(each => pass.Topic is not null || !(each.IsUnrepairable && image.IsHidden(each.TopicId)))
            .Select(each => image.IsHidden(each.TopicId) ? each with { Partition = each.Partition.AsHidden(each.TopicId) } : each)
            .Where(each => pass.Covers(each.Partition)).ToArray();
        return new()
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
}

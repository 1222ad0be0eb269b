using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Scrubbing;

/// <summary>What the scrubber does next for a replica.</summary>
internal closed record ScrubStep
{
    /// <summary>Continues when the rate allows it.</summary>
    public sealed record Continue(long BytesChecked = 0) : ScrubStep
    {
        /// <summary>The damaged files that the step has found, and that the replica derives again.</summary>
        public int Rebuilt { get; init; }

        /// <summary>How the replica differs from another one, if the step has found that it does.</summary>
        public string? Difference { get; init; }
    }

    /// <summary>Sends a request, and continues with its reply or its timeout.</summary>
    public sealed record Ask(IActorRef Target, Func<RequestId, object> Request, TimeSpan Timeout) : ScrubStep;

    /// <summary>The same for the scrubber of another node.</summary>
    public sealed record AskPeer(NodeId Node, DigestRequest Request, TimeSpan Timeout) : ScrubStep;

    /// <summary>Continues with the result of work on the object store, or its timeout.</summary>
    public sealed record Await(Func<RequestId, CancellationToken, Task<IReply>> Work, TimeSpan Timeout) : ScrubStep;

    /// <summary>Continues after a pause.</summary>
    public sealed record Retry : ScrubStep;

    /// <param name="SkipReason">Why the replica was not checked completely; null if it was.</param>
    public sealed record Done(string? SkipReason = null) : ScrubStep;
}

using ActorBroker.Limits;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace ActorBroker.Membership;

/// <summary>Logs one line for a peer whose Akka messages cannot be decoded, in place of Akka's three stack traces per message.</summary>
internal sealed class IncompatiblePeerActor : ReceiveActor
{
    private const int LinesMax = 5;
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(10);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LogRateLimiter _logLimiter;

    public IncompatiblePeerActor(TimeProvider clock)
    {
        _logLimiter = new LogRateLimiter(clock, RepeatAfter, LinesMax);
        Receive<AssociationErrorEvent>(OnError);
    }

    public static bool IsUndecodable(AssociationErrorEvent error) => error.Cause?.Message == Observability.NodeLogLines.UndecodableMessage;

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));

    private void OnError(AssociationErrorEvent error)
    {
        if (IsUndecodable(error) && _logLimiter.TryPass(out _, subject: error.RemoteAddress))
        {
            _log.Error("{0} sent a message that is not Akka.Remote's; its connection is closed", error.RemoteAddress);
        }
    }
}

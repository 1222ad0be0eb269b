using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Sasl;
using Akka.Actor;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Processes one SASL message. A failure is reported after a delay, and then the connection closes.</summary>
internal sealed class SaslAuthenticateHandler() : RequestHandler<SaslAuthenticateRequest>(ApiKey.SaslAuthenticate)
{
    /// <summary>Slows down password guessing, like Kafka's connection.failed.authentication.delay.ms.</summary>
    private static readonly TimeSpan RefusalDelay = TimeSpan.FromMilliseconds(100);

    protected override void Handle(PendingRequest request, SaslAuthenticateRequest body)
    {
        if (request.Login.Hear(body.AuthBytes) is not { } hearing)
        {
            const string Why = "authentication must begin with a SASL handshake";
            request.TellRefusal(Why);
            request.EndAfterAnswer(TimeSpan.Zero);
            request.Reply(new SaslAuthenticateResponse { ErrorCode = (short)ErrorCode.IllegalSaslState, ErrorMessage = Why });
        }
        else if (hearing.IsCompletedSuccessfully)
        {
            Answer(request, hearing.Result);
        }
        else
        {
            request.Await(new Call(request), request.Node.Settings.RequestTimeout);
            var id = request.Part(0);
            hearing.AsTask().PipeTo(request.Session, request.Session, step => new Heard(id, step), _ => new Heard(id, LoginStep.Refused("its credentials could not be verified")));
        }
    }

    private static void Answer(PendingRequest request, LoginStep step)
    {
        var lifetime = step.Until is { } until ? until - request.Node.Clock.GetUtcNow() : TimeSpan.MaxValue;
        var why = request.Login.Take(step, lifetime);
        if (step.User is not null || why is not null)
        {
            request.Audit(AuditTrail.Login, request.Login.Mechanism, why, step.Claimed ?? step.User);
        }

        if (why is null)
        {
            if (step.User is not null)
            {
                request.LoggedIn();
            }

            request.Reply(new SaslAuthenticateResponse
            {
                ErrorMessage = null,
                AuthBytes = step.Answer,
                SessionLifetimeMs = lifetime == TimeSpan.MaxValue ? 0 : Math.Max(1, (long)lifetime.TotalMilliseconds),
            });
            return;
        }

        request.TellRefusal(why);
        request.EndAfterAnswer(RefusalDelay);
        request.Reply(new SaslAuthenticateResponse { ErrorCode = (short)ErrorCode.SaslAuthenticationFailed, ErrorMessage = $"authentication failed: {why}" });
    }

    private sealed class Call(PendingRequest request) : IReplyTarget
    {
        public void OnReply(IReply reply) => Answer(request, ((Heard)reply).Step);

        public void OnTimeout() => Answer(request, LoginStep.Refused("validation of its token timed out"));

        public void OnAbandoned()
        {
        }
    }

    private sealed record Heard(RequestId Id, LoginStep Step) : IReply;
}

using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Security.Audit;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Selects the SASL mechanism.</summary>
internal sealed class SaslHandshakeHandler() : RequestHandler<SaslHandshakeRequest>(ApiKey.SaslHandshake)
{
    /// <summary>The reason that is logged when a listener has no SASL mechanisms.</summary>
    private const string NotHere = "this listener does not use SASL: set security.protocol=PLAINTEXT, or SSL";

    protected override void Handle(PendingRequest request, SaslHandshakeRequest body)
    {
        var login = request.Login;
        var error = login.Begin(body.Mechanism, areTokensRaw: request.Header.Version == 0);
        if (error != ErrorCode.None)
        {
            var why = login.Mechanisms.Count == 0 ? NotHere
                : error == ErrorCode.IllegalSaslState ? "authentication has already begun"
                : $"there is no mechanism {body.Mechanism} here; {string.Join(", ", login.Mechanisms)} can be used";
            request.TellRefusal(why);
            request.Audit(AuditTrail.Login, body.Mechanism, why);
        }

        request.Reply(new SaslHandshakeResponse { ErrorCode = (short)error, Mechanisms = [.. login.Mechanisms] });
    }
}

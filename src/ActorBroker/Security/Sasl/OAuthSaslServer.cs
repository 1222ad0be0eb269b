using System.Text;

namespace ActorBroker.Security.Sasl;

/// <summary>SASL/OAUTHBEARER (RFC 7628): the client presents a token signed by a trusted issuer.</summary>
internal sealed class OAuthSaslServer(TokenValidator tokens) : ISaslServer
{
    private const char Separator = '\x01';
    private const string Scheme = "auth=Bearer ";

    /// <param name="message"><c>n,[a=authzid], 01 auth=Bearer TOKEN 01 [more 01]… 01</c></param>
    public ValueTask<SaslStep> EvaluateAsync(ReadOnlyMemory<byte> message)
    {
        var parts = Encoding.UTF8.GetString(message.Span).Split(Separator);
        var token = Array.Find(parts, part => part.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))?[Scheme.Length..].Trim();
        return parts[0] is not ['n', ',', .. var authorizationId, ','] || string.IsNullOrEmpty(token)
            ? new(SaslStep.Refused("its message is not valid OAUTHBEARER"))
            : new(CheckAsync(token, authorizationId));
    }

    private async Task<SaslStep> CheckAsync(string token, string authorizationId)
    {
        var verdict = await tokens.ValidateAsync(token).ConfigureAwait(false);
        return verdict.User is not { } user ? SaslStep.Refused(verdict.Refusal!, verdict.Claimed)
            : authorizationId.Length > 0 && authorizationId != $"a={user.Name}"
                ? SaslStep.Refused("its authorization ID differs from the authenticated user")
            : new SaslStep([], user.Name, Until: user.Until) { Groups = user.Groups };
    }
}

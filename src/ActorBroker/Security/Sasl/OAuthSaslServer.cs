using System.Text;
using ActorBroker.Security.Login;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Security.Sasl;

/// <summary>SASL/OAUTHBEARER (RFC 7628): the client presents a token signed by a trusted issuer.</summary>
internal sealed class OAuthSaslServer(TokenSettings settings, TokenKeys keys, TimeProvider clock) : ISaslServer
{
    private const char Separator = '\x01';
    private const string Scheme = "auth=Bearer ";

    /// <summary>The tolerated clock skew.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(30);

    /// <summary>Asymmetric algorithms only: any holder of a shared key could issue tokens.</summary>
    private static readonly string[] Algorithms =
    [
        SecurityAlgorithms.RsaSha256, SecurityAlgorithms.RsaSha384, SecurityAlgorithms.RsaSha512,
        SecurityAlgorithms.RsaSsaPssSha256, SecurityAlgorithms.RsaSsaPssSha384, SecurityAlgorithms.RsaSsaPssSha512,
        SecurityAlgorithms.EcdsaSha256, SecurityAlgorithms.EcdsaSha384, SecurityAlgorithms.EcdsaSha512,
    ];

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
        var result = await ValidateAsync(token, refreshKeys: false).ConfigureAwait(false);
        if (result.Exception is SecurityTokenSignatureKeyNotFoundException)
        {
            result = await ValidateAsync(token, refreshKeys: true).ConfigureAwait(false);
        }

        if (!result.IsValid && (await keys.GetAsync(refresh: false).ConfigureAwait(false)).Count == 0)
        {
            return SaslStep.Refused("the node could not read the issuer's keys (broker.security.oauth.keys): see its log");
        }

        if (!result.IsValid)
        {
            return SaslStep.Refused(result.Exception switch
            {
                SecurityTokenInvalidLifetimeException => "its token has expired, or is not yet valid",
                SecurityTokenInvalidIssuerException => "its token is from another issuer (broker.security.oauth.issuer)",
                SecurityTokenInvalidAudienceException => "its token is for another audience (broker.security.oauth.audience)",
                SecurityTokenSignatureKeyNotFoundException =>
                    "its token is signed with a key that the issuer does not have (broker.security.oauth.keys)",
                _ => "its token is invalid",
            });
        }

        if (!result.Claims.TryGetValue(settings.UserClaim, out var claim) || claim is not string { Length: > 0 } user)
        {
            return SaslStep.Refused($"its token has no claim {settings.UserClaim} (broker.security.oauth.user-claim)");
        }

        return authorizationId.Length > 0 && authorizationId != $"a={user}"
            ? SaslStep.Refused("its authorization ID differs from the authenticated user")
            : new SaslStep([], user, Until: new DateTimeOffset(result.SecurityToken.ValidTo, TimeSpan.Zero));
    }

    private async Task<TokenValidationResult> ValidateAsync(string token, bool refreshKeys) =>
        await new JsonWebTokenHandler().ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = settings.Issuer,
            ValidAudience = settings.Audience,
            ValidAudiences = settings.Audience.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
            ValidateAudience = settings.Audience != TokenSettings.AnyAudience,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = await keys.GetAsync(refreshKeys).ConfigureAwait(false),
            LifetimeValidator = (from, until, _, _) => until is { } end && clock.GetUtcNow().UtcDateTime is var now && now < end + Skew
                && (from is not { } start || now > start - Skew),
        }).ConfigureAwait(false);
}

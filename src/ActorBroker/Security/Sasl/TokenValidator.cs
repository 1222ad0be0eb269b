using System.Buffers.Text;
using System.Text.Json;
using ActorBroker.Limits;
using ActorBroker.Security.Access;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Security.Sasl;

/// <summary>Has either the user or the refusal.</summary>
/// <param name="Refusal">For the client, the log and the audit log. It never contains the token.</param>
/// <param name="Claimed">The user that a refused token names, if its signature is valid.</param>
internal readonly record struct TokenVerdict(UserIdentity? User, string? Refusal = null, string? Claimed = null);

/// <summary>Judges the trusted issuer's tokens, for the Kafka port, the HTTP port and the console's single sign-on.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TokenValidator(TokenSettings settings, TokenKeys keys, TimeProvider clock)
{
    private const int LoggedLengthMax = 200;

    /// <summary>How far the issuer's clock may be ahead.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(30);

    /// <summary>Asymmetric algorithms only: any holder of a shared key could issue tokens.</summary>
    private static readonly string[] Algorithms =
    [
        SecurityAlgorithms.RsaSha256, SecurityAlgorithms.RsaSha384, SecurityAlgorithms.RsaSha512,
        SecurityAlgorithms.RsaSsaPssSha256, SecurityAlgorithms.RsaSsaPssSha384, SecurityAlgorithms.RsaSsaPssSha512,
        SecurityAlgorithms.EcdsaSha256, SecurityAlgorithms.EcdsaSha384, SecurityAlgorithms.EcdsaSha512,
    ];

    private readonly TokenCache _cache = new(clock);
    private readonly LogRateLimiter _missingGroups = new(clock, TimeSpan.FromHours(1), linesMax: 20, sourceLinesMax: 10);

    /// <inheritdoc cref="SaslMechanisms.IsAdministrator"/>
    public Func<string, bool> IsAdministrator { get; init; } = _ => false;

    /// <summary>Logs what helps the operator, but is not for the client.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <inheritdoc cref="TokenKeys.Prepare"/>
    public void Prepare(TokenKeysFile? file) => keys.Prepare(file);

    /// <summary>Judges an access token.</summary>
    public async ValueTask<TokenVerdict> ValidateAsync(string token)
    {
        if (_cache.Find(token) is { } known && clock.GetUtcNow() < known.Until) return new(known);

        var kind = new TokenKind("access token", settings.Audience, "audience", IsAccess: true);
        var verdict = await JudgeAsync(token, kind).ConfigureAwait(false);
        if (verdict.User is { } user) _cache.Add(token, user);
        return verdict;
    }

    /// <summary>Judges an ID token, whose audience is the console. It is not cached, and so never passes as an access token.</summary>
    public Task<TokenVerdict> ValidateIdTokenAsync(string token) =>
        JudgeAsync(token, new TokenKind("ID token", settings.Console!.ClientId, "console.client-id", IsAccess: false));

    private async Task<TokenVerdict> JudgeAsync(string token, TokenKind kind)
    {
        var known = await keys.GetAsync(refresh: false).ConfigureAwait(false);
        if (known.Count == 0) return new(null, "the node could not read the issuer's keys (broker.security.oauth.keys): see its log");

        var result = await VerifyAsync(token, kind, known).ConfigureAwait(false);
        if (result.Exception is SecurityTokenInvalidSignatureException)    // the key is unknown, or a new one has its ID
        {
            result = await VerifyAsync(token, kind, await keys.GetAsync(refresh: true).ConfigureAwait(false)).ConfigureAwait(false);
        }

        return result.IsValid ? Identify(result, kind) : new(null, result.Exception switch
        {
            SecurityTokenInvalidLifetimeException { Expires: null } => "its token has no expiry",
            SecurityTokenInvalidLifetimeException => "its token has expired, or is not yet valid",
            SecurityTokenInvalidIssuerException wrong => Mismatch("from another issuer", "issuer", settings.Issuer, wrong.InvalidIssuer),
            SecurityTokenInvalidAudienceException =>
                Mismatch("for another audience", kind.AudienceSetting, kind.Audience, string.Join(", ", kind.AudiencesOf(new(token)))),
            SecurityTokenSignatureKeyNotFoundException =>
                "its token is signed with a key that the issuer does not have (broker.security.oauth.keys)",
            SecurityTokenInvalidSignatureException => "its token is invalid: it has no correct RSA or ECDSA signature",
            _ => "its token is invalid: only a signed JWT is accepted",
        });
    }

    private string Mismatch(string what, string setting, string expected, string? received)
    {
        Warn($"A token is {what}: it has '{MessageFormat.Shorten(received ?? "", LoggedLengthMax)}', and "
            + $"broker.security.oauth.{setting} is '{expected}'");
        return $"its token is {what} (broker.security.oauth.{setting})";
    }

    private TokenVerdict Identify(TokenValidationResult result, TokenKind kind)
    {
        if (!result.Claims.TryGetValue(settings.UserClaim, out var claim) || claim is not string { Length: > 0 } name)
        {
            return new(null, $"its token has no claim {settings.UserClaim} (broker.security.oauth.user-claim)");
        }

        if (kind.IsAccess && TokenPurpose.IsIdToken((JsonWebToken)result.SecurityToken, settings.Console?.ClientId))
        {
            return new(null, "its token is an ID token: send the access token instead", name);
        }

        if (IsAdministrator(name)) return new(null, SaslMechanisms.PasswordOnly(name, "token"), name);

        var user = new UserIdentity(name) { Until = new DateTimeOffset(result.SecurityToken.ValidTo, TimeSpan.Zero) };
        if (settings.GroupsClaim is not { } groupsClaim) return new(user);

        using var claims = JsonDocument.Parse(Base64Url.DecodeFromChars(((JsonWebToken)result.SecurityToken).EncodedPayload));
        if (TokenGroups.Read(claims.RootElement, groupsClaim, out var groups) is { } why) return new(null, why, name);

        // Providers omit the claim for a user without groups, but also for a client that lacks a scope or a mapping.
        if (groups is null && _missingGroups.TryPass(out var suppressed, kind.Name, subject: (kind.Name, name)))
        {
            Warn($"The {kind.Name} of {MessageFormat.Shorten(name, LoggedLengthMax)} has no claim {groupsClaim}, so no ACL for a group "
                + "applies to it, not even a deny. If this user has groups, check the scopes of its client, and "
                + $"broker.security.oauth.groups-claim{LogRateLimiter.SuppressedSuffix(suppressed)}");
        }

        return new(user with { Groups = groups ?? [] });
    }

    private Task<TokenValidationResult> VerifyAsync(string token, TokenKind kind, IReadOnlyList<SecurityKey> signingKeys) =>
        new JsonWebTokenHandler().ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = settings.Issuer,
            AudienceValidator = (_, parsed, _) => kind.Accepts((JsonWebToken)parsed),
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = signingKeys,
            LifetimeValidator = (from, until, _, _) => clock.GetUtcNow().UtcDateTime is var now && now < until && !(now + Skew < from),
        });

    private sealed record TokenKind(string Name, string Audience, string AudienceSetting, bool IsAccess)
    {
        /// <summary>Cognito's access tokens name no audience, but the client that they were issued to.</summary>
        public IEnumerable<string> AudiencesOf(JsonWebToken token) =>
            IsAccess && !token.Audiences.Any() && token.TryGetPayloadValue("client_id", out string client) ? [client] : token.Audiences;

        /// <summary>A final slash makes no difference, because providers add one to audiences that are URLs.</summary>
        public bool Accepts(JsonWebToken token) => Audience == TokenSettings.AnyAudience
            || Audience.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Append(Audience)
                .Any(wanted => AudiencesOf(token).Any(named => named?.TrimEnd('/') == wanted.TrimEnd('/')));
    }
}

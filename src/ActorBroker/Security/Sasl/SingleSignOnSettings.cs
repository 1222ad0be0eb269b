using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security.Sasl;

/// <summary>broker.security.oauth.console.* – the console as a client of an OpenID Connect provider.</summary>
/// <param name="ClientSecret">Null for a public client.</param>
/// <param name="Origin">The scheme, host and port at which browsers reach this node, without a final slash.</param>
/// <param name="Scopes">Separated by spaces or commas; or <c>auto</c>.</param>
internal sealed record SingleSignOnSettings(string ClientId, string? ClientSecret, string Origin, string Scopes)
{
    public const string StartPath = "/console/login", CallbackPath = StartPath + "/callback";

    public bool IsHttps => Origin.StartsWith("https:", StringComparison.Ordinal);

    /// <summary>How long a login lasts, whatever the lifetime of its ID token.</summary>
    public TimeSpan SessionLifetime { get; init; }

    /// <param name="publicOrigin">The default of <see cref="Origin"/>, or null.</param>
    /// <returns>Null if single sign-on is not configured.</returns>
    public static SingleSignOnSettings? Read(SettingsReader oauth, string? publicOrigin)
    {
        var at = oauth.At("console");
        var (id, secret, url) = (at.OptionalText("client-id"), at.OptionalText("client-secret"), at.OptionalText("url"));
        if ((id ?? secret ?? url) is null) return null;
        if (id is null) throw at.Wrong("client-id", "is missing: give the ID under which the console is registered with the provider.");

        var origin = url is not null ? ProxySettings.ReadOrigin(at, "url")
            : publicOrigin ?? throw at.Wrong("url", "is missing: give the console's URL, or behind a proxy set broker.http.public-url.");
        var lifetime = at.Duration("session-lifetime", TimeSpan.FromSeconds(10), TimeSpan.FromHours(24));
        return Uri.TryCreate(oauth.OptionalText("issuer"), UriKind.Absolute, out var issuer) && TransportSecurity.IsConfidential(issuer)
            ? new(id, secret, origin, at.Text("scopes")) { SessionLifetime = lifetime }
            : throw oauth.Wrong("issuer", "must be the provider's https URL, at which the console discovers its endpoints.");
    }

    /// <summary>The scopes to request. Many providers leave a claim out of the ID token unless the scope of that name is
    /// requested.</summary>
    public IEnumerable<string> ChooseScopes(TokenSettings tokens, IEnumerable<string> supported) =>
        (Scopes == "auto"
            ? supported.Where(scope => scope == tokens.GroupsClaim || scope == tokens.UserClaim).Prepend("profile")
            : Scopes.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries)).Prepend("openid").Distinct();

    /// <summary>Without the secret.</summary>
    public override string ToString() => $"{ClientId} at {Origin}";
}

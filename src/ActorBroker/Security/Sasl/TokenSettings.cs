using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security.Sasl;

/// <summary>broker.security.oauth.* – the trusted token issuer (OAUTHBEARER, KIP-255).</summary>
/// <param name="Keys">The URL or file of the issuer's JSON Web Key Set.</param>
/// <param name="Audience">Comma-separated audiences, of which a token needs one; <c>*</c> turns the check off.</param>
/// <param name="UserClaim">Which claim of a token is the user's name.</param>
internal sealed record TokenSettings(Uri Keys, string Issuer, string Audience, string UserClaim)
{
    internal const string AnyAudience = "*";

    /// <summary>The PEM file with the CAs trusted for <see cref="Keys"/>, or null for the system's trust store.</summary>
    internal string? Authorities { get; init; }

    /// <summary>The claim that lists the user's groups, or null if groups are ignored.</summary>
    internal string? GroupsClaim { get; init; }

    /// <summary>Null if the console has no single sign-on.</summary>
    internal SingleSignOnSettings? Console { get; init; }

    /// <returns>Null if OAuth is not configured.</returns>
    public static TokenSettings? Read(SettingsReader at) => Read(at, publicOrigin: null);

    internal static TokenSettings? Read(SettingsReader at, string? publicOrigin)
    {
        ArgumentNullException.ThrowIfNull(at);
        string[] names = ["keys", "issuer", "audience"];
        var values = names.Select(at.OptionalText).ToArray();
        var (groupsClaim, console) = (at.OptionalText("groups-claim"), SingleSignOnSettings.Read(at, publicOrigin));
        if (Array.TrueForAll(values, value => value is null) && groupsClaim is null && console is null)
        {
            return null;
        }

        if (Array.IndexOf(values, null) is >= 0 and var missing)
        {
            throw at.Wrong(
                names[missing], "is missing: tokens are accepted only when keys, issuer and audience are all set (audience may be \"*\").");
        }

        return Uri.TryCreate(values[0], UriKind.Absolute, out var keys) && (keys.IsFile || TransportSecurity.IsConfidential(keys))
            ? new TokenSettings(keys, values[1]!, values[2]!, at.Text("user-claim"))
            {
                Authorities = at.OptionalText("authorities"),
                GroupsClaim = groupsClaim,
                Console = console,
            }
            : throw at.Wrong("keys",
                "is neither an https URL nor a file (an absolute path): an attacker who alters the keys could impersonate any user.");
    }
}

using System.Net;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security;

/// <summary>The settings of broker.http.* for a reverse proxy in front of the nodes.</summary>
/// <param name="Trusted">The peers whose forwarded headers are believed.</param>
/// <param name="Origin">The scheme, host and port at which clients reach the proxy, or null.</param>
/// <param name="SessionSecret">Null if console sessions are valid on one node.</param>
internal sealed record ProxySettings(IReadOnlyList<IPNetwork> Trusted, string? Origin, string? SessionSecret)
{
    private const int SecretLengthMin = 32;

    public static ProxySettings Read(SettingsReader http)
    {
        var proxies = http.OptionalText("proxies")?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];
        var secret = http.OptionalText("session-secret");
        if (secret is { Length: < SecretLengthMin })
        {
            const string Key = "broker.http.session-secret";
            throw new SettingsException(
                Key, $"{Key} has {secret.Length} characters, and needs at least {SecretLengthMin}: `openssl rand -hex 32` makes one.");
        }

        var origin = http.OptionalText("public-url") is null ? null : ReadOrigin(http, "public-url");
        return origin is not null && proxies.Length == 0
            ? throw http.Wrong("public-url", "needs the proxy's address in broker.http.proxies, or all clients would have that address.")
            : new([.. proxies.Select(ParseNetwork)], origin, secret);
    }

    /// <returns>The URL without a final slash.</returns>
    public static string ReadOrigin(SettingsReader at, string name) =>
        Uri.TryCreate(at.OptionalText(name), UriKind.Absolute, out var url) && TransportSecurity.IsConfidential(url)
        && url is { PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? url.GetLeftPart(UriPartial.Authority)
            : throw at.Wrong(name, "must be the https URL at which browsers reach the console, without a path, such as "
                + "https://console.example.com. Only localhost may use http.");

    /// <summary>Without the secret.</summary>
    public override string ToString() => $"{Origin} behind {string.Join(", ", Trusted)}";

    private static IPNetwork ParseNetwork(string text)
    {
        const string Key = "broker.http.proxies";
        if (AddressRanges.Parse(text) is not { } network)
        {
            throw new SettingsException(Key, $"{Key} has {text}, which is neither an IP address nor a range such as 10.0.7.0/24.");
        }

        return network.PrefixLength > 0
            ? network
            : throw new SettingsException(Key, $"{Key} has {text}, with which every client could choose its address. List only proxies.");
    }
}

using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Security.Access;
using Microsoft.AspNetCore.Http;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>Identifies the senders of ingest requests: by a write key, or as the HTTP API does.</summary>
/// <remarks>Thread-safe. The methods throw <see cref="HttpRefusal"/>.</remarks>
internal sealed class IngestAccess(BrokerNode node, TimeProvider clock)
{
    public const string KeyHeader = "X-Write-Key";

    /// <summary>A password takes over a millisecond to verify, and a public port attracts guesses.</summary>
    private const int VerificationsPerSecond = 20, RememberedPasswordsMax = 1000;

    /// <summary>Only its name and its rule for anonymous clients apply here.</summary>
    public static readonly HttpApi Otlp = HttpApi.Data with { Name = "otlp" };

    private readonly FrozenDictionary<string, WriteKeyRate> _keys =
        node.Settings.Ingest.WriteKeys.ToFrozenDictionary(key => key.Key, key => new WriteKeyRate(key.Value, clock));

    private readonly FairBudget _verifications = new(VerificationsPerSecond, clock);

    /// <summary>By a keyed hash of the credentials: the user's signing key at their verification. It changes with the
    /// password.</summary>
    private readonly ConcurrentDictionary<string, byte[]> _verified = new();
#pragma warning disable RS0030 // a secret must not follow from a seed
    private readonly byte[] _hashKey = RandomNumberGenerator.GetBytes(32);
#pragma warning restore RS0030

    /// <summary>The write key in a header, in the query, or as the user of Basic credentials without a password.</summary>
    public static string? KeyNameOf(HttpRequest request) =>
        request.Headers[KeyHeader] is [{ Length: > 0 } header] ? header
        : BasicAuth.Read(request.Headers.Authorization) is ([_, ..] user, "") ? user
        : request.QueryString.HasValue && request.Query["writeKey"] is [{ Length: > 0 } parameter] ? parameter
        : null;

    /// <summary>Checks the key, the page's origin and the rate.</summary>
    public WriteKeyRate AdmitKey(HttpContext http, string? name)
    {
        if (name is null || !_keys.TryGetValue(name, out var rate))
        {
            // The name is not repeated, because it may be a password in the wrong place.
            throw new HttpRefusal(
                Status401Unauthorized,
                name is null ? "The request has no write key. Add ?writeKey=KEY to its URL."
                : $"The write key is unknown. Use one of the node's {WriteKey.Path}.");
        }

        http.Features.Set(rate.Key);    // for Sender.Of

        // A beacon's origin is "null" if its page sends no referrer. Origins only keep other sites' pages from using a key by accident.
        if (http.Request.Headers.Origin is [{ } origin and not "null"] && !rate.Key.Allows(origin))
        {
            throw new HttpRefusal(
                Status403Forbidden,
                $"The origin {MessageFormat.Shorten(origin, 100)} may not use this write key. Add it to {WriteKey.Path}.{name}.origins.");
        }

        rate.AdmitUnread(http.Connection.RemoteIpAddress);
        return rate;
    }

    /// <summary>The caller of a request with a write key, for the lineage map.</summary>
    public HttpCaller AnonymousCaller(HttpContext http, string clientId) =>
        HttpCaller.Of(node, clientId, UserIdentity.Anonymous, HttpAuthentication.AddressOf(http));

    public async ValueTask<HttpCaller> AuthenticateAsync(HttpContext http)
    {
        var (address, whyKeyIsNeeded) = (HttpAuthentication.AddressOf(http), WhyKeyIsNeeded(http));
        try
        {
            var caller = BasicAuth.Read(http.Request.Headers.Authorization) is ({ } user, var password)
                && !HttpAuthentication.IsUnsecured(node, http)
                    ? HttpAuthentication.Locate(node, http, VerifyPassword(user, password, address, Sender.Of(http)))
                    : await HttpAuthentication.AuthenticateAsync(node, Otlp, http);
            if (caller.User != ClientPermissions.Anonymous || whyKeyIsNeeded is null) return caller;
        }
        catch (HttpRefusal refusal) when (refusal.Status == Status401Unauthorized && whyKeyIsNeeded is not null
            && !node.Clients.Access.IsOn)
        {
            // An unsecured node rarely has users, so a key is the remedy.
        }

        throw new HttpRefusal(
            Status401Unauthorized, $"{whyKeyIsNeeded} Send a write key that has an otlp-prefix, in the header {KeyHeader}.");
    }

    /// <summary>An unsecured node trusts its network, which a port for the public is not part of.</summary>
    private string? WhyKeyIsNeeded(HttpContext http) =>
        http.Request.Headers.Origin.Count > 0 ? "A web page cannot send OTLP anonymously."
        : _keys.Count == 0 || HttpAuthentication.IsLocal(node, http) ? null
        : "This port has write keys, so only the node's own machine may send OTLP anonymously.";

    private HttpCaller VerifyPassword(string user, string password, string address, Sender sender)
    {
        var hash = Convert.ToHexString(HMACSHA256.HashData(_hashKey, Encoding.UTF8.GetBytes($"{user}:{password}")));
        var signingKey = node.Clients.Sasl!.Users.SigningKeyOf(user);
        if (_verified.TryGetValue(hash, out var remembered) && remembered.AsSpan().SequenceEqual(signingKey))
        {
            return HttpCaller.Admit(node, Otlp.Name, new UserIdentity(user), address, "Basic");
        }

        if (_verifications.WaitOf(sender, 1) > TimeSpan.Zero)
        {
            throw new HttpRefusal(Status429TooManyRequests, $"This port verifies {VerificationsPerSecond} passwords a second. Try again.");
        }

        _verifications.Spend(sender, 1);
        var caller = HttpCaller.LogIn(node, Otlp.Name, user, password, address, "Basic");
        if (_verified.Count >= RememberedPasswordsMax) _verified.Clear();
        if (signingKey is not null) _verified[hash] = signingKey;
        return caller;
    }
}

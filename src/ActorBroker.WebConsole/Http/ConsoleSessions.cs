using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Security.Access;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The console's cookie sessions.</summary>
/// <remarks>Thread-safe. A cookie is <c>ID</c>, for a session in this node's memory. With a session secret it is <c>ID.SEALED</c>, which
/// other nodes can read too. A login therefore works while the cluster is unavailable, when the operator needs it most.</remarks>
internal sealed class ConsoleSessions(ConsoleHost host)
{
    /// <summary>The pages send this header with every request, and a cookie is accepted only with it. Other sites cannot set it, which
    /// prevents CSRF.</summary>
    public const string PageHeader = "X-ActorBroker-Console";

    public const string ClientId = "console";

    /// <summary>Half of what the server accepts in all headers.</summary>
    private const int CookieLengthMax = 16_000;
    private const int IdBytes = 32;
    private const int SessionsMax = 1000;
    private const int UserSessionsMax = 20;
    private static readonly TimeSpan PasswordLifetime = TimeSpan.FromHours(12);
    private static readonly ChunkingCookieManager Cookies = new();

    /// <summary>Keyed by the hash of the ID, so that lookup timing reveals nothing about it.</summary>
    private readonly ConcurrentDictionary<string, ConsoleSession> _sessions = [];
    private readonly ClusterLogouts _logouts = new(host);

    /// <summary>Null without a session secret.</summary>
    public SharedProtector? Protector { get; } =
        host.Node.Settings.Proxy.SessionSecret is { } secret ? new(Encoding.UTF8.GetBytes(secret)) : null;

    private BrokerNode Node => host.Node;

    /// <summary>The user of the request's session; null if it has no valid one.</summary>
    public UserIdentity? UserOf(HttpContext context) =>
        context.Request.Headers.ContainsKey(PageHeader) && Find(context) is var (_, session) && IsValid(session) ? session.User : null;

    /// <summary>Starts a session, and sets its cookie.</summary>
    /// <exception cref="Refusal">The user or password is wrong.</exception>
    public HttpCaller LogIn(HttpContext context, string address, string user, string password)
    {
        var credential = CredentialOf(user) ?? "none";    // before the check: a password that is changed meanwhile ends the session
        var caller = HttpCaller.LogIn(Node, ClientId, user, password, address, "Console");
        Start(context, new(caller.Identity, credential, host.Clock.GetUtcNow()), IsHttps(context));
        return caller;
    }

    /// <summary>Starts a session for a user whom the provider has authenticated. It outlasts the ID token.</summary>
    /// <exception cref="Refusal">The user's groups do not fit into a cookie.</exception>
    public void SignOn(HttpContext context, UserIdentity user, bool isHttps) =>
        Start(context, new(user with { Until = null }, Credential: "", host.Clock.GetUtcNow()), isHttps);

    /// <summary>Ends the session on this node at once, and a shared one on all nodes.</summary>
    /// <exception cref="Refusal">The cluster has not stored the logout yet.</exception>
    public async Task LogOutAsync(HttpContext context)
    {
        Cookies.DeleteCookie(context, CookieName(context), CookieOptions(IsHttps(context)));
        if (Find(context) is not var (key, session)) return;
        if (Protector is null)
        {
            _sessions.TryRemove(key, out _);
        }
        else if (IsValid(session))
        {
            Remember(key, session with { IsLoggedOut = true });    // a copy of the cookie could still be unsealed
            await _logouts.ShareAsync(session, EndOf(session));
        }
    }

    /// <summary>Whether the browser uses HTTPS, which a proxy may have terminated.</summary>
    private static bool IsHttps(HttpContext context) =>
        context.Request.IsHttps || context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal);

    private static CookieOptions CookieOptions(bool isHttps) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = isHttps, Path = "/api" };

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    private static string KeyOf(string id) => Hash(Encoding.UTF8.GetBytes(id));

    /// <summary>Browsers share cookies between the ports of a host, so nodes that do not share sessions need different names.</summary>
    private string CookieName(HttpContext context) => $"actorbroker-{Protector?.Id ?? $"{context.Connection.LocalPort}"}";

    private void Start(HttpContext context, ConsoleSession session, bool isHttps)
    {
#pragma warning disable RS0030 // a session ID must not be predictable
        var id = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(IdBytes));
#pragma warning restore RS0030
        var cookie = Protector is null ? id : $"{id}.{session.Seal(Protector, id)}";
        if (cookie.Length > CookieLengthMax)
        {
            throw new Refusal(
                StatusCodes.Status403Forbidden,
                $"Your {session.User.Groups.Count} groups need a cookie of {cookie.Length} bytes, and the limit is {CookieLengthMax}. Have "
                    + "the provider send only the groups that are assigned to the console (broker.security.oauth.groups-claim).");
        }

        if (Protector is null) Remember(KeyOf(id), session);
        Cookies.AppendResponseCookie(context, CookieName(context), cookie, CookieOptions(isHttps));
    }

    private (string Key, ConsoleSession Session)? Find(HttpContext context)
    {
        if (Cookies.GetRequestCookie(context, CookieName(context))?.Split('.', 2) is not [var id, .. var rest]) return null;
        var key = KeyOf(id);
        var session = _sessions.GetValueOrDefault(key)
            ?? (Protector is not null && rest is [var text] ? ConsoleSession.Unseal(Protector, id, text) : null);
        return session is null ? null : (key, session);
    }

    private string? CredentialOf(string user) => Node.Clients.Sasl!.Users.SigningKeyOf(user) is { } key ? Hash(key) : null;

    private bool IsValid(ConsoleSession session) =>
        !session.IsLoggedOut && host.Clock.GetUtcNow() < EndOf(session) && !_logouts.Contains(session)
        && (session.Credential.Length == 0 || session.Credential == CredentialOf(session.User.Name));

    private DateTimeOffset EndOf(ConsoleSession session) =>
        session.Credential.Length > 0 ? session.StartedAt + PasswordLifetime
        : session.StartedAt + Node.Settings.Security.SingleSignOn?.SessionLifetime ?? DateTimeOffset.MinValue;

    /// <summary>Evicts the oldest sessions, first the same user's, so that one user cannot log out the others.</summary>
    private void Remember(string key, ConsoleSession session)
    {
        var newestFirst = _sessions.ToArray().Where(each => each.Key != key).OrderByDescending(each => each.Value.StartedAt).ToArray();
        var ended = newestFirst.Where(each => each.Value.User.Name == session.User.Name).Skip(UserSessionsMax - 1)
            .Concat(newestFirst.Skip(SessionsMax - 1));
        foreach (var each in ended) _sessions.TryRemove(each);
        _sessions[key] = session;
    }
}

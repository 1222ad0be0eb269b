using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Security.Access;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The console's cookie sessions.</summary>
/// <remarks>Thread-safe. Sessions are kept in this node's memory, and hold the user's identity, never permissions.</remarks>
internal sealed class ConsoleSessions(ConsoleHost host)
{
    /// <summary>The pages send this header with every request, and a cookie is accepted only with it. Other sites cannot set it, which
    /// prevents CSRF.</summary>
    public const string PageHeader = "X-ActorBroker-Console";

    public const string ClientId = "console";
    private const int TokenBytes = 32;
    private const int SessionsMax = 1000;
    private const int UserSessionsMax = 20;
    private static readonly TimeSpan SessionTime = TimeSpan.FromHours(12);

    /// <summary>Keyed by the hash of the token, so that lookup timing reveals nothing about it.</summary>
    private readonly ConcurrentDictionary<string, Session> _sessions = [];

    private BrokerNode Node => host.Node;

    /// <summary>The user of the request's session; null if it has no valid one.</summary>
    public UserIdentity? UserOf(HttpContext context) =>
        context.Request.Headers.ContainsKey(PageHeader) && KeyOf(context) is { } key && _sessions.TryGetValue(key, out var session)
            && IsValid(session) ? session.User : null;

    /// <summary>Starts a session, and sets its cookie.</summary>
    /// <exception cref="Refusal">The user or password is wrong.</exception>
    public HttpCaller LogIn(HttpContext context, string address, string user, string password)
    {
        var secret = SecretOf(user);    // before the check: a password that is changed meanwhile ends the session
        var caller = HttpCaller.LogIn(Node, ClientId, user, password, address, "Console");
        Start(context, caller.Identity, secret, IsHttps(context));
        return caller;
    }

    /// <summary>Starts a session for an authenticated user, and sets its cookie. The cookie holds only an ID, so the number of groups does
    /// not matter.</summary>
    /// <param name="secret">See <see cref="SecretOf"/>. Null for a user of single sign-on, whose session ends with its token.</param>
    public void Start(HttpContext context, UserIdentity user, byte[]? secret, bool isHttps)
    {
        MakeRoom(user.Name);
#pragma warning disable RS0030 // a session token must not be predictable
        var token = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(TokenBytes));
#pragma warning restore RS0030
        _sessions[Hash(token)] = new Session(user, secret, host.Clock.GetTimestamp());
        context.Response.Cookies.Append(CookieName(context), token, CookieOptions(isHttps));
    }

    public void LogOut(HttpContext context)
    {
        if (KeyOf(context) is { } key) _sessions.TryRemove(key, out _);
        context.Response.Cookies.Delete(CookieName(context), CookieOptions(IsHttps(context)));
    }

    /// <summary>The name includes the port, because browsers share cookies between the ports of a host, and nodes on one host would
    /// overwrite each other's cookie.</summary>
    private static string CookieName(HttpContext context) => $"actorbroker-{context.Connection.LocalPort}";

    /// <summary>Whether the browser uses HTTPS, which a proxy may have terminated.</summary>
    private static bool IsHttps(HttpContext context) =>
        context.Request.IsHttps || context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal);

    private static CookieOptions CookieOptions(bool isHttps) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = isHttps, Path = "/api" };

    private static string? KeyOf(HttpContext context) => context.Request.Cookies[CookieName(context)] is { } token ? Hash(token) : null;

    private static string Hash(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>A value that changes when the user is removed or gets a new password.</summary>
    private byte[] SecretOf(string user) =>
        [.. Node.Clients.Sasl!.Users.Find(user, ScramMechanism.Sha256).ServerKey,
            .. Node.Clients.Sasl.Users.Find(user, ScramMechanism.Sha512).ServerKey];

    private bool IsValid(Session session) =>
        host.Clock.GetElapsedTime(session.StartedAt) < SessionTime
        && (session.Secret is { } secret
            ? secret.AsSpan().SequenceEqual(SecretOf(session.User.Name))
            : host.Clock.GetUtcNow() < session.User.Until);

    /// <summary>Evicts the oldest sessions, first the same user's, so that one user cannot log out the others.</summary>
    private void MakeRoom(string user)
    {
        var newestFirst = _sessions.ToArray().OrderByDescending(each => each.Value.StartedAt).ToArray();
        var ended = newestFirst.Where(each => each.Value.User.Name == user).Skip(UserSessionsMax - 1)
            .Concat(newestFirst.Skip(SessionsMax - 1));
        foreach (var session in ended) _sessions.TryRemove(session);
    }

    private sealed record Session(UserIdentity User, byte[]? Secret, long StartedAt);
}

using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Limits;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Transport;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Says who a request is from: by its header Authorization, by the cookie of a session, or nobody where strangers are served.</summary>
/// <remarks>Any thread. Sessions are in this node's memory, and hold who somebody is, never what they may do.</remarks>
internal sealed class Logins(ConsoleHost host)
{
    /// <summary>The pages send it with each request. A cookie counts only beside it: no other site can have a browser set it.</summary>
    public const string PageHeader = "X-ActorBroker-Console";

    private const string ClientId = "console";
    private const int TokenBytes = 32;
    private const int SessionsMax = 1000;
    private const int UserSessionsMax = 20;
    private static readonly TimeSpan SessionTime = TimeSpan.FromHours(12);

    /// <summary>By the hash of their tokens: how long a look-up takes says nothing about one.</summary>
    private readonly ConcurrentDictionary<string, Session> _sessions = [];

    /// <summary>Of those who are not known yet, by address: checking a password takes milliseconds.</summary>
    public Turns Turns { get; } = new("logins", max: 16, userMax: 8);

    private BrokerNode Node => host.Node;

    /// <exception cref="Refusal">The login is wrong, or missing.</exception>
    public HttpCaller Admit(HttpContext context)
    {
        var visitor = host.VisitorOf(context);
        if (visitor.User is not null)
        {
            return Check(visitor.User, visitor.Password, visitor.Address, "Basic");
        }

        if (context.Request.Headers.ContainsKey(PageHeader) && KeyOf(context) is { } key && _sessions.TryGetValue(key, out var session) && IsValid(session))
        {
            return CallerOf(session.User, visitor.Address);
        }

        var stranger = CallerOf(ClientRights.Anonymous, visitor.Address);
        var isNear = HostAddress.IsLocal(visitor.Address) || Node.Settings.HttpConsoleServesStrangers;
        if (visitor.MayBeStranger && isNear && stranger.SeesSomeTopic)
        {
            return stranger;
        }

        var why = isNear || Node.Clients.Access.IsOn
            ? "Log in as a user of the cluster."
            : $"Without a login the console serves its own machine only, and you come from {visitor.Address}. Log in, or set broker.http.console-for-strangers = on.";
        throw new Refusal(StatusCodes.Status401Unauthorized, HttpCaller.TurnAway(Node, ClientId, visitor.Address, context.Request.Method, context.Request.Path, why));
    }

    /// <summary>For routes that need no login.</summary>
    public HttpCaller Nobody(HttpContext context) => CallerOf(ClientRights.Anonymous, host.VisitorOf(context).Address);

    /// <summary>Begins a session, and gives its cookie.</summary>
    /// <exception cref="Refusal">User or password are wrong.</exception>
    public HttpCaller LogIn(HttpContext context, string user, string password)
    {
        var secret = SecretOf(user);    // before the check: a password that is changed meanwhile ends the session
        var caller = Check(user, password, host.VisitorOf(context).Address, "Console");
        MakeRoom(user);
#pragma warning disable RS0030 // a session token must not be predictable
        var token = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(TokenBytes));
#pragma warning restore RS0030
        _sessions[Hash(token)] = new Session(user, secret, host.Clock.GetTimestamp());
        context.Response.Cookies.Append(CookieName(context), token, CookieOptions(context));
        return caller;
    }

    public void LogOut(HttpContext context)
    {
        if (KeyOf(context) is { } key) _sessions.TryRemove(key, out _);
        context.Response.Cookies.Delete(CookieName(context), CookieOptions(context));
    }

    /// <summary>Browsers share cookies between the ports of a host, and so between its nodes.</summary>
    private static string CookieName(HttpContext context) => $"actorbroker-{context.Connection.LocalPort}";

    private static CookieOptions CookieOptions(HttpContext context) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = context.Request.IsHttps, Path = "/api" };

    private static string? KeyOf(HttpContext context) => context.Request.Cookies[CookieName(context)] is { } token ? Hash(token) : null;

    private static string Hash(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private HttpCaller Check(string user, string password, string address, string how) =>
        HttpCaller.LogIn(Node, ClientId, user, password, address, how) ?? throw new Refusal(StatusCodes.Status401Unauthorized, "Wrong user or password.");

    private HttpCaller CallerOf(string user, string address) =>
        new(Node, ClientId, new ClientRights(Node.Clients.Access, () => Node.Metadata.Current.Access, address) { User = user }, address);

    /// <summary>Another one when the user is removed, or has a new password.</summary>
    private byte[] SecretOf(string user) =>
        [.. Node.Clients.Desk!.Users.Find(user, ScramMechanism.Sha256).ServerKey, .. Node.Clients.Desk.Users.Find(user, ScramMechanism.Sha512).ServerKey];

    private bool IsValid(Session session) => host.Clock.GetElapsedTime(session.Began) < SessionTime && session.Secret.AsSpan().SequenceEqual(SecretOf(session.User));

    /// <summary>The oldest sessions go, first those of the same user: nobody logs the others out by logging in.</summary>
    private void MakeRoom(string user)
    {
        var newestFirst = _sessions.ToArray().OrderByDescending(each => each.Value.Began).ToArray();
        var ended = newestFirst.Where(each => each.Value.User == user).Skip(UserSessionsMax - 1).Concat(newestFirst.Skip(SessionsMax - 1));
        foreach (var session in ended) _sessions.TryRemove(session);
    }

    private sealed record Session(string User, byte[] Secret, long Began);
}

using System.Collections.Frozen;
using ActorBroker.Client;
using ActorBroker.Security.Access;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>Each <see cref="ConsoleSessions"/> stands for a node, or for one after a restart: they share only their settings.</summary>
public sealed class SharedSessionTests(SharedSessionTests.Fixture fixture) : IClassFixture<SharedSessionTests.Fixture>
{
    private readonly SetClock _clock = new();

    [Fact]
    public void A_single_sign_on_keeps_its_groups_on_another_node_and_outlasts_its_token_until_its_own_limit()
    {
        var user = UserWith(groups: 500) with { Until = _clock.Now.AddMinutes(5) };
        var request = RequestAfter(context => Node().SignOn(context, user, isHttps: true));

        _clock.Now += TimeSpan.FromHours(8) - TimeSpan.FromSeconds(1);
        Assert.Equal(user.Groups.Order(StringComparer.Ordinal), Node().UserOf(request)!.Groups.Order(StringComparer.Ordinal));
        _clock.Now += TimeSpan.FromSeconds(1);
        Assert.Null(Node().UserOf(request));
    }

    [Fact]
    public void Too_many_groups_for_a_cookie_are_refused_with_the_limit() => Assert.Contains(
        "the limit is 16000",
        Assert.Throws<HttpRefusal>(() => Node().SignOn(new DefaultHttpContext(), UserWith(groups: 700), isHttps: true)).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task A_password_session_ends_after_twelve_hours_and_on_all_nodes_with_a_new_password()
    {
        (await PermissionsTests.UserAsync(fixture.Cluster, "ada", "Read Topic invoices")).Dispose();
        var request = RequestAfter(context => Node().LogIn(context, "127.0.0.1", "ada", TestCluster.Password));
        _clock.Now += TimeSpan.FromHours(12);
        Assert.Null(Node().UserOf(request));
        _clock.Now -= TimeSpan.FromSeconds(1);
        Assert.Equal("ada", Node().UserOf(request)?.Name);

        await fixture.Cluster.Admin.SetPasswordAsync("ada", "another");

        await Eventually.TrueAsync(() => Node().UserOf(request) is null);
    }

    [Fact]
    public async Task Every_node_refuses_a_copy_of_a_cookie_that_was_logged_out()
    {
        var user = UserWith(groups: 1) with { Name = "leaver" };
        var (node, request) = (Node(), RequestAfter(context => Node().SignOn(context, user, isHttps: true)));
        Assert.NotNull(node.UserOf(request));

        await node.LogOutAsync(request);

        Assert.Null(node.UserOf(request));
        Assert.Null(Node().UserOf(request));
    }

    [Fact]
    public void A_cookie_that_is_changed_truncated_or_from_another_secret_is_refused()
    {
        var cookie = $"{RequestAfter(context => Node().SignOn(context, UserWith(groups: 1), isHttps: true)).Request.Headers.Cookie}";
        Assert.NotNull(Node().UserOf(RequestWith(cookie)));

        Assert.All(Enumerable.Range(0, cookie.Length).Skip(cookie.IndexOf('=', StringComparison.Ordinal)), at =>
        {
            Assert.Null(Node().UserOf(RequestWith(cookie[..at])));
            Assert.Null(Node().UserOf(RequestWith($"{cookie[..at]}{(cookie[at] == 'A' ? 'w' : 'A')}{cookie[(at + 1)..]}")));
        });
        var text = new ConsoleSession(UserWith(groups: 1), "", _clock.Now).Seal(new SharedProtector([1]), "id");
        Assert.NotNull(ConsoleSession.Unseal(new SharedProtector([1]), "id", text));
        Assert.Null(ConsoleSession.Unseal(new SharedProtector([2]), "id", text));
    }

    private static UserIdentity UserWith(int groups) =>
        new("analyst") { Groups = Enumerable.Range(0, groups).Select(_ => $"Group:{Guid.NewGuid()}").ToFrozenSet() };

    private static DefaultHttpContext RequestAfter(Action<HttpContext> start)
    {
        var context = new DefaultHttpContext();
        start(context);
        return RequestWith(string.Join("; ", context.Response.Headers.SetCookie.Select(cookie => cookie!.Split(';')[0])));
    }

    private static DefaultHttpContext RequestWith(string cookie) =>
        new() { Request = { Headers = { [ConsoleSessions.PageHeader] = "1", ["Cookie"] = cookie } } };

    private ConsoleSessions Node() => new(new ConsoleHost(fixture.Cluster.Nodes[0], null!, null!) { Clock = _clock });

    public sealed class Fixture : IAsyncLifetime
    {
        internal TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            using var issuer = new TokenIssuer();
            using var keys = new TemporaryFolder();
            Cluster = await TestCluster.StartAsync(isSecured: true, settings: $$"""
                {{issuer.ConfigIn(keys.Path)}}
                broker.security.oauth.console { client-id = console, url = "https://broker.example" }
                broker.http.session-secret = {{new string('s', 32)}}
                """);
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }

    private sealed class SetClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(57);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}

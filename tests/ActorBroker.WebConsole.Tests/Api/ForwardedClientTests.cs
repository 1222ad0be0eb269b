using System.Net;
using ActorBroker.Client;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class ForwardedClientTests(ConsoleFixture fixture)
{
    private const string Forwarded = "X-Forwarded-For";

    [Theory]
    [InlineData("10.0.7.1", "192.0.2.1", "192.0.2.1", "https")]
    [InlineData("::ffff:10.0.7.1", "2001:db8::1", "2001:db8::1", "https")]
    [InlineData("10.0.7.1", "192.0.2.9, 192.0.2.1, 10.0.7.2", "192.0.2.1", "https")]
    [InlineData("10.0.7.1", "127.0.0.1", "10.0.7.1", "https")]
    [InlineData("10.0.7.1", "::ffff:127.0.0.1", "10.0.7.1", "https")]
    [InlineData("10.0.7.1", "unknown", "10.0.7.1", "http")]
    [InlineData("10.0.8.1", "192.0.2.1", "10.0.8.1", "http")]
    [InlineData("127.0.0.1", "192.0.2.1", "127.0.0.1", "http")]
    public async Task Only_a_listed_proxy_names_the_client(string peer, string header, string client, string scheme)
    {
        var context = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(peer) }, Request = { Scheme = "http" } };
        (context.Request.Headers[Forwarded], context.Request.Headers["X-Forwarded-Proto"]) = (header, "https");

        await ForwardedClients.Before(_ => Task.CompletedTask, [IPNetwork.Parse("10.0.7.0/24")])(context);

        Assert.Equal((client, scheme), ($"{context.Connection.RemoteIpAddress}", context.Request.Scheme));
    }

    [Theory]
    [InlineData("10.0.8.1", "broker.example", "192.0.2.1", "add it to broker.http.proxies, which has 10.0.7.0/24")]
    [InlineData("::ffff:10.0.7.1", "broker.example:443", null, "The proxy 10.0.7.1 sends no X-Forwarded-For")]
    [InlineData("10.0.7.1", "broker.example", "192.0.2.1", null)]
    [InlineData("10.0.7.1", "10.0.0.11:9644", null, null)]
    [InlineData("10.0.8.1", "10.0.0.11:9644", "192.0.2.1", null)]
    public async Task A_proxy_that_hides_its_clients_is_reported_once(string peer, string host, string? header, string? warning)
    {
        var context = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(peer) } };
        (context.Request.Headers.Host, context.Request.Headers[Forwarded]) = (host, header);
        List<string> warnings = [];
        var serve = ForwardedClients.WithWarnings(_ => Task.CompletedTask, [IPNetwork.Parse("10.0.7.0/24")], "broker.example", text =>
        {
            warnings.Add(text);
            return true;
        });

        await serve(context);
        await serve(context);

        Assert.Equal(warning is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, text => Assert.Contains(warning!, text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Forwarded, "192.0.2.1")]
    [InlineData(Forwarded, "127.0.0.1")]
    [InlineData("Forwarded", "for=192.0.2.1")]
    [InlineData("x-forwarded-proto", "https")]
    [InlineData("X-Forwarded-Host", "broker.example")]
    [InlineData("X-Real-IP", "192.0.2.1")]
    [InlineData("Via", "1.1 proxy")]
    [InlineData("CF-Connecting-IP", "192.0.2.1")]
    public async Task A_forwarded_request_is_not_local(string header, string value)
    {
        using var client = new ConsoleClient((await fixture.UnsecuredAsync()).Address);
        client.Http.DefaultRequestHeaders.Add(header, value);

        foreach (var route in (string[])["topics", "/topics/orders/keys/a", "/subjects", "/iceberg/v1/namespaces"])
        {
            var (status, text) = await client.TryAsync("GET", route);
            Assert.Equal(HttpStatusCode.Unauthorized, status);
            Assert.Contains("through a proxy", text, StringComparison.Ordinal);
        }
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_proxy_that_sets_no_header_does_not_open_the_console()
    {
        await Nginx.Program.RequireAsync();
        var (cluster, port) = (await fixture.UnsecuredAsync(), FreePorts.Take());
        var site = $$"""server { listen 443; location / { proxy_pass {{cluster.Address}}; } }""";
        await using var nginx = await Nginx.StartAsync(port, site, []);
        using var client = new ConsoleClient($"http://127.0.0.1:{port}");

        Assert.Equal(HttpStatusCode.Unauthorized, (await client.TryAsync("GET", "topics")).Status);
    }

    [Fact]
    public async Task An_ACL_for_this_machine_denies_the_clients_of_a_local_proxy_but_does_not_allow_them()
    {
        await using var cluster = await TestCluster.StartAsync(isSecured: true, settings: "broker.http.proxies = \"127.0.0.1\"");
        foreach (var topic in (string[])["allowed", "denied"]) await cluster.CreateAsync(topic);
        using var client = await PermissionsTests.UserAsync(cluster, "local", "Describe Topic denied");
        await cluster.Admin.CreateAclsAsync(
        [
            PermissionsTests.Rule("local", "Describe Topic denied") with { Host = "127.0.0.0/8", IsAllowed = false },
            PermissionsTests.Rule("local", "Describe Topic allowed") with { Host = "127.0.0.0/8" },
        ]);

        Assert.Equal((true, false), await ServedAsync("Accept-Language", "en"));
        Assert.Equal((true, false), await ServedAsync(Forwarded, "127.0.0.1"));
        Assert.Equal((false, true), await ServedAsync(Forwarded, "192.0.2.1"));
        Assert.Equal((false, false), await ServedAsync(Forwarded, "unknown"));
        Assert.Equal((false, false), await ServedAsync("X-Real-IP", "192.0.2.1"));

        async Task<(bool Allowed, bool Denied)> ServedAsync(string header, string value)
        {
            client.Http.DefaultRequestHeaders.Add(header, value);
            var (allowed, denied) = (await client.TryAsync("GET", "topics/allowed"), await client.TryAsync("GET", "topics/denied"));
            client.Http.DefaultRequestHeaders.Remove(header);
            return (allowed.Status == HttpStatusCode.OK, denied.Status == HttpStatusCode.OK);
        }
    }

    [Fact]
    public async Task The_user_that_the_refusal_asks_for_is_served_through_a_proxy()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.Api.Http.DefaultRequestHeaders.Add(Forwarded, "192.0.2.1");
        Assert.Contains("`actorbroker users set NAME`", (await cluster.Api.TryAsync("GET", "/subjects")).Text, StringComparison.Ordinal);

        using var client = await PermissionsTests.UserAsync(cluster, "remote");
        client.Http.DefaultRequestHeaders.Add(Forwarded, "192.0.2.1");

        Assert.Equal(HttpStatusCode.OK, (await client.TryAsync("GET", "/subjects")).Status);
    }

    [Fact]
    public async Task The_setting_that_the_refusal_names_opens_the_console_to_a_local_proxy()
    {
        await using var cluster = await TestCluster.StartAsync(settings: "broker.http.console-allow-remote = on");
        cluster.Api.Http.DefaultRequestHeaders.Add(Forwarded, "192.0.2.1");

        Assert.Equal(HttpStatusCode.OK, (await cluster.Api.TryAsync("GET", "topics")).Status);
    }

    [Fact]
    public async Task A_local_proxy_makes_no_remote_client_local_and_opens_no_way_for_DNS_rebinding()
    {
        await using var cluster = await TestCluster.StartAsync(
            settings: """broker.http { proxies = "127.0.0.1", public-url = "https://broker.example" }""");
        var headers = cluster.Api.Http.DefaultRequestHeaders;
        headers.Host = "broker.example";
        headers.Add(Forwarded, "192.0.2.1");
        Assert.Contains("you come from 192.0.2.1", (await cluster.Api.TryAsync("GET", "session")).Text, StringComparison.Ordinal);

        headers.Remove(Forwarded);
        Assert.Equal(HttpStatusCode.Unauthorized, (await cluster.Api.TryAsync("GET", "session")).Status);

        // The same connection carries a local client's request.
        headers.Host = null;
        Assert.Equal(HttpStatusCode.OK, (await cluster.Api.TryAsync("GET", "session")).Status);

        headers.Host = "rebound.example";
        headers.Add("X-Forwarded-Host", "broker.example");
        var refused = await cluster.Api.TryAsync("GET", "session");
        Assert.Equal(HttpStatusCode.Forbidden, refused.Status);
        Assert.Contains("Host rebound.example and Origin (none). Use https://broker.example", refused.Text, StringComparison.Ordinal);
    }
}

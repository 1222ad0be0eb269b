using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Objects;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>Three nodes behind nginx, which ends TLS and sends each request to the next node. Both have the manual's settings.</summary>
[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReverseProxyTests(ConsoleFixture fixture)
{
    private const string ClientAddress = "127.0.0.7";

    private static string Site => Manual.Block("reverse-proxy.md", "nginx", "nginx");

    /// <summary>All steps run in one test, because starting the cluster takes most of the time.</summary>
    [SkippableFact]
    public async Task The_console_and_all_APIs_work_when_each_request_reaches_another_node()
    {
        await Nginx.Program.RequireAsync();
        var (browser, port) = (await fixture.BrowserAsync(), FreePorts.Take());
        var url = $"https://{Nginx.Host}:{port}";
        await using var provider = await OidcProvider.StartAsync(new()
        {
            Host = "localhost",
            RedirectUris = [$"{url}/console/login/callback"],
            Users = { ["analyst"] = ["staff", .. Enumerable.Range(0, 299).Select(_ => $"{Guid.NewGuid()}")] },
        });
        using var store = new MemoryObjectStore();
        await using var cluster = await StartAsync(nodes: 3, isSecured: true, store, allServeHttp: true, settings: $$"""
            {{Manual.Block("reverse-proxy.md", "Behind a proxy", "hocon")}}
            broker.http { host = "127.0.0.1", public-url = "{{url}}", proxies = "127.0.0.1", session-secret = "{{Guid.NewGuid()}}" }
            broker.security.oauth {
              keys = "{{provider.KeysUrl}}", issuer = "{{provider.Issuer}}", audience = {{provider.Audience}}, groups-claim = groups
              console { client-id = {{OidcProvider.ConsoleClient}}, client-secret = {{OidcProvider.Secret}} }
            }
            """);
        await using var nginx = await Nginx.StartAsync(port, Site, cluster.HttpAddresses);
        await using var tab = await browser.OpenAsync(new Uri($"{url}/console/"), "topics");

        await UseTheConsoleAsync(tab, nginx);
        await SignOnAsync(tab, cluster, nginx);
        await RefuseAnotherSiteAsync(tab, url, nginx);
        await UseTheApisAsync(cluster, nginx);
        await ReadATableAsync(cluster, nginx);
    }

    [SkippableFact]
    public async Task Without_a_session_secret_the_console_names_it()
    {
        await Nginx.Program.RequireAsync();
        var (browser, port) = (await fixture.BrowserAsync(), FreePorts.Take());
        var url = $"https://{Nginx.Host}:{port}";
        await using var cluster = await StartAsync(
            nodes: 3, isSecured: true, allServeHttp: true, settings: $$"""broker.http { public-url = "{{url}}", proxies = "127.0.0.1" }""");
        await using var nginx = await Nginx.StartAsync(port, Site, cluster.HttpAddresses);
        await using var tab = await browser.OpenAsync(new Uri($"{url}/console/"), "topics");

        await tab.FillAsync("User", Administrator);
        await tab.FillAsync("Password", Password);
        await tab.PressAsync("Log in");

        await tab.SeeAsync("give them all the same broker.http.session-secret");
    }

    private static async Task UseTheConsoleAsync(Tab tab, Nginx nginx)
    {
        await tab.FillAsync("User", Administrator);
        await tab.FillAsync("Password", Password);
        await tab.PressAsync("Log in");
        await tab.PressAsync("Create topic");
        await tab.FillAsync("Name", "orders");
        await tab.PressAsync("Create");
        await tab.SeeAsync("No records here.");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("Produce to orders");
        await tab.FillAsync("Value", """{"item":"tea"}""");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("Stored in partition 0 at offset 0.");
        await tab.Page.ReloadAsync();
        await tab.SeeRowsAsync("Records", "tea");

        await Eventually.TrueAsync(() => nginx.Requests
            .Where(request => request is [_, "200", _, "/api/v1/topics/orders" or "/api/v1/topics/orders/search"])
            .DistinctBy(request => request[0]).Count() == 3);
        Assert.Single(nginx.Requests, request => request[1] == "401");    // before the login
        Assert.True(Assert.Single(await tab.Page.Context.CookiesAsync()) is { Secure: true, HttpOnly: true });
        await tab.PressAsync("Log out");
        await Expect(tab.Field("Password")).ToBeVisibleAsync();
    }

    private static async Task SignOnAsync(Tab tab, TestCluster cluster, Nginx nginx)
    {
        await cluster.Admin.CreateAclsAsync([new(ResourceKind.Topic, "orders", false, "Group:staff", "*", AccessOperation.Read, true)]);
        await tab.PressAsync("Use single sign-on");
        await tab.FillAsync("Account", "analyst");
        await tab.PressAsync("Continue");
        await tab.SeeAsync("analyst");
        await tab.SeeRowsAsync("Records", "tea");

        // The provider is not behind the proxy, so the two requests follow each other there.
        string[] nodes = [.. nginx.Requests.Where(request => request[3].StartsWith("/console/login", StringComparison.Ordinal))
            .Select(request => request[0])];
        Assert.Equal(2, nodes.Distinct().Count());
        await tab.PressAsync("Log out");
        await Expect(tab.Field("Password")).ToBeVisibleAsync();
        Assert.DoesNotContain(await tab.Page.Context.CookiesAsync(), cookie => cookie.Domain == Nginx.Host);
    }

    /// <summary>nginx serves its only site under any name, so this page is another origin, as after DNS rebinding.</summary>
    private static async Task RefuseAnotherSiteAsync(Tab tab, string url, Nginx nginx)
    {
        await tab.Page.GotoAsync($"{url.Replace(Nginx.Host, "other.example.com", StringComparison.Ordinal)}/console/");
        await tab.SeeAsync("The request came from another site");

        using var client = ClientOf(nginx, Administrator);
        client.Http.DefaultRequestHeaders.Add("Origin", "https://other.example.com");
        Assert.Equal(HttpStatusCode.Forbidden, (await client.TryAsync("POST", "/topics/orders", "{}")).Status);
    }

    private static async Task UseTheApisAsync(TestCluster cluster, Nginx nginx)
    {
        await cluster.Admin.CreateTopicAsync(new("carts", 1, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));
        await Task.WhenAll(cluster.Nodes.Select(node => node.AwaitTopicAsync("carts", CancellationToken.None)));
        using var client = ClientOf(nginx, Administrator);
        client.Http.DefaultRequestHeaders.Add("X-Forwarded-For", "192.0.2.1");

        await client.SendAsync("PUT", "/topics/carts/keys/a%2Fb", """{"item":"figs"}""");
        Assert.Equal("figs", $"{(await client.GetAsync("/topics/carts/keys/a%2Fb"))["item"]}");
        var erasure = $"{(await client.SendAsync("POST", "/topics/carts/keys/a%2Fb/erase"))[0]["status"]}";
        for (var i = 0; i < 3; i++)
        {
            Assert.NotNull((await client.GetAsync(erasure))["complete"]);
        }

        foreach (var type in (string[])["string", "long", "double", "boolean"])
        {
            var id = (await client.SendAsync("POST", $"/subjects/{type}-value/versions", new { schema = $"\"{type}\"" }))[0]["id"];
            Assert.Equal($"\"{type}\"", $"{(await client.GetAsync($"/schemas/ids/{id}"))["schema"]}");
        }

        Assert.Equal(HttpStatusCode.NotFound, (await client.TryAsync("GET", "/metrics")).Status);
        var entries = await Eventually.GetAsync(
            async () => (await client.FindAllAsync("__audit", new { text = "boolean-value" })).Values, found => found.Count > 0);
        Assert.All(entries, entry => Assert.Contains($"\"{ClientAddress}\"", entry, StringComparison.Ordinal));
    }

    private static async Task ReadATableAsync(TestCluster cluster, Nginx nginx)
    {
        await cluster.Admin.CreateTopicAsync(new NewTopic("visits", 1, Configs: new Dictionary<string, string>
        {
            ["table.enable"] = "true",
            ["table.commit.interval.ms"] = "200",
        }));
        await cluster.SendAsync(Record("visits", null, """{"page": "/cart"}"""));
        using var engine = ClientOf(nginx);
        using var form = new FormUrlEncodedContent(
            [new("grant_type", "client_credentials"), new("client_id", Administrator), new("client_secret", Password)]);
        using var issued = await engine.Http.PostAsync("/iceberg/v1/oauth/tokens", form);
        var token = (await issued.Content.ReadFromJsonAsync<JsonNode>())!["access_token"];
        engine.Http.DefaultRequestHeaders.Authorization = new("Bearer", $"{token}");

        const string Table = "/iceberg/v1/namespaces/default/tables/visits";
        await Eventually.GetAsync(
            () => engine.TryAsync("GET", Table), response => response.Status == HttpStatusCode.OK, TimeSpan.FromMinutes(2));
        for (var i = 0; i < 3; i++)
        {
            Assert.NotNull((await engine.GetAsync(Table))["metadata"]!["table-uuid"]);
        }
    }

    /// <summary>A client that verifies the certificate, and connects from another loopback address than the proxy's.</summary>
    private static ConsoleClient ClientOf(Nginx nginx, string? user = null)
    {
        var handler = ConsoleClient.HandlerFrom(ClientAddress, new IPEndPoint(IPAddress.Loopback, nginx.Port));
        handler.SslOptions.CertificateChainPolicy = TransportSecurity.TrustOnly(nginx.CertificateFile);
        return new ConsoleClient($"https://{Nginx.Host}:{nginx.Port}", user, handler: handler);
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Limits;
using ActorBroker.Node;
using ActorBroker.Node.Tests;
using ActorBroker.WebConsole.Api;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.OpenApi;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class ConsoleAppTests(ConsoleFixture fixture)
{
    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task The_start_line_names_the_console_and_nothing_of_it_is_loaded_before_its_first_page()
    {
        const string Assembly = "ActorBroker.WebConsole.dll";
        Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux tells what a process has loaded.");
        using var node = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0");
        var console = new Uri((await node.ReadyAsync())["console"]);
        using var client = new ConsoleClient(console.GetLeftPart(UriPartial.Authority));

        await client.GetAsync("/health");
        Assert.False(node.HasLoaded(Assembly));
        using var page = await client.Http.GetAsync(console);

        Assert.Contains("<title>ActorBroker</title>", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.StartsWith(
            "default-src 'none'; script-src 'self';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.True(node.HasLoaded(Assembly));
    }

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("/api/v1/topics/orders")]
    [InlineData("/topics/orders")]
    public async Task Disconnect_in_the_middle_of_a_body_logs_no_error(string path)
    {
        Skip.If(OperatingSystem.IsWindows(), "The node is ended by a signal.");
        using var node = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0");
        var console = new Uri((await node.ReadyAsync())["console"]);
        var head = Encoding.ASCII.GetBytes(
            $"POST {path} HTTP/1.1\r\nHost: {console.Authority}\r\nContent-Type: application/json\r\nContent-Length: 1000\r\nExpect: "
                + "100-continue\r\n\r\n");

        for (var i = 0; i < 50; i++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new(enable: true, seconds: 0) };
            await socket.ConnectAsync(console.Host, console.Port);
            await socket.SendAsync(head);
            var response = new byte[100];
            // Status 100 shows that the node is waiting for the body.
            Assert.StartsWith(
                "HTTP/1.1 100", Encoding.ASCII.GetString(response, 0, await socket.ReceiveAsync(response)), StringComparison.Ordinal);
        }

        node.Signal("TERM");
        Assert.Equal((0, ""), await node.EndAsync());
        Assert.DoesNotContain(node.Lines, line => line.Contains(" ERROR ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_site_may_link_to_a_page_but_not_call_the_API()
    {
        using var forger = new ConsoleClient((await fixture.UnsecuredAsync()).Address);
        using var form = new StringContent("{}");
        using var asForm = await forger.Http.PostAsync("topics/forged", form);
        forger.Http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");

        Assert.Equal(HttpStatusCode.UnsupportedMediaType, asForm.StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await forger.TryAsync("GET", "/console/topics/orders")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await forger.TryAsync("GET", "topics")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await forger.TryAsync("POST", "topics/forged", "{}")).Status);
    }

    [Fact]
    public async Task Unsecured_node_refuses_unauthenticated_remote_clients()
    {
        var node = (await fixture.UnsecuredAsync()).Nodes[0];
        var request = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse("10.0.0.7") } };

        var refusal = await Assert.ThrowsAsync<HttpRefusal>(
            () => HttpAuthentication.AuthenticateAsync(node, ConsoleRoutes.Api, request).AsTask());

        Assert.Contains("console-allow-remote", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/health")]
    [InlineData("/METRICS")]
    [InlineData("/subjects")]
    [InlineData("/topics/orders")]
    [InlineData("/API/v1/topics")]
    [InlineData("/nowhere")]
    public async Task Cross_site_requests_are_refused_on_every_route_but_pages(string path)
    {
        using var client = new ConsoleClient((await fixture.UnsecuredAsync()).Address);
        client.Http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");

        Assert.Equal(HttpStatusCode.Forbidden, (await client.TryAsync("GET", path)).Status);
    }

    [Fact]
    public async Task The_description_is_valid_OpenAPI_and_has_every_route()
    {
        var text = (await (await fixture.UnsecuredAsync()).Api.GetAsync("openapi.json")).ToJsonString();

        var (document, diagnostic) = OpenApiDocument.Parse(text, "json");

        Assert.Empty(diagnostic!.Errors);
        Assert.Equal(
            RouteTable.All.Select(route => route.Name).Order(),
            document!.Paths.Values.SelectMany(path => path.Operations!.Values).Select(each => each.OperationId).Order());
        Assert.Contains("whole key", document.Components!.Schemas!["SearchQuery"].Properties!["key"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public void Concurrency_is_limited_per_user_and_in_total()
    {
        var limiter = new ConcurrencyLimiter("searches", max: 2, userMax: 1);

        var first = limiter.Take("ada");
        Assert.Throws<HttpRefusal>(() => limiter.Take("ada"));
        using var second = limiter.Take("bob");
        Assert.Throws<HttpRefusal>(() => limiter.Take(null));
        first.Dispose();
        limiter.Take("ada").Dispose();
    }

    [Fact]
    public void A_history_keeps_its_newest_points_and_makes_room_when_a_series_has_ended()
    {
        var history = new History<string>(seriesMax: 1);
        history.Add(DateTimeOffset.UnixEpoch, [("early", 5), ("late", 7)]);
        Assert.Equal([5], history.Now().Sum("early", "late"));

        for (var i = 1; i <= 200; i++) history.Add(DateTimeOffset.UnixEpoch.AddMilliseconds(i), [("late", i)]);

        Assert.Equal([199, 200], history.Now(2).Sum("early", "late"));
        Assert.Equal(Enumerable.Range(21, 180).Select(i => (long)i), history.Now().Times);
    }
}

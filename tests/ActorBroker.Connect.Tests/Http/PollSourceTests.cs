using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Connect.Tests.Http;

public sealed class PollSourceTests
{
    private const string One = """{"id":1}""", Two = """{"id":2}""", Three = """{"id":3}""";

    [Fact]
    public async Task Only_new_items_are_produced_and_the_etag_is_sent()
    {
        var (tag, body) = ("W/\"1\"", $"[{One}, 7]");
        await using var server = await WebServer.StartAsync(
            request => request.Headers.GetValueOrDefault("If-None-Match") == tag ? new(304) : new(200, body, ("ETag", tag)));
        var source = Poll(server);
        Assert.Equal([One], await source.NextAsync());
        Assert.Empty(await source.NextAsync());
        Assert.Equal(tag, server.Requests.Last().Headers["If-None-Match"]);
        (tag, body) = ("\"2\"", $"[{Two}, {One}, 7, {One}]");
        Assert.Equal([Two, One], await source.NextAsync());
        Assert.EndsWith("item 2", Assert.Single(source.Rejections).Origin);
    }

    [Fact]
    public async Task Pages_are_followed_and_the_last_one_may_grow()
    {
        var last = Two;
        await using var server = await WebServer.StartAsync(request => new(200, request.Target == "/?size=2&cursor=a%26b"
            ? $$"""{ "data": { "all": [{{last}}] }, "next": null }"""
            : $$"""{ "data": { "all": [{{One}}] }, "next": "a&b" }"""));
        var source = Poll(server, "items=data.all", "cursor=next");
        Assert.Equal([One], await source.NextAsync());
        Assert.Equal([Two], await source.NextAsync());
        last = $"{Two},{Three}";
        Assert.Equal([Three], await source.NextAsync());
    }

    [Fact]
    public async Task Cursor_item_is_not_produced_twice()
    {
        await using var server = await WebServer.StartAsync(
            request => new(200, request.Target == "/?size=2&since=2" ? $"[{Two},{Three}]" : $"[{One},{Two}]"));
        var source = Poll(server, "item-cursor=id", "cursor-parameter=since");
        Assert.Equal([One, Two], await source.NextAsync());
        Assert.Equal([Three], await source.NextAsync());
    }

    [Fact]
    public async Task A_next_link_is_followed_on_the_same_server_only()
    {
        await using var other = await WebServer.StartAsync(_ => new(200, "[]"));
        await using var server = await WebServer.StartAsync(request => request.Target == "/?size=2"
            ? new(200, $"[{One}]", ("Link", "</?page=9>; rel=\"last\", </?page=2>; rel=\"next\""))
            : new(200, $"[{Two}]", ("Link", $"<{other.Address}/>; rel=next")));
        var source = Poll(server, "cursor=header:Link");
        Assert.Equal([One], await source.NextAsync());
        Assert.Contains("another server", await source.ErrorAsync());
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task Linked_pages_are_one_list_that_may_grow_at_either_end()
    {
        var (first, second) = (One, Two);
        await using var server = await WebServer.StartAsync(request =>
            request.Target == "/?size=2" ? new(200, $"[{first}]", ("Link", "</?page=2>; rel=\"next\"")) : new(200, $"[{second}]"));
        var source = Poll(server);
        Assert.Equal([One, Two], await source.NextAsync());
        (first, second) = (Three, $"{One},{Two}");
        Assert.Equal([Three], await source.NextAsync());
    }

    [Fact]
    public async Task A_link_to_another_server_raises_an_alarm_and_keeps_the_first_page()
    {
        await using var other = await WebServer.StartAsync(_ => new(200, "[]"));
        await using var server = await WebServer.StartAsync(_ => new(200, $"[{One}]", ("Link", $"<{other.Address}/>; rel=next")));
        var source = Poll(server);
        Assert.Equal([One], await source.NextAsync());
        Assert.Contains("another server", (await source.LagAsync()).Alarm);
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task A_connector_of_release_1_0_follows_links_only_on_request()
    {
        await using var server = await WebServer.StartAsync(request =>
            request.Target == "/?size=2" ? new(200, $"[{One}]", ("Link", "</?page=2>; rel=\"next\"")) : new(200, $"[{Two}]"));
        var (unchanged, paging) = (Poll(server), Poll(server, "pages-max=5"));
        unchanged.Positions["seen"] = paging.Positions["seen"] = "";
        Assert.Equal([One], await unchanged.NextAsync());
        Assert.Empty(await unchanged.NextAsync());
        Assert.Contains("pages-max", (await unchanged.LagAsync()).Alarm);
        Assert.Equal([One, Two], await paging.NextAsync());
    }

    [Theory]
    [InlineData("""[{"at":5,"n":1},{"at":5,"n":2}]""", "item-cursor=at", "cannot advance")]
    [InlineData("""{"next":"b"}""", "cursor=nxet", "has had nxet")]
    public async Task A_cursor_that_cannot_advance_raises_an_alarm_until_it_does(string body, string setting, string alarm)
    {
        await using var server = await WebServer.StartAsync(_ => new(200, body));
        var source = Poll(server, setting);
        await source.NextAsync();
        await source.NextAsync();
        Assert.Contains(alarm, (await source.LagAsync()).Alarm);
        body = """{"at":6,"nxet":"b"}""";
        await source.NextAsync();
        Assert.Null(await source.LagAsync());
    }

    [Theory]
    [InlineData(200, "[1,2,3,4,5,6,7,8,9]", "answer-max=16", "more than 16 bytes")]
    [InlineData(200, "<html>", "key=id", "not JSON")]
    [InlineData(200, "{}", "items=data", "no array or object at data")]
    [InlineData(302, "", "key=id", "redirections are not followed")]
    [InlineData(503, "", "retries=1", "tried 2 times")]
    [InlineData(401, "who is open-sesame?", "headers.Authorization=Bearer open-sesame", "who is ***?")]
    public async Task Unusable_response_fails_with_its_reason(int status, string body, string setting, string expected)
    {
        await using var server = await WebServer.StartAsync(_ => new(status, body, ("Location", "/elsewhere")));
        Assert.Contains(expected, await Poll(server, setting).ErrorAsync());
    }

    [Fact]
    public async Task Server_certificate_is_verified_against_the_configured_authorities()
    {
        using var folder = new TemporaryFolder();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Path.Combine(folder.Path, "ca.pem"), certificate.ExportCertificatePem());
        await using var server = await WebServer.StartAsync(_ => new(200, One), certificate);
        Assert.Contains("certificate", await Poll(server, "retries=0").ErrorAsync());
        Assert.Equal(
            [One],
            await new SourceDriver(
                "http-poll", new() { SecretsFolder = folder.Path }, $"from={server.Address}", "topic=items", "authorities=ca.pem")
                    .NextAsync());
    }

    private static SourceDriver Poll(WebServer server, params string[] settings) =>
        new("http-poll", new(), [$"from={server.Address}/?size=2", "topic=items", "retry-pause=1ms", .. settings]);
}

using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using static System.Net.HttpStatusCode;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>Keys on the HTTP port: the routes below /topics, and the console's.</summary>
[Collection(ConsoleFixture.Name)]
public sealed class KeyTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task A_write_with_a_stale_entity_tag_is_refused_and_names_the_current_version()
    {
        const string Key = "/topics/carts/keys/alice";
        var cluster = await fixture.UnsecuredAsync();
        var api = cluster.Api;
        await CreateIndexedAsync(cluster, "carts");

        Assert.Equal((NotFound, "\"0\""), (await SendAsync(api, "GET", Key)).Head);
        Assert.Equal((OK, "\"1\""), (await SendAsync(api, "PUT", $"{Key}?header=from:shop", "tea", "If-None-Match: *")).Head);
        Assert.Equal((PreconditionFailed, "\"1\""), (await SendAsync(api, "PUT", Key, "lost", "If-None-Match: *")).Head);
        Assert.Equal((OK, "\"2\""), (await SendAsync(api, "POST", "/topics/carts?key=alice", "milk", "If-Match: \"1\"")).Head);
        Assert.Equal(((OK, "\"2\""), "milk"), await SendAsync(api, "GET", Key));
        Assert.Equal(((NotModified, "\"2\""), ""), await SendAsync(api, "GET", Key, null, "If-None-Match: \"2\""));
        Assert.Equal((PreconditionFailed, "\"2\""), (await SendAsync(api, "DELETE", Key, null, "If-Match: \"1\"")).Head);
        Assert.Equal((OK, "\"3\""), (await SendAsync(api, "DELETE", Key, null, "If-Match: \"2\"")).Head);
        Assert.Equal((NotFound, "\"3\""), (await SendAsync(api, "GET", Key)).Head);
        var racing = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => SendAsync(api, "PUT", Key, "figs", "If-Match: \"3\"")));
        Assert.Equal([OK, .. Enumerable.Repeat(PreconditionFailed, 7)], racing.Select(each => each.Head.Status).Order());

        var page = JsonNode.Parse((await SendAsync(api, "GET", $"{Key}/history?limit=3")).Body)!;
        Assert.Equal((4, 4, "shop"), ((int)page["version"]!, (int)page["next"]!, (string?)page["records"]![0]!["headers"]![0]!["value"]));
        Assert.Equal(["tea", "milk", null], page["records"]!.AsArray().Select(record => (string?)record!["value"]));
    }

    [Fact]
    public async Task A_key_that_was_deleted_or_erased_can_be_created_again()
    {
        const string Key = "/topics/people/keys/alice";
        var cluster = await fixture.UnsecuredAsync();
        var api = cluster.Api;
        await CreateIndexedAsync(cluster, "people");
        await SendAsync(api, "PUT", Key, "tea");
        await SendAsync(api, "DELETE", Key);
        Assert.Equal((OK, "\"3\""), (await SendAsync(api, "PUT", Key, "milk", "If-None-Match: *")).Head);
        Assert.Equal(BadRequest, (await SendAsync(api, "POST", $"{Key}/erase", null, "If-Match: \"1\"")).Head.Status);

        var (head, body) = await SendAsync(api, "POST", $"{Key}/erase");

        Assert.Equal(Accepted, head.Status);
        Assert.Equal((NotFound, "\"3\""), (await SendAsync(api, "GET", Key)).Head);
        var status = (string)JsonNode.Parse(body)!["status"]!;
        await Eventually.TrueAsync(async () => (await SendAsync(api, "GET", status)).Body == """{"complete":true,"pending":[]}""");
        Assert.Equal(BadRequest, (await SendAsync(api, "GET", "/topics/people/erasures/1")).Head.Status);
        Assert.Equal((OK, "\"4\""), (await SendAsync(api, "PUT", Key, "figs", "If-None-Match: *")).Head);
    }

    [Fact]
    public async Task A_key_in_the_path_is_decoded_once()
    {
        var cluster = await fixture.UnsecuredAsync();
        await CreateIndexedAsync(cluster, "paths");
        string[] keys = ["a/b", "a%2Fb", "a+b", "a b", "grün?", "history"];
        await cluster.SendAsync(keys.Select(key => Record("paths", key, key)));

        foreach (var key in keys)
        {
            Assert.Equal(key, (await SendAsync(cluster.Api, "GET", $"/topics/paths/keys/{Uri.EscapeDataString(key)}")).Body);
        }

        await SendAsync(cluster.Api, "PUT", "/topics/paths/keys/%FF%01", "binary");
        Assert.Equal(1, await cluster.Client.Keys("paths").GetVersionAsync(new byte[] { 0xff, 1 }));
        await SendAsync(cluster.Api, "PUT", "/topics/paths/keys/0000002A?hex&header=a:b", "zeros");
        Assert.Equal(1, await cluster.Client.Keys("paths").GetVersionAsync(new byte[] { 0, 0, 0, 42 }));
        Assert.Equal("zeros", (await SendAsync(cluster.Api, "GET", "/topics/paths/keys/0000002a?hex")).Body);
        Assert.Equal(BadRequest, (await SendAsync(cluster.Api, "GET", "/topics/paths/keys/2?hex")).Head.Status);
    }

    [Fact]
    public async Task Posted_records_follow_a_partitioner_that_was_fixed_after_the_first_post()
    {
        var cluster = await fixture.UnsecuredAsync();
        await CreateIndexedAsync(cluster, "crc");
        await SendAsync(cluster.Api, "POST", "/topics/crc", "no key");
        await cluster.Admin.AlterConfigsAsync("crc", new Dictionary<string, string> { ["key.partitioner"] = "crc32" });
        await Eventually.TrueAsync(() => cluster.Nodes[0].Metadata.Current.Topic("crc")!.Configs.ContainsKey("key.partitioner"));

        foreach (var key in Enumerable.Range(0, 8).Select(i => $"k{i}"))
        {
            await SendAsync(cluster.Api, "POST", $"/topics/crc?key={key}", "single");
            await SendAsync(cluster.Api, "POST", "/topics/crc?batch", $$"""[{"key":"{{key}}","value":"batch"}]""");
            Assert.Equal(((OK, "\"2\""), "batch"), await SendAsync(cluster.Api, "GET", $"/topics/crc/keys/{key}"));
        }
    }

    [Fact]
    public async Task Only_a_topic_that_declines_the_index_stores_a_posted_header_named_like_the_condition()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.CreateAsync("released");
        Assert.Equal(
            BadRequest, (await SendAsync(cluster.Api, "POST", "/topics/released?header=expected-version:0", "lost")).Head.Status);
        await cluster.Admin.AlterConfigsAsync("released", new Dictionary<string, string> { ["key.index"] = "false" });

        await Eventually.TrueAsync(
            async () => (await SendAsync(cluster.Api, "POST", "/topics/released?header=expected-version:v2", "kept")).Head.Status == OK);

        Assert.Equal(["kept"], await cluster.ValuesAsync("released"));
    }

    [Fact]
    public async Task A_condition_that_cannot_be_checked_stores_nothing()
    {
        var cluster = await fixture.UnsecuredAsync();
        await CreateIndexedAsync(cluster, "strict");
        await cluster.CreateAsync("unindexed");
        (string Method, string Path, string? Header, string Text)[] cases =
        [
            ("PUT", "strict/keys/k", "If-Match: *", "one version"), ("PUT", "strict/keys/k", "If-Match: \"0\", \"1\"", "one version"),
            ("PUT", "strict/keys/k", "If-Match: W/\"0\"", "one version"), ("POST", "strict", "If-Match: \"0\"", "with a key"),
            ("POST", "strict?batch", "If-Match: \"0\"", "with a key"), ("POST", "strict?key=k&header=expected-version:0", null, "If-Match"),
            ("PUT", "unindexed/keys/k", "If-Match: \"0\"", "key.index"), ("GET", "unindexed/keys/k", null, "key.index"),
            ("GET", "strict/keys/k/history?limit=0", null, "1 to 1000"), ("GET", "strict/keys/k?version=1", null, "history"),
        ];

        foreach (var (method, path, header, text) in cases)
        {
            var (head, body) = await SendAsync(cluster.Api, method, $"/topics/{path}", method == "GET" ? null : "[]", header);
            Assert.True(head.Status == BadRequest && body.Contains(text, StringComparison.Ordinal), $"{path} {header}: {head} {body}");
        }

        Assert.Equal(NotFound, (await SendAsync(cluster.Api, "PUT", "/topics/absent/keys/k", "v")).Head.Status);
        Assert.Empty((await cluster.ValuesAsync("strict")).Concat(await cluster.ValuesAsync("unindexed")));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Reading_a_key_needs_Read_and_writing_it_needs_Write()
    {
        const string Key = "/topics/guarded/keys/k";
        var cluster = await fixture.SecuredAsync();
        await CreateIndexedAsync(cluster, "guarded");
        using var writer = await PermissionsTests.UserAsync(cluster, "key-writer", "Write Topic guarded");
        using var reader = await PermissionsTests.UserAsync(cluster, "key-reader", "Read Topic guarded");

        foreach (var (method, path) in new[] { ("PUT", Key), ("GET", Key), ("GET", $"{Key}/history"), ("DELETE", Key) })
        {
            var (allowed, denied) = method == "GET" ? (reader, writer) : (writer, reader);
            Assert.Equal(Forbidden, (await SendAsync(denied, method, path)).Head.Status);
            Assert.Equal(OK, (await SendAsync(allowed, method, path)).Head.Status);
        }

        Assert.Equal(Forbidden, (await SendAsync(reader, "POST", "/topics/guarded?key=k", "v", "If-Match: \"2\"")).Head.Status);
    }

    [Fact]
    public async Task The_console_pages_through_a_history_from_its_newest_record()
    {
        var cluster = await fixture.UnsecuredAsync();
        await CreateIndexedAsync(cluster, "prices");
        await cluster.SendAsync(Enumerable.Range(1, 60).Select(i => Record("prices", "tea", $"{i}")));

        var newest = await cluster.Api.GetAsync("topics/prices/key?key=tea");
        var oldest = await cluster.Api.GetAsync($"topics/prices/key?key=746561&hex=true&to={newest["older"]}");

        Assert.Equal(
            Enumerable.Range(1, 60).Reverse().Select(i => (i, (string?)$"{i}")),
            newest["records"]!.AsArray().Concat(oldest["records"]!.AsArray())
                .Select(each => ((int)each!["version"]!, (string?)each["record"]!["value"]!["text"])));
        Assert.Null(oldest["older"]);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_key_is_looked_up_in_the_browser()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await CreateIndexedAsync(cluster, "baskets");
        await cluster.SendAsync(Record("baskets", "alice", "tea"), Record("baskets", "bob", "figs"), Record("baskets", "alice", "milk"));
        await using var tab = await browser.OpenAsync(cluster, "topics/baskets/keys");

        await tab.FillAsync("Key", "carol");
        await tab.PressAsync("Look up");
        await tab.SeeAsync("This key has no records.");
        await tab.FillAsync("Key", "alice");
        await tab.PressAsync("Look up");

        await tab.SeeRowsAsync("History", "milk", "tea");
        await tab.InspectAsync("key");
    }

    internal static async Task CreateIndexedAsync(TestCluster cluster, string topic)
    {
        await cluster.Admin.CreateTopicAsync(new NewTopic(topic, 2, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));
        await cluster.Nodes[0].AwaitTopicAsync(topic, CancellationToken.None);
    }

    private static async Task<((HttpStatusCode Status, string? Tag) Head, string Body)> SendAsync(
        ConsoleClient client, string method, string path, string? body = null, string? header = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = body is null ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        if (header?.Split(": ") is [var name, var value]) request.Headers.TryAddWithoutValidation(name, value);
        using var response = await client.Http.SendAsync(request);
        return ((response.StatusCode, response.Headers.ETag?.Tag), await response.Content.ReadAsStringAsync());
    }
}

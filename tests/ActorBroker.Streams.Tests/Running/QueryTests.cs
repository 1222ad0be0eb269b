using System.Net;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Interactive queries on a running topology.</summary>
public sealed class QueryTests(StreamNode node) : IClassFixture<StreamNode>
{
    private static readonly HttpClient Http = new();
    private static readonly NetworkCredential Reader = new("reader", "pen:cil");

    [Fact]
    public async Task Any_member_serves_all_partitions_even_after_another_has_stopped()
    {
        var from = await node.NewTopicAsync(4);
        var topology = new Topology($"asked-{from}");
        var counts = topology.Stream<string, string>(from).KeyBy(word => word.Value).Count("counted");
        await node.FillAsync(from, 200, i => i % 4);
        var (one, other) = (new StreamStores { Credential = Reader }, new StreamStores { Credential = Reader });
        using var stop = new CancellationTokenSource();
        using var stopOther = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, new StreamOptions { Stores = one }, stop.Token);
        await Eventually.TrueAsync(() => Task.FromResult(one.Address is not null));
        var runningOther = topology.RunAsync(node.System, new StreamOptions { Stores = other }, stopOther.Token);
        await Eventually.TrueAsync(() => Task.FromResult(other.Address is not null));
        foreach (var member in (StreamStores[])[one, other])
        {
            await Eventually.TrueAsync(async () => await CountAsync(member, counts) == 200);
            Assert.Equal((true, 1L), await member.GetAsync(counts, "17"));
            Assert.Equal((false, 0L), await member.GetAsync(counts, "never"));
            Assert.Equal(["17", "170", "171"], (await ListAsync(member.RangeAsync(counts, "17", "171"))).Select(count => count.Key));
        }

        await stopOther.CancelAsync();
        await WithTimeout(runningOther);
        Assert.Equal(200, await CountAsync(one, counts));
        await Assert.ThrowsAsync<InvalidOperationException>(() => other.GetAsync(counts, "17"));
        await stop.CancelAsync();
        await WithTimeout(running);
    }

    [Fact]
    public async Task The_owners_of_partitions_are_followed_again_after_a_failed_read()
    {
        var topology = new Topology($"owners-{await node.NewTopicAsync()}");
        await WithTimeout(node.Client.Admin.CreateTopicAsync(new NewTopic(topology.MembersTopic, 1)));
        await using var producer = node.Client.CreateProducer<string, string>();
        await WithTimeout(producer.SendAsync(
            new(topology.MembersTopic, "one", """{"address": "127.0.0.1:1", "stores": {"counted": [0]}, "partitions": []}""")));
        var fault = node.Faults.Refuse(ApiKey.Fetch, ErrorCode.TopicAuthorizationFailed, topic: topology.MembersTopic);
        await using var members = new MemberDirectory(topology, node.Client, TimeProvider.System);

        await Eventually.TrueAsync(() => Task.FromResult(members.Problem?.Contains("needs Read", StringComparison.Ordinal) == true));
        fault.Dispose();

        await Eventually.TrueAsync(() => Task.FromResult(members.Find("counted", 0) == "127.0.0.1:1"));
        Assert.Null(members.Problem);
    }

    [Theory]
    [InlineData("stores", "reader", "pen:cil", null, HttpStatusCode.OK)]
    [InlineData("stores", "reader", "pen", null, HttpStatusCode.Unauthorized)]
    [InlineData("stores", "writer", "pen:cil", null, HttpStatusCode.Unauthorized)]
    [InlineData("partitions/counted/0?limit=1", null, null, null, HttpStatusCode.Unauthorized)]
    [InlineData("stores", "reader", "pen:cil", "rebound.example", HttpStatusCode.Forbidden)]
    public async Task The_port_needs_the_credential_and_its_own_host_name(
        string path, string? user, string? password, string? host, HttpStatusCode status)
    {
        await using var endpoint = await StoreEndpoint.OpenAsync(
            new StreamStores { Credential = Reader }, new Topology("secured"), "127.0.0.1", port: 12_000, triesMax: 1000);
        using var http = new HttpClient { DefaultRequestHeaders = { Host = host } };
        if (user is not null) http.DefaultRequestHeaders.Add("Authorization", BasicAuth.Write(user, password!));

        using var response = await http.GetAsync(new Uri($"http://{endpoint.Address}/{path}"));

        Assert.Equal(status, response.StatusCode);
    }

    [Fact]
    public async Task A_port_without_a_credential_refuses_forwarded_requests()
    {
        await using var endpoint = await StoreEndpoint.OpenAsync(new(), new Topology("local"), "127.0.0.1", port: 12_000, triesMax: 1000);
        using var http = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "192.0.2.1" } } };

        using var response = await http.GetAsync(new Uri($"http://{endpoint.Address}/stores"));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task Tables_can_be_queried_over_HTTP()
    {
        var from = await node.NewTopicAsync(2);
        var topology = new Topology($"pages-{from}");
        topology.Stream<string, string>(from).KeyBy(word => long.Parse(word.Value, System.Globalization.CultureInfo.InvariantCulture) % 5)
            .Count("counted");
        await node.FillAsync(from, 20, i => i % 2);
        var stores = new StreamStores();
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, new StreamOptions { Stores = stores }, stop.Token);
        await Eventually.TrueAsync(() => stores.Address is not null);
        Assert.StartsWith("127.0.0.1:", stores.Address, StringComparison.Ordinal);    // the default has no credential
        foreach (var key in Enumerable.Range(0, 5))
        {
            await Eventually.GetAsync(() => HttpGetAsync(stores, $"stores/counted?key={key}"), count => count.Text == "4");
        }

        Assert.Equal((HttpStatusCode.OK, "[\"counted\"]"), await HttpGetAsync(stores, "stores"));
        Assert.Equal(
            (HttpStatusCode.OK, "[{\"key\":1,\"value\":4},{\"key\":2,\"value\":4}]"),
            await HttpGetAsync(stores, "stores/counted?from=1&limit=2"));
        Assert.Equal(
            (HttpStatusCode.OK, "[{\"key\":0,\"value\":4},{\"key\":1,\"value\":4}]"), await HttpGetAsync(stores, "stores/counted?to=1"));
        foreach (var (path, status, expectedText) in ((string, HttpStatusCode, string)[])
        [
            ("stores/counted?key=7", HttpStatusCode.NotFound, "'7'"),
            ("stores/counted?key=ann", HttpStatusCode.BadRequest, "'ann'"),
            ("stores/counted?limit=0", HttpStatusCode.BadRequest, "limit=0"),
            ("stores/counted?from=-1&to=1", HttpStatusCode.BadRequest, "negative"),
            ("stores/counted?foo=1", HttpStatusCode.BadRequest, "'foo'"),
            ("stores/sums", HttpStatusCode.NotFound, "counted"),
            ("partitions/counted/0?limit=x", HttpStatusCode.BadRequest, "/stores"),
            ("partitions/counted/9?limit=1", HttpStatusCode.MisdirectedRequest, "not here"),
            ("", HttpStatusCode.NotFound, "/stores"),
        ])
        {
            var response = await HttpGetAsync(stores, path);
            Assert.Equal(status, response.Status);
            Assert.Contains(expectedText, response.Text, StringComparison.Ordinal);
        }

        await stop.CancelAsync();
        await WithTimeout(running);
    }

    private static async Task<(HttpStatusCode Status, string Text)> HttpGetAsync(StreamStores stores, string path)
    {
        using var response = await Http.GetAsync(new Uri($"http://{stores.Address}/{path}"));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<int> CountAsync(StreamStores stores, EventTable<string, long> table) =>
        (await ListAsync(stores.AllAsync(table))).Count;

    private static async Task<List<KeyValuePair<string, long>>> ListAsync(IAsyncEnumerable<KeyValuePair<string, long>> all)
    {
        var list = new List<KeyValuePair<string, long>>();
        await foreach (var entry in all)
        {
            list.Add(entry);
        }

        Assert.Equal(list.Select(entry => entry.Key).Order(StringComparer.Ordinal), list.Select(entry => entry.Key));
        return list;
    }
}

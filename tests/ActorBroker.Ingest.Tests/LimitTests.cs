using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Node;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Ingest.Tests.Support.Bodies;

namespace ActorBroker.Ingest.Tests;

public sealed class LimitTests
{
    private const string Key = "broker.ingest.write-keys.shop.topic = clicks", Route = "/v1/batch?writeKey=shop";

    [Fact]
    public async Task A_starting_node_gives_a_status_that_is_retried()
    {
        await using var node = await IngestNode.StartAsync(Key, isOpen: false);

        (await node.PostAsync(Route, Batch(Event(1)))).Is(503, "starting");
        (await node.PostAsync("/v1/logs", JsonLog)).Is(503);
        Assert.Equal("14", (await node.CallAsync(OtlpSignal.Logs.Service, Logs("a"))).GrpcStatus);
    }

    [Fact]
    public async Task Sizes_count_after_decompression()
    {
        await using var node = await StartAsync("broker.ingest { request-bytes-max = 8m, write-keys.shop.bytes-per-second = 1g }");
        var (large, bomb) = (Batch(Enumerable.Repeat(Event(32 * 1024), 130)), Gzip(new byte[9 * ByteSizes.MiB]));
        byte[] lying = [.. bomb[..^4], 100, 0, 0, 0];

        (await node.PostAsync(Route, Batch(Enumerable.Repeat(Event(32 * 1024), 16)))).Is(200);
        (await node.PostAsync(Route, large)).Is(413, "limit of 4194304 bytes");
        (await node.PostAsync(Route, large, ("Transfer-Encoding", "chunked"))).Is(413);
        (await node.PostAsync(Route, Gzip(large))).Is(413);
        (await node.PostAsync(Route, Batch(Enumerable.Repeat("{}", 10_001)))).Is(413, "10000 events");
        (await node.PostAsync("/v1/logs", bomb, Protobuf)).Is(413, "limit of 8388608 bytes");
        (await node.PostAsync("/v1/logs", lying, Protobuf)).Is(400);
        Assert.Equal("8", (await node.CallAsync(OtlpSignal.Logs.Service, bomb)).GrpcStatus);
        Assert.Equal("8", (await node.CallAsync(OtlpSignal.Logs.Service, new byte[9 * ByteSizes.MiB])).GrpcStatus);

        Assert.Equal(16, (await node.EventsAsync("clicks")).Length);
    }

    [Fact]
    public async Task Stalled_uploads_cannot_take_the_memory_of_small_requests_and_return_theirs()
    {
        await using var node = await StartAsync("broker.ingest { memory-max = 16m, write-keys.shop.bytes-per-second = 1g }");
        var large = Batch(Enumerable.Repeat(Event(32 * 1024), 120));
        List<Socket> stalled = [];
        await Eventually.GetAsync(
            async () =>
            {
                stalled.Add(await ConnectAsync(node));
                await stalled[^1].SendAsync(Encoding.ASCII.GetBytes(
                    $"POST /v1/batch HTTP/1.1\r\nHost: a\r\nContent-Length: 4000000\r\n\r\n{new string(' ', 1_100_000)}"));
                return await node.PostAsync("/v1/batch?writeKey=shop", large.Replace("page", "none", StringComparison.Ordinal));
            },
            response => response.Status == 503);

        (await node.PostAsync(Route, Batch(Event(100)))).Is(200);
        stalled.ForEach(socket => socket.Dispose());

        await Eventually.GetAsync(() => node.PostAsync(Route, large), response => response.Status == 200);
    }

    [Fact]
    public async Task A_new_connection_replaces_the_oldest()
    {
        await using var node = await StartAsync("broker.ingest.connections-max = 2");
        using Socket oldest = await ConnectAsync(node), newer = await ConnectAsync(node);

        (await node.PostAsync(Route, Batch(Event(1)))).Is(200);

        await Eventually.TrueAsync(() => oldest.Poll(0, SelectMode.SelectRead));
        Assert.False(newer.Poll(0, SelectMode.SelectRead));
    }

    [Fact]
    public async Task A_key_above_its_rate_gets_a_status_that_is_retried()
    {
        await using var node = await StartAsync("broker.ingest.write-keys.shop.bytes-per-second = 1k");

        (await node.PostAsync(Route, Batch(Event(60_000)))).Is(200);
        var refusal = (await node.PostAsync(Route, Batch(Event(1)))).Is(429, "bytes-per-second of 1024");

        Assert.InRange(int.Parse(refusal.Headers["Retry-After"], provider: null), 1, 60);
        Assert.Single(await node.EventsAsync("clicks"));
    }

    [Fact]
    public void A_flood_from_one_address_gets_only_what_visitors_leave_of_the_rate()
    {
        var clock = new FakeTimeProvider();
        var rate = new WriteKeyRate(new("shop", "clicks", null, new HashSet<string>(), 1_000_000, false), clock);
        var (flooder, flooded, visited) = (IPAddress.Parse("203.0.113.9"), 0, 0);

        for (var step = 0; step < 10_000; step++, clock.Advance(TimeSpan.FromMilliseconds(10)))
        {
            if (Record.Exception(() => rate.Admit(flooder, 100_000)) is null) flooded += 100_000;
            if (Record.Exception(() => rate.Admit(new IPAddress(step), 3000)) is null) visited += 3000;
        }

        // One visitor in a thousand shares the flooder's hash.
        Assert.InRange(visited, 29_800_000, 30_000_000);
        Assert.InRange(visited + flooded, 99_000_000, 101_200_000);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flood_pauses_its_own_connections_but_not_those_of_a_proxy(bool isForwarded)
    {
        var (clock, response) = (new FakeTimeProvider(), new ResponseCallbacks());
        var (throttle, http) = (new RequestThrottle(requestsPerSecond: 10, clock), new DefaultHttpContext());
        http.Features.Set<IHttpResponseFeature>(response);
        if (isForwarded) http.Request.Headers["X-Forwarded-For"] = "203.0.113.9";

        for (var request = 0; request <= 10; request++) throttle.Count(http);
        Assert.Empty(response.Pauses);
        for (var request = 0; request < 1000; request++) throttle.Count(http);

        Assert.All(response.Pauses, pause => Assert.Equal((isForwarded, false), (pause.IsBeforeResponse, pause.Task.IsCompleted)));
        clock.Advance(TimeSpan.FromSeconds(11));
        throttle.Count(http);
        Assert.Equal(1000, response.Pauses.Count);
    }

    [Fact]
    public void Preflights_that_declare_large_bodies_pause_no_other_preflight()
    {
        var (clock, flood, visitor) = (new FakeTimeProvider(), new ResponseCallbacks(), new ResponseCallbacks());
        var throttle = new RequestThrottle(requestsPerSecond: 2000, clock) { LargeBodies = new(requestsPerSecond: 1000, clock) };

        for (var request = 0; request < 30; request++) throttle.Count(Preflight(flood, contentLength: 4_000_000));
        throttle.Count(Preflight(visitor, contentLength: null));

        Assert.NotEmpty(flood.Pauses);
        Assert.Empty(visitor.Pauses);

        static DefaultHttpContext Preflight(ResponseCallbacks response, long? contentLength)
        {
            var http = new DefaultHttpContext { Request = { ContentLength = contentLength } };
            http.Features.Set<IHttpResponseFeature>(response);
            return http;
        }
    }

    private static async Task<IngestNode> StartAsync(string settings)
    {
        var node = await IngestNode.StartAsync($"{Key}\n{settings}");
        await node.CreateAsync("clicks");
        return node;
    }

    private static async Task<Socket> ConnectAsync(IngestNode node)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(node.Url).Port);
        return socket;
    }

    private sealed class ResponseCallbacks : HttpResponseFeature
    {
        public List<(bool IsBeforeResponse, Task Task)> Pauses { get; } = [];

        public override void OnStarting(Func<object, Task> callback, object state) => Pauses.Add((true, callback(state)));

        public override void OnCompleted(Func<object, Task> callback, object state) => Pauses.Add((false, callback(state)));
    }
}

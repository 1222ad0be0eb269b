using System.Net.Sockets;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Ingest.Tracking;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Ingest.Tests.Support.Bodies;

namespace ActorBroker.Ingest.Tests;

/// <summary>Segment's protocol on a running node.</summary>
public sealed class TrackingTests : IAsyncLifetime
{
    private const string Shop = "https://shop.example", Track = "/v1/track?writeKey=shop";
    private IngestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await IngestNode.StartAsync("""
            broker.http.proxies = "127.0.0.1"
            broker.ingest.write-keys {
              shop { topic = clicks, origins = ["HTTPS://Shop.example:443/"] }
              located { topic = clicks, origins = "*", store-address = on }
              telemetry { otlp-prefix = app }
            }
            """);
        await _node.CreateAsync("clicks", ("key.index", "true"), ("schema.validation.value", "full"), ("max.message.bytes", "20000"));
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Each_SDKs_routes_and_ways_to_send_the_key_work()
    {
        var (page, form) = ("""{"type":"page","name":"home"}""", ("Content-Type", "application/x-www-form-urlencoded"));
        var basic = IngestNode.Basic("shop", "");

        (await _node.PostAsync("/v1/t", Click.Replace("{", """{"writeKey":"shop",""", StringComparison.Ordinal))).Is(200, "true");
        (await _node.PostAsync("/i", """{"userId":"alice"}""", basic)).Is(200);
        (await _node.PostAsync("/v1/batch", Gzip(Batch(page, page)), basic, ("Content-Encoding", "gzip"), form)).Is(200);
        (await _node.PostAsync("//beacon/v1/batch/?writeKey=shop", Batch(page), ("Origin", "null"))).Is(200);
        (await _node.PostAsync("/v1/alias", "{}", ("X-Write-Key", "shop"), ("Origin", Shop))).Is(200);
        (await _node.PostAsync("/v1/batch?writeKey=shop", Batch())).Is(200);
        (await _node.PostAsync("/v1/m", """{"series":[]}""")).Is(200);

        Assert.Equal(
            ["track", "identify", "page", "page", "page", "alias"], (await _node.EventsAsync("clicks")).Select(each => $"{each["type"]}"));
        Assert.Equal(["a", "alice", null, null, null, null], await _node.KeysAsync("clicks"));
        (await _node.GetAsync("/metrics")).Is(200, "actorbroker_ingest_records_total{topic=\"clicks\"}");
        (await _node.GetAsync("/api/v1/lineage/clicks")).Is(200, "\"tracking\"");
    }

    [Fact]
    public async Task A_page_can_read_every_response_and_a_preflight_needs_no_key()
    {
        var preflight = await _node.SendAsync(
            new(HttpMethod.Options, $"{_node.Url}/v1/track"), ("Origin", Shop),
            ("Access-Control-Request-Headers", "authorization,x-retry-count"));
        Response[] responses =
        [
            preflight.Is(204),
            (await _node.PostAsync(Track, Click, ("Origin", Shop))).Is(200),
            (await _node.PostAsync(Track, "{", ("Origin", Shop))).Is(400),
            (await _node.PostAsync("/v1/track", Click, ("Origin", Shop))).Is(401, "no write key"),
            (await _node.PostAsync("/v1/track?writeKey=Shop", Click, ("Origin", Shop))).Is(401, "unknown"),
            (await _node.PostAsync("/v1/track?writeKey=telemetry", Click, ("Origin", Shop))).Is(403, "write-keys.telemetry.origins"),
            (await _node.PostAsync("/other", Click, ("Origin", Shop))).Is(404, "/v1/track"),
        ];

        Assert.Equal("authorization,x-retry-count", preflight.Headers["Access-Control-Allow-Headers"]);
        Assert.All(responses, response => Assert.Equal(Shop, response.Headers["Access-Control-Allow-Origin"]));
        Assert.All(responses, response => Assert.Equal("Retry-After", response.Headers["Access-Control-Expose-Headers"]));
        Assert.Single(await _node.EventsAsync("clicks"));
    }

    [Fact]
    public async Task The_port_reads_nothing_and_a_key_works_nowhere_else()
    {
        foreach (var path in (string[])["/", "/health", "/metrics", "/console/", "/subjects", "/topics/clicks/keys/a"])
        {
            (await _node.SendAsync(new(HttpMethod.Get, $"{_node.Url}{path}?writeKey=shop"))).Is(404);
        }

        (await _node.SendAsync(new(HttpMethod.Get, _node.Url + Track))).Is(405);
        (await _node.PostAsync("/topics/clicks?writeKey=shop", Click)).Is(404);
        (await _node.PostAsync("/v1/logs?writeKey=shop", JsonLog)).Is(403, "write-keys.shop.otlp-prefix");
        (await _node.PostAsync("/v1/track?writeKey=telemetry", Click)).Is(403, "write-keys.telemetry.topic");
        (await _node.GetAsync("/topics/clicks/keys/a?writeKey=shop", ("Origin", Shop))).Is(403);
    }

    [Theory]
    [InlineData("/v1/projects/shop/settings", "shop")]
    [InlineData("/projects/typo/settings", "typo")]
    public async Task An_SDKs_settings_enable_its_destination_and_name_no_other_host(string path, string key)
    {
        var settings = (await _node.SendAsync(new(HttpMethod.Get, _node.Url + path))).Is(200).Json;

        Assert.Equal($$$"""{"Segment.io":{"apiKey":"{{{key}}}"}}""", settings["integrations"]!.ToJsonString());
        Assert.Equal(0, (int)settings["metrics"]!["sampleRate"]!);
    }

    [Fact]
    public async Task A_batch_that_is_sent_again_keeps_its_times()
    {
        const string Time = "2026-03-01T10:00:00.000Z";
        const string Stored = $$"""{"batch":[{"type":"page","timestamp":"{{Time}}"}],"sentAt":"{{Time}}","writeKey":"shop"}""";

        (await _node.PostAsync("/v1/b", Stored, ("X-Retry-Count", "7"))).Is(200);
        (await _node.PostAsync("/v1/b", Stored)).Is(200);

        var events = await _node.EventsAsync("clicks");
        Assert.Equal([Time, Time], events.Select(each => $"{each["timestamp"]}"));
    }

    [Fact]
    public async Task The_address_is_stored_only_on_request()
    {
        var client = ("X-Forwarded-For", "203.0.113.9");

        (await _node.PostAsync(Track, Click, client)).Is(200);
        (await _node.PostAsync("/v1/track?writeKey=located", Click, client, ("Origin", "https://any.example"))).Is(200);

        Assert.Equal([null, "203.0.113.9"], (await _node.EventsAsync("clicks")).Select(each => (string?)each["ip"]));
    }

    [Fact]
    public async Task Invalid_events_are_counted_and_sampled_and_the_others_stored()
    {
        var batch = Batch([Event(1), .. Enumerable.Repeat("""{"type":"click"}""", 20), Event(2)]);

        (await _node.PostAsync("/v1/batch?writeKey=shop", batch)).Is(200, "\"rejected\":20");
        (await _node.PostAsync(Track, "{}")).Is(400, "needs its name");

        Assert.Equal(2, (await _node.EventsAsync("clicks")).Length);
        await _node.Broker.AwaitTopicAsync("clicks-rejected", CancellationToken.None);
        var samples = await Eventually.GetAsync(() => _node.EventsAsync("clicks-rejected"), all => all.Length == 11);
        Assert.Single(samples, sample => $"{sample["text"]} {sample["reason"]}" == "{} a track event needs its name in the member event");
    }

    [Fact]
    public async Task An_event_above_the_topics_limit_does_not_cost_its_batch()
    {
        var noise = new byte[30_000];
        new Random(1).NextBytes(noise);
        var large = $$"""{"type":"page","name":"{{Convert.ToBase64String(noise)}}"}""";

        (await _node.PostAsync("/v1/batch?writeKey=shop", Batch(Event(1), large, Event(2)))).Is(200, "max.message.bytes");

        Assert.Equal(2, (await _node.EventsAsync("clicks")).Length);
    }

    [Fact]
    public async Task A_deleted_topic_is_not_created_again_and_its_remedy_works()
    {
        (await _node.PostAsync(Track, Click)).Is(200);
        await _node.Admin.DeleteTopicAsync("clicks");
        await Eventually.TrueAsync(() => _node.Broker.Metadata.Current.Topic("clicks") is null);

        var refusal = (await _node.PostAsync(Track, Click)).Is(503, "actorbroker topics create clicks");
        Assert.Null(await _node.Admin.FindTopicAsync("clicks"));
        await _node.CreateAsync("clicks");

        Assert.Equal("1", refusal.Headers["Retry-After"]);
        (await _node.PostAsync(Track, Click)).Is(200);
        Assert.Single(await _node.EventsAsync("clicks"));
    }

    [Fact]
    public async Task An_event_without_an_ID_does_not_cost_its_batch_on_a_compacted_topic()
    {
        await _node.Admin.DeleteTopicAsync("clicks");
        await Eventually.TrueAsync(() => _node.Broker.Metadata.Current.Topic("clicks") is null);
        await _node.CreateAsync("clicks", ("cleanup.policy", "compact"));

        (await _node.PostAsync("/v1/batch?writeKey=shop", Batch("""{"type":"page","userId":"u"}""", Event(1)))).Is(200, "has no key");

        Assert.Equal(["u"], await _node.KeysAsync("clicks"));
    }

    [Fact]
    public async Task Another_schema_under_the_subject_gives_a_status_that_is_retried_until_it_is_deleted()
    {
        var subject = $"http://{_node.Ports.Http!.Address}/subjects/clicks-value";
        var other = new StringContent("""{"schema":"\"long\""}""");
        (await _node.SendAsync(new(HttpMethod.Post, $"{subject}/versions") { Content = other })).Is(200);

        (await _node.PostAsync(Track, Click)).Is(503, "Send them again");
        (await _node.SendAsync(new(HttpMethod.Delete, subject))).Is(200);

        await Eventually.GetAsync(() => _node.PostAsync(Track, Click), response => response.Status == 200);
    }

    [Fact]
    public async Task A_deleted_subject_is_registered_again_after_a_minute()
    {
        using var memory = new RequestMemory(new MemoryBudget(ByteSizes.MiB));
        var (clock, none) = (new FakeTimeProvider(), new RecordSet(memory));
        var writer = new TopicWriter(_node.Client, new(_node.Client.System), "clicks", EventEncoder.Schema, clock);
        await writer.WriteAsync(none, createsTopic: false);
        (await _node.SendAsync(new(HttpMethod.Delete, $"http://{_node.Ports.Http!.Address}/subjects/clicks-value"))).Is(200);

        clock.Advance(TimeSpan.FromMinutes(1));
        await writer.WriteAsync(none, createsTopic: false);

        await Eventually.GetAsync(() => _node.GetAsync("/subjects/clicks-value/versions"), response => response.Status == 200);
    }

    [Fact]
    public async Task Events_are_stored_when_the_page_closes_before_the_response()
    {
        var request = Encoding.ASCII.GetBytes($"POST {Track} HTTP/1.1\r\nHost: a\r\nContent-Length: {Click.Length}\r\n\r\n{Click}");

        // The shorter requests end within their body or their headers, and must not keep their connections.
        foreach (var length in Enumerable.Repeat(request.Length, 200).Concat([request.Length - 1, 30]))
        {
            using var page = new TcpClient("127.0.0.1", new Uri(_node.Url).Port);
            page.Client.Send(request.AsSpan(0, length));
        }

        await Eventually.GetAsync(async () => (await _node.EventsAsync("clicks")).Length, count => count == 200);
        await Eventually.TrueAsync(() => _node.Ports.Ingest!.Connections == 0);
    }
}

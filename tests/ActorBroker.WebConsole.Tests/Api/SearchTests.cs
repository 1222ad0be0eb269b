using System.Net;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class SearchTests(ConsoleFixture fixture)
{
    private const int Count = 3000;
    private static readonly DateTimeOffset Begin = DateTimeOffset.UtcNow.AddHours(-1);

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public async Task Records_are_found_by_key_text_header_time_and_offset_in_the_order_of_their_times(CompressionCodec codec)
    {
        var (cluster, topic) = (await fixture.UnsecuredAsync(), $"found-{codec}");
        await FillAsync(cluster, topic, codec);
        var all = Enumerable.Range(0, Count).ToArray();

        await FindsAsync(new { limit = 500 }, all.Reverse());
        await FindsAsync(new { limit = 500, order = "oldest" }, all);
        await FindsAsync(new { key = "k7", limit = 7 }, all.Where(i => i % 100 == 7).Reverse());
        await FindsAsync(new { text = "größe VALUE 123" }, all.Where(i => $"{i}".StartsWith("123", StringComparison.Ordinal)).Reverse());
        await FindsAsync(new { header = "fifth=2", key = "k12", order = "oldest" }, all.Where(i => i % 100 == 12));
        await FindsAsync(new { header = "fifth=3", key = "k12" }, []);
        await FindsAsync(new { since = Begin.AddSeconds(100), until = Begin.AddSeconds(104) }, [103, 102, 101, 100]);
        await FindsAsync(new { since = $"{Begin.AddSeconds(100).UtcDateTime:O}".TrimEnd('Z'), until = Begin.AddSeconds(102) }, [101, 100]);
        await FindsAsync(new { since = Begin.AddDays(1) }, []);
        await FindsAsync(new { partition = 1, offset = 2 }, [7, 4, 1]);
        await FindsAsync(new { partition = 1, offset = 998, order = "oldest" }, [2995, 2998]);

        async Task FindsAsync(object query, IEnumerable<int> wanted) =>
            Assert.Equal(wanted.Select(ValueOf), (await cluster.Api.FindAllAsync(topic, query)).Values);
    }

    [Theory]
    [InlineData("newest")]
    [InlineData("oldest")]
    public async Task Search_stops_at_its_work_limit_and_the_continuation_misses_nothing(string order)
    {
        var (cluster, topic) = (await fixture.UnsecuredAsync(), $"limited-{order}");
        await FillAsync(cluster, topic, CompressionCodec.None);
        var query = new { key = "k42", order, workBytes = 1 };

        var (_, end) = await cluster.Api.SearchAsync(topic, query);
        var (values, searches) = await cluster.Api.FindAllAsync(topic, query);

        Assert.Equal(("work", Count), ($"{end["stop"]}", (int)end["progress"]!["total"]!));
        Assert.InRange((int)end["progress"]!["records"]!, 1, Count / 3);
        Assert.InRange(searches, 3, 100);
        Assert.Equal(Enumerable.Range(0, Count).Where(i => i % 100 == 42).Select(ValueOf).Order(), values.Order());
    }

    [Fact]
    public async Task Old_interval_is_searched_before_the_many_newer_records_which_are_searched_too()
    {
        var cluster = await fixture.UnsecuredAsync();
        await FillAsync(cluster, "old", CompressionCodec.None);
        await cluster.SendAsync(Record("old", null, "late") with { Timestamp = Begin });
        var query = new { until = Begin.AddSeconds(2), workBytes = 100_000 };

        var (first, end) = await cluster.Api.SearchAsync("old", query);

        Assert.Equal((2, "work"), (first.Length, $"{end["stop"]}"));
        Assert.Equal([ValueOf(1), ValueOf(0), "late"], (await cluster.Api.FindAllAsync("old", query)).Values);
    }

    [Fact]
    public async Task Count_has_no_limit_and_returns_no_records()
    {
        var cluster = await fixture.UnsecuredAsync();
        await FillAsync(cluster, "counted", CompressionCodec.None);

        var (records, end) = await cluster.Api.SearchAsync("counted", new { header = "fifth=2", isCount = true });

        Assert.Equal((0, Count / 5, "end"), (records.Length, (int)end["progress"]!["found"]!, $"{end["stop"]}"));
    }

    [Fact]
    public async Task Aborted_and_deleted_records_are_not_found()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.CreateAsync("decided");
        await cluster.SendAsync(Record("decided", null, "deleted"), Record("decided", null, "plain"));
        await cluster.Admin.DeleteRecordsAsync(new TopicPartition("decided", 0), new Offset(1));
        await using var producer = cluster.Client.CreateProducer<byte[], byte[]>(new() { TransactionalId = "deciding" });
        foreach (var outcome in new[] { "aborted", "committed" })
        {
            var transaction = await producer.BeginTransactionAsync();
            await producer.SendAsync(Record("decided", null, outcome));
            await (outcome == "aborted" ? transaction.AbortAsync() : transaction.CommitAsync());
        }

        var found = await Eventually.GetAsync(
            async () => (await cluster.Api.FindAllAsync("decided", new { })).Values, values => values.Contains("committed"));

        Assert.Equal(["committed", "plain"], found);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Api.TryAsync("GET", "topics/decided/partitions/0/records/2")).Status);
    }

    [Fact]
    public async Task Gigantic_records_are_found_by_their_last_bytes_and_shown_by_their_first()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.CreateAsync("gigantic");
        var filling = new string('x', 900_000);
        await cluster.SendAsync(Enumerable.Range(0, 45).Select(i => Record("gigantic", $"{i}", $"{filling}needle")));
        await cluster.SendAsync(
            Record("gigantic", filling, "needle") with { Headers = [.. Enumerable.Range(0, 1000).Select(i => Header($"{i}", "a"))] });

        var (status, text) = await cluster.Api.TryAsync("POST", "topics/gigantic/search", new { text = "needle" });
        var (records, _) = await cluster.Api.SearchAsync("gigantic", new { text = "needle" });

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.InRange(text.Length, 1, 200_000);
        Assert.Equal(Enumerable.Range(0, 46).Reverse(), records.Select(record => (int)record["offset"]!));
        Assert.Equal(
            (true, 900_006, 1000),
            ((bool)records[1]["value"]!["isCut"]!, (int)records[1]["value"]!["bytes"]!, (int)records[0]["headerCount"]!));
    }

    [Theory]
    [InlineData("POST", "topics/asked/search", """{"limit": 0}""", 400, "limit = 0")]
    [InlineData("POST", "topics/asked/search", """{"partition": 9}""", 400, "no partition 9")]
    [InlineData("POST", "topics/asked/search", """{"txet": "a"}""", 400, "txet")]
    [InlineData("POST", "topics/asked/search", "{", 400, "cannot be read")]
    [InlineData("POST", "topics/missing/search", "{}", 404, "no topic missing")]
    [InlineData("POST", "topics/asked/records", """{"value": {"text": "0g", "isHex": true}}""", 400, "pairs")]
    [InlineData("POST", "topics/asked/records", """{"headers": [null]}""", 400, "header")]
    [InlineData("POST", "topics/asked/copy/asked", "{}", 400, "another topic")]
    [InlineData("POST", "topics/asked", "{}", 409, "asked")]
    [InlineData("POST", "topics/asked", "{}", 409, "was not created: Topic asked exists already")]
    [InlineData("POST", "topics/a%2Fb", "{}", 400, "only ASCII")]
    [InlineData("PATCH", "topics/asked/settings", """{"retention.ms": "soon"}""", 400, "retention.ms")]
    [InlineData("PUT", "groups/any/offsets/asked", """{"5": 1}""", 400, "from 0 to 0")]
    [InlineData("PUT", "groups/any/offsets/asked", """{"0": 99999}""", 400, "ends at offset 0")]
    [InlineData("GET", "topics/asked/partitions/x/records/0", null, 400, "partition=x")]
    [InlineData("GET", "topics?take=100000", null, 400, "take=100000")]
    [InlineData("GET", "groups/absent", null, 404, "no such group")]
    [InlineData(
        "POST", "acls", """[{"principal": "a", "resource": "Topic", "name": "t", "operation": "Read, Write"}]""", 400, "not one of")]
    [InlineData("POST", "acls", """[{"principal": "a", "resource": "Topic", "name": "t*", "operation": "Read"}]""", 400, "wildcard")]
    [InlineData("POST", "acls/delete", """[{"principal": "a", "resource": "Topic", "name": "t", "operation": "Any"}]""", 400, "invalid")]
    [InlineData("PUT", "users/absent", """{"password": ""}""", 400, "empty")]
    [InlineData("PATCH", "quotas", """{"entity": {"user": "a"}, "limits": {"speed": 1}}""", 400, "speed")]
    [InlineData("PUT", "overview", "{}", 405, "GET")]
    [InlineData("GET", "nothing", null, 404, "openapi.json")]
    public async Task Invalid_request_is_refused_with_the_reason(string method, string route, string? body, int status, string reason)
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.Admin.EnsureTopicAsync(new NewTopic("asked"));

        var response = await cluster.Api.TryAsync(method, route, body);

        Assert.Contains(reason, response.Text, StringComparison.Ordinal);
        Assert.Equal(status, (int)response.Status);
    }

    private static string ValueOf(int i) => $"Größe value {i} {new string('.', 100)}";

    /// <summary>Record i is in partition i % 3, and one second newer than the previous one.</summary>
    private static async Task FillAsync(TestCluster cluster, string topic, CompressionCodec codec)
    {
        await cluster.CreateAsync(topic, partitions: 3);
        await using var producer = cluster.Client.CreateProducer<byte[], byte[]>(new() { Compression = codec, BatchBytes = 4096 });
        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => producer.SendAsync(Record(topic, $"k{i % 100}", ValueOf(i)) with
        {
            Partition = i % 3,
            Timestamp = Begin.AddSeconds(i),
            Headers = [Header("fifth", $"{i % 5}")],
        })).ToArray());
    }
}

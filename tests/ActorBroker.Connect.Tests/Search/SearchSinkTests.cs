using System.Text;
using ActorBroker.Client;
using ActorBroker.Connect.Search;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Log;
using ActorBroker.Messages;
using Change = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Tests.Search;

public sealed class SearchSinkTests(SharedHarness shared) : IClassFixture<SharedHarness>, IAsyncLifetime
{
    private const string Truncate = """{"op":"t","source":{},"after":null}""";
    private readonly SearchModel _index = new();
    private WebServer _server = null!;
    private long _offset;

    public async Task InitializeAsync()
    {
        _server = await WebServer.StartAsync(_index.Respond);
        await shared.Harness.Client.Admin.EnsureTopicAsync(new NewTopic("Shop", 2));
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Index_equals_the_table_despite_rejections_and_redeliveries(int seed)
    {
        var (random, table) = (new Random(seed), new SortedDictionary<int, (long Small, long Large)>());
        _index.InjectError = _ => random.Next(8) == 0 ? (429, "es_rejected_execution_exception") : null;
        List<Change[]> batches = [];
        while (batches.Count < 12)
        {
            batches.Add([.. Enumerable.Range(0, 15).Select(_ => Next(random.Next(8)))]);
            Assert.Empty(await WriteAsync(batches[^1]));
            Assert.Empty(await WriteAsync(batches[random.Next(batches.Count)]));
            Assert.Equal(
                table.Select(row => $"{row.Key} {row.Value.Small} {row.Value.Large}"),
                _index.Ids.Select(id => $"{id} {_index[id]["small"]} {_index[id]["large"]}"));
        }

        Change Next(int id)
        {
            switch (random.Next(15))
            {
                case 0:
                    foreach (var gone in table.Keys.Where(other => other % 2 == id % 2).ToList()) table.Remove(gone);
                    return Row("", Truncate, id % 2);
                case < 3:
                    table.Remove(id);
                    return Row($"{id}", null, id % 2);
                case < 9 when table.TryGetValue(id, out var old):
                    table[id] = (_offset, old.Large);
                    return Row($"{id}", $$"""{"small":{{_offset}},"_unchanged":["large"]}""", id % 2);
                default:
                    table[id] = (_offset, _offset);
                    return Row($"{id}", $$"""{"small":{{_offset}},"large":{{_offset}}}""", id % 2);
            }
        }
    }

    [Fact]
    public async Task Unchanged_flattened_fields_are_kept_and_missing_ones_are_listed()
    {
        await WriteAsync(Row("1", """{"spec_size":3,"dropped":1}"""), Row("1", """{"_unchanged":["spec","text"]}"""));
        Assert.Equal(["spec_size", "actorbroker"], _index["1"].Select(field => field.Key));
        Assert.Equal("""["text"]""", _index["1"]["actorbroker"]!["missing"]!.ToJsonString());
    }

    [Fact]
    public async Task A_request_that_is_too_large_is_halved_and_any_key_makes_an_id()
    {
        _index.BytesMax = 500;
        var rejected = await WriteAsync(
            Row("", "{}"), Row("big", $$"""{"a":"{{new string('x', 500)}}"}"""), Row(new string('ü', 300), "{}"),
            Row("""{"a":1,"b":2}""", "{}"));
        Assert.Contains("413", Assert.Single(rejected));
        Assert.Equal(3, _index.Ids.Count());
    }

    [Theory]
    [InlineData(403, "cluster_block_exception")]
    [InlineData(400, "index_closed_exception")]
    public async Task Index_failure_stops_the_sink_without_dead_letters(int status, string type)
    {
        _index.InjectError = _ => (status, type);
        Assert.Contains(type, (await Assert.ThrowsAsync<ConnectorException>(() => WriteAsync(Row("1", "{}")))).Message);
    }

    [Fact]
    public async Task Key_that_moved_to_another_partition_is_not_silently_dropped() =>
        Assert.Contains(
            "higher version from Shop-0",
            Assert.Single(await WriteAsync(Row("1", "{}") with { Offset = new(100) }, Row("1", "{}", partition: 1))));

    [Fact]
    public async Task Topic_is_indexed_except_records_that_violate_the_mapping()
    {
        _index.InjectError = id => id == "2" ? (400, "document_parsing_exception") : null;
        await shared.Harness.ProduceAsync(
            "goods", ("""{"id":1}""", """{"op":"c","source":{},"after":{"price":5}}"""), ("2", """{"price":"low"}"""));
        await shared.Harness.CreateAsync("find", "opensearch", "topics=goods", "route=shop", $"to={_server.Address}");
        Assert.Equal("2", Assert.Single(await shared.Harness.ReadAsync("find-dead-letters", 1)).Key);
        Assert.Equal(5, (int)_index["1"]["price"]!);
    }

    private Change Row(string key, string? value, int partition = 0) =>
        new(new("Shop", partition), new(_offset++), 0, Encoding.UTF8.GetBytes(key), value is null
            ? null!
            : Encoding.UTF8.GetBytes(value), [], LeaderEpoch.None);

    /// <returns>Why records were rejected.</returns>
    private async Task<IEnumerable<string>> WriteAsync(params Change[] records)
    {
        await using var sink = new SearchSink(shared.Harness.Context("search", $"to={_server.Address}", "retry-pause=1ms", "retries=10"));
        var batch = new SinkBatch(records, new Dictionary<TopicPartition, Offset>());
        await sink.WriteAsync(batch, default);
        return batch.Rejected.Values;
    }
}

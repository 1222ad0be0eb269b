using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>A global table equals its topic, whatever happens to that topic, or the topology fails.</summary>
public sealed class GlobalTableTests(StreamNode node) : IClassFixture<StreamNode>, IAsyncLifetime
{
    private const string NoRow = "no row";

    private readonly Producer<string, string?> _producer = node.Client.CreateProducer<string, string?>();
    private readonly DateTimeOffset _startedAt = TimeProvider.System.GetUtcNow();
    private string _events = "";
    private string _rows = "";
    private string _output = "";
    private int _lookups;

    public async Task InitializeAsync()
    {
        (_events, _rows, _output) = (await node.NewTopicAsync(), $"{await node.NewTopicAsync()}.rows", await node.NewTopicAsync());
        await CreateRowsAsync();
    }

    public async Task DisposeAsync() => await _producer.DisposeAsync();

    [Fact]
    public async Task Rows_of_an_added_partition_are_joined()
    {
        await PutAsync(0, "is", "Iceland");
        await using var running = Start();
        Assert.Equal("Iceland", await LookUpAsync(running, "is"));

        await WithTimeout(node.Client.Admin.AddPartitionsAsync(_rows, 3));
        await PutAsync(2, "cl", "Chile");

        await running.UntilAsync(async () => await LookUpAsync(running, "cl") == "Chile");
        Assert.Equal("Iceland", await LookUpAsync(running, "is"));
    }

    [Fact]
    public async Task A_recreated_topic_replaces_all_rows()
    {
        await PutAsync(0, "is", "Iceland");
        await using var running = Start();
        Assert.Equal("Iceland", await LookUpAsync(running, "is"));

        await WithTimeout(node.Client.Admin.DeleteTopicAsync(_rows));
        await CreateRowsAsync();
        await PutAsync(0, "cl", "Chile");

        await running.UntilAsync(async () => await LookUpAsync(running, "cl") == "Chile");
        Assert.Equal(NoRow, await LookUpAsync(running, "is"));
    }

    [Fact]
    public async Task A_table_whose_position_has_left_the_log_is_loaded_again()
    {
        await PutAsync(0, "is", "Iceland");
        using var log = new RecordedLog();
        await using var running = Start(log);
        Assert.Equal("Iceland", await LookUpAsync(running, "is"));

        await WithTimeout(node.Client.Admin.DeleteRecordsAsync(new(_rows, 0), new(1)));
        using var fault = node.Faults.Refuse(ApiKey.Fetch, ErrorCode.OffsetOutOfRange, times: 1, topic: _rows);

        await running.UntilAsync(async () => await LookUpAsync(running, "is") == NoRow);
        Assert.Contains(log.Warnings, warning => warning.Contains($"global table '{_rows}'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_table_that_can_no_longer_be_read_fails_the_topology()
    {
        var running = Start();
        Assert.Equal(NoRow, await LookUpAsync(running, "is"));

        using var fault = node.Faults.Refuse(ApiKey.Fetch, ErrorCode.TopicAuthorizationFailed, topic: _rows);

        var failure = await Assert.ThrowsAnyAsync<BrokerException>(() => running.UntilAsync(() => Task.FromResult(false)));
        Assert.Equal(SessionError.NotAllowed, failure.Error);
        Assert.Contains(_rows, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("new", "new")]
    [InlineData(null, NoRow)]
    public async Task A_key_in_several_partitions_gets_its_newest_value(string? newest, string expected)
    {
        await PutAsync(0, "up", "old", second: 1);
        await PutAsync(1, "down", "old", second: 1);
        await PutAsync(1, "up", newest, second: 2);
        await PutAsync(0, "down", newest, second: 2);
        await PutAsync(0, "stays", "old", second: 2);
        await PutAsync(0, "stays", newest, second: 1);    // within a partition, the offset decides

        await using var running = Start();

        foreach (var key in (string[])["up", "down", "stays"])
        {
            Assert.Equal((key, expected), (key, await LookUpAsync(running, key)));
        }
    }

    private Task CreateRowsAsync() => WithTimeout(node.Client.Admin.CreateTopicAsync(
        new NewTopic(_rows, 2, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" })));

    private RunningTopology Start(RecordedLog? log = null)
    {
        var topology = new Topology($"global-{_events}").ExactlyOnce();
        topology.Stream<string, string>(_events)
            .LeftJoin(topology.GlobalTable<string, string>(_rows), e => e.Value, (_, row) => row ?? NoRow).To(_output);
        return new RunningTopology(node, topology, new StreamOptions { Logger = log });
    }

    /// <summary>Each row comes from a new client, which knows the topic as it is now.</summary>
    private async Task PutAsync(int partition, string key, string? value, int second = 0)
    {
        using var system = node.NewSystem();
        await using var producer = BrokerClient.Get(system).CreateProducer<string, string?>();
        var timestamp = _startedAt.AddSeconds(second);
        await WithTimeout(producer.SendAsync(new(_rows, key, value) { Partition = partition, Timestamp = timestamp }));
    }

    private async Task<string> LookUpAsync(RunningTopology running, string key)
    {
        await WithTimeout(_producer.SendAsync(new(_events, "event", key)));
        return (await running.ReadAsync(_output, ++_lookups))[^1];
    }
}

using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Tables, their joins and timers against a broker. Each test has the topics NAME.e, NAME.r and NAME.out.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TableStateTests(StreamNode node) : IClassFixture<StreamNode>, IAsyncLifetime
{
    private readonly Producer<string?, string?> _producer = node.Client.CreateProducer<string?, string?>();
    private string _prefix = "";

    private string Output => _prefix + "out";

    private TopicPartition Rows => new(_prefix + "r", 0);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _producer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Row_survives_its_removal_from_the_topic(bool isExactlyOnce)
    {
        var topology = Join(await NewAsync());
        if (!isExactlyOnce) topology.AtLeastOnce();
        await ProduceAsync("r:k=a@1 r:x=b@1 r:x=_@2 k=A@3");
        await RunAsync(topology, 1);

        await node.Client.Admin.DeleteRecordsAsync(Rows, new Offset(3));
        await ProduceAsync("k=B@4 x=C@5");

        Assert.Equal(["A+a", "B+a", "C+"], await RunAsync(topology, 3));
    }

    /// <summary>Version 1.1 had no changelog for the table, and may have rows on disk that have left the topic.</summary>
    [Fact]
    public async Task State_of_the_previous_release_moves_into_the_changelog()
    {
        var topology = Join(await NewAsync()).ExactlyOnce();
        var folder = Directory.CreateTempSubdirectory("actorbroker-state-");
        await ProduceAsync("r:disk=a@1 r:topic=b@9 disk=A@4 topic=B@5");
        using (var state = StateFolder.Open(folder.FullName, TimeProvider.System))
        {
            var id = (await node.Client.Admin.DescribeTopicsAsync([Rows.Topic]))[0].Id;
            state.Table($"{Rows.Topic}-0@{id:N}").Write([new("disk"u8.ToArray(), "a"u8.ToArray())], new Offset(1));
        }

        await node.Client.Admin.DeleteRecordsAsync(Rows, new Offset(1));
        await CommitRowsAsync(2);
        Assert.Equal(["A+a", "B+b"], await RunAsync(topology, 2, new StreamOptions { StateFolder = folder.FullName }));

        // During a rolling upgrade, an older instance consumes more rows.
        await ProduceAsync("r:rolled=c@10 disk=C@11 topic=D@11 rolled=E@11");
        await CommitRowsAsync(3);
        await node.Client.Admin.DeleteRecordsAsync(Rows, new Offset(2));
        Assert.Equal(["C+a", "D+b", "E+c"], (await RunAsync(topology, 5))[2..]);
        folder.Delete(recursive: true);

        Task CommitRowsAsync(long next) =>
            node.Client.Admin.AlterGroupOffsetsAsync(topology.Name, new Dictionary<TopicPartition, Offset> { [Rows] = new(next) });
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Replay_joins_each_event_with_the_row_of_its_time(bool rekeysEvents, bool rekeysRows)
    {
        const int Count = 2000;
        var topology = await NewAsync(partitions: 3);
        var events = topology.Stream<string, string>(_prefix + "e");
        var rows = rekeysRows
            ? topology.Stream<string, string>(Rows.Topic).KeyBy(row => row.Key).ToTable("rows")
            : topology.Table<string, string>(Rows.Topic);
        (rekeysEvents ? events.KeyBy(e => e.Key[1..]) : events).LeftJoin(rows, (e, row) => $"{e}+{row}").To(Output);
        var numbers = Enumerable.Range(1, Count).ToArray();
        await ProduceAsync(string.Join(' ', numbers.Select(i =>
            $"r:{i % 10}={i}@{i * 60_000L} {(rekeysEvents ? i % 7 : "")}{i % 10}={i}@{(i * 60_000L) + (i % 2)}")));

        Assert.Equal(numbers.Select(i => $"{i}+{i}").Order(), (await RunAsync(topology, Count)).Order());
    }

    [Fact]
    public async Task Live_event_sees_the_row_that_was_written_just_before_it()
    {
        await using var running = new RunningTopology(node, Join(await NewAsync()));
        for (var i = 1; i <= 50; i++)
        {
            await ProduceAsync($"r:k={i}@{i}");
            await ProduceAsync($"k={i}@{i}");
        }

        Assert.Equal(Enumerable.Range(1, 50).Select(i => $"{i}+{i}"), await running.ReadAsync(Output, 50));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Events_older_than_a_snapshot_join_a_backdated_table_and_otherwise_warn(bool isBackdated)
    {
        var (topology, log) = (await NewAsync(partitions: 3), new RecordedLog());
        var rows = topology.Table<string, string>(Rows.Topic);
        topology.Stream<string, string>(_prefix + "e").KeyBy(e => e.Value)
            .LeftJoin(isBackdated ? rows.Backdated() : rows, (_, row) => row ?? "none").To(Output);
        await ProduceAsync(string.Join(' ', Enumerable.Range(0, 100).Select(i => $"{i}={i % 10}@{i}")));
        await ProduceAsync(string.Join(' ', Enumerable.Range(0, 10).Select(i => $"r:{i}=row@3600000")));

        var joined = await RunAsync(topology, 100, new StreamOptions { Logger = log });

        Assert.Equal(Enumerable.Repeat(isBackdated ? "row" : "none", 100), joined);
        Assert.Equal(!isBackdated, log.Warnings.Any(warning => warning.Contains("Backdated()", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Wall_clock_timer_fires_once_on_the_next_owner()
    {
        var topology = (await NewAsync()).ExactlyOnce();
        var clock = new ShiftedClock();
        topology.Stream<string, string>(_prefix + "e").Process<string, string>("remind", "", (key, e) =>
        {
            key.Emit(key.State = e.Value);
            key.SetTimer(key.Now.AddMinutes(10), TimeDomain.WallClock);
        }, (key, _) => key.Emit($"{key.State} again")).To(Output);
        await ProduceAsync("k=A@1");
        await RunAsync(topology, 1);

        await RunAsync(topology, 2, new StreamOptions { Clock = clock });
        await ProduceAsync("k=B@2");

        Assert.Equal(["A", "A again", "B"], await RunAsync(topology, 3, new StreamOptions { Clock = clock }));
    }

    [Fact]
    public async Task Hosted_topology_logs_to_the_host_and_continues_traces_through_a_repartition()
    {
        var (name, log) = ((await NewAsync()).Name, new RecordedLog());
        using var spans = new RecordedSpans();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton(node.System).AddTopology(name, topology => topology.Stream<string, string>(_prefix + "e")
            .KeyBy(e => e.Value, "keyed").LeftJoin(topology.Table<string, string>(Rows.Topic), (e, _) => e).To(Output));
        using var host = builder.Build();

        await ProduceAsync("r:A=later@2");
        await host.StartAsync();
        await _producer.SendAsync(new(_prefix + "e", "k", "A") { Headers = [spans.Header()], Timestamp = Script.At(1) });
        var (written, resumed) = (await spans.NamedAsync($"to {Output}"), await spans.NamedAsync($"process {name}-keyed-repartition"));
        await host.StopAsync();

        Assert.Equal((await spans.NamedAsync($"key by {name}-keyed-repartition")).SpanId, resumed.ParentSpanId);
        var traceParent = Assert.Single(Assert.Single(await node.ReadAsync<string, string>(Output)).Headers);
        Assert.Equal(written.Id, System.Text.Encoding.ASCII.GetString(traceParent.Value!));
        Assert.Contains(log.Warnings, warning => warning.Contains("Backdated()", StringComparison.Ordinal));
    }

    private async Task<Topology> NewAsync(int partitions = 1)
    {
        _prefix = $"{await node.NewTopicAsync()}.";
        var configs = new Dictionary<string, string> { ["retention.ms"] = $"{long.MaxValue / 4}" };    // the records are from 1970
        await Task.WhenAll(((string[])["e", "r", "out"]).Select(
            name => node.Client.Admin.CreateTopicAsync(new NewTopic(_prefix + name, partitions, Configs: configs))));
        return new Topology(_prefix + "app");
    }

    private Topology Join(Topology topology) => topology.Stream<string, string>(_prefix + "e")
        .LeftJoin(topology.Table<string, string>(Rows.Topic), (e, row) => $"{e}+{row}").To(Output);

    private Task ProduceAsync(string script) => _producer.ProduceAsync(_prefix, script);

    private async Task<string[]> RunAsync(Topology topology, int results, StreamOptions? options = null)
    {
        await using var running = new RunningTopology(node, topology, options);
        return await running.ReadAsync(Output, results);
    }

    private sealed class ShiftedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(11);
    }
}

using System.IO.Hashing;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tests.Support;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>With no option set, a topology gives the result of a batch computation over its input, or stops and says why.</summary>
public sealed class DefaultsTests(StreamNode node) : IClassFixture<StreamNode>, IAsyncLifetime
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds())
        .AddHours(-3);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Producer<string?, string> _producer = node.Client.CreateProducer<string?, string>();
    private string _in = "";
    private string _other = "";
    private string _out = "";
    private int _partitions;

    private BrokerAdmin Admin => node.Client.Admin;

    private string Name => $"app-{_in}";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _producer.DisposeAsync();

    [Fact]
    public async Task Rejected_commit_counts_nothing_twice()
    {
        await NewAsync();
        await SendAsync(_in, Enumerable.Repeat(("k", 0), 10));
        using var plain = node.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.IllegalGeneration, times: 1);
        using var transactional = node.Faults.Refuse(ApiKey.TxnOffsetCommit, ErrorCode.IllegalGeneration, times: 1);

        Assert.Equal(Enumerable.Range(1, 10).Select(count => $"{count}"), await RunAsync(Counts(), read: 10));
    }

    [Fact]
    public async Task Producer_that_pauses_loses_no_event()
    {
        var (topology, clock) = (Windows((await NewAsync()).Stream<string, string>(_in)), new JumpingClock());
        await using var running = new RunningTopology(node, topology, new StreamOptions { Clock = clock });
        await SendAsync(_in, [("k", 0)]);
        await running.ReadAsync(_out, 1);
        await running.UntilAsync(clock.After(TimeSpan.Zero));
        await running.UntilAsync(clock.After(TimeSpan.FromSeconds(45)));

        await SendAsync(_in, [("k", 0)]);
        await running.UntilAsync(async () => await node.CommittedAsync(Name, _in) == 2);

        Assert.Empty(await node.ReadAsync($"{Name}-windows-late"));
    }

    [Fact]
    public async Task State_without_offsets_is_refused_until_they_are_set()
    {
        await NewAsync();
        await SendAsync(_in, [("k", 0), ("k", 1)]);
        await RunAsync(Counts(), read: 2);
        await Admin.DeleteGroupAsync(Name);
        await SendAsync(_in, [("k", 2)]);

        Assert.Contains($"streams reset {Name} --execute", await RefusalAsync(Counts()), StringComparison.Ordinal);

        await Admin.AlterGroupOffsetsAsync(Name, new Dictionary<TopicPartition, Offset> { [new(_in, 0)] = new(2) });
        Assert.Equal(["1", "2", "3"], await RunAsync(Counts(), read: 3));
    }

    [Fact]
    public async Task Input_that_is_gone_before_it_was_read_stops_the_topology()
    {
        await NewAsync();
        await SendAsync(_in, [("k", 0), ("k", 1)]);
        await Admin.DeleteRecordsAsync(new(_in, 0), new Offset(1));    // before the first run, it is not input
        await RunAsync(Counts(), read: 2);
        await SendAsync(_in, [("k", 2), ("k", 3)]);
        await Admin.DeleteRecordsAsync(new(_in, 0), new Offset(3));

        var gone = await Assert.ThrowsAsync<OffsetOutOfRangeException>(() => WithTimeout(Counts().RunAsync(node.System)));

        Assert.Contains($"groups reset-offsets {Name} --topic {_in} --by 0", gone.Message, StringComparison.Ordinal);
        await Admin.AlterGroupOffsetsAsync(Name, new Dictionary<TopicPartition, Offset> { [new(_in, 0)] = new(3) });
        Assert.Equal(["1", "2"], await RunAsync(Counts(), read: 4));
    }

    [Fact]
    public async Task State_that_may_lose_records_is_refused()
    {
        var topology = await NewAsync();
        topology.GlobalTable<string, string>(_other);
        topology.Stream<string, string>(_in).Count("counted");
        Assert.Contains($"topics alter {_other} --config cleanup.policy=compact", await RefusalAsync(topology), StringComparison.Ordinal);

        await Admin.AlterConfigsAsync(_other, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await SendAsync(_in, [("k", 0)]);
        await RunAsync(topology, read: 1);

        var changelog = $"{Name}-counted-changelog";
        await Admin.AlterConfigsAsync(changelog, new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete" });
        Assert.Contains($"topics alter {changelog}", await RefusalAsync(topology), StringComparison.Ordinal);

        await Admin.DeleteTopicAsync(changelog);
        Assert.Contains("has lost its state", await RefusalAsync(topology), StringComparison.Ordinal);
        Assert.Null(await Admin.FindTopicAsync(changelog));
    }

    [Fact]
    public async Task Renamed_store_is_refused_unless_it_may_start_empty()
    {
        await NewAsync();
        await SendAsync(_in, [("k", 0)]);
        await RunAsync(Counts(), read: 1);
        await SendAsync(_in, [("k", 1)]);

        Assert.Contains("Store 'renamed' of", await RefusalAsync(Counts("renamed")), StringComparison.Ordinal);

        Assert.Equal(["1", "1"], await RunAsync(Counts("renamed").StartNewStoresEmpty(), read: 2));
    }

    [Fact]
    public async Task Repartition_topic_is_not_abandoned_with_unread_records()
    {
        await NewAsync();
        await SendAsync(_in, [("k", 0)]);
        await Assert.ThrowsAsync<StreamException>(() => WithTimeout(Build("old", _ => throw new FormatException()).RunAsync(node.System)));

        Assert.Contains($"no longer reads '{Name}-old-repartition'", await RefusalAsync(Build("new", _ => "")), StringComparison.Ordinal);

        await using (var running = new RunningTopology(node, Build("old", _ => "drained")))
        {
            await running.ReadAsync(_out, 1);
        }

        await SendAsync(_in, [("k", 1)]);
        Assert.Equal("drained", (await RunAsync(Build("new", _ => ""), read: 2))[0]);

        Topology Build(string name, Func<Event<string, string>, string> select) =>
            new Topology(Name).Stream<string, string>(_in).KeyBy(e => e.Value, name).Select(select).To(_out);
    }

    [Fact]
    public async Task Table_that_cannot_be_rebuilt_from_its_topic_is_refused()
    {
        var topology = (await NewAsync()).Table<string, string>(_in).To(_out);
        await SendAsync(_in, [("a", 0), ("b", 1)]);
        await RunAsync(topology, read: 2);
        await Admin.DeleteTopicAsync($"{Name}-{_in}-changelog");
        await Admin.DeleteRecordsAsync(new(_in, 0), new Offset(1));

        Assert.Contains("no longer has those before offset 1", await RefusalAsync(topology), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Late_events_and_dead_letters_do_not_expire()
    {
        var topology = Windows((await NewAsync()).WithDeadLetters().Stream<string, string>(_in));
        await Admin.CreateTopicAsync(new NewTopic($"{Name}-dead-letters"));    // as earlier versions created it
        await SendAsync(_in, [("k", 0)]);

        await RunAsync(topology, read: 1);

        foreach (var topic in (string[])[$"{Name}-dead-letters", $"{Name}-windows-late"])
        {
            Assert.Contains(await Admin.DescribeConfigsAsync(topic), config => config is { Name: "retention.ms", Value: "-1" });
        }
    }

    [Fact]
    public async Task Tables_are_not_served_beyond_loopback_without_a_credential()
    {
        await NewAsync();

        var refusal = await RefusalAsync(Counts(), new StreamOptions { Stores = new StreamStores("0.0.0.0:0") });

        Assert.Contains("StreamStores.Credential", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Join_finds_every_row_whichever_input_librdkafka_wrote(bool hashesRows, bool hashesEvents)
    {
        var (topology, keys) = (await NewAsync(partitions: 3), Enumerable.Range(0, 100).Select(i => $"user-{i}").ToArray());
        topology.Stream<string, string>(_in).LeftJoin(topology.Table<string, string>(_other), (e, row) => $"{e}+{row}").To(_out);
        await SendAsync(_other, keys.Select(key => (key, 1)), hashesRows);
        await SendAsync(_in, keys.Select(key => (key, 2)), hashesEvents);
        await using var running = new RunningTopology(node, topology);
        await running.ReadAsync(_out, 100);

        // Each event follows its row at once.
        for (var i = 0; i < 10; i++)
        {
            await SendAsync(_other, [(keys[i], 3)], hashesRows);
            await SendAsync(_in, [(keys[i], 4)], hashesEvents);
        }

        Assert.Equal([new("2+1", 100), new("4+3", 10)], (await running.ReadAsync(_out, 110)).Order().CountBy(result => result));
        Assert.Equal(hashesRows, await node.CommittedAsync(Name, $"{Name}-{_other}-moved-repartition") > 0);
        Assert.Equal(hashesEvents, await node.CommittedAsync(Name, $"{Name}-{_in}-moved-repartition") > 0);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Backlog_from_librdkafka_fills_each_window_and_fires_each_timer_in_order()
    {
        const int Seconds = 500;
        var (events, keys) = ((await NewAsync(partitions: 3)).Stream<string, string>(_in), Enumerable.Range(0, 20).Select(i => $"k{i}"));
        events.Window(Tumbling.Of(Second)).Count("windows", Emit.OnClose).Select(count => $"{count.Value}").To(_out);
        var topology = events.Process<int, string>("batches", 0, (key, e) =>
        {
            if (key.State++ == 0) key.SetTimer(e.Timestamp + (10 * Second));
        }, (key, _) =>
        {
            key.Emit($"{key.State}");
            key.ClearState();
        }).To(_other);
        await SendAsync(_in, from second in Enumerable.Range(0, Seconds + 1) from key in keys select (key, second), isCrc: true);

        await using var running = new RunningTopology(node, topology);

        Assert.Equal(Enumerable.Repeat("10", 20 * Seconds / 10), await running.ReadAsync(_other, 20 * Seconds / 10));
        await running.UntilAsync(async () => (await node.ReadAsync<byte[], string>(_out)).Length
            + (await node.ReadAsync($"{Name}-windows-late")).Length >= 20 * Seconds);
        Assert.Empty(await node.ReadAsync($"{Name}-windows-late"));
    }

    /// <summary>Each event's row was written by librdkafka just before it, and is replaced a second later.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Join_and_window_are_right_while_instances_that_move_records_come_and_go()
    {
        const int Seconds = 1200;
        var (topology, keys) = (await NewAsync(partitions: 4), Enumerable.Range(0, 10).Select(i => $"k{i}"));
        topology.Stream<string, string>(_in).LeftJoin(topology.Table<string, string>(_other), (e, row) => e == row ? 1 : 1000)
            .KeyBy(_ => "all").Window(Tumbling.Of(10 * Second)).Aggregate("sums", 0, (sum, one) => sum + one, Emit.OnClose)
            .Select(sum => $"{sum.Value}").To(_out);
        var from = 10 - (int)(Start.ToUnixTimeSeconds() % 10);
        await SendFromAsync(0, Seconds / 2);
        await using var running = new RunningTopology(node, topology);
        for (var second = Seconds / 2; second < Seconds; second += 200)
        {
            await using var visitor = new RunningTopology(node, topology);
            await SendFromAsync(second, 200);
            await visitor.ReadAsync(_out, (second / 10) + 10);
        }

        await SendFromAsync(Seconds, 1);

        Assert.Equal(Enumerable.Repeat("100", Seconds / 10), await running.ReadAsync(_out, Seconds / 10));

        async Task SendFromAsync(int first, int count)
        {
            foreach (var seconds in Enumerable.Range(from + first, count).Chunk(first == 0 ? count : 1))
            {
                var events = seconds.SelectMany(second => keys.Select(key => (key, second))).ToArray();
                await SendAsync(_other, events, isCrc: true);
                await SendAsync(_in, events, isCrc: first % 400 == 0);
            }
        }
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Earlier_state_is_refused_only_if_its_keys_would_move(bool isWindowed)
    {
        foreach (var isCrc in (bool[])[false, true])
        {
            await NewAsync(partitions: 3);
            var events = Enumerable.Range(0, 10).Select(i => ($"k{i}", 0)).ToArray();
            await SendAsync(_in, events, isCrc);
            await RunAsync(Build().AssumeCoPartitioned(), read: 10);
            await SendAsync(_in, events, isCrc);
            if (isCrc) Assert.Contains("AssumeCoPartitioned()", await RefusalAsync(Build()), StringComparison.Ordinal);

            var counts = await RunAsync(isCrc ? Build().AssumeCoPartitioned() : Build(), read: 20);

            Assert.Equal(10, counts.Count(count => count == "2"));
        }

        Topology Build() => isWindowed ? Windows(new Topology(Name).Stream<string, string>(_in)) : Counts();
    }

    /// <summary>The first partition holds its result while the other moves on by an hour.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Result_of_a_quiet_partition_is_not_late_for_the_next_window()
    {
        var (topology, clock) = (await NewAsync(partitions: 2), new JumpingClock());
        var keys = Enumerable.Range(0, 9).Select(i => $"{i}").DistinctBy(key => Murmur2.PartitionOf(Encoding.UTF8.GetBytes(key), 2))
            .ToArray();
        topology.Stream<string, string>(_in).Window(Tumbling.Of(Second)).Count("first", Emit.OnClose).KeyBy(_ => "all")
            .Window(Tumbling.Of(Second)).Count("second", Emit.OnClose).Select(count => $"{count.Value}").To(_out);
        await SendAsync(_in, [(keys[0], 0), (keys[1], 0), (keys[1], 3600), (keys[1], 3700)]);
        await using var running = new RunningTopology(node, topology, new StreamOptions { Clock = clock });
        await running.UntilAsync(async () => await node.CommittedAsync(Name, $"{Name}-key-1-repartition") >= 2);
        await running.UntilAsync(clock.After(TimeSpan.FromMinutes(10), wait: 5 * Second));

        await SendAsync(_in, [(keys[0], 3700)]);

        Assert.Equal(["2"], await running.ReadAsync(_out, 1));
        Assert.Empty(await node.ReadAsync<byte[], byte[]>($"{Name}-second-late"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Join_waits_for_an_input_that_a_transaction_blocks()
    {
        var (topology, clock) = (await NewAsync(), new JumpingClock());
        await using var slow = node.Client.CreateProducer<string, string>(new() { TransactionalId = $"slow-{_in}" });
        await using var open = await WithTimeout(slow.BeginTransactionAsync());
        await WithTimeout(slow.SendAsync(new(_other, "k", "paid") { Timestamp = Start }));
        await SendAsync(_in, [("k", 0), ("k", 60)]);
        topology.Stream<string, string>(_in)
            .LeftJoin("joined", topology.Stream<string, string>(_other), Within.Of(Second), (e, other) => $"{e}+{other}").To(_out);
        await using var running = new RunningTopology(node, topology, new StreamOptions { Clock = clock });
        await running.UntilAsync(clock.After(TimeSpan.Zero, wait: 2 * Second));
        await running.UntilAsync(clock.After(TimeSpan.FromMinutes(1)));

        await WithTimeout(open.CommitAsync());

        Assert.Equal(["0+paid"], await running.ReadAsync(_out, 1));
    }

    private async Task<Topology> NewAsync(int partitions = 1)
    {
        (_in, _other, _out) = (await node.NewTopicAsync(partitions), await node.NewTopicAsync(partitions), await node.NewTopicAsync());
        _partitions = partitions;
        return new Topology(Name);
    }

    private Topology Counts(string store = "counted") =>
        new Topology(Name).Stream<string, string>(_in).Count(store).ToStream().Select(count => $"{count.Value}").To(_out);

    private Topology Windows(EventStream<string, string> events) =>
        events.Window(Tumbling.Of(Second)).Count("windows").Select(count => $"{count.Value}").To(_out);

    /// <param name="isCrc">Whether to partition as librdkafka does by default.</param>
    private async Task SendAsync(string topic, IEnumerable<(string Key, int Second)> events, bool isCrc = false) =>
        await WithTimeout(Task.WhenAll(events.Select(e => _producer.SendAsync(new(topic, e.Key, $"{e.Second}")
        {
            Timestamp = Start.AddSeconds(e.Second),
            Partition = isCrc ? (int)(Crc32.HashToUInt32(Encoding.UTF8.GetBytes(e.Key)) % _partitions) : null,
        }))));

    /// <summary>Runs until the input's offsets add up to this number.</summary>
    private async Task<string[]> RunAsync(Topology topology, int read)
    {
        await using (var running = new RunningTopology(node, topology))
        {
            await running.UntilAsync(async () => await node.CommittedAsync(Name, _in) == read);
        }

        return [.. (await node.ReadAsync<byte[], string>(_out)).Select(record => record.Value)];
    }

    private async Task<string> RefusalAsync(Topology topology, StreamOptions? options = null) =>
        (await Assert.ThrowsAsync<InvalidOperationException>(() => WithTimeout(topology.RunAsync(node.System, options)))).Message;

    private sealed class JumpingClock : TimeProvider
    {
        private long _ahead;

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _ahead);

        /// <summary>Jumps ahead.</summary>
        /// <returns>Whether the topology has since had time to notice: by default, three commit intervals.</returns>
        public Func<Task<bool>> After(TimeSpan jump, TimeSpan? wait = null)
        {
            Interlocked.Add(ref _ahead, (long)jump.TotalSeconds * TimestampFrequency);
            var from = GetTimestamp();
            return () => Task.FromResult(GetElapsedTime(from) > (wait ?? TimeSpan.FromMilliseconds(300)));
        }
    }
}

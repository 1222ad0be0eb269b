using System.Collections.Immutable;
using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Tests.Running;

/// <summary>Retention and compaction wait for sinks. The node has its default settings, and only its clock moves.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SinkHoldTests : IAsyncLifetime, IDisposable
{
    private const string Row = """{"n":1}""";

    private readonly ShiftedClock _clock = new();
    private readonly TemporaryFolder _data = new();
    private ConnectHarness _harness = null!;
    private int _passes;

    public enum Outage
    {
        Paused,
        Failing,
        WithoutWorker,
    }

    private BrokerAdmin Admin => _harness.Client.Admin;

    public async Task InitializeAsync() =>
        _harness = await ConnectHarness.StartAsync(broker: new() { Clock = _clock, DataFolder = _data.Path });

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData(Outage.Paused, 8)]
    [InlineData(Outage.Failing, 8)]
    [InlineData(Outage.WithoutWorker, 400)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task A_sink_misses_no_record_and_no_tombstone_of_an_outage(Outage outage, int days)
    {
        await CreateCompactedAsync("shop.rows");
        await _harness.ProduceAsync("shop.rows", ("stays", Row), ("goes", Row));
        await _harness.ProduceAsync("shop.events", (null, Row));
        var sink = await CatchUpAsync(await CreateSinkAsync("copy", "shop.*"));
        if (outage == Outage.Paused) await _harness.PauseAsync(sink);
        else if (outage == Outage.Failing) await _harness.ErrorAsync(await ChangeAsync(sink, "to=sqlite:/elsewhere/copy.db"));
        else await _harness.StopWorkerAsync();

        await _harness.ProduceAsync("shop.rows", ("goes", null));
        await _harness.ProduceAsync("shop.events", (null, Row));
        await _harness.ProduceAsync("shop.later", (null, Row));
        await PassAsync(days);

        await _harness.StopWorkerAsync();
        await using var worker = ConnectWorker.Start(_harness.System, _harness.Options);
        await CatchUpAsync(await _harness.Catalog.PutAsync(sink));
        Assert.Equal([1, 2, 1], [CountRows("shop_rows"), CountRows("shop_events"), CountRows("shop_later")]);

        await ExpectAsync("shop.events", 0);
        await ExpectAsync("shop.later", 0);
        await ExpectAsync("shop.rows", 1);
    }

    [Fact]
    public async Task A_sink_that_has_never_run_gets_every_version_after_a_restart_of_the_node()
    {
        await _harness.StopWorkerAsync();
        await CreateCompactedAsync("rows");
        await _harness.ProduceAsync("rows", ("a", Row), ("a", Row), ("a", null));
        await _harness.ProduceAsync("events", (null, Row));
        await _harness.Catalog.PutAsync(await CreateSinkAsync("copy", "rows, events") with { Goal = ConnectorGoal.Pause });

        await _harness.Node.StopAsync();
        _clock.Skip(TimeSpan.FromDays(400));
        await RestartAsync();
        await PassAsync(8);

        Assert.Equal((3, 1), (await CountAsync("rows"), await CountAsync("events")));
    }

    [Fact]
    public async Task A_topic_waits_for_its_slowest_sink_until_that_is_deleted_or_reads_it_no_longer()
    {
        string[] topics = ["a", "b", "c"];
        foreach (var topic in topics) await _harness.ProduceAsync(topic, (null, Row));
        var fast = await CatchUpAsync(await CreateSinkAsync("fast", "a,b,c"));
        var slow = await _harness.PauseAsync(await CatchUpAsync(await CreateSinkAsync("slow", "a,b,c")));
        foreach (var topic in topics) await _harness.ProduceAsync(topic, (null, Row));
        await CatchUpAsync(await _harness.Catalog.PutAsync(fast));
        await _harness.StopWorkerAsync();
        await PassAsync(8);
        Assert.All(await Task.WhenAll(topics.Select(CountAsync)), count => Assert.Equal(2, count));

        slow = await ChangeAsync(slow, "topics=b,c");
        await ExpectAsync("a", 0);
        Assert.Equal(2, await CountAsync("b"));

        await _harness.Catalog.PutAsync(slow with { Goal = ConnectorGoal.Delete });
        await ExpectAsync("b", 0);
    }

    [Fact]
    public async Task A_recreated_topic_and_a_reset_sink_wait_from_their_start()
    {
        await _harness.ProduceAsync("recreated", (null, Row), (null, Row));
        await _harness.ProduceAsync("replayed", (null, Row));
        await _harness.PauseAsync(await CatchUpAsync(await CreateSinkAsync("first", "recreated")));
        var second = await _harness.PauseAsync(await CatchUpAsync(await CreateSinkAsync("second", "replayed")));

        await Admin.DeleteTopicAsync("recreated");
        await _harness.ProduceAsync("recreated", (null, Row));
        await _harness.Catalog.PutAsync(second with { Lineage = "" });
        await PassAsync(8);

        Assert.Equal((1, 1), (await CountAsync("recreated"), await CountAsync("replayed")));
    }

    [Fact]
    public async Task Only_what_a_sink_would_read_waits()
    {
        await _harness.StopWorkerAsync();
        await _harness.ProduceAsync("shop.events", (null, Row));
        await _harness.ProduceAsync("shop.retry", (null, Row));
        await _harness.ProduceAsync("mirrored", (null, Row));
        await CreateSinkAsync("copy", "shop.*");
        await _harness.CreateAsync("mirror", "mirror", "topics=mirrored");
        await _harness.CreateAsync("custom", "custom-source", "topics=mirrored");
        await _harness.Catalog.Descriptions.WriteAsync("garbage", """{"name":"garbage","kind":"sql","settings":7}""", default);

        await PassAsync(8);

        await ExpectAsync("shop.retry", 0);
        await ExpectAsync("mirrored", 0);
        Assert.Equal(1, await CountAsync("shop.events"));
    }

    [Fact]
    public async Task An_erasure_and_a_deletion_of_records_do_not_wait()
    {
        await _harness.StopWorkerAsync();
        await Admin.EnsureTopicAsync(new NewTopic("people", 1, Configs: ConnectHarness.Settings("key.index=true")));
        await _harness.ProduceAsync("people", ("alice", Row), ("bob", Row));
        await _harness.ProduceAsync("events", (null, Row), (null, Row));
        await CreateSinkAsync("copy", "people,events");
        await PassAsync(8);

        (await CliRun.OfAsync(["erase", "people", "alice", "--wait", "-b", _harness.Node.Bootstrap, "--timeout", "60"])).Ok();
        await Admin.DeleteRecordsAsync(new TopicPartition("events", 0), new Offset(1));

        var people = await _harness.ReadAsync("people", 0);
        Assert.Equal(["bob"], people.Where(record => record.Value is not null).Select(record => record.Key));
        Assert.Equal(1, await CountAsync("events"));
    }

    [Fact]
    public async Task A_running_sink_does_not_hold_a_topic_that_its_user_may_not_see()
    {
        // Authorization needs a listener that authenticates. The worker is anonymous on the other one.
        string[] secured =
            ["broker.security.authorization=on", """broker.kafka.listeners.closed={ host = "127.0.0.1", protocol = sasl_plaintext }"""];
        await RestartAsync([.. secured, "broker.security.super-users=ANONYMOUS"]);
        await _harness.ProduceAsync("shop.events", (null, Row));
        await _harness.ProduceAsync("shop.secret", (null, Row));
        var all = new AccessRule(ResourceKind.Topic, "*", false, AccessRule.AllUsers, "*", AccessOperation.All, IsAllowed: true);
        await Admin.CreateAclsAsync(
        [
            .. Enum.GetValues<ResourceKind>().Skip(1).Select(kind => all with { Resource = kind }),
            all with { Name = "shop.secret", IsAllowed = false },
        ]);
        await RestartAsync([.. secured, "broker.security.super-users=admin"]);
        await _harness.StopWorkerAsync();
        await CreateSinkAsync("copy", "shop.*");
        await PassAsync(8);
        Assert.Equal(1, await CountAsync("shop.secret"));

        // The node's clock stands for the worker's too, and moves in steps that leave the sink's status recent.
        await using var worker = ConnectWorker.Start(_harness.System, _harness.Options with { Clock = _clock });
        await ExpectAsync("shop.secret", 0, step: TimeSpan.FromSeconds(0.5));
    }

    private async Task RestartAsync(params string[] settings)
    {
        await _harness.DisposeAsync();
        _harness = await ConnectHarness.StartAsync(broker: new() { Clock = _clock, DataFolder = _data.Path, Set = settings });
    }

    private Task<TopicDescription> CreateCompactedAsync(string topic) =>
        Admin.EnsureTopicAsync(new NewTopic(topic, 1, Configs: ConnectHarness.Settings("cleanup.policy=compact")));

    private Task<ConnectorDescription> CreateSinkAsync(string name, string topics) =>
        _harness.CreateAsync(name, "sql", $"topics={topics}", $"to=sqlite:{name}.db");

    private Task<ConnectorDescription> ChangeAsync(ConnectorDescription sink, string setting) => _harness.Catalog.PutAsync(
        sink with { Settings = sink.Settings.ToImmutableDictionary().SetItems(ConnectHarness.Settings(setting)) });

    /// <summary>The lag is measured against the committed offsets.</summary>
    private async Task<ConnectorDescription> CatchUpAsync(ConnectorDescription sink)
    {
        await _harness.StatusAsync(sink, status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null } });
        return sink;
    }

    /// <summary>Lets days pass, and waits until topics without a sink have lost a record and a tombstone of the same age.</summary>
    private async Task PassAsync(int days)
    {
        var (events, rows) = ($"unread-events-{++_passes}", $"unread-rows-{_passes}");
        await CreateCompactedAsync(rows);
        await _harness.ProduceAsync(rows, ("a", Row), ("a", null));
        await _harness.ProduceAsync(events, (null, Row));
        _clock.Skip(TimeSpan.FromDays(days));
        await ExpectAsync(events, 0);
        await ExpectAsync(rows, 0);
    }

    /// <summary>Time goes on meanwhile, because a tombstone stays for a day after its compaction.</summary>
    private Task<int> ExpectAsync(string topic, int count, TimeSpan? step = null) => Eventually.GetAsync(
        () =>
        {
            _clock.Skip(step ?? TimeSpan.FromHours(3));
            return CountAsync(topic);
        },
        found => found == count, ConnectHarness.TimeLimit, $"records of {topic}", $"{count}");

    private async Task<int> CountAsync(string topic) => (await _harness.Node.ReadAsync(topic)).Count;

    private long CountRows(string table)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(_harness.Folder, "copy.db")};Pooling=False");
        connection.Open();
        using var command = new SqliteCommand($"select count(*) from {table}", connection);
        return (long)command.ExecuteScalar()!;
    }
}

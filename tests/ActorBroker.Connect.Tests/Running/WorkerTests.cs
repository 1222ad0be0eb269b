using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Testing;
using ActorBroker.Connect.Tests.Remedies;
using ActorBroker.Kafka;
using ActorBroker.Samples.Connectors;
using Akka.Actor;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class WorkerTests
{
    [Fact]
    public async Task The_template_conforms_and_a_sink_that_appends_does_not()
    {
        var count = 0;

        await Conformance.CheckSourceAsync(() => new NumbersSource(Batches.Context(".", "topic=t", "count=25")), 25);
        await Assert.ThrowsAsync<ConnectorException>(
            () => Conformance.CheckSinkAsync(() => new CallingSink(_ => count++), () => Task.FromResult($"{count}")));
    }

    [Fact]
    public async Task Sources_write_each_record_once_while_they_fail_and_move_between_workers()
    {
        await using var harness = await StartAsync();
        var broken = await harness.CreateAsync("broken", "numbers");
        harness.Node.Faults.Refuse(ApiKey.Produce, ErrorCode.InvalidRecord, times: 2, topic: "n0");
        var connectors = await Task.WhenAll(
            Enumerable.Range(0, 6).Select(n => harness.CreateAsync($"n{n}", "numbers", $"topic=n{n}", "count=2000")));
        await harness.ReadAsync("n0", 1);

        await using (ConnectWorker.Start(harness.System, harness.Options with { Worker = "second" }))
        {
            await Eventually.GetAsync(
                () => harness.Catalog.ReadStatusesAsync(),
                all => all.Values.Any(status => status is { Worker: "second", State: ConnectorState.Running }), ConnectHarness.TimeLimit);
        }

        foreach (var connector in connectors)
        {
            await harness.StatusAsync(
                connector, status => status is { Worker: not "second", State: ConnectorState.Running, Lag.Amount: 0 });
            Assert.Equal(
                Enumerable.Range(0, 2000).Select(n => $$"""{"number":{{n}}}"""),
                (await harness.ReadAsync(connector.Name, 2000)).Select(record => record.Value));
        }

        await harness.StatusAsync(broken, status => status is { State: ConnectorState.Failing, Failures: > 1 });
    }

    [Fact]
    public async Task A_worker_runs_its_connectors_again_after_an_exception_and_they_may_have_the_names_of_actors()
    {
        await using var harness = await StartAsync();
        await harness.CreateAsync("run", "numbers", "topic=flush", "count=300");
        await harness.ReadAsync("flush", 1);
        var worker = (await harness.System.ActorSelection("/user/*/run").ResolveOne(ConnectHarness.TimeLimit)).Path.Parent;
        var connectorEnded = (await harness.System.ActorSelection(worker / "run").ResolveOne(ConnectHarness.TimeLimit)).WatchAsync();

        // Makes the worker actor fail: the message holds a default ImmutableArray, which throws when it is read.
        harness.System.ActorSelection(worker).Tell(new PartitionsRevoked(default, AreLost: false));

        await connectorEnded.WaitAsync(ConnectHarness.TimeLimit);
        string[] names = ["descriptions", "status", "resources", "positions", "run-1", "flush-0"];
        await Task.WhenAll(names.Select(name => harness.CreateAsync(name, "numbers", $"topic={name}", "count=3")));
        foreach (var (topic, count) in names.Select(name => (name, 3)).Append(("flush", 300)))
        {
            var values = (await harness.ReadAsync(topic, count)).Select(record => record.Value);
            Assert.Equal(Enumerable.Range(0, count).Select(n => $$"""{"number":{{n}}}"""), values);
        }
    }

    [Fact]
    [Trait("Remedy", "connector-failing")]
    [Trait("Remedy", "connector-unassigned")]
    public async Task Doctor_reports_failing_connectors_and_those_without_a_worker_until_they_run()
    {
        await using var harness = await StartAsync();
        var error = await harness.ErrorAsync(await harness.CreateAsync("broken", "numbers"));
        await harness.StatusAsync(await harness.CreateAsync("good", "numbers", "topic=t", "count=1"), status => status.Lag?.Amount == 0);
        var edge = new ConnectorCatalog(harness.Client, "edge");
        await edge.PutAsync(new("orphan", "numbers", ConnectHarness.Settings("topic=o", "count=2")));

        var run = await CliRun.OfAsync("doctor", "--json", "-b", harness.Node.Bootstrap, "--timeout", "90");

        var findings = run.Json.Where(each => $"{each.GetProperty("check")}".StartsWith("connector-", StringComparison.Ordinal)).ToArray();
        Assert.Equal(1, run.ExitCode);
        Assert.Equal(
            ["connector-failing broken", "connector-unassigned orphan"],
            findings.Select(each => $"{each.GetProperty("check")} {each.GetProperty("subject")}"));
        Assert.Contains(error.TrimEnd('.'), $"{findings[0].GetProperty("finding")}", StringComparison.Ordinal);
        Assert.Contains("connect status orphan --group edge", $"{findings[1].GetProperty("command")}", StringComparison.Ordinal);

        var user = harness.NewDoctorUser();
        var failing = await user.ExpectAsync("connector-failing", "broken", "connect status");
        Assert.Contains(error.TrimEnd('.'), (await failing.TryAsync()).Output, StringComparison.Ordinal);
        var unassigned = await user.ExpectAsync("connector-unassigned", "orphan", "connect status");
        Assert.Contains("orphan", (await unassigned.TryAsync()).Output, StringComparison.Ordinal);
        await harness.CreateAsync("broken", "numbers", "topic=b", "count=3");
        await using var worker = ConnectWorker.Start(harness.System, harness.Options with { Group = "edge" });

        await user.ExpectQuietAsync();
        await Task.WhenAll(failing.RunAsync(), unassigned.RunAsync());
        Assert.Equal((3, 2), ((await harness.ReadAsync("b", 3)).Count, (await harness.ReadAsync("o", 2)).Count));
    }

    [Fact]
    public async Task Fenced_run_cannot_commit()
    {
        using var meter = new ConnectorMeter();
        await using var harness = await StartAsync();
        await using var old = Log();
        await using var successor = Log();
        await old.TakeOverAsync((_, _) => { }, default);
        await old.CommitAsync([], [], new() { ["at"] = "1" }, 0, default);

        await successor.TakeOverAsync((_, _) => { }, default);

        await Assert.ThrowsAnyAsync<BrokerException>(
            () => old.CommitAsync([], [], new() { ["at"] = "2" }, 0, default));
        Assert.Equal("1", successor.State.Texts["at"]);

        ConnectorTransactions Log() =>
            new(new(harness.Client, harness.Catalog, harness.Options, meter), new("one", "numbers", ConnectHarness.Settings()),
                new(harness.Context("one").Settings, "one", isSink: false), _ => { });
    }

    [Fact]
    public async Task Repeatable_batch_is_redelivered_with_the_same_bounds_and_a_poison_record_becomes_one_dead_letter()
    {
        ConcurrentQueue<string> batches = [];
        var recovered = new TaskCompletionSource();
        await using var harness = await ConnectHarness.StartAsync(options => options.WithKind("calling", _ => new CallingSink(batch =>
        {
            batches.Enqueue(string.Join(' ', batch.Rows().Select(row => row.Record.Offset)));
            if (!recovered.Task.IsCompleted) throw new IOException("the target is away");
        })));
        await harness.ProduceAsync("items", ("a", "{}"));
        var connector = await harness.CreateAsync("sink", "calling", "topics=*");
        Assert.Equal("the target is away", await harness.ErrorAsync(connector));

        await harness.ProduceAsync("items", ("b", "poison"), ("c", "{}"));
        var failures = (await harness.StatusAsync(connector, status => status.Lag?.Amount == 3)).Failures;
        await harness.StatusAsync(connector, status => status.Failures > failures + 1);
        recovered.SetResult();

        await harness.StatusAsync(
            connector, status => status is { State: ConnectorState.Running, Lag.Amount: 0, Records: 2, DeadLetters: 1 });
        Assert.Equal(["0", "2"], batches.Except([""]));
        var deadLetter = Assert.Single(await harness.ReadAsync("sink-dead-letters", 1));
        Assert.Equal(
            ("poison", "items-0@1"),
            (deadLetter.Value, Encoding.UTF8.GetString(deadLetter.Headers.Single(header => header.Key == "dead-letter.origin").Value!)));
        Assert.StartsWith(
            "items-0@1: ", await harness.ErrorAsync(await harness.CreateAsync("strict", "calling", "topics=items", "dead-letters=off")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleted_topic_is_recreated_before_its_records_time_out()
    {
        await using var harness = await ConnectHarness.StartAsync(
            options => options.WithKind("calling", _ => new CallingSink(batch => Assert.Empty(batch.Rows()))));
        await harness.ProduceAsync("items", ("a", "poison"));
        var connector = await harness.CreateAsync("sink", "calling", "topics=items");
        await harness.StatusAsync(connector, status => status.DeadLetters == 1);

        await harness.Client.Admin.DeleteTopicAsync("sink-dead-letters");
        await harness.ProduceAsync("items", ("b", "poison"));

        await harness.StatusAsync(connector, status => status.DeadLetters == 2);
        Assert.Equal("b", Assert.Single(await harness.ReadAsync("sink-dead-letters", 1)).Key);
    }

    [Fact]
    public async Task Lag_of_a_sink_counts_all_records_of_a_recreated_topic()
    {
        await using var harness = await ConnectHarness.StartAsync(options => options.WithKind("calling", _ => new CallingSink(_ => { })));
        await harness.ProduceAsync("items", ("a", "{}"), ("b", "{}"), ("c", "{}"));
        var connector = await harness.CreateAsync("sink", "calling", "topics=items");
        await harness.StatusAsync(connector, status => status.Records == 3);
        connector = await harness.PauseAsync(connector);

        await harness.Client.Admin.DeleteTopicAsync("items");
        await harness.ProduceAsync("items", ("d", "{}"), ("e", "{}"));

        await harness.StatusAsync(connector, status => status.Lag?.Amount == 2);
    }

    [Fact]
    public async Task CLI_manages_the_lifecycle_of_a_connector()
    {
        await using var harness = await StartAsync();
        var file = Path.Combine(harness.Folder, "connectors.hocon");
        await File.WriteAllTextAsync(
            file, """counter { kind = numbers, topic = t, count = 2, pick = [number], rename { number = n }, route = "all-{topic}" }""");

        Assert.Contains("is running", (await RunAsync("create", file)).Ok().Output, StringComparison.Ordinal);
        Assert.Contains("already", (await RunAsync("create", file)).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains("is paused", (await RunAsync("pause", "counter")).Ok().Output, StringComparison.Ordinal);
        Assert.Contains(
            "is left as it was: the setting cuont is unknown",
            (await RunAsync("resume", "counter", "--set", "cuont=3")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains(
            "is left as it was: the setting cuont is unknown",
            (await RunAsync("pause", "counter", "--set", "cuont=3")).FailedWith(1).Error, StringComparison.Ordinal);
        (await RunAsync("resume", "counter", "--set", "count=3")).Ok();
        Assert.Equal("""{"of":"next","position":"3"}""", (await RunAsync("offsets", "counter", "--json")).Ok().Lines.Single());
        (await RunAsync("offsets", "counter", "--reset", "--set", "count=1")).Ok();
        Assert.Equal(
            """{"n":0}{"n":1}{"n":2}{"n":0}""", string.Concat((await harness.ReadAsync("all-t", 4)).Select(record => record.Value)));
        Assert.Contains(
            "is not created", (await RunAsync("lake", "--topics", "t", "--to", "/etc")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains(
            "leads to this cluster itself", (await RunAsync("mirror", "--from", harness.Node.Bootstrap)).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Matches("^counter +numbers +running", Assert.Single((await RunAsync("status")).Ok().Lines[1..]));
        (await RunAsync("delete", "counter")).Ok();
        Assert.DoesNotContain(harness.Node.Topics.Keys, topic => topic.Contains(".positions.", StringComparison.Ordinal));

        Task<CliRun> RunAsync(params string[] words) =>
            CliRun.OfAsync(["connect", .. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);
    }

    private static Task<ConnectHarness> StartAsync() =>
        ConnectHarness.StartAsync(options => options.WithKind("numbers", context => new NumbersSource(context)), DoctorHarness.RoomyNode);

    private sealed class CallingSink(Action<SinkBatch> write) : SinkConnector
    {
        public override SinkBatching Batching => new(IsRepeatable: true);

        public override Task WriteAsync(SinkBatch batch, CancellationToken ct)
        {
            write(batch);
            return Task.CompletedTask;
        }
    }
}

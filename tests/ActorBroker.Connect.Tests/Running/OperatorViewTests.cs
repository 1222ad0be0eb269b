using System.Text;
using ActorBroker.Cli;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Running;

/// <summary>What the tool shows of connectors, and what it says before it changes them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class OperatorViewTests
{
    [Fact]
    public async Task Counts_survive_a_pause_and_other_numbers_of_tasks_but_not_a_reset()
    {
        await using var harness = await ConnectHarness.StartAsync();
        await harness.Client.Admin.CreateTopicAsync(new NewTopic("items", 2));
        await using var producer = harness.Client.CreateProducer<string, string>();
        foreach (var partition in new[] { 0, 1, 1 }) await producer.SendAsync(new("items", null, """{"n":1}""") { Partition = partition });
        var sink = await RemedyDriver.StartSinkAsync(harness, "items", "sql", "to=sqlite:copy.db", "tasks=2");
        await sink.StatusAsync(status => status.Records == 3);

        string[][] changes = [["pause"], ["resume", "--set", "tasks=1"], ["restart", "--set", "tasks=2"]];
        foreach (var change in changes)
        {
            await sink.RunAsync(change[0], change[1..]);
            Assert.Equal(3, (await sink.TryAsync("status", "--json")).Ok().Json[0].GetProperty("records").GetInt64());
        }

        var counted = (await harness.Catalog.ListAsync())["items"];
        var reset = await harness.Catalog.PutAsync(counted with { Lineage = "", Goal = ConnectorGoal.Pause });
        Assert.Equal(0, (await harness.StatusAsync(reset, status => status.State == ConnectorState.Paused)).WithEarlierRuns().Records);
    }

    [Fact]
    public async Task Lag_beyond_what_is_read_is_estimated_without_markers()
    {
        const int Transactions = 5, RecordsOfEach = 300;
        await using var harness = await ConnectHarness.StartAsync();
        var topic = await harness.Client.Admin.EnsureTopicAsync(new NewTopic("items", 1));
        await using var producer = harness.Client.CreateProducer<string, string>(new() { TransactionalId = "till" });
        for (var i = 0; i < Transactions; i++)
        {
            await using var transaction = await producer.BeginTransactionAsync();
            await Task.WhenAll(Enumerable.Range(0, RecordsOfEach).Select(_ => producer.SendAsync(new("items", null, "{}"))));
            await transaction.CommitAsync();
        }

        const int End = Transactions * (RecordsOfEach + 1);
        var pending = new PendingRecords(harness.Client, TimeProvider.System);
        await Eventually.GetAsync(() => CountAsync(0, End), count => Math.Abs(count - (Transactions * RecordsOfEach)) <= 1);
        await Eventually.GetAsync(() => CountAsync(End - 3, End), count => count == 2);
        await Eventually.GetAsync(() => CountAsync(End - 1, End), count => count == 0);

        // Records that cannot be read fail no measurement.
        await harness.Client.Admin.DeleteRecordsAsync(new("items", 0), new Log.Offset(100));
        for (var i = 0; i < 3; i++) Assert.InRange(await CountAsync(10, 20), 1, 10);

        Task<long> CountAsync(long start, long end) => pending.CountAsync([new(topic.Id, new("items", 0), start, end)], default, default);
    }

    [Fact]
    public async Task Status_and_lineage_show_an_alarm_and_a_source_without_a_topic()
    {
        await using var harness = await ConnectHarness.StartAsync();
        await harness.StatusAsync(
            await harness.CreateAsync("absent", "files", "from=absent.csv", "topic=absent"),
            status => status is { State: ConnectorState.Running, Lag.Alarm: not null });

        Assert.Matches("absent +files +running with alarm", await OutputAsync("connect", "status"));
        Assert.Matches(@"(?s)connector absent \(files\) +Running with alarm.*there is no text file", await OutputAsync("lineage"));
        Assert.Contains("(files), Running with alarm", await OutputAsync("lineage", "--format", "mermaid"), StringComparison.Ordinal);

        async Task<string> OutputAsync(params string[] words) =>
            (await CliRun.OfAsync([.. words, "-b", harness.Node.Bootstrap])).Ok().Output;
    }

    [Theory]
    [InlineData("offsets items --reset", "delivers up to 2 records again")]
    [InlineData("delete items", "would read up to 2 records again")]
    public async Task Terminal_is_told_what_a_change_repeats_and_must_confirm_it(string command, string effect)
    {
        await using var harness = await ConnectHarness.StartAsync();
        await harness.ProduceAsync("items", (null, """{"n":1}"""), (null, """{"n":2}"""));
        var sink = await harness.CreateAsync("items", "sql", "topics=items", "to=sqlite:copy.db");
        await harness.StatusAsync(sink, status => status.Records == 2);

        var declined = await TypeAsync("no");
        Assert.Equal(1, declined.ExitCode);
        Assert.Contains(effect, declined.Error, StringComparison.Ordinal);
        Assert.Equal(sink.Revision, (await harness.Catalog.ListAsync())["items"].Revision);

        (await TypeAsync("yes")).Ok();
        Assert.NotEqual(sink.Lineage, (await harness.Catalog.ListAsync()).GetValueOrDefault("items")?.Lineage);

        async Task<CliRun> TypeAsync(string typed)
        {
            using var io = new CliIo(
                new MemoryStream(Encoding.UTF8.GetBytes($"{typed}\n")), Stream.Null, new StringWriter(), IsInteractive: true,
                TimeProvider.System, IsInputTerminal: true);
            string[] words = ["connect", .. command.Split(' '), "-b", harness.Node.Bootstrap, "--timeout", "90"];
            return new(await CommandLine.RunAsync(words, io, CancellationToken.None), [], $"{io.Error}");
        }
    }

    [Fact]
    public async Task Change_that_another_one_overwrites_is_reported_and_not_rolled_back()
    {
        await using var harness = await ConnectHarness.StartAsync();
        await harness.StopWorkerAsync();
        var first = await harness.CreateAsync("items", "files", "from=a.csv", "topic=items");

        var waiting = new RemedyDriver(harness, "items").TryAsync("restart", "--set", "from=mine.csv");
        await Eventually.GetAsync(() => harness.Catalog.ListAsync(), all => all["items"].Revision != first.Revision);
        var theirs = await harness.CreateAsync("items", "files", "from=theirs.csv", "topic=items");

        Assert.Contains("was changed by another client", (await waiting).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Equal(theirs.Revision, (await harness.Catalog.ListAsync())["items"].Revision);
    }
}

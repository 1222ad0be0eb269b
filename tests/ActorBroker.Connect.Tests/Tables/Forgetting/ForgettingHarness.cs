using System.Text;
using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

/// <summary>A node with one indexed topic, its table, and a worker whose time a test can skip.</summary>
internal sealed class ForgettingHarness : IAsyncDisposable
{
    public const string Topic = "people";

    public MemoryObjectStore Store { get; } = new();

    public ShiftedClock Clock { get; } = new();

    public ConnectHarness Harness { get; private set; } = null!;

    public string Connector { get; private set; } = "";

    /// <summary>How old the records are that <see cref="WriteAsync"/> writes.</summary>
    public TimeSpan Age { get; set; }

    /// <param name="settings">Of the topic.</param>
    public static async Task<ForgettingHarness> StartAsync(params string[] settings)
    {
        var it = new ForgettingHarness();
        it.Harness = await ConnectHarness.StartAsync(
            options => TableConnector.AddTo(options with { Clock = it.Clock }, new(it.Store)),
            new() { Set = ["broker.cluster.trash-retention=1h"] });
        var topic = await it.Harness.Client.Admin.EnsureTopicAsync(
            new NewTopic(Topic, 1, Configs: ConnectHarness.Settings(["table.enable=true", "key.index=true", .. settings])));
        it.Connector = TableNames.ConnectorOf(Topic, topic.Id);
        await TableConnector.EnsureAsync(it.Harness.Catalog, [(topic.Name, topic.Id)], default);
        return it;
    }

    /// <summary>Writes a record for each person, whose key is the name and whose value has NAME@mail, and waits for the table.</summary>
    /// <param name="people">A name with a minus before it is a tombstone.</param>
    public async Task WriteAsync(params string[] people)
    {
        await using var producer = Harness.Client.CreateProducer<string, string>();
        var sent = await Task.WhenAll(people.Select(name => producer.SendAsync(name is ['-', .. var deleted]
            ? new(Topic, deleted, null)
            : new(Topic, name, $$"""{"mail":"{{name}}@mail"}""") { Timestamp = Clock.GetUtcNow() - Age })));
        await Harness.AwaitEntryAsync(Topic, "offsets", $"{sent[^1].Offset.Value + 1}");
    }

    public Task<KeyErasure> EraseAsync(string name, string topic = Topic) =>
        Harness.Client.Admin.Keys(topic).EraseAsync(Encoding.UTF8.GetBytes(name));

    public async Task EraseAndWaitAsync(string name, string topic = Topic)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        await (await EraseAsync(name, topic)).WaitAsync(ct: limit.Token);
    }

    public async Task<TableDriver> TableAsync() =>
        new(Store) { Url = (await Harness.Catalog.ReadPositionsAsync(await DescriptionAsync()))["metadata"] };

    public async Task<string[]> KeysAsync() => await (await TableAsync()).RowsAsync("_key");

    public Task<ConnectorDescription> DescriptionAsync() => Harness.TableOfAsync(Topic);

    public Task<List<string>> FindAsync(string text) => StoredText.FindAsync(Store, text);

    public Task<CliRun> RunAsync(string command) => CliRun.OfAsync([.. command.Split(' '), "--bootstrap", Harness.Node.Bootstrap]);

    public async ValueTask DisposeAsync()
    {
        await Harness.DisposeAsync();
        Store.Dispose();
    }
}

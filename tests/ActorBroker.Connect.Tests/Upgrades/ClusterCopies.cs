namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>A mirror and a link, which copy a topic each from another cluster.</summary>
internal sealed class ClusterCopies(UpgradedNode node, ConnectHarness source) : Scenario, IAsyncDisposable
{
    private const string Mirrored = "mirrored", Linked = "linked";
    private readonly List<string> _values = [];

    public static async Task<ClusterCopies> StartAsync(UpgradedNode node)
    {
        var source = await ConnectHarness.StartAsync();
        await source.StopWorkerAsync();
        return new(node, source);
    }

    public override async Task CreateAsync()
    {
        await ProduceAsync([.. Items.Initial]);
        await node.CreateAsync(["mirror", "mirror", $"from={source.Node.Bootstrap}", $"topics={Mirrored}"]);

        // A link that copies schemas would make the registry read-only for the other connectors.
        await node.RunToolAsync("migrate", "start", "--from", source.Node.Bootstrap, "--topics", Linked, "--set", "schemas=off");
        await CheckAsync();
    }

    public override Task ChangeAsync(Round round) => ProduceAsync(round.Updated, round.Inserted);

    public override async Task CheckAsync()
    {
        foreach (var topic in (string[])[Mirrored, Linked])
        {
            Assert.Equal(_values, (await node.Harness.ReadAsync(topic, _values.Count)).Select(record => record.Value));
        }
    }

    public ValueTask DisposeAsync() => source.DisposeAsync();

    private async Task ProduceAsync(params Item[] rows)
    {
        _values.AddRange(rows.Select(row => $"{row}"));
        foreach (var topic in (string[])[Mirrored, Linked])
        {
            await source.ProduceAsync(topic, [.. rows.Select(row => ((string?)$"{row.Id}", (string?)$"{row}"))]);
        }
    }
}

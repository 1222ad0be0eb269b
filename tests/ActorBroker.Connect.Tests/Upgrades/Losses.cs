namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>Before each switch, a source and a sink raise a known loss, which the other release must show, and end on request. The source
/// publishes a null for a date that fits no schema, and the sink's table refuses that null.</summary>
internal sealed class Losses(UpgradedNode node, TestDatabase shop, TestDatabase copy) : Scenario
{
    private const string Source = "lossy", Sink = "lossy-copy", Topic = $"{Source}.public.days";
    private readonly List<ChangeEvent> _events = [new("r", 1)];

    public override string[] ConnectorsWithAlarms => [Source, Sink];

    public override async Task CreateAsync()
    {
        await shop.RunAsync("CREATE TABLE days (id int PRIMARY KEY, day date); INSERT INTO days VALUES (1, '2026-01-01')");
        await copy.RunAsync("CREATE TABLE days (id int PRIMARY KEY, day date NOT NULL)");
        await node.CreateAsync(
            [Source, "postgres", $"from={shop.Address}", "tables=days", "encoding=avro"],
            [Sink, "sql", $"topics={Topic}", $"to={copy.Address}", "route=days"]);
        await CheckAsync();
    }

    public override async Task CheckAsync()
    {
        await node.AwaitEventsAsync(Topic, _events);
        foreach (var name in ConnectorsWithAlarms)
        {
            await node.AwaitNoAlarmAsync(name);
            Assert.Equal(_events.Count - 1, (await node.RecordsAsync($"{name}-dead-letters")).Count());
        }
    }

    public override async Task BeforeSwitchAsync()
    {
        _events.Add(new("c", _events.Count + 1));
        await shop.RunAsync($"INSERT INTO days VALUES ({_events[^1].Id}, '10000-01-01')");
        await AwaitLossesAsync();
    }

    public override async Task AfterSwitchAsync()
    {
        await AwaitLossesAsync();
        foreach (var name in ConnectorsWithAlarms) await node.RunToolAsync("connect", "accept", name);
    }

    private async Task AwaitLossesAsync()
    {
        foreach (var name in ConnectorsWithAlarms) await node.AwaitAlarmAsync(name, "became a dead letter", $"connect accept {name}");
    }
}

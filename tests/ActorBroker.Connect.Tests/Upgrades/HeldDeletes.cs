using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>Before each switch, a scan holds the mass deletes of two tables, and one of them is accepted while the connector is paused. The
/// other release must publish that one, and keep holding the other.</summary>
internal sealed class HeldDeletes(UpgradedNode node, TestDatabase shop) : Scenario
{
    private const string Name = "purge", Held = "held", Accepted = "accepted";
    private const int BatchRows = 20;
    private readonly Dictionary<string, List<ChangeEvent>> _events = new() { [Held] = [], [Accepted] = [] };
    private int[] _batch = [];
    private int _lastId;

    public override string[] ConnectorsWithAlarms => [Name];

    public override async Task CreateAsync()
    {
        await shop.RunAsync($"CREATE TABLE {Held} (id int PRIMARY KEY); CREATE TABLE {Accepted} (id int PRIMARY KEY)");
        await InsertAsync(count: 1, "r");
        await node.CreateAsync([Name, "scan", $"from={shop.Address}", $"tables={Held},{Accepted}", "interval=500ms"]);
        await CheckAsync();
    }

    public override async Task CheckAsync()
    {
        await AwaitEventsAsync();
        await node.AwaitNoAlarmAsync(Name);
    }

    /// <summary>The same tables serve every switch, so an acceptance that outlasted its deletes would let the next ones through.</summary>
    public override async Task BeforeSwitchAsync()
    {
        _batch = await InsertAsync(BatchRows, "c");
        await AwaitEventsAsync();
        foreach (var table in _events.Keys) await shop.RunAsync($"DELETE FROM {table} WHERE id >= {_batch[0]}");
        await node.AwaitAlarmAsync(Name, AlarmOf(Held), AlarmOf(Accepted));
        await node.RunToolAsync("connect", "pause", Name);
        await node.RunToolAsync("connect", "accept", Name, Accepted);
        await AwaitEventsAsync();
    }

    public override async Task AfterSwitchAsync()
    {
        await node.StatusAsync(Name, status => status.State == ConnectorState.Paused);
        await node.RunToolAsync("connect", "resume", Name);
        ExpectDeletes(Accepted);

        // The second row is found by a later scan than the first, so a whole scan has ended by then.
        for (var row = 0; row < 2; row++)
        {
            await InsertAsync(count: 1, "c");
            await AwaitEventsAsync();
        }

        await node.AwaitAlarmAsync(Name, AlarmOf(Held));
        await node.RunToolAsync("connect", "accept", Name, Held);
        ExpectDeletes(Held);
    }

    private static string AlarmOf(string table) => $"{table} lacks {BatchRows} of its";

    private void ExpectDeletes(string table) => _events[table].AddRange(_batch.Select(id => new ChangeEvent("d", id)));

    /// <returns>The IDs of the rows, which both tables get.</returns>
    private async Task<int[]> InsertAsync(int count, string op)
    {
        int[] ids = [.. Enumerable.Range(_lastId + 1, count)];
        _lastId += count;
        foreach (var (table, events) in _events)
        {
            await shop.RunAsync($"INSERT INTO {table} SELECT generate_series({ids[0]}, {ids[^1]})");
            events.AddRange(ids.Select(id => new ChangeEvent(op, id)));
        }

        return ids;
    }

    private async Task AwaitEventsAsync()
    {
        foreach (var (table, events) in _events) await node.AwaitEventsAsync($"{Name}.{table}", events);
    }
}

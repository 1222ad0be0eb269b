namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>While the node is down, a masked column of one more table is renamed. Only what the other release has stored tells the sources
/// that the column's values are hidden.</summary>
internal sealed class RenamedMaskedColumns(UpgradedNode node, TestDatabase shop) : Scenario
{
    private const string Postgres = "hidden-postgres", Scan = "hidden-scan", Unchanged = "users_0";
    private static readonly string[] Tables = [Unchanged, "users_1", "users_2", "users_3"];
    private int _renames;

    public override string[] ConnectorsWithAlarms => [Postgres, Scan];

    public override async Task CreateAsync()
    {
        foreach (var table in Tables)
        {
            await shop.RunAsync($"CREATE TABLE {table} (id int PRIMARY KEY, email text); INSERT INTO {table} VALUES (0, 'secret')");
        }

        string[] settings = [$"from={shop.Address}", "tables=public.users_*", "mask=email"];
        await node.CreateAsync([Postgres, "postgres", .. settings], [Scan, "scan", .. settings, "interval=1s"]);
        await CheckAsync();
    }

    public override Task WhileDownAsync()
    {
        var table = Tables[++_renames];
        return shop.RunAsync($"""
            ALTER TABLE {table} RENAME email TO mail;
            INSERT INTO {table} VALUES (1, 'secret');
            INSERT INTO {Unchanged} VALUES ({_renames}, 'secret')
            """);
    }

    public override async Task CheckAsync()
    {
        foreach (var name in ConnectorsWithAlarms)
        {
            await (_renames == 0 ? node.AwaitNoAlarmAsync(name) : node.AwaitAlarmAsync(name, Tables[1..(_renames + 1)]));
            foreach (var table in Tables)
            {
                var (topic, inserts) = ($"{name}.public.{table}", table == Unchanged ? _renames : 0);
                await node.AwaitEventsAsync(topic, [new("r", 0), .. Enumerable.Range(1, inserts).Select(id => new ChangeEvent("c", id))]);
                Assert.DoesNotContain(await node.RecordsAsync(topic), value => value.Contains("secret", StringComparison.Ordinal));
            }
        }
    }
}

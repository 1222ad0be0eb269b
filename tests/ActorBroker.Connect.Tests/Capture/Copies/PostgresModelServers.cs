namespace ActorBroker.Connect.Tests.Capture.Copies;

internal sealed class PostgresModelServers : ModelServers
{
    public const string Database = "db1";
    private PostgresServer _primary = new();
    private PostgresServer? _replica;

    public override string Kind => "postgres";

    public override IEnumerable<Func<SeedGroup, Task>> Faults => [.. base.Faults, NarrowPublicationsAsync];

    public override PostgresServer Source => _primary;

    public override PostgresServer Target { get; } = new();

    public override async Task StartAsync()
    {
        await Source.CreateAsync("CREATE EXTENSION citext");
        await BackUpAsync(Source, Target.DataFolder);
        await Target.StartAsync();
    }

    public override ICopiedTables TablesOf(ModelSeed seed, int number) => new PostgresCopiedTables(this, seed, number);

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in new[] { Source, Target, _replica }.OfType<PostgresServer>()) await server.DisposeAsync();
    }

    /// <summary>The backup's slots stand for synchronized ones. A standby from pg_basebackup has none.</summary>
    protected override async Task AddReplicaAsync(SeedGroup group, bool lags)
    {
        _replica = new();
        await BackUpAsync(Source, _replica.DataFolder);
        if (group.Random.Next(3) == 0)
        {
            group.Note("the replica has no slots", mayLose: true);
            foreach (var slot in Directory.GetDirectories($"{_replica.DataFolder}/pg_replslot")) Directory.Delete(slot, recursive: true);
        }

        await File.WriteAllTextAsync($"{_replica.DataFolder}/standby.signal", "");
        await _replica.StartAsync();
        if (!lags) await SetAsync(_replica, $"primary_conninfo = 'host=127.0.0.1 port={Source.Port} user=postgres'");
    }

    /// <summary>A clean shutdown sends all WAL to the connected standbys, including the connectors' last heartbeats.</summary>
    protected override async Task PromoteAsync(bool lags)
    {
        var replica = _replica!.Of(Database);
        if (!lags)
        {
            await replica.AwaitResultAsync("streaming", "SELECT status FROM pg_stat_wal_receiver");
            await Source.ShutDownAsync();
        }

        await Source.DisposeAsync();
        Assert.Equal("t", await replica.RunAsync("SELECT pg_promote()"));
        (_primary, _replica) = (_replica, null);
    }

    protected override async Task ExpireLogAsync()
    {
        await SetAsync(Source, "max_slot_wal_keep_size = 0");
        await AdvanceLogAsync();
        await SetAsync(Source, "max_slot_wal_keep_size = -1");
    }

    protected override Task AdvanceLogAsync() => Source.Of(Database).RunAsync("SELECT pg_switch_wal(); CHECKPOINT");

    protected override async Task ChangeDefaultsAsync(SeedGroup group)
    {
        string[] all =
        [
            "bytea_output = escape", "DateStyle = 'SQL, DMY'", "TimeZone = 'Asia/Kolkata'", "extra_float_digits = -3",
            "standard_conforming_strings = off", "default_transaction_isolation = 'repeatable read'",
        ];
        foreach (var server in new[] { Source, Target })
        {
            foreach (var setting in all.Where(_ => group.Random.Next(2) == 0))
            {
                group.Note($"{(server == Source ? "source" : "target")}: {setting}");
                await SetAsync(server, setting);
            }
        }
    }

    private static async Task SetAsync(PostgresServer server, string setting)
    {
        await server.Of(Database).RunAsync($"ALTER SYSTEM SET {setting}");
        await server.Of(Database).RunAsync("SELECT pg_reload_conf()");
    }

    private async Task NarrowPublicationsAsync(SeedGroup group)
    {
        await PublishAsync(group.Random.Pick("insert", "update, delete, truncate"));
        await group.WriteAsync();
        await group.AwaitComplaintAsync("the publication");
        await group.DisturbAsync(() => PublishAsync("insert, update, delete, truncate"));

        async Task PublishAsync(string changes)
        {
            group.Note($"publish {changes}", mayLose: true);
            foreach (var name in group.Names)
            {
                await Source.Of(Database).RunAsync($"ALTER PUBLICATION actorbroker_{name} SET (publish = '{changes}')");
            }
        }
    }
}

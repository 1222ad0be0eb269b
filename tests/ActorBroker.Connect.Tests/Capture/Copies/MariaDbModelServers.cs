namespace ActorBroker.Connect.Tests.Capture.Copies;

internal sealed class MariaDbModelServers : ModelServers
{
    private const string LogsUpdates = "--log-slave-updates";
    private MySqlServer? _replica;
    private bool _readsReplica;

    public override string Kind => "mysql";

    public override IEnumerable<Func<SeedGroup, Task>> Faults => [.. base.Faults, ReadReplicaAsync, DegradeBinlogAsync];

    /// <summary>The server that the application writes.</summary>
    public MySqlServer Primary { get; private set; } = new(MySqlServers.MariaDb);

    public override MySqlServer Source => _readsReplica ? _replica! : Primary;

    public override MySqlServer Target { get; } = new(MySqlServers.MariaDb);

    public override async Task StartAsync()
    {
        await Primary.CreateAsync();
        await BackUpAsync(Primary, Target.DataFolder);
        await Target.StartAsync();
    }

    public override ICopiedTables TablesOf(ModelSeed seed, int number) => new MariaDbCopiedTables(this, seed, number);

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in new[] { Primary, Target, _replica }.OfType<MySqlServer>()) await server.DisposeAsync();
    }

    protected override async Task AddReplicaAsync(SeedGroup group, bool lags)
    {
        _replica = new(MySqlServers.MariaDb) { Id = Primary.Id + 1 };
        await BackUpAsync(Primary, _replica.DataFolder);
        await _replica.RestartAsync(LogsUpdates);
        await _replica.Of("").RunAsync($"""
            SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos;
            CHANGE MASTER TO master_host = '127.0.0.1', master_port = {Primary.Port}, master_user = 'root', master_use_gtid = slave_pos
            """);
        if (!lags) await _replica.Of("").RunAsync("START SLAVE");
    }

    protected override async Task PromoteAsync(bool lags)
    {
        if (!lags) await AwaitReplicaAsync();
        await _replica!.Of("").RunAsync("STOP SLAVE; RESET SLAVE ALL");
        await Primary.DisposeAsync();
        (Primary, _replica, _readsReplica) = (_replica, null, false);
    }

    /// <summary>The server keeps a file while a reader or its own crash recovery needs it.</summary>
    protected override async Task ExpireLogAsync()
    {
        var last = (await Source.Of("").RunAsync("FLUSH BINARY LOGS; SHOW MASTER STATUS")).Split('|')[0];
        await Eventually.GetAsync(
            () => Source.Of("").RunAsync($"FLUSH NO_WRITE_TO_BINLOG ENGINE LOGS; PURGE BINARY LOGS TO '{last}'; SHOW BINARY LOGS"),
            files => files.StartsWith(last, StringComparison.Ordinal), ConnectHarness.TimeLimit);
    }

    protected override Task AdvanceLogAsync() => ExpireLogAsync();

    protected override async Task ChangeDefaultsAsync(SeedGroup group)
    {
        foreach (var server in new[] { Source, Target })
        {
            var mode = group.Random.Pick("", "ANSI", "NO_BACKSLASH_ESCAPES", "EMPTY_STRING_IS_NULL", "TRADITIONAL");
            var other = group.Random.Pick("binlog_checksum = NONE", "log_bin_compress = ON", "tx_isolation = 'READ-UNCOMMITTED'");
            var sql = $"SET GLOBAL time_zone = '{group.Random.Pick("+05:30", "-08:00")}', GLOBAL sql_mode = '{mode}', GLOBAL {other}";
            group.Note($"{(server == Source ? "source" : "target")}: {sql}");
            await server.Of("").RunAsync(sql);
        }
    }

    private async Task AwaitReplicaAsync()
    {
        var position = await Primary.Of("").RunAsync("SELECT @@gtid_binlog_pos");
        var result = await _replica!.Of("").RunAsync($"SELECT MASTER_GTID_WAIT('{position}', 60)");
        if (result != "0") Assert.Fail($"the replica lacks {position}: {await _replica.Of("").RunAsync("SHOW SLAVE STATUS")}");
    }

    /// <summary>The sources read a replica, which for a while does not log what it applies.</summary>
    private async Task ReadReplicaAsync(SeedGroup group)
    {
        group.Note("read from a new replica");
        await AddReplicaAsync(group, lags: false);
        _readsReplica = true;
        await group.RedirectAsync();
        await group.WriteThroughAsync();
        await group.DisturbAsync(async () =>
        {
            foreach (var value in new[] { "OFF", "ON" })
            {
                await AwaitReplicaAsync();
                group.Note($"restart the replica with {LogsUpdates}={value}", mayLose: true);
                await Source.ShutDownAsync();
                await Source.RestartAsync($"{LogsUpdates}={value}");
                await group.WriteAsync();
                await group.LingerAsync();
            }

            group.Note("promote the replica");
            await PromoteAsync(lags: false);
        });
    }

    /// <summary>For a while, the binlog lacks changes or parts of them.</summary>
    private Task DegradeBinlogAsync(SeedGroup group) => group.Random.Next(5) switch
    {
        0 => RestartWithAsync(group, "binlog_ignore_db", [.. group.Names.Select(name => $"--binlog-ignore-db={name}")]),
        1 => RestartWithAsync(group, "log_bin", "--skip-log-bin"),
        2 => SetAsync(group, "binlog_format", "MIXED", "ROW"),
        3 => SetAsync(group, "binlog_row_image", group.Random.Pick("MINIMAL", "NOBLOB"), "FULL"),
        _ => SetAsync(group, "binlog_row_metadata", "MINIMAL", "FULL"),
    };

    private Task SetAsync(SeedGroup group, string variable, params string[] values) => group.DisturbAsync(async () =>
    {
        foreach (var sql in values.Select(value => $"SET GLOBAL {variable} = '{value}'"))
        {
            group.Note(sql, mayLose: true);
            await Source.Of("").RunAsync(sql);
            await group.WriteAsync();
            await group.LingerAsync();
        }
    });

    private async Task RestartWithAsync(SeedGroup group, string complaint, params string[] options)
    {
        group.Note($"restart the source with {string.Join(' ', options)}", mayLose: true);
        await Source.ShutDownAsync();
        await Source.RestartAsync(options);
        await group.WriteAsync();
        await group.AwaitComplaintAsync(complaint);
        await group.DisturbAsync(async () =>
        {
            group.Note("restart the source without that");
            await Source.ShutDownAsync();
            await Source.RestartAsync();
        });
    }
}

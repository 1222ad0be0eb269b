using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Capture;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Losses whose cause has gone away: restores, and times in which the server did not log its changes.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlHistoryTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private static readonly string[] Logging = ["--server-id=2", "--log-slave-updates"];
    private readonly SharedHarness _shared = shared;

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, true)]
    [InlineData(MySqlServers.MariaDb, false)]
    [InlineData(MySqlServers.MySql, false)]
    public async Task A_restore_stops_the_connector_although_the_server_reuses_the_GTIDs_and_purges_the_file(string kind, bool isWatching)
    {
        await using var capture = await CreateAsync(kind, Items);
        var (server, backup) = (capture.Server, $"{capture.Server.DataFolder}-{capture.Name}");
        await server.KillAsync();
        Assert.Equal(0, (await ChildProcess.RunAsync("cp", ["-a", server.DataFolder, backup], ConnectHarness.TimeLimit)).ExitCode);
        await server.StartAsync();
        await capture.StartAsync();
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b'); INSERT INTO items VALUES (3, 'c')");
        await capture.ChangesAsync("items", 3);
        if (!isWatching) await capture.DisconnectAsync();

        await server.KillAsync();
        Directory.Delete(server.DataFolder, recursive: true);
        Directory.Move(backup, server.DataFolder);
        await server.StartAsync();
        if (isWatching) await capture.ExpectErrorAsync("restored");
        await capture.PurgeAsync();
        await capture.RunAsync("INSERT INTO items VALUES (11, ''); INSERT INTO items VALUES (12, ''); INSERT INTO items VALUES (13, '')");
        await capture.ReconnectAsync();

        await capture.ExpectErrorAsync("restored");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}", "c{id:3,body:c}");
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(4);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task A_time_without_a_binlog_is_remembered_by_a_paused_connector(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.PauseAsync();
        try
        {
            await capture.Server.RestartAsync("--skip-log-bin");
            await capture.RunAsync("DELETE FROM items");
            await capture.ExpectAlarmAsync("writes no binlog");
        }
        finally
        {
            await capture.Server.RestartAsync();
        }

        await capture.PutAsync();
        await capture.ExpectErrorAsync("writes no binlog");
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(0);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql)]
    public async Task Transactions_without_GTIDs_are_not_skipped(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.VerifyAsync(1);
        await capture.DisconnectAsync();

        await capture.RunAsync("""
            SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = OFF_PERMISSIVE; DELETE FROM items;
            SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = ON
            """);
        await capture.ReconnectAsync();

        await capture.ExpectErrorAsync("without GTIDs");
        await capture.ResetAsync();
        await capture.RunAsync("SET GLOBAL gtid_mode = ON_PERMISSIVE");
        var remedy = "SET PERSIST enforce_gtid_consistency = ON; SET PERSIST gtid_mode = ON";
        await capture.ExpectErrorAsync(remedy);
        await capture.RunAsync(remedy);
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(0);
    }

    [SkippableFact]
    public async Task What_a_replica_applied_without_logging_it_is_a_loss()
    {
        await using MySqlServer first = new(MySqlServers.MariaDb), second = new(MySqlServers.MariaDb);
        var primary = await first.CreateAsync(Items);
        await using var capture = await ReplicateAsync(first, primary, second);
        await capture.StartAsync();

        // Neither a skipped number nor a restart is a loss by itself.
        await ApplyAsync("SET gtid_seq_no = 100; INSERT INTO items VALUES (2, 'b')");
        await capture.ExpectHealthyAsync(2);
        await second.RestartAsync(Logging);
        await ApplyAsync("UPDATE items SET body = 'c'");
        await capture.StartAsync();
        await capture.ExpectHealthyAsync(2);

        await second.RestartAsync("--server-id=2");
        await ApplyAsync("INSERT INTO items VALUES (3, 'c')");
        await capture.ExpectErrorAsync("add log_slave_updates");
        await second.RestartAsync(Logging);
        await capture.PutAsync();
        await capture.ExpectErrorAsync("--reset");
        await capture.ResetAsync();
        await ApplyAsync("INSERT INTO items VALUES (4, 'd')");
        await capture.ExpectHealthyAsync(4);

        foreach (var later in (string[])["DO 0", "UPDATE items SET body = 'later'"])
        {
            await capture.DisconnectAsync();
            await second.RestartAsync("--server-id=2");
            await ApplyAsync("UPDATE items SET id = id + 10");
            await second.RestartAsync(Logging);
            await ApplyAsync(later);
            await capture.ReconnectAsync();
            await capture.RepairAsync("log_slave_updates", 4);
            await ApplyAsync("UPDATE items SET body = id");
            await capture.ExpectHealthyAsync(4);
        }

        await second.RestartAsync("--server-id=2", "--skip-slave-start");
        await capture.StartAsync();
        await capture.DisconnectAsync();
        await capture.RunAsync("START SLAVE");
        await ApplyAsync("DELETE FROM items");
        await capture.RunAsync("STOP SLAVE");
        await capture.ReconnectAsync();
        await capture.RepairAsync("log_slave_updates", 0);

        async Task ApplyAsync(string sql) =>
            await capture.Database.AwaitResultAsync(await primary.RunAsync($"{sql}; SELECT @@gtid_binlog_pos"), "SELECT @@gtid_slave_pos");
    }

    [SkippableFact]
    public async Task A_hidden_column_that_a_replica_renamed_without_logging_it_is_not_published()
    {
        await using MySqlServer first = new(MySqlServers.MariaDb), second = new(MySqlServers.MariaDb);
        var primary = await first.CreateAsync(Items);
        await using var capture = await ReplicateAsync(first, primary, second);
        await ApplyAsync($"{HiddenColumnScenarios.TwoTables} DROP TABLE items");
        await capture.StartAsync("mask=pin");
        foreach (var table in (string[])["cards", "keycards"]) await capture.AwaitStampAsync(table);

        await capture.DisconnectAsync();
        await ApplyAsync("UPDATE cards SET id = 2");
        await second.RestartAsync("--server-id=2");
        await ApplyAsync($"ALTER TABLE cards {HiddenColumnScenarios.SwapInPlace}");
        await second.RestartAsync(Logging);
        await ApplyAsync("UPDATE cards SET id = 5; UPDATE keycards SET code = 'b'");
        await capture.ReconnectAsync();

        await capture.ChangesAsync("keycards", 2);
        Assert.DoesNotContain("secret", string.Concat(await capture.ChangesAsync("cards", 1)), StringComparison.Ordinal);
        await capture.StartAsync("mask=pin,note", HiddenColumnScenarios.ConfirmationIn(await capture.User.ExpectAsync("not captured")));
        await capture.RepairAsync("log_slave_updates", 2);

        async Task ApplyAsync(string sql) =>
            await capture.Database.AwaitResultAsync(await primary.RunAsync($"{sql}; SELECT @@gtid_binlog_pos"), "SELECT @@gtid_slave_pos");
    }

    [SkippableFact]
    public async Task What_a_MySQL_replica_applied_without_logging_it_stops_the_connector()
    {
        await using MySqlServer first = new(MySqlServers.MySql), second = new(MySqlServers.MySql);
        var (primary, replica) = (await first.CreateAsync(Items), await second.CreateAsync(Items));
        await replica.RunAsync($"""
            SET GLOBAL gtid_purged = '+{await primary.RunAsync("SELECT @@gtid_executed")}';
            CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = {first.Port}, SOURCE_USER = 'root',
                SOURCE_AUTO_POSITION = 1
            """);
        await using var capture = new MySqlHarness(_shared.Harness, second, replica) { Name = $"replica{second.Port}" };
        await capture.StartAsync();

        await second.RestartAsync("--server-id=2", "--log-replica-updates=OFF");
        await primary.RunAsync("DELETE FROM items");

        await capture.ExpectErrorAsync("log_replica_updates");
        await second.RestartAsync(Logging);
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(0);
    }

    [SkippableFact]
    public async Task A_replica_that_lags_is_awaited_and_one_that_was_promoted_too_early_is_refused()
    {
        await using MySqlServer first = new(MySqlServers.MariaDb), second = new(MySqlServers.MariaDb);
        var primary = await first.CreateAsync(Items);
        await using var capture = await ReplicateAsync(first, primary, second);

        await FailOverAsync(2);
        await capture.RunAsync("START SLAVE");
        await primary.RunAsync("INSERT INTO items VALUES (3, '')");
        await capture.ChangesAsync("items", 3);
        await capture.ExpectHealthyAsync(3);

        await FailOverAsync(4);
        await capture.RunAsync("UPDATE items SET body = 'promoted'");
        await capture.PurgeAsync();
        await capture.ReconnectAsync();
        await capture.ExpectErrorAsync("lacks transactions");
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(3);

        async Task FailOverAsync(int row)
        {
            await capture.RunAsync("STOP SLAVE");
            await capture.StartAsync($"from={primary.Address}");
            await primary.RunAsync($"INSERT INTO items VALUES ({row}, '')");
            await capture.ChangesAsync("items", row);
            await capture.ReconnectAsync();
            await capture.ExpectErrorAsync("lacks transactions");
        }
    }

    [SkippableFact]
    public async Task A_gap_on_a_filtered_replica_is_a_loss_only_after_a_run_that_no_worker_saw()
    {
        const string Filter = "--replicate-wild-ignore-table=%.other", Filtered = "CREATE TABLE other (n int); DROP TABLE other";
        await using MySqlServer first = new(MySqlServers.MariaDb), second = new(MySqlServers.MariaDb);
        var primary = await first.CreateAsync(Items);
        await using var capture = await ReplicateAsync(first, primary, second);
        await capture.StartAsync();
        await capture.DisconnectAsync();
        await RunWithAsync(Logging, $"{Filtered}; INSERT INTO items VALUES (2, 'b')");
        await capture.ReconnectAsync();
        await capture.ExpectHealthyAsync(2);

        await capture.DisconnectAsync();
        await RunWithAsync(["--server-id=2"], "DELETE FROM items");
        await RunWithAsync(Logging, "INSERT INTO items VALUES (3, 'c')");
        await capture.ReconnectAsync();

        await capture.RepairAsync("log_slave_updates", 1);

        async Task RunWithAsync(string[] options, string sql)
        {
            await second.ShutDownAsync();
            await second.RestartAsync([.. options, Filter]);
            await capture.Database.AwaitResultAsync(await primary.RunAsync($"{sql}; SELECT @@gtid_binlog_pos"), "SELECT @@gtid_slave_pos");
        }
    }

    [SkippableFact]
    public async Task A_load_balancer_is_refused_until_the_address_names_one_server()
    {
        await using MySqlServer first = new(MySqlServers.MariaDb), second = new(MySqlServers.MariaDb);
        var primary = await first.CreateAsync(Items);
        await using var capture = await ReplicateAsync(first, primary, second);
        await using var balancer = new LoadBalancer(first.Port, second.Port);
        await capture.StartAsync($"from={primary.Address}");

        await capture.PutAsync($"from={primary.Address};Port={balancer.Port}");
        await primary.RunAsync("INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectErrorAsync("the setting from must name one server");
        await capture.StartAsync($"from={primary.Address}");
        await capture.ExpectHealthyAsync(2);
    }

    private async Task<MySqlHarness> ReplicateAsync(MySqlServer source, MySqlTestDatabase primary, MySqlServer server)
    {
        var replica = await server.CreateAsync($"{Items} RESET MASTER");
        await server.RestartAsync(Logging);
        await replica.RunAsync($"""
            SET GLOBAL gtid_slave_pos = '{await primary.RunAsync("SELECT @@gtid_binlog_pos")}';
            CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = {source.Port}, MASTER_USER = 'root', MASTER_USE_GTID = slave_pos;
            START SLAVE
            """);
        return new(_shared.Harness, server, replica) { Name = $"replica{server.Port}" };
    }
}

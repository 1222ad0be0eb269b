using System.Buffers.Binary;
using System.IO.Hashing;
using ActorBroker.Clients.Acceptance.Programs;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>What happens to a server between restarts, while no worker sees it.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlRestartTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task An_unseen_run_is_a_loss_only_for_a_database_of_which_it_logged_nothing(string kind)
    {
        await using MySqlHarness hidden = await StartAsync(kind, Items), logged = await StartAsync(kind, Items);
        await Task.WhenAll(hidden.DisconnectAsync(), logged.DisconnectAsync());

        await hidden.Server.RestartAsync($"--binlog-ignore-db={hidden.Name}");
        await Task.WhenAll(hidden.RunAsync("DELETE FROM items"), logged.RunAsync("DELETE FROM items"));
        await RestartAnHourLaterAsync(hidden);
        await hidden.RunAsync("INSERT INTO items VALUES (2, 'b')");
        await Task.WhenAll(hidden.ReconnectAsync(), logged.ReconnectAsync());

        await hidden.RepairAsync("binlog filter", 1);
        await logged.ExpectHealthyAsync(0);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Ordinary_restarts_are_no_loss(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.DisconnectAsync();
        await RestartAnHourLaterAsync(capture);
        await capture.Server.RestartAsync();
        await capture.ReconnectAsync();
        await capture.ExpectHealthyAsync(1);

        // A server deletes its expired files when it starts.
        await capture.DisconnectAsync();
        await capture.Server.RestartAsync();
        await capture.RunAsync($"PURGE BINARY LOGS TO '{(await capture.EndAsync()).File}'");
        await capture.ReconnectAsync();
        await capture.ExpectHealthyAsync(1);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Statistics_from_a_time_without_a_binlog_are_a_loss(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.DisconnectAsync();
        await capture.Server.ShutDownAsync();

        // ANALYZE spares the wait for InnoDB's own update of the statistics, whose time has whole seconds.
        await capture.Server.RestartAsync("--skip-log-bin");
        await capture.RunAsync("DO SLEEP(1); DELETE FROM items; ANALYZE TABLE items; DO SLEEP(2)");
        await capture.Server.RestartAsync();
        await capture.ReconnectAsync();

        // The catalog, which needs no further privilege, has forgotten the write. MySQL only has a cached result of the ANALYZE.
        Assert.Empty(await capture.RunAsync("""
            SET @unused = 0 /*!80030 , information_schema_stats_expiry = 0 */;
            SELECT UPDATE_TIME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE()
            """));
        await capture.RepairAsync("without log_bin", 0);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, false)]
    [InlineData(MySqlServers.MariaDb, true)]
    [InlineData(MySqlServers.MySql, false)]
    public async Task A_restore_that_is_purged_exactly_up_to_the_position_is_a_loss(string kind, bool reusesFileName)
    {
        await using var capture = await CreateAsync(kind, Items);
        var (server, backup) = (capture.Server, $"{capture.Server.DataFolder}-{capture.Name}");
        await server.KillAsync();
        Assert.Equal(0, (await ChildProcess.RunAsync("cp", ["-a", server.DataFolder, backup], ConnectHarness.TimeLimit)).ExitCode);
        await server.StartAsync();
        await capture.StartAsync();
        await capture.RunAsync($"INSERT INTO items VALUES (2, 'b'); {(reusesFileName ? "FLUSH BINARY LOGS;" : "")} DO SLEEP(2)");
        await capture.VerifyAsync(2);
        await capture.DisconnectAsync();

        await server.KillAsync();
        Directory.Delete(server.DataFolder, recursive: true);
        Directory.Move(backup, server.DataFolder);
        await server.StartAsync();
        await capture.RunAsync("INSERT INTO items VALUES (3, 'c')");
        await capture.PurgeAsync();
        await capture.RunAsync("INSERT INTO items VALUES (4, 'd')");
        await capture.ReconnectAsync();

        await capture.RepairAsync("restore", 3);
    }

    /// <summary>Postdates the stop event with which the server ends its binlog.</summary>
    private static async Task RestartAnHourLaterAsync(MySqlHarness capture)
    {
        const int StopBytes = 23;
        var path = $"{capture.Server.DataFolder}/{(await capture.EndAsync()).File}";
        await capture.Server.ShutDownAsync();
        var bytes = await File.ReadAllBytesAsync(path);
        var stop = bytes.AsSpan(^StopBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(stop, BinaryPrimitives.ReadUInt32LittleEndian(stop) + 3600);
        Crc32.Hash(stop[..^4], stop[^4..]);
        await File.WriteAllBytesAsync(path, bytes);
        await capture.Server.RestartAsync();
    }
}

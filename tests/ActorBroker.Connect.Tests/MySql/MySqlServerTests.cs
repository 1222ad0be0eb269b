using ActorBroker.Cli.Tests.Support;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>The server's settings, privileges and history.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlServerTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Creation_prints_the_statements_that_make_it_work_over_TLS(string kind)
    {
        await using var capture = await CreateAsync(kind, Items);
        var (user, set) = ($"`{capture.Name}`@`localhost`", capture.Server.IsMariaDb ? "SET GLOBAL" : "SET PERSIST");
        await capture.RunAsync($"""
            CREATE USER {user} IDENTIFIED BY 'secret' REQUIRE SSL; GRANT SELECT (id) ON items TO {user};
            SET GLOBAL binlog_row_metadata = MINIMAL
            """);
        File.Copy(capture.Server.CertificateFile, $"{capture.Connect.Folder}/{kind}.pem");
        var from = $"Host=127.0.0.1;Port={capture.Server.Port};Username={capture.Name};Password={TestSecrets.ReferenceTo("secret")};"
            + $"SSL Mode=VerifyFull;SSL CA={kind}.pem";

        await FixAsync(
            $"{set} binlog_row_metadata = 'FULL'", $"GRANT REPLICATION CLIENT ON *.* TO {user}",
            $"GRANT REPLICATION SLAVE ON *.* TO {user}");
        await FixAsync($"GRANT SELECT ON `{capture.Name}`.`items` TO {user}");

        Assert.Equal(0, (await CreateByToolAsync()).ExitCode);
        await capture.ExpectAsync("items", "r{id:1,body:a}");
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
        Assert.Equal(0, (await ToolAsync("snapshot", capture.Name, $"{capture.Name}.items")).ExitCode);
        Assert.Equal(0, (await ToolAsync("verify", capture.Name)).ExitCode);
        Assert.Equal(0, (await ToolAsync("delete", capture.Name)).ExitCode);

        Task<CliRun> ToolAsync(params string[] words) =>
            CliRun.OfAsync(["connect", .. words, "-b", capture.Connect.Node.Bootstrap, "--timeout", "90"]);

        Task<CliRun> CreateByToolAsync() =>
            ToolAsync("mysql", "--name", capture.Name, "--from", from, "--tables", $"{capture.Name}.items", "--replace");

        async Task FixAsync(params string[] statements)
        {
            var refused = await CreateByToolAsync();
            await capture.RunAsync(string.Join("; ", statements));
            Assert.True(statements.All(statement => refused.Error.Contains(statement, StringComparison.Ordinal)), refused.Error);
        }
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_purged_binlog_is_an_alarm_only_if_it_had_unread_changes(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.PauseAsync();
        await capture.PurgeAsync();
        await capture.StartAsync();
        await capture.PauseAsync();

        await capture.RunAsync("UPDATE items SET body = 'lost'");
        await capture.PurgeAsync();
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAlarmAsync("has purged changes");
        await capture.PutAsync();
        await capture.ExpectErrorAsync("--reset`");
        await capture.ResetAsync();
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:lost}", "r{id:2,body:b}");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_server_that_reuses_GTIDs_for_another_history_stops_the_connector(string kind)
    {
        await using var capture = await CreateAsync(kind, Items);
        var reset = capture.Server.IsMariaDb || !capture.Server.IsRecent ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS";
        await AwaitNoReadersAsync(capture);
        await capture.RunAsync(reset);
        await capture.StartAsync();
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b'); INSERT INTO items VALUES (3, 'c')");
        await capture.ChangesAsync("items", 3);
        await capture.PauseAsync();
        await AwaitNoReadersAsync(capture);

        await capture.RunAsync(reset);
        await capture.ExpectAlarmAsync("lacks transactions");
        await capture.RunAsync("INSERT INTO items VALUES (4, 'longer'); UPDATE items SET body = 'e'; UPDATE items SET body = 'f'");
        await capture.PutAsync();

        await capture.ExpectErrorAsync("was restored or reset");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}", "c{id:3,body:c}");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Another_server_with_the_same_transactions_continues_by_GTID(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.PauseAsync();

        await capture.RunAsync("INSERT INTO items VALUES (2, 'b'); SET GLOBAL server_id = 2");
        await capture.StartAsync();
        await capture.RunAsync("INSERT INTO items VALUES (3, 'c')");

        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}", "c{id:3,body:c}");
        await capture.VerifyAsync(3);
        await capture.RunAsync($"SET GLOBAL server_id = {capture.Server.Id}");
    }

    [SkippableTheory]
    [InlineData("binlog_do_db")]
    [InlineData("binlog_ignore_db")]
    public async Task A_binlog_filter_that_can_hide_a_truncate_is_refused_or_a_lasting_alarm(string option)
    {
        await using var running = await StartAsync(MySqlServers.MariaDb, Items);
        await using var created = await CreateAsync(MySqlServers.MariaDb, Items);
        var problem = $"{option} keeps a TRUNCATE";
        await running.PauseAsync();
        try
        {
            string[] databases = option == "binlog_do_db" ? [running.Name, created.Name] : ["mysql"];
            await running.Server.RestartAsync([.. databases.Select(database => $"--{option}={database}")]);
            foreach (var capture in (MySqlHarness[])[running, created])
            {
                await capture.PutAsync();
                await capture.ExpectErrorAsync(problem);
            }

            await running.PutAsync("binlog-filters=alarm");
            await running.ResetAsync();
            await running.RunAsync("INSERT INTO items VALUES (2, 'b')");
            await running.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:a}", "c{id:2,body:b}");
            await running.RunAsync($"USE mysql; TRUNCATE {running.Name}.items");
            await running.PauseAsync();
            await running.ExpectAlarmAsync(problem);
        }
        finally
        {
            await running.Server.RestartAsync();
        }

        await running.StartAsync();
        await running.RepairAsync("filtered its binlog", 0);
    }

    private static Task AwaitNoReadersAsync(MySqlHarness capture) =>
        capture.Database.AwaitResultAsync("0", "SELECT count(*) FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'");
}

using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql;
using ActorBroker.Connect.Running;
using ActorBroker.Kafka.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node.Tests;
using MySqlConnector;

namespace ActorBroker.Connect.Tests.MySql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlExactlyOnceTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Digits =
        "CREATE TABLE digits (d int); INSERT INTO digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);";
    private const string Counters = $"""
        {Digits} CREATE TABLE counters (id int PRIMARY KEY, version int); CREATE TABLE bag (id int);
        INSERT INTO counters SELECT a.d * 10 + b.d, 0 FROM digits a, digits b
        """;
    private readonly MySqlServers _servers = servers;

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, "BEGIN", "COMMIT")]
    [InlineData(MySqlServers.MySql, "BEGIN", "COMMIT")]
    [InlineData(MySqlServers.MariaDb, "BEGIN; CREATE TEMPORARY TABLE a (i int)", "SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; COMMIT")]
    [InlineData(MySqlServers.MySql, "SET binlog_transaction_compression = ON; XA START 'r'", "XA END 'r'; XA PREPARE 'r'; XA COMMIT 'r'")]
    public async Task A_restart_after_every_batch_resumes_inside_a_snapshot_and_inside_a_transaction(string kind, string begin, string end)
    {
        await using var capture = await CreateAsync(kind, $"""
            {Digits} CREATE TABLE t (name varchar(9) CHARSET latin1, n bigint unsigned, PRIMARY KEY (name, n));
            INSERT INTO t VALUES ('a', 2), ('B', 1), ('a', 18446744073709551615), ('a', 18446744073709551614), ('c''\\', 0), ('é', 0)
            """);
        Dictionary<string, string> offsets = [];

        var rows = await ReadAsync(6);
        await capture.RunAsync($"""
            {begin}; INSERT INTO t SELECT 'x', a.d * 10000 + b.d * 1000 + c.d * 100 + e.d * 10 + f.d AS n
            FROM digits a, digits b, digits c, digits e, digits f WHERE a.d < 5 ORDER BY n; {end}; INSERT INTO t VALUES ('x', 50000)
            """);
        var changes = await ReadAsync(50_001);

        Assert.Equal(["a 2", "a 18446744073709551614", "a 18446744073709551615", "B 1", "c'\\ 0", "é 0"], rows);
        Assert.Equal(Enumerable.Range(0, 50_001).Select(n => $"x {n}"), changes);
        Assert.DoesNotContain(offsets.Keys, KnownLosses.All.Declares);

        async Task<List<string>> ReadAsync(int count)
        {
            using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
            List<string> keys = [];
            while (keys.Count < count || !SnapshotIsDone())
            {
                await using var source =
                    new MySqlSource(capture.Connect.Context(capture.Name, $"from={capture.Database.Address}", "tables=t", "chunk-rows=1"));
                await foreach (var batch in source.ReadAsync(offsets.ToDictionary(), limit.Token))
                {
                    foreach (var (name, value) in batch.Positions)
                    {
                        if (value is null) offsets.Remove(name);
                        else offsets[name] = value;
                    }

                    keys.AddRange(batch.Records.Select(record => JsonNode.Parse(record.Key)!).Select(key => $"{key["name"]} {key["n"]}"));
                    if (batch.Records.Count > 0 || (keys.Count == count && SnapshotIsDone())) break;
                }
            }

            return keys;
        }

        bool SnapshotIsDone() => new StateView(offsets)[SnapshotPosition.All[$"{capture.Name}.t"]].IsDone;
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Snapshots_of_busy_tables_are_exact_and_do_not_wait_for_an_open_transaction(string kind)
    {
        await using var capture = await CreateAsync(kind, Counters);
        await using var open = capture.Database.Open();
        await open.QueryAsync("BEGIN; INSERT INTO counters VALUES (1000, 0)", default);
        await capture.RunAsync("SET GLOBAL sync_binlog = 1");
        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(Enumerable.Range(0, 3).Select(seed => WriteAsync(capture.Database, seed, stop.Token)));

        try
        {
            for (var round = 0; round < 4; round++) await capture.StartAsync("tables=counters,bag", $"snapshot-request.*={round}");
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
            await open.QueryAsync("COMMIT; SET GLOBAL sync_binlog = 0", default);
        }

        await CheckAsync(capture, 101);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Every_change_arrives_once_when_worker_broker_and_database_are_killed(string kind)
    {
        var port = FreePorts.Take();
        await using var connect = new ConnectHarness($"127.0.0.1:{port}");
        string[][] programs =
        [
            ["connect", "--bootstrap", $"127.0.0.1:{port}"],
            [
                "--data", connect.Folder, "--kafka-port", $"{port}", "--akka-port", "0", "--http-port", "0",
                "--set", "actorbroker.connect.enabled=off",
            ],
        ];
        var capture = await MySqlHarness.CreateAsync(_servers[kind], connect, Counters);
        using var stop = new CancellationTokenSource();
        var (processes, writer) = (Array.ConvertAll(programs, NodeProcess.Start), WriteAsync(capture.Database, 0, stop.Token));
        try
        {
            await processes[1].ReadyAsync();
            Assert.NotEqual(true, processes[1].HasLoaded("MySqlConnector"));
            await capture.StartAsync("tables=counters,bag");
            await AwaitProgressAsync();
            await capture.Server.KillAsync();
            await capture.Server.StartAsync();
            await AwaitProgressAsync();
            var members = (await connect.Client.Admin.DescribeGroupAsync(connect.Catalog.GroupId)).Members;
            processes[0].Dispose();

            // Spares the test the session timeout of the killed worker.
            var leave = new LeaveGroupRequest { GroupId = connect.Catalog.GroupId, Members = [new() { MemberId = members[0].MemberId }] };
            await KafkaClient.AskOnceAsync<LeaveGroupResponse>(port, leave, default);
            processes[0] = NodeProcess.Start(programs[0]);
            await AwaitProgressAsync();
            processes[1].Dispose();
            await (processes[1] = NodeProcess.Start(programs[1])).ReadyAsync();
            await AwaitProgressAsync();
            await stop.CancelAsync();
            await writer;
            await CheckAsync(capture, 100);
        }
        finally
        {
            await stop.CancelAsync();
            Array.ForEach(processes, process => process.Dispose());
        }

        async Task AwaitProgressAsync()
        {
            var written = MySqlDatabase.NumberOf(await capture.RunAsync("SELECT count(*) FROM bag"));
            await connect.ReadAsync(capture.TopicOf("bag"), (int)written + 10);
        }
    }

    private static async Task WriteAsync(MySqlTestDatabase database, int seed, CancellationToken stop)
    {
        for (var random = new Random(seed); !stop.IsCancellationRequested;)
        {
            try
            {
                await using var session = database.Open();
                while (!stop.IsCancellationRequested)
                {
                    var (counter, item) = (random.Next(100), random.Next(5));
                    await session.QueryAsync($"""
                        DO SLEEP({(seed == 0 ? "0.01" : "0.001")});
                        BEGIN; UPDATE counters SET version = version + 1 WHERE id = {counter};
                        INSERT INTO bag VALUES ({item}); COMMIT
                        """, CancellationToken.None);
                }
            }
            catch (MySqlException)
            {
                // The server was killed.
                await Eventually.TrueAsync(
                    async () => stop.IsCancellationRequested || await database.IsUpAsync(), ConnectHarness.TimeLimit);
            }
        }
    }

    /// <summary>Each update counts up by one, and a snapshot has the version of its place among the changes.</summary>
    private static async Task CheckAsync(MySqlHarness capture, int counters)
    {
        await capture.VerifyAsync(counters + MySqlDatabase.NumberOf(await capture.RunAsync("SELECT count(*) FROM bag")));
        foreach (var changes in (await capture.ChangesAsync("counters", counters)).GroupBy(change => (int)change!["after"]!["id"]!))
        {
            Assert.All(changes.Zip(changes.Skip(1)), pair => Assert.Equal(
                (int)pair.First!["after"]!["version"]! + ($"{pair.Second!["op"]}" == "u" ? 1 : 0), (int)pair.Second["after"]!["version"]!));
        }
    }
}

using ActorBroker.Connect.MySql.Binlog;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Binlogs that are hard to read.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlBinlogTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    [SkippableFact]
    public async Task A_compressed_transaction_is_read_in_less_memory_than_its_size()
    {
        await using var capture = await StartAsync(MySqlServers.MySql, $"{Items} CREATE TABLE noise (v blob)", "tables=items");
        var start = await capture.EndAsync();
        await capture.RunAsync("""
            SET binlog_transaction_compression = ON, cte_max_recursion_depth = 100000; BEGIN; INSERT INTO items VALUES (2, 'b');
            INSERT INTO noise WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 80000)
            SELECT RANDOM_BYTES(1024) FROM n;
            INSERT INTO noise VALUES (REPEAT('a', 60000)); INSERT INTO items VALUES (3, 'c'); COMMIT
            """);
        await using var binlog = new BinlogConnection(capture.Database.Open(), TimeProvider.System);
        await binlog.StartAsync(start, default);

        var (allocated, ends) = (0L, new HashSet<long>());
        for (BinlogEvent next = default; next.Type != EventType.Xid;)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var hasRead = binlog.TryRead(out next);
            allocated += GC.GetAllocatedBytesForCurrentThread() - before;
            if (!hasRead) await binlog.WaitAsync(default);
            else if (next.HasRows) ends.Add(next.End);
        }

        Assert.InRange(Assert.Single(ends) - start.Offset, 75 << 20, 85 << 20);
        Assert.InRange(allocated, 0, 50 << 20);
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}", "c{id:3,body:c}");
        await capture.RunAsync("DROP TABLE noise; FLUSH BINARY LOGS");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task The_remedy_for_a_corrupt_binlog_gives_an_equal_copy(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.PauseAsync();
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
        var end = await capture.EndAsync();
        using (var file = File.OpenHandle($"{capture.Server.DataFolder}/{end.File}", FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            await RandomAccess.WriteAsync(file, new byte[40], end.Offset - 40);
        }

        await capture.PutAsync();
        await capture.ExpectErrorAsync("the binlog cannot be read");
        await capture.ExpectAsync("items", "r{id:1,body:a}");

        await capture.FollowSqlAsync("FLUSH BINARY LOGS");
        await capture.User.FollowAsync("the binlog cannot be read");

        await capture.RunAsync("INSERT INTO items VALUES (3, 'c')");
        await capture.User.ExpectEqualAsync(3);
    }
}

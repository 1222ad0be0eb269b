using System.Data.Common;
using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>The application of a <see cref="DdlBenchmark"/>: it reads and updates random rows of the large table, and inserts into a
/// small one. Each write becomes one record.</summary>
internal sealed class DatabaseLoad(DbDataSource database, int rows)
{
    public const string OtherTable = $"{CdcDatabase.Table}_other";
    private static readonly TimeSpan UpdateInterval = TimeSpan.FromMilliseconds(5), InsertInterval = TimeSpan.FromMilliseconds(100);
    private long _writes;
    private int _inserts;

    public long Writes => Interlocked.Read(ref _writes);

    /// <returns>The longest that a statement took.</returns>
    public async Task<TimeSpan> ReadAndUpdateAsync(Task end)
    {
        await using var session = await database.OpenConnectionAsync();
        using var timer = new PeriodicTimer(UpdateInterval);
        var longest = TimeSpan.Zero;
        while (!end.IsCompleted && await timer.WaitForNextTickAsync())
        {
            var row = $"WHERE id = {Random.Shared.Next(rows) + 1}";
            foreach (var sql in (string[])[$"SELECT total FROM {CdcDatabase.Table}", $"UPDATE {CdcDatabase.Table} SET total = total + 1"])
            {
                var since = Stopwatch.GetTimestamp();
                await session.ExecuteAsync($"{sql} {row}");
                longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(since).Ticks));
            }

            Interlocked.Increment(ref _writes);
        }

        return longest;
    }

    /// <returns>The longest time from an insert into the small table until a consumer had its committed record.</returns>
    public async Task<TimeSpan> MeasureLagAsync(BrokerClient client, string topic, Task end)
    {
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await consumer.EndOffsetsAsync([new TopicPartition(topic, 0)]);
        consumer.Assign(ends.Select(each => new TopicPartitionStart(each.Key, Start.At(each.Value))));
        await using var records = consumer.GetAsyncEnumerator();
        await using var session = await database.OpenConnectionAsync();
        using var timer = new PeriodicTimer(InsertInterval);
        var longest = TimeSpan.Zero;
        while (!end.IsCompleted && await timer.WaitForNextTickAsync())
        {
            var since = Stopwatch.GetTimestamp();
            await session.ExecuteAsync($"INSERT INTO {OtherTable} VALUES ({++_inserts})");
            Interlocked.Increment(ref _writes);
            await records.MoveNextAsync();
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(since).Ticks));
        }

        return longest;
    }
}

internal static class DbConnections
{
    public static async Task ExecuteAsync(this DbConnection session, string sql)
    {
        await using var command = session.CreateCommand();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
    }
}

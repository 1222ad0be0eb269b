using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Objects;
using ActorBroker.Tables;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>A key has one current row, although added partitions have moved it.</summary>
public sealed class MovedKeyTests : IDisposable
{
    private const int Partitions = 5;
    private readonly MemoryObjectStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1, false), InlineData(2, true), InlineData(3, false), InlineData(4, true), InlineData(5, false), InlineData(6, true)]
    public async Task The_newest_record_of_a_key_decides_in_whatever_order_partitions_are_read(int seed, bool hasChangeEvents)
    {
        var (random, model) = (new Random(seed), new SortedDictionary<int, int?>());
        var log = Enumerable.Range(0, Partitions).Select(_ => new Queue<Record>()).ToArray();
        var table = new TableDriver(_store, new(TableMode.Upsert))
        {
            TableContext = new(_store) { CachedKeyBytesMax = seed % 3 * 500 },
            Retention = TimeSpan.Zero,
            LogEnds = new long[Partitions],
        };
        for (var time = 0; time < 400; time++)
        {
            var (key, count) = (random.Next(40), 2 + (time / 100));
            model[key] = random.Next(3) == 0 ? null : time;
            log[key % count].Enqueue(RecordOf(key, key % count, time, model[key], hasChangeEvents));
            table.TopicPartitions = count;
            table.LogEnds[key % count]++;
            if (random.Next(40) == 0) await CommitSomeAsync();
        }

        for (var unread = 1; unread > 0; unread = log.Sum(partition => partition.Count)) await CommitSomeAsync();

        var expected = model.Where(each => each.Value is not null).Select(each => $"{each.Key}|{each.Value}");
        Assert.Equal(expected.Order(), (await table.RowsAsync("_key", "n")).Order());
        Assert.Null(await table.AlarmAsync());
        Assert.DoesNotContain(_store.Objects.Keys, name => name.EndsWith("-deleted.keys", StringComparison.Ordinal));

        async Task CommitSomeAsync()
        {
            var chosen = random.GetItems(log, 2).SelectMany(queue => Enumerable.Range(0, Math.Min(queue.Count, 25)).Select(_ => queue));
            Assert.Empty(await table.CommitAsync([.. chosen.Select(queue => queue.Dequeue())]));
            await table.CleanAsync();
        }
    }

    [Fact]
    public async Task A_table_that_never_catches_up_forgets_the_deletes_that_it_has_passed()
    {
        var table = new TableDriver(_store, new(TableMode.Upsert));
        for (var commit = 0; commit < 10; commit++)
        {
            table.LogEnds = [commit + 2, 0];
            await table.CommitAsync(RecordOf(commit, 0, commit, null));
        }

        using var opened = await table.OpenAsync();
        Assert.InRange(opened.State.Keys.Deletes!.Names.Count, 1, 2);
    }

    /// <summary>Release 1.5.0 wrote the same files, but compared a key only with the rows of its own partition.</summary>
    [Fact]
    public async Task A_table_of_an_earlier_release_loses_the_older_rows_of_its_keys()
    {
        var table = new TableDriver(_store, new(TableMode.Upsert));
        await table.CommitAsync(RecordOf(1, 0, 10, 1), RecordOf(2, 0, 40, 4), RecordOf(3, 0, 10, 1));
        var first = _store.Objects.Keys.Single(name => name.EndsWith(".keys", StringComparison.Ordinal));
        _store.Set(first, new byte[3 * RowKey.Bytes]);
        await table.CommitAsync(RecordOf(1, 1, 20, 2), RecordOf(2, 1, 30, 3));
        await _store.DeleteAsync([first], default);
        Assert.Equal(5, (await table.RowsAsync()).Length);
        var name = _store.NameOf(table.Url!)!;
        var metadata = JsonNode.Parse(await _store.ReadAllAsync(name, int.MaxValue, default))!;
        var state = JsonNode.Parse((string)metadata["properties"]!["actorbroker.state"]!)!;
        state["keys"]!.AsObject().Remove("unique");
        metadata["properties"]!["actorbroker.state"] = state.ToJsonString();
        _store.Set(name, Encoding.UTF8.GetBytes(metadata.ToJsonString()));

        await table.CommitAsync();

        Assert.Equal(["2|4", "3|1", "1|2"], await table.RowsAsync("_key", "n"));
    }

    /// <param name="n">Null for a delete.</param>
    private static Record RecordOf(int key, int partition, long timeMs, int? n, bool isChangeEvent = false)
    {
        var row = n is null ? null : $$"""{"n":{{n}}}""";
        var value = isChangeEvent ? $$"""{"op":"{{(n is null ? "d" : "u")}}","source":{"lsn":1},"after":{{row ?? "null"}} }""" : row;
        return TableDriver.Record($"{key}", value) with { TopicPartition = new("items", partition), TimestampMs = timeMs };
    }
}

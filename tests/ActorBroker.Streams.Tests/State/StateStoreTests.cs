using ActorBroker.Log;
using ActorBroker.Streams.State;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Streams.Tests.State;

public sealed class StateStoreTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("actorbroker-state-").FullName;
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public void Dispose() => Directory.Delete(_path, recursive: true);

    /// <summary>In memory and on disk, with a cache that holds no keys, some keys or all keys.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 10_000)]
    [InlineData(true, 1_000_000)]
    public void Store_behaves_like_a_dictionary(bool isOnDisk, int cacheBytes)
    {
        using var folder = isOnDisk ? StateFolder.Open(_path, _clock, cacheBytes) : null;
        var store = new StateStore("s", folder?.Table("s") ?? new MemoryTable(isOrdered: true), isOrdered: true);
        var random = new Random(5);
        var (now, committed) =
            (new SortedDictionary<string, byte>(StringComparer.Ordinal), new SortedDictionary<string, byte>(StringComparer.Ordinal));
        for (var step = 0; step < 5000; step++)
        {
            switch (random.Next(20))
            {
                case 0:
                    store.Commit(new Offset(step));
                    committed = Copy(now);
                    break;
                case 1:
                    store.Rollback();
                    now = Copy(committed);
                    break;
                case 2:
                    var (from, end) = (Key(), Key());
                    Assert.Equal(
                        now.Where(entry => string.CompareOrdinal(entry.Key, from) >= 0 && string.CompareOrdinal(entry.Key, end) < 0)
                            .Select(entry => (entry.Key, entry.Value)),
                        store.Scan(Bytes(from), Bytes(end)).Select(entry => (Text(entry.Key), entry.Value[0])));
                    break;
                case 3:
                    store.BeginRecord();
                    store.Put(Bytes(Key()), [1]);
                    store.Put(Bytes(Key()), null);
                    store.UndoRecord();
                    break;
                case < 8:
                    var gone = Key();
                    store.Put(Bytes(gone), null);
                    now.Remove(gone);
                    break;
                default:
                    var (key, value) = (Key(), (byte)random.Next(256));
                    store.Put(Bytes(key), [value]);
                    now[key] = value;
                    break;
            }

            var any = Key();
            Assert.Equal(now.TryGetValue(any, out var expected) ? expected : null, (int?)store.Get(Bytes(any))?[0]);
        }

        Assert.Equal(now.Keys, store.All.Select(entry => Text(entry.Key)));
        store.Clear();
        Assert.All(now.Keys, key => Assert.Null(store.Get(Bytes(key))));

        string Key() => $"{(char)random.Next('a', 'z')}{random.Next(20)}";

        static SortedDictionary<string, byte> Copy(SortedDictionary<string, byte> of) => new(of, StringComparer.Ordinal);
        static byte[] Bytes(string text) => System.Text.Encoding.ASCII.GetBytes(text);
        static string Text(byte[] bytes) => System.Text.Encoding.ASCII.GetString(bytes);
    }

    [Fact]
    public void Committed_state_survives_reopening_unless_it_is_too_old()
    {
        using (var folder = StateFolder.Open(_path, _clock))
        {
            Assert.Contains(
                "in use", Assert.Throws<InvalidOperationException>(() => StateFolder.Open(_path, _clock)).Message,
                StringComparison.Ordinal);
            var store = new StateStore("s", folder.Table("s"), isOrdered: false);
            store.Put([1], [2]);
            store.Commit(new Offset(7));
            store.Put([1], [3]);
        }

        _clock.Advance(TimeSpan.FromHours(11));
        using (var folder = StateFolder.Open(_path, _clock))
        {
            var table = folder.Table("s");
            Assert.Equal(new Offset(7), table.Next);
            Assert.Equal([2], table.Get([1]));
            Assert.Null(folder.Table("other").Get([1]));
        }

        _clock.Advance(TimeSpan.FromHours(2));
        using (var folder = StateFolder.Open(_path, _clock))
        {
            var table = folder.Table("s");
            Assert.Null(table.Next);
            Assert.Null(table.Get([1]));
        }
    }

    [Fact]
    public void Corrupt_folder_is_recreated()
    {
        using (var folder = StateFolder.Open(_path, _clock))
        {
            folder.Table("s").Write([new([1], [2])], new Offset(7));
        }

        File.WriteAllText(Path.Combine(_path, "CURRENT"), "nonsense\n");
        using var again = StateFolder.Open(_path, _clock);
        Assert.Null(again.Table("s").Next);
    }
}

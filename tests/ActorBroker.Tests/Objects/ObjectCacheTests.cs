using ActorBroker.Log.Files;
using ActorBroker.Objects;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Objects;

public sealed class ObjectCacheTests : IDisposable
{
    private const int Chunk = 64 << 10;
    private static readonly byte[] Content = StoreContract.Noise((40 * Chunk) + 5);
    private static readonly ObjectRef First = new("first", Content.Length), Second = new("second", Content.Length);
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(50);
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryObjectStore _store;
    private readonly ObjectCache _cache;

    public ObjectCacheTests()
    {
        _store = new(_clock);
        _store.Set(First.Name, Content);
        _store.Set(Second.Name, Content);
        _cache = new(_store, new DiskFiles(isDurable: false), Folder, new(16 * Chunk, Chunk, 4 * Chunk, DownloadsMax: 8));
    }

    private string Folder => Path.Combine(_folder.Path, "cache");

    [Fact]
    public async Task Sequential_reader_downloads_each_chunk_once_within_the_disk_limit()
    {
        for (var position = 0; position < Content.Length; position += 50_000)
        {
            await VerifyAsync(First, position, Math.Min(50_000, Content.Length - position), ReadAhead.Then([]));
            Assert.InRange(Directory.GetFiles(Folder).Length, 1, 16);
        }

        Assert.Equal(41, _store.Requests);
    }

    [Fact]
    public async Task Cache_writes_nothing_while_the_disk_is_short_of_space()
    {
        using var cache = new ObjectCache(_store, new DiskFiles(isDurable: false), Folder, new(16 * Chunk, Chunk, 4 * Chunk, 8))
        {
            HasDiskSpace = () => false,
        };
        var read = new byte[2 * Chunk];

        await cache.ReadAsync(First, 7, read, ReadAhead.Then([]), default);

        Assert.Equal(Content[7..(7 + read.Length)], read);
        Assert.Equal((1, false), (_store.Requests, Directory.Exists(Folder)));
    }

    [Fact]
    public async Task Read_ahead_continues_into_the_next_object()
    {
        await VerifyAsync(First, 39 * Chunk, 10, ReadAhead.Then([Second]));
        _store.Faults = (_, _) => new(default, ObjectOutcome.Fails);

        await VerifyAsync(Second, 0, 3 * Chunk);
        Assert.Equal(5, _store.Requests);
    }

    [Fact]
    public async Task Download_is_shared_and_outlives_a_cancelled_reader()
    {
        _store.Faults = (_, _) => new(Latency);
        using var timeout = new CancellationTokenSource();
        var impatient = _cache.ReadAsync(First, 0, new byte[10], ReadAhead.None, timeout.Token);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => impatient);

        Task[] others = [VerifyAsync(First, 0, 10), VerifyAsync(First, 100, 10)];
        _clock.Advance(Latency);

        await Task.WhenAll(others);
        Assert.Equal(1, _store.Requests);
    }

    [Fact]
    public async Task Downloads_are_limited_and_a_waiting_readers_chunks_are_not_evicted()
    {
        _store.Faults = (_, _) => new(Latency);
        var waiting = VerifyAsync(First, 0, 16 * Chunk);
        Assert.Equal(8, _store.Requests);
        _store.Faults = null;

        await VerifyAsync(Second, 0, Content.Length);
        _clock.Advance(Latency);

        await waiting;
        Assert.Equal(16 + 41, _store.Requests);
    }

    [Fact]
    public async Task Missing_or_short_object_is_an_error_that_is_not_cached()
    {
        _store.Remove(First.Name);
        Assert.Equal(ObjectStoreError.NotFound, await StoreContract.ErrorOfAsync(VerifyAsync(First, 0, 10)));
        _store.Set(First.Name, Content[..100]);
        Assert.Equal(ObjectStoreError.Damaged, await StoreContract.ErrorOfAsync(VerifyAsync(First, 0, 10)));
        Assert.Equal(0, _cache.Bytes);

        _store.Set(First.Name, Content);
        await VerifyAsync(First, 0, 10);
    }

    [Fact]
    public async Task Invalidated_chunk_is_downloaded_again()
    {
        await VerifyAsync(First, 0, 10);
        await File.WriteAllBytesAsync(Directory.GetFiles(Folder).Single(), new byte[Chunk]);

        _cache.Forget(First.Name);

        await VerifyAsync(First, 0, 10);
        Assert.Single(Directory.GetFiles(Folder));
    }

    [Fact]
    public async Task Chunk_invalidated_during_a_read_keeps_its_file_until_the_reader_is_done()
    {
        await VerifyAsync(First, Chunk, 10);
        _store.Faults = (_, _) => new(Latency);
        var reader = VerifyAsync(First, 0, 2 * Chunk);

        _cache.Forget(First.Name);
        _clock.Advance(Latency);

        await reader;
        Assert.Equal((2, 0), (_store.Requests, _cache.Bytes));
    }

    [Fact]
    public async Task Reads_succeed_when_the_cache_loses_its_files_and_cannot_write()
    {
        await VerifyAsync(First, 0, 10);
        _cache.Clear();
        await File.WriteAllTextAsync(Folder, "no longer a folder");

        await VerifyAsync(First, 0, 3 * Chunk);
        var requests = _store.Requests;
        await VerifyAsync(Second, 0, 10, ReadAhead.Then([]));

        Assert.InRange(_store.Requests - requests, 1, 2);    // read-ahead would be thrown away
    }

    [Fact]
    public Task Concurrent_readers_get_the_right_bytes() => Parallel.ForAsync(0, 400, async (seed, _) =>
    {
        var random = new Random(seed);
        await VerifyAsync(seed % 2 == 0 ? First : Second, random.Next(38 * Chunk), random.Next(2 * Chunk), ReadAhead.Then([]));
        Assert.InRange(_cache.Bytes, 0, 16 * Chunk);
    });

    public void Dispose()
    {
        _cache.Dispose();
        _store.Dispose();
        _folder.Dispose();
    }

    private async Task VerifyAsync(ObjectRef source, int position, int length, ReadAhead ahead = default)
    {
        var read = new byte[length];
        await _cache.ReadAsync(source, position, read, ahead, default);
        Assert.True(Content.AsSpan(position, length).SequenceEqual(read));
    }
}

using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Objects;

/// <summary>An immutable object, and the length that it was written with.</summary>
internal readonly record struct ObjectRef(string Name, long Length);

/// <param name="Following">The objects that a sequential reader needs next. Null: no read-ahead.</param>
internal readonly record struct ReadAhead(IReadOnlyList<ObjectRef>? Following)
{
    public static ReadAhead None => default;

    public static ReadAhead Then(IReadOnlyList<ObjectRef> following) => new(following);
}

/// <summary>Downloads take at most <paramref name="DownloadsMax"/> times <paramref name="ChunkBytes"/> of memory.</summary>
internal sealed record ObjectCacheSettings(long BytesMax, int ChunkBytes, int ReadAheadBytes, int DownloadsMax);

/// <summary>Reads immutable objects through a bounded cache of chunks on the local disk.</summary>
/// <remarks>Safe from any thread. Readers of a chunk share its download, which outlives them: otherwise a store that is slower than a
/// fetch's timeout could never be read. A read bypasses the cache if the cache has no room or its disk fails.</remarks>
internal sealed class ObjectCache(IObjectStore store, ILogFiles files, string folder, ObjectCacheSettings settings) : IDisposable
{
    private readonly ChunkTable _chunks = new(settings);
    private readonly CancellationTokenSource _closed = new();
    private volatile bool _isDiskFailing;

    /// <summary>Limited so that a reader does not evict its own read-ahead.</summary>
    public int ReadAheadBytes { get; } = (int)Math.Min(settings.ReadAheadBytes, settings.BytesMax / 4);

    /// <summary>Runs the file calls that may wait for the disk. Null does that inline, as the simulation requires.</summary>
    public BlockingCalls? DiskThreads { get; init; }

    /// <summary>While false, reads bypass the cache, so that it does not fill the disk.</summary>
    public Func<bool>? HasDiskSpace { get; init; }

    /// <summary>Disk space that is in use, or reserved for downloads.</summary>
    public long Bytes => _chunks.Bytes;

    /// <summary>Deletes the chunks of an earlier process, which were never flushed. Call it before the first read.</summary>
    public void Clear() => files.DeleteFolder(folder);

    /// <summary>Fills <paramref name="into"/>. Chunks in the page cache are read on the caller's thread.</summary>
    /// <exception cref="ObjectStoreException">The object is missing or too short, or the store failed.</exception>
    public async Task ReadAsync(ObjectRef source, long position, Memory<byte> into, ReadAhead ahead, CancellationToken ct)
    {
        var end = position + into.Length;
        if (position < 0 || end > source.Length)
        {
            throw ObjectStoreException.Damaged(store, source.Name, $"bytes {position} to {end} are outside its length of {source.Length}");
        }

        if (HasDiskSpace?.Invoke() == false)
        {
            await ReadExactlyAsync(source, position, into, ct).ConfigureAwait(false);
            return;
        }

        var first = position - (position % settings.ChunkBytes);
        List<Chunk?> pinned = [];
        try
        {
            for (var start = first; start < end; start += settings.ChunkBytes)
            {
                pinned.Add(_chunks.Pin(source, start));
            }

            Prefetch(source, first + ((long)pinned.Count * settings.ChunkBytes), ahead);
            StartDownloads();
            foreach (var chunk in pinned)
            {
                if (chunk is not null && await chunk.Downloaded.Task.WaitAsync(ct).ConfigureAwait(false) is { } failure)
                {
                    throw new ObjectStoreException(failure.Error, failure.Message, failure);
                }

                var count = (int)Math.Min(into.Length, settings.ChunkBytes - (position % settings.ChunkBytes));
                if (chunk is null || !await TryReadAsync(chunk, position, into[..count], ct).ConfigureAwait(false))
                {
                    await ReadExactlyAsync(source, position, into[..count], ct).ConfigureAwait(false);
                }

                position += count;
                into = into[count..];
            }
        }
        finally
        {
            pinned.ForEach(_chunks.Unpin);
        }
    }

    /// <summary>Drops an object's chunks, after it was deleted or failed a checksum.</summary>
    public void Forget(string name) => Forget(each => each == name);

    /// <summary>Drops the chunks of the objects whose names match.</summary>
    public void Forget(Func<string, bool> matches)
    {
        _chunks.Drop(matches);
        DeleteEvicted();
    }

    /// <summary>Cancels the downloads and waits only for files that are being written.</summary>
    public void Dispose()
    {
        _closed.Cancel();
        DiskThreads?.Drain();
    }

    private void Prefetch(ObjectRef source, long start, ReadAhead ahead)
    {
        long left = _isDiskFailing ? 0 : ReadAheadBytes;
        foreach (var next in ahead.Following?.Prepend(source) ?? [])
        {
            for (; start < next.Length; start += settings.ChunkBytes)
            {
                if (left <= 0 || _chunks.Prefetch(next, start) is not { } chunk)
                {
                    return;
                }

                left -= chunk.Cost;
            }

            start = 0;
        }
    }

    private void StartDownloads()
    {
        while (_chunks.TakeDownload() is { } chunk)
        {
            _ = DownloadQueueAsync(chunk);    // failures reach the readers through the chunk
        }
    }

    private async Task DownloadQueueAsync(Chunk? chunk)
    {
        for (; chunk is not null; chunk = _chunks.TakeDownload())
        {
            ObjectStoreException? failure = null;
            try
            {
                using var buffer = BatchLease.Rent(chunk.Length);
                await ReadExactlyAsync(chunk.Source, chunk.Start, buffer.Bytes, _closed.Token).ConfigureAwait(false);
                chunk.IsOnDisk = await WriteAsync(chunk, buffer.Bytes).ConfigureAwait(false);
                _isDiskFailing = !chunk.IsOnDisk;
            }
            catch (Exception cause)
            {
                failure = cause as ObjectStoreException
                    ?? new(ObjectStoreError.Unavailable, $"cannot read {store.Location}/{chunk.Source.Name}: {cause.Message}", cause);
            }

            _chunks.EndDownload(chunk);
            if (!chunk.IsOnDisk)
            {
                DeleteEvicted();    // normally TryWrite deletes evicted files, but it does not run while downloads fail
            }

            chunk.Downloaded.SetResult(failure);
        }
    }

    private async Task ReadExactlyAsync(ObjectRef source, long position, Memory<byte> into, CancellationToken ct)
    {
        if (await store.ReadAsync(source.Name, position, into, ct).ConfigureAwait(false) < into.Length)
        {
            throw ObjectStoreException.TooShort(store, source.Name, source.Length);
        }
    }

    private Task<bool> WriteAsync(Chunk chunk, ReadOnlyMemory<byte> buffer) =>
        DiskThreads?.RunAsync(() => TryWrite(chunk, buffer), _closed.Token) ?? Task.FromResult(TryWrite(chunk, buffer));

    private bool TryWrite(Chunk chunk, ReadOnlyMemory<byte> buffer)
    {
        try
        {
            _closed.Token.ThrowIfCancellationRequested();
            DeleteEvicted();
            files.CreateFolder(folder);
            using var file = files.Open(PathOf(chunk));
            foreach (var piece in BlockingCalls.Pieces(chunk.Length))
            {
                file.Write(buffer.Span[piece], piece.Start.Value);
            }

            return true;
        }
        catch (LogIOException)
        {
            return false;
        }
    }

    private async ValueTask<bool> TryReadAsync(Chunk chunk, long position, Memory<byte> into, CancellationToken ct)
    {
        try
        {
            using var file = chunk.IsOnDisk ? files.Open(PathOf(chunk)) : null;
            var at = position - chunk.Start;
            var count = file is null ? -1
                : DiskThreads is null || file.IsCached(at) ? file.Read(into.Span, at)
                : await DiskThreads.RunAsync(() => file.Read(into.Span, at), ct).ConfigureAwait(false);
            if (count == into.Length)
            {
                return true;
            }
        }
        catch (LogIOException)
        {
            // The store still has the bytes.
        }

        _chunks.Drop(chunk);
        return false;
    }

    private void DeleteEvicted()
    {
        while (!_closed.IsCancellationRequested && _chunks.Evicted.TryDequeue(out var chunk))
        {
            try
            {
                files.DeleteFile(PathOf(chunk));
            }
            catch (LogIOException)
            {
                // The next start clears the folder.
            }
        }
    }

    private string PathOf(Chunk chunk) => Path.Combine(folder, $"{chunk.Number}.chunk");
}

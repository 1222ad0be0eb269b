using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Log.Files;

#pragma warning disable RS0030 // the implementation of ILogFiles for a real disk

/// <summary>One file of <see cref="DiskFiles"/>: positioned reads and writes, no buffer of its own.</summary>
/// <remarks>The handle is evicted when too many files are open. A concurrent operation either completes or retries with a new
/// handle.</remarks>
internal sealed class DiskFile : ILogFile
{
    /// <summary>How long a successful write vouches for the file, see <see cref="Overwrite"/>.</summary>
    private const int TrustedMs = 250;

    private readonly OpenFiles _open;
    private readonly bool _isDurable;
    private SafeFileHandle? _handle;
    private volatile IOException? _lostWrite;
    private MappedPage? _page;
    private long _trustedUntil;
    private bool _hasTriedMapping;
    private bool _wasUsed;
    private bool _isClosed;

    public DiskFile(string path, SafeFileHandle handle, bool isDurable, OpenFiles open)
    {
        (Path, _handle, _isDurable, _open) = (path, handle, isDurable, open);
        ListNode = new LinkedListNode<DiskFile>(this);
        open.Add(this);
    }

    public string Path { get; }

    /// <summary>This file's node in the eviction list. Only <see cref="OpenFiles"/> links and unlinks it.</summary>
    public LinkedListNode<DiskFile> ListNode { get; }

    public long Length
    {
        get
        {
            while (true)
            {
                SafeFileHandle? handle = null;
                try
                {
                    handle = Handle();
                    return RandomAccess.GetLength(handle);
                }
                catch (Exception cause) when (IsIOFailure(cause))
                {
                    if (!WasEvicted(handle)) throw DiskFiles.ToLogException("get the length", Path, cause);
                }
            }
        }
    }

    public long LastWriteMs
    {
        get
        {
            while (true)
            {
                SafeFileHandle? handle = null;
                try
                {
                    handle = Handle();
                    return new DateTimeOffset(File.GetLastWriteTimeUtc(handle)).ToUnixTimeMilliseconds();
                }
                catch (Exception cause) when (IsIOFailure(cause))
                {
                    if (!WasEvicted(handle)) throw DiskFiles.ToLogException("get the modification time", Path, cause);
                }
            }
        }
    }

    public int Read(Span<byte> buffer, long position)
    {
        var total = 0;
        while (total < buffer.Length)
        {
            SafeFileHandle? handle = null;
            try
            {
                handle = Handle();
                var read = RandomAccess.Read(handle, buffer[total..], position + total);
                if (read == 0) break;
                total += read;
            }
            catch (Exception cause) when (IsIOFailure(cause))
            {
                if (!WasEvicted(handle)) throw DiskFiles.ToLogException($"read {buffer.Length} bytes at {position}", Path, cause);
            }
        }

        return total;
    }

    public bool IsCached(long position)
    {
        try
        {
            return PageCache.Has(Handle(), position);
        }
        catch (Exception cause) when (IsIOFailure(cause))
        {
            return true;    // the read reports the error, or reopens an evicted handle
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        while (true)
        {
            SafeFileHandle? handle = null;
            try
            {
                handle = Handle();
                RandomAccess.Write(handle, bytes, position);
                return;
            }
            catch (Exception cause) when (IsIOFailure(cause))
            {
                if (!WasEvicted(handle)) throw DiskFiles.ToLogException($"write {bytes.Length} bytes at {position}", Path, cause);
            }
        }
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        while (true)
        {
            SafeFileHandle? handle = null;
            try
            {
                handle = Handle();
                if (GatherWrite.IsAvailable)
                {
                    GatherWrite.Write(handle, buffers, position);
                }
                else
                {
                    RandomAccess.Write(handle, buffers, position);
                }

                return;
            }
            catch (Exception cause) when (IsIOFailure(cause))
            {
                if (!WasEvicted(handle)) throw DiskFiles.ToLogException($"write {buffers.Count} buffers at {position}", Path, cause);
            }
        }
    }

    /// <summary>Replaces the content of a small file whose length never changes. Frequent calls need almost no system calls.</summary>
    /// <remarks>A mapping can report an error only by ending the process. It is therefore used only shortly after an ordinary write, which
    /// has loaded the page and reserved its space, or else has thrown.</remarks>
    public void Overwrite(ReadOnlySpan<byte> bytes)
    {
        var now = Environment.TickCount64;
        if (now < _trustedUntil && (_page ??= MapOnce()) is { } page)
        {
            page.Write(bytes);
            return;
        }

        Write(bytes, 0);
        _trustedUntil = now + TrustedMs;
    }

    public void SetLength(long length)
    {
        while (true)
        {
            SafeFileHandle? handle = null;
            try
            {
                handle = Handle();
                RandomAccess.SetLength(handle, length);
                return;
            }
            catch (Exception cause) when (IsIOFailure(cause))
            {
                if (!WasEvicted(handle)) throw DiskFiles.ToLogException($"set the length to {length}", Path, cause);
            }
        }
    }

    public void Flush() => Flush(onlyData: false);

    public void FlushData() => Flush(onlyData: true);

    /// <remarks>The kernel reports a lost write to one caller only, so flushes are serialized and all fail after the first
    /// failure.</remarks>
    private void Flush(bool onlyData)
    {
        if (!_isDurable) return;
        lock (ListNode)
        {
            while (_lostWrite is null)
            {
                SafeFileHandle? handle = null;
                try
                {
                    handle = Handle();
                    DiskFlush.File(handle, onlyData);
                    if (_lostWrite is null) return;
                }
                catch (IOException cause) when (handle is not null)
                {
                    _lostWrite = cause;
                }
                catch (Exception cause) when (IsIOFailure(cause))
                {
                    if (!WasEvicted(handle)) throw DiskFiles.ToLogException("flush", Path, cause);
                }
            }

            throw DiskFiles.ToLogException("flush", Path, _lostWrite);
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _page?.Dispose();
        _open.Remove(this);
        Interlocked.Exchange(ref _handle, null)?.Dispose();
    }

    /// <summary>Closes the handle unless the file was used since the last eviction attempt.</summary>
    public bool TryEvict()
    {
        if (_wasUsed)
        {
            _wasUsed = false;
            return false;
        }

        Evict();
        return true;
    }

    /// <summary>Closes the handle. A close error is saved for the next flush, whose new handle would not see it.</summary>
    public void Evict()
    {
        using var handle = Interlocked.Exchange(ref _handle, null);
        if (handle is not null && _isDurable && DiskFlush.FindCloseError(handle) is { } error) _lostWrite = error;
    }

    private static bool IsIOFailure(Exception cause) => cause is IOException or UnauthorizedAccessException or ObjectDisposedException;

    private bool WasEvicted(SafeFileHandle? handle) => handle is { IsClosed: true } && !_isClosed;

    private MappedPage? MapOnce()
    {
        if (_hasTriedMapping) return null;
        _hasTriedMapping = true;
        try
        {
            return MappedPage.TryMap(Handle());
        }
        catch (Exception cause) when (IsIOFailure(cause))
        {
            return null;    // the write reports the error, or reopens an evicted handle
        }
    }

    private SafeFileHandle Handle()
    {
        _wasUsed = true;
        return Volatile.Read(ref _handle) ?? Reopen();
    }

    /// <summary>Reopens the file. Does not recreate it if it was deleted.</summary>
    private SafeFileHandle Reopen()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        var opened = SystemFiles.Handle(Path, FileMode.Open);
        if (Interlocked.CompareExchange(ref _handle, opened, null) is { } other)
        {
            opened.Dispose();
            return other;
        }

        _open.Add(this);
        if (_isClosed) Dispose();    // disposed concurrently
        return opened;
    }
}

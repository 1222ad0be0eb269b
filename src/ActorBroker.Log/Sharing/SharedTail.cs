using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The end of one segment, whose only durable copy may be in the shared log.</summary>
/// <remarks>Any thread. It keeps the segment's file open until <see cref="End"/>.</remarks>
/// <param name="token">Null for whatever token the folder has.</param>
/// <param name="failed">Takes the log out of use after a failed flush.</param>
internal sealed class SharedTail(ILogFiles files, string folder, long? token, SharedFile? segment, Action<LogIOException>? failed)
{
    private readonly Lock _gate = new();
    private SharedFile? _segment = segment;
    private volatile bool _isFlushedForGood;
    private volatile bool _hasFailed;

    public long Token => token ?? SharedTailFile.Unconfirmed.Token;

    public Offset BaseOffset { get; init; }

    /// <summary>The segment is durable up to here, by itself or in the shared log. Only the writer uses it.</summary>
    public int LoggedBytes { get; set; }

    /// <summary>The next reclaiming flushes it. Only the writer uses it.</summary>
    public bool IsListed { get; set; }

    /// <summary>Stands for a log of an earlier process, which needs its entries until it has been opened.</summary>
    public static SharedTail Unrecovered(ILogFiles files, string folder) => new(files, folder, token: null, segment: null, failed: null);

    /// <returns>False if the tail has ended, or its bytes cannot be read. The log's own flush then meets any error.</returns>
    public bool TryRead(Span<byte> bytes, int position)
    {
        if (TryShare() is not { } shared) return false;
        try
        {
            return shared.File.Read(bytes, position) == bytes.Length;
        }
        catch (LogIOException)
        {
            return false;
        }
        finally
        {
            shared.Release();
        }
    }

    /// <summary>Makes everything in the segment durable by itself.</summary>
    /// <returns>False if the tail has ended.</returns>
    /// <exception cref="LogIOException">This or an earlier flush of the log has failed.</exception>
    public bool Flush()
    {
        if (TryShare() is not { } shared) return false;
        try
        {
            FailedFlush.FlushOrMark(files, shared.File);
            return !FailedFlush.IsMarked(files, folder) ? true : throw new LogIOException($"{folder}: a flush has failed", folder);
        }
        catch (LogIOException failure)
        {
            _hasFailed = true;
            failed?.Invoke(failure);
            throw;
        }
        finally
        {
            shared.Release();
        }
    }

    /// <summary>Flushes the segment if it is still open.</summary>
    /// <returns>Whether the log can do without the entries that it has so far. After an error that takes a replay or a deletion.</returns>
    public bool TryRelease()
    {
        try
        {
            return Flush() || _isFlushedForGood || HasLeft();
        }
        catch (LogIOException)
        {
            return false;
        }
    }

    /// <param name="isFlushed">The log has been flushed, and has deleted its <see cref="SharedTailFile"/>.</param>
    public void End(bool isFlushed)
    {
        lock (_gate)
        {
            _isFlushedForGood = isFlushed;
            _segment?.Release();
            _segment = null;
        }
    }

    private bool HasLeft() =>
        SharedTailFile.Read(files, folder) is not { IsUnconfirmed: false } enrolled || (token is not null && enrolled.Token != token);

    private SharedFile? TryShare()
    {
        lock (_gate) return _hasFailed ? null : _segment?.Share();
    }
}

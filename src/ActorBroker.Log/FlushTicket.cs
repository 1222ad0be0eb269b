using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A flush in progress. The log's owner begins and completes it; any thread may run it.</summary>
/// <remarks>Holds the files it flushes open, so that the log may delete or close them meanwhile.</remarks>
internal sealed class FlushTicket
{
    private readonly ILogFiles _files;
    private readonly string? _folder;
    private readonly List<SharedFile> _held;
    private readonly Action<LogIOException> _failed;
    private Use _use;

    /// <param name="folder">The directory to flush; null if no file was created or deleted in it.</param>
    /// <param name="others">Other files to flush, such as the producer snapshot. Null entries are ignored.</param>
    internal FlushTicket(
        ILogFiles files, string? folder, int folderChanges, List<SegmentFlush> parts, SharedFile?[] others, Offset end, int generation,
        Action<LogIOException> failed)
    {
        (_files, _folder, _failed) = (files, folder, failed);
        (Parts, End, Generation, FolderChanges) = (parts, end, generation, folderChanges);
        _held = [.. others.OfType<SharedFile>()];
        foreach (var part in parts)
        {
            _held.Add(part.Segment.ShareLog());
            if (!part.IsSealed) continue;
            _held.Add(part.Segment.Index.File.Share());
            _held.Add(part.Segment.TimestampIndex.File.Share());
        }
    }

    private enum Use
    {
        None,
        Run,
        Cancelled,
    }

    /// <summary>Everything before this offset is durable after <see cref="Run"/>.</summary>
    public Offset End { get; }

    internal IReadOnlyList<SegmentFlush> Parts { get; }

    /// <summary>The producer snapshot that it flushes, or <see cref="Offset.None"/>.</summary>
    internal Offset Snapshot { get; init; }

    /// <summary>See <see cref="AbortedIndex.Additions"/>.</summary>
    internal long Aborts { get; init; }

    /// <summary>What opening the log has left to its first flush, if anything. It is sealed.</summary>
    internal DeferredFlush? Deferred { get; init; }

    /// <summary>What follows the flush, if the log uses the shared log.</summary>
    internal SharedLogEnrollment.Step? Enrollment { get; set; }

    /// <summary>Incremented by each truncation, which invalidates flushes that began earlier.</summary>
    internal int Generation { get; }

    /// <summary>The log's count of directory changes when the flush began. Those changes are durable once the flush has run.</summary>
    internal int FolderChanges { get; }

    /// <summary>Whether <see cref="Run"/> succeeded.</summary>
    internal bool IsDone { get; private set; }

    /// <summary>Fsyncs each file, and the directory if files were created or deleted. Blocks; call once, on any thread.</summary>
    /// <exception cref="LogIOException">A disk operation failed. The log refuses further work until it is reopened.</exception>
    public void Run()
    {
        var before = Interlocked.CompareExchange(ref _use, Use.Run, Use.None);
        Check.That(before != Use.Run);
        if (before == Use.Cancelled) return;
        try
        {
            Deferred?.Run();
            foreach (var file in _held) FailedFlush.FlushOrMark(_files, file.File);
            if (_folder is not null) _files.FlushFolder(_folder);
            Enrollment?.Run();
            IsDone = true;
        }
        catch (LogIOException failure)
        {
            _failed(failure);
            throw;
        }
        finally
        {
            ReleaseFiles();
        }
    }

    /// <summary>Releases the files, unless <see cref="Run"/> has begun. A later run does nothing, and the ticket must not be
    /// completed.</summary>
    public void Cancel()
    {
        if (Interlocked.CompareExchange(ref _use, Use.Cancelled, Use.None) == Use.None) ReleaseFiles();
    }

    private void ReleaseFiles()
    {
        foreach (var file in _held) file.Release();
        Enrollment?.Segment?.Release();
    }

    /// <param name="Segment">A segment that was written to.</param>
    /// <param name="Bytes">Its size when the flush began.</param>
    /// <param name="IsSealed">Its indexes are complete and flushed too.</param>
    internal readonly record struct SegmentFlush(Segment Segment, int Bytes, bool IsSealed);
}

using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Writes a copy of a sealed segment in which one range is replaced, in a staging directory.</summary>
/// <remarks>Other damage is copied as it is. One thread at a time; only <see cref="Swap"/> touches the log's files.</remarks>
internal sealed class SegmentRewrite(ILogFiles files, string folder, Segment original, DamagedRange range, int indexIntervalBytes)
    : IDisposable
{
    public const string FolderName = "repaired";

    /// <summary>The bytes that one step copies or indexes. Steps are short because they share their thread with the flushes of other
    /// logs.</summary>
    private const int StepBytes = 8 * ByteSizes.MiB;
    private const int ChunkBytes = ByteSizes.MiB;

    private readonly CleaningFiles _staging = new(files, folder, FolderName);
    private readonly DamageList _damage = new(isKept: true) { Epochs = original.Damage.Epochs?.Copy() };
    private readonly (Offset Base, int Bytes) _original = (original.BaseOffset, original.SizeInBytes);
    private readonly List<byte[]> _backlog = [];
    private ILogFile? _file;
    private Segment? _indexed;
    private BatchPosition _nextIndexed;
    private int _copied;

    /// <summary>May be lowered before the last batches are added.</summary>
    public Offset End { get; set; } = original.End;

    public int SizeInBytes { get; private set; }

    /// <summary>Whether replacement batches are waiting for the part of the segment before the range to be copied.</summary>
    public bool HasBacklog => _backlog.Count > 0;

    /// <summary>The segment and its indexes are flushed.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>What else is damaged in the new segment.</summary>
    public IReadOnlyList<DamagedRange> Damaged => _damage.Ranges;

    /// <summary>Creates the staging directory and file. Call on the log's thread: a later call on another thread could recreate the
    /// directory of a log that was deleted meanwhile.</summary>
    public void Begin()
    {
        Delete();
        files.CreateFolder(_staging.Folder);
        _file = files.Open(Path.Combine(_staging.Folder, SegmentFileName.Of(_original.Base, SegmentFileName.Log)));
    }

    public void Advance(ILogFile source, IReadOnlyList<byte[]> batches, bool isLast)
    {
        _backlog.AddRange(batches);
        if (_copied < range.Position)
        {
            Copy(source, range.Position);
            return;
        }

        _backlog.ForEach(batch => Write(batch));
        _backlog.Clear();
        _copied = Math.Max(_copied, range.Position + range.Bytes);
        if (isLast && _copied < _original.Bytes)
        {
            Copy(source, _original.Bytes);
        }
        else if (isLast)
        {
            Index();
        }
    }

    /// <summary>Durably replaces the original segment with the new one.</summary>
    public void Swap()
    {
        Check.That(IsComplete);
        Dispose();
        _staging.Swap([_original.Base]);
        Delete();
    }

    public void Delete()
    {
        Dispose();
        _staging.Clear();
    }

    public void Dispose()
    {
        _file?.Dispose();
        _indexed?.Dispose();
        (_file, _indexed) = (null, null);
    }

    private void Copy(ILogFile source, int end)
    {
        var buffer = BufferPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            for (var stop = Math.Min(end, (long)_copied + StepBytes); _copied < stop;)
            {
                var chunk = buffer.AsSpan(0, (int)Math.Min(ChunkBytes, stop - _copied));
                if (source.Read(chunk, _copied) < chunk.Length) throw new LogCorruptException(source.Path, _copied, "the file is cut off");
                Write(chunk);
                _copied += chunk.Length;
            }

            _file!.Flush();    // one large flush at the end would hold up the thread
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > int.MaxValue - SizeInBytes)
        {
            throw new LogIOException($"{range.File}: the repaired segment would exceed {int.MaxValue} bytes", range.File);
        }

        _file!.Write(bytes, SizeInBytes);
        SizeInBytes += bytes.Length;
    }

    private void Index()
    {
        if (_indexed is null)
        {
            _indexed = new Segment(files, _staging.Folder, _original.Base, End, SizeInBytes, indexIntervalBytes, 0, isNew: false)
            {
                Damage = _damage,
            };
            _indexed.ClearIndexes();
            _nextIndexed = new BatchPosition(0, _original.Base);
        }

        _nextIndexed = _indexed.IndexFrom(_nextIndexed, StepBytes);
        if (_nextIndexed.BaseOffset < End) return;
        _file!.Flush();
        _indexed.FlushIndexes();
        files.FlushFolder(_staging.Folder);
        IsComplete = true;
    }
}

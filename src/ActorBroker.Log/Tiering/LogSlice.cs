using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Committed batches of one segment, readable from any thread even after the log has deleted or compacted that segment.</summary>
internal sealed class LogSlice : IDisposable
{
    private readonly int _position;
    private readonly EpochHistory? _epochs;
    private SharedFile? _file;

    /// <summary>The positions whose base offset is known, so that a read that begins there can verify its first batch's offset: the start
    /// of the slice, and the start and end of the last read.</summary>
    private (BatchPosition First, BatchPosition Last, BatchPosition Next) _known;

    /// <summary>Must be called by the log's owner.</summary>
    /// <param name="from">The slice begins with the batch that holds this offset.</param>
    /// <param name="endMax">A batch boundary, at most the last stable offset.</param>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public LogSlice(PartitionLog log, Offset from, Offset endMax)
    {
        ArgumentNullException.ThrowIfNull(log);
        Check.That(log.Offsets.Start <= from && from < endMax && endMax <= log.LastStable);
        var segment = log.Segments.ForReading(log.Segments.IndexOf(from));
        End = Offset.Min(endMax, segment.End);
        (_position, var baseOffset) = segment.Locate(from);
        (_known.First, _epochs) = (new BatchPosition(0, baseOffset), segment.Damage.Epochs?.Copy());
        var last = End == segment.End ? new BatchPosition(segment.SizeInBytes, End) : segment.Locate(End);
        Length = Math.Max(1, last.Position - _position);    // missing batches must fail the read
        Aborted = log.AbortedBetween(from, End);
        _file = segment.ShareLog();
    }

    /// <summary>The offset after the last batch.</summary>
    public Offset End { get; }

    /// <summary>In bytes.</summary>
    public int Length { get; }

    /// <summary>The aborted transactions with records in the slice.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; }

    /// <summary>Reads the whole batches that fit, and verifies their checksums, offsets and epochs.</summary>
    /// <param name="position">Of a batch, relative to the slice.</param>
    /// <returns>Their size. If that exceeds the buffer, it is the size of the first batch, and nothing was read.</returns>
    /// <exception cref="LogIOException">The file is damaged or cannot be read.</exception>
    public int ReadBatches(int position, Span<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(_file is null, this);
        var (file, left) = (_file.File, Length - position);
        var bytes = buffer[..file.Read(buffer[..Math.Min(buffer.Length, left)], (long)_position + position)];
        var place = position == 0 ? _known.First : position == _known.Last.Position ? _known.Last : _known.Next;
        var (length, next) = (0, place.Position == position ? place.BaseOffset : Offset.None);
        foreach (var batch in new BatchSequence(bytes, left))
        {
            if ((batch.BaseOffset != next && next != Offset.None) || _epochs?.Allows(batch.BaseOffset, batch.Epoch) == false) break;
            (length, next) = (length + batch.SizeInBytes, batch.NextOffset);
        }

        if (length > 0)
        {
            (_known.Last, _known.Next) = (place, new BatchPosition(position + length, next));
            return length;
        }

        return BatchView.ReadHeader(bytes, left, out var first) == BatchError.None && first.SizeInBytes > buffer.Length
            ? first.SizeInBytes
            : throw new LogCorruptException(file.Path, (long)_position + position, "the batch is damaged")
            {
                Offset = next == Offset.None ? null : next,
            };
    }

    public void Dispose() => Interlocked.Exchange(ref _file, null)?.Release();
}

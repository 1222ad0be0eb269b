using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Committed batches of one segment, readable from any thread even after the log has deleted or compacted that segment.</summary>
public sealed class LogSlice : IDisposable
{
    private readonly int _position;
    private SharedFile? _file;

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
        _position = segment.PositionOf(from);
        Length = (End == segment.End ? segment.SizeInBytes : segment.PositionOf(End)) - _position;
        Aborted = log.AbortedBetween(from, End);
        _file = segment.ShareLog();
    }

    /// <summary>The offset after the last batch.</summary>
    public Offset End { get; }

    /// <summary>In bytes.</summary>
    public int Length { get; }

    /// <summary>The aborted transactions with records in the slice.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; }

    /// <summary>Reads the whole batches that fit, and verifies their checksums.</summary>
    /// <param name="position">Of a batch, relative to the slice.</param>
    /// <returns>Their size. If that exceeds the buffer, it is the size of the first batch, and nothing was read.</returns>
    /// <exception cref="LogIOException">The file is damaged or cannot be read.</exception>
    public int ReadBatches(int position, Span<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(_file is null, this);
        var (file, left) = (_file.File, Length - position);
        var bytes = buffer[..file.Read(buffer[..Math.Min(buffer.Length, left)], (long)_position + position)];
        var batches = new BatchSequence(bytes, left);
        while (batches.MoveNext())
        {
        }

        return batches.BytesRead > 0 ? batches.BytesRead
            : BatchView.ReadHeader(bytes, left, out var first) == BatchError.None && first.SizeInBytes > buffer.Length ? first.SizeInBytes
            : throw new LogCorruptException(file.Path, (long)_position + position, "the batch is damaged");
    }

    public void Dispose() => Interlocked.Exchange(ref _file, null)?.Release();
}

using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Verifies the batches of one segment on any thread: their CRCs, lengths, offsets and leader epochs.</summary>
/// <remarks>It changes nothing. A segment that is truncated or repaired meanwhile can yield a false alarm, so the log's owner verifies the
/// result with <see cref="LogDamage.Verify"/>.</remarks>
internal sealed class SegmentCheck : IDisposable
{
    private readonly int _size;
    private readonly EpochHistory? _epochs;
    private readonly List<DamagedRange> _damaged = [];
    private SharedFile? _file;
    private BatchPosition _next;

    private SegmentCheck(SharedFile file, int size, BatchPosition from, Offset end, EpochHistory? epochs) =>
        (_file, Path, _size, _next, End, _epochs) = (file, file.File.Path, size, from, end, epochs);

    /// <summary>The path of the segment's file.</summary>
    public string Path { get; }

    /// <summary>The offset after the segment's last batch.</summary>
    public Offset End { get; }

    public long BytesChecked { get; private set; }

    public IReadOnlyList<DamagedRange> Damaged => _damaged;

    /// <summary>The batches whose last offset is in [From, End) count for <see cref="Digest"/>. Set it before the first step.</summary>
    public (Offset From, Offset End) DigestRange { get; set; }

    /// <summary>A sum over the batches with users' records, and the transaction markers. Equal logs have equal totals, wherever their
    /// segments end.</summary>
    public long Digest { get; private set; }

    /// <summary>Checks from the batch that holds an offset to the current end of its segment. Must be called by the log's owner.</summary>
    /// <param name="from">From <see cref="LogOffsets.Start"/>, below <see cref="LogOffsets.End"/>.</param>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static SegmentCheck Of(PartitionLog log, Offset from)
    {
        ArgumentNullException.ThrowIfNull(log);
        Check.That(log.Offsets.Start <= from && from < log.Offsets.End);
        var segment = log.Segments.ForReading(log.Segments.IndexOf(from));
        var place = segment.Locate(from);
        return new SegmentCheck(segment.ShareLog(), segment.SizeInBytes, place, segment.End, segment.Damage.Epochs?.Copy());
    }

    /// <summary>Checks a segment of a log that is closed.</summary>
    /// <param name="end">The base offset of the next segment, or the end of the log.</param>
    /// <exception cref="LogIOException">The file is missing, or a disk operation failed.</exception>
    public static SegmentCheck OfFile(ILogFiles files, string folder, Offset baseOffset, Offset end)
    {
        ArgumentNullException.ThrowIfNull(files);
        var path = System.IO.Path.Combine(folder, SegmentFileName.Of(baseOffset, SegmentFileName.Log));
        var (epochs, checkpoints) = (new EpochHistory(files, folder), new LogCheckpoints(files, folder));
        if (!epochs.TryLoad())
        {
            checkpoints.ReadCleanClose();
            epochs.LoadFrom(checkpoints.SmallClose);
        }

        var file = files.OpenExisting(path);
        try
        {
            var size = (int)Math.Min(file.Length, int.MaxValue);
            return new SegmentCheck(new SharedFile(file), size, new BatchPosition(0, baseOffset), end, epochs);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Checks about the given number of bytes.</summary>
    /// <returns>False when the check is complete.</returns>
    /// <exception cref="LogIOException">A disk operation failed, or the file has become shorter.</exception>
    public bool Advance(int bytes) => Advance(bytes, decodesRecords: false);

    /// <inheritdoc cref="Advance(int)"/>
    /// <param name="decodesRecords">Also decompresses the batches, and reads their records.</param>
    public bool Advance(int bytes, bool decodesRecords)
    {
        ObjectDisposedException.ThrowIf(_file is null, this);
        var first = _next.Position;
        using var walk = new BatchWalk(_file.File, first, _size, _next.BaseOffset, BatchWalk.SequentialChunkBytes);
        while (_next.BaseOffset < End && _next.Position - first < Math.Max(bytes, 1) && walk.MoveNextVerified(End, _epochs))
        {
            if (decodesRecords) _damaged.AddIfUndecodable(walk.Current, Path, walk.Position);
            if (walk.Current is { RecordCount: > 0 } batch && (!batch.IsControl || batch.IsTransactional)
                && DigestRange.From <= batch.LastOffset && batch.LastOffset < DigestRange.End)
            {
                // A marker that was written again after a loss has another timestamp, and so another CRC.
                var content = batch.IsControl ? batch.ProducerId : batch.Crc;
                Digest = unchecked(Digest + (((2 * batch.BaseOffset.Value) + 1) * (content + 1)));
            }

            _next = new BatchPosition(walk.Position + walk.Current.SizeInBytes, walk.NextOffset);
        }

        if (walk.Problem is { } problem)
        {
            var range = new DamageExtent(_file.File, _size, End).Measure(_next.Position, _next.BaseOffset, problem);
            _damaged.Add(range);
            _next = new BatchPosition(range.Position + range.Bytes, range.End);
        }

        BytesChecked += _next.Position - first;
        return _next.BaseOffset < End;
    }

    public void Dispose() => Interlocked.Exchange(ref _file, null)?.Release();
}

namespace ActorBroker.Log;

/// <summary>Reads the records of one batch, decompressing first when needed.</summary>
/// <remarks>Allocates nothing on an uncompressed batch. On a compressed one it holds a pooled buffer until its creator disposes it; a
/// copy or a <c>foreach</c> only borrows that buffer. At a record that cannot be decoded, <c>foreach</c> throws. To get the error as a
/// value, call <see cref="MoveNext"/> directly:
/// <code>
/// using var records = new RecordReader(batch);
/// while (records.MoveNext()) Use(records.Current);
/// if (records.Error != BatchError.None) …
/// </code></remarks>
internal ref struct RecordReader
{
    /// <summary>
    /// Bound on what a batch may decompress to: 128 MiB, above the largest plain batch that a topic can allow. The broker rejects larger
    /// batches, so a reader with this limit can read every batch.
    /// </summary>
    public const int DecompressedBytesMax = 128 * ByteSizes.MiB;

    private readonly BatchView _batch;
    private readonly ReadOnlySpan<byte> _payload;
    private readonly BatchLease? _decompressed;
    private RecordLayout _record;
    private int _at;
    private int _left;
    private int _lastDelta;
    private bool _isEnumerator;

    /// <param name="batch">A whole batch, its CRC checked; its bytes must outlive the reader.</param>
    /// <param name="decompressedBytesMax">Bound on the decompressed payload, in bytes; above it the error is
    /// <see cref="BatchError.TooLarge"/>.</param>
    public RecordReader(BatchView batch, int decompressedBytesMax = DecompressedBytesMax)
    {
        _batch = batch;
        _lastDelta = -1;
        _left = batch.RecordCount;
        _payload = batch.Payload;

        // A batch that compaction emptied keeps its codec bits but has no stream.
        if (batch.Codec == CompressionCodec.None || (_left == 0 && _payload.IsEmpty)) return;
        Error = PayloadCodec.Decompress(batch.Codec, _payload, decompressedBytesMax, out _decompressed);
        _payload = _decompressed is null ? default : _decompressed.Bytes.Span;
    }

    /// <summary>The record that the last <see cref="MoveNext"/> found.</summary>
    public readonly Record Current => new(_payload, _record, OffsetOf(_record), TimestampOf(_record));

    /// <summary>The size of all records after decompression.</summary>
    public readonly int PayloadBytes => _payload.Length;

    /// <summary>Why reading ended early; <see cref="BatchError.None"/> after the last record of a good batch.</summary>
    public BatchError Error { get; private set; }

    /// <summary>Steps to the next record. False after the last, and from the first error on.</summary>
    /// <exception cref="ObjectDisposedException">The decompression buffer has been released.</exception>
    public bool MoveNext()
    {
        _decompressed?.ThrowIfDisposed();
        if (Error != BatchError.None) return Fail(Error);
        if (_left == 0) return _at != _payload.Length && Fail(BatchError.BadRecords);

        // Offsets must increase and stay inside the batch. Compaction may leave gaps.
        if (!RecordLayout.TryRead(_payload, ref _at, out _record)
            || _record.OffsetDelta <= _lastDelta
            || _record.OffsetDelta > _batch.LastOffsetDelta)
        {
            return Fail(BatchError.BadRecords);
        }

        _lastDelta = _record.OffsetDelta;
        _left--;
        return true;
    }

    /// <summary>Steps to the next record that is not before an offset. Unless compaction has left gaps, only the lengths of the records
    /// before it are read.</summary>
    public bool MoveTo(Offset offset)
    {
        _decompressed?.ThrowIfDisposed();
        var hasGaps = _batch.RecordCount != _batch.LastOffsetDelta + 1L;
        var skipped = hasGaps || Error != BatchError.None ? 0 : Math.Min(offset - _batch.BaseOffset - _lastDelta - 1, _left);
        for (; skipped > 0; skipped--)
        {
            if (!VarInt.TryRead(_payload, ref _at, out int bytes) || bytes < 1 || bytes > _payload.Length - _at)
            {
                return Fail(BatchError.BadRecords);
            }

            (_at, _left, _lastDelta) = (_at + bytes, _left - 1, _lastDelta + 1);
        }

        while (MoveNext())
        {
            if (OffsetOf(_record) >= offset) return true;
        }

        return false;
    }

    /// <summary>For <c>foreach</c>, which iterates over a copy and leaves this reader as it is. The copy's <see cref="Error"/> is out of
    /// reach, so it throws an <see cref="InvalidDataException"/> at a record that cannot be decoded.</summary>
    public readonly RecordReader GetEnumerator() => this with { _isEnumerator = true };

    /// <summary>Returns the decompression buffer, which invalidates the records that were read. Idempotent.</summary>
    public readonly void Dispose()
    {
        if (!_isEnumerator) _decompressed?.Dispose();
    }

    /// <summary>The error that reading the remaining records would end with. This reader does not advance.</summary>
    internal readonly BatchError FindError()
    {
        var rest = this;
        while (rest.MoveNext())
        {
        }

        return rest.Error;
    }

    private bool Fail(BatchError error)
    {
        Error = error;
        return _isEnumerator
            ? throw new InvalidDataException($"the records of offsets {_batch.BaseOffset}..{_batch.LastOffset} cannot be decoded ({error})")
            : false;
    }

    private readonly Offset OffsetOf(in RecordLayout record) => new(unchecked(_batch.BaseOffset.Value + record.OffsetDelta));

    // Deltas are relative to the base timestamp, even if it holds the delete horizon.
    private readonly long TimestampOf(in RecordLayout record) => _batch.TimestampType == TimestampType.LogAppendTime
        ? _batch.MaxTimestamp
        : unchecked(_batch.BaseTimestamp + record.TimestampDelta);
}

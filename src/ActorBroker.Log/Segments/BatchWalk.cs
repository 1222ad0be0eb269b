using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Iterates over the batches of a segment file, validating each header.</summary>
/// <remarks>Reads in chunks into a pooled buffer that <see cref="Dispose"/> gives back; allocates nothing.</remarks>
internal ref struct BatchWalk
{
    /// <summary>The chunk size for finding a batch near a position: twice the default index interval.</summary>
    public const int NearbyChunkBytes = 8 * ByteSizes.KiB;

    /// <summary>Chunk for reading a whole file.</summary>
    public const int SequentialChunkBytes = 256 * ByteSizes.KiB;

    private readonly ILogFile _file;
    private readonly int _end;
    private readonly int _chunkBytes;
    private byte[] _buffer;
    private int _bufferAt;
    private int _bufferBytes;
    private int _next;
    private LeaderEpoch _epoch = LeaderEpoch.None;

    /// <param name="file">The segment's log file.</param>
    /// <param name="from">Position of a batch.</param>
    /// <param name="end">The number of valid bytes in the file.</param>
    /// <param name="expected">Base offset of the batch at <paramref name="from"/>; <see cref="Offset.None"/> when not known.</param>
    /// <param name="chunkBytes">How much to read at once.</param>
    public BatchWalk(ILogFile file, int from, int end, Offset expected, int chunkBytes)
    {
        Check.That(from >= 0 && from <= end);
        (_file, _next, _end, _chunkBytes) = (file, from, end, chunkBytes);
        Position = from;
        NextOffset = expected;
        _buffer = BufferPool<byte>.Shared.Rent(Math.Max(Math.Min(chunkBytes, end - from), BatchView.HeaderBytes));
    }

    /// <summary>Where the current batch begins; after the end or a problem, where walking stopped.</summary>
    public int Position { get; private set; }

    /// <summary>The offset after the current batch; before the first, the expected one.</summary>
    public Offset NextOffset { get; private set; }

    /// <summary>Why the bytes at <see cref="Position"/> are not a batch; null at a proper end.</summary>
    public string? Problem { get; private set; }

    /// <summary>Header of the current batch. Valid until the next step.</summary>
    public BatchView Current { get; private set; }

    /// <summary>Steps to the next batch. False at the end of the file or at a <see cref="Problem"/>.</summary>
    public bool MoveNext()
    {
        Check.That(Problem is null);
        Position = _next;
        Current = default;
        if (_next == _end) return false;
        var left = _end - _next;
        if (left < BatchView.HeaderBytes) return Stop($"{left} bytes are fewer than a batch header has");
        var error = BatchView.ReadHeader(Bytes(BatchView.HeaderBytes), int.MaxValue, out var header);
        if (error != BatchError.None) return Stop(Describe(error));
        if (header.SizeInBytes > left) return Stop($"a batch of {header.SizeInBytes} bytes begins where only {left} are left");
        if (NextOffset != Offset.None && header.BaseOffset != NextOffset)
        {
            return Stop($"the batch has base offset {header.BaseOffset} where {NextOffset} must follow");
        }

        if (header.BaseOffset < Offset.Zero || header.NextOffset <= header.BaseOffset)
        {
            return Stop($"base offset {header.BaseOffset} is impossible");
        }

        if (header.Epoch < _epoch) return Stop($"the leader epoch goes back from {_epoch} to {header.Epoch}");
        Current = header;
        NextOffset = header.NextOffset;
        _epoch = header.Epoch;
        _next = Position + header.SizeInBytes;
        return true;
    }

    /// <summary>Like <see cref="MoveNext"/>, and the batches must end exactly at the segment's end offset.</summary>
    public bool MoveNextBefore(Offset end)
    {
        var expected = NextOffset;
        if (!MoveNext())
        {
            return Problem is null && expected != Offset.None && expected < end
                && Stop($"the segment ends at offset {expected}, the next begins at {end}");
        }

        if (NextOffset <= end) return true;
        var problem = $"the batch covers {Current.BaseOffset}..{Current.LastOffset}, and the segment ends at offset {end}";
        NextOffset = Current.BaseOffset;
        return Stop(problem);
    }

    /// <summary>Like <see cref="MoveNextBefore"/>, and reads the whole batch to verify its CRC and its epoch.</summary>
    /// <param name="epochs">Null if they are not known.</param>
    public bool MoveNextVerified(Offset end, EpochHistory? epochs)
    {
        if (NextOffset == end)
        {
            Position = _next;
            return false;    // bytes behind the last batch are never read
        }

        ForgetEpoch();    // a decrease does not tell which of the two batches is damaged
        if (!MoveNextBefore(end) || !ReadFullBatch()) return false;
        if (epochs?.Allows(Current.BaseOffset, Current.Epoch) != false) return true;
        NextOffset = Current.BaseOffset;
        return Stop(DescribeEpoch(Current.Epoch, epochs.At(NextOffset)));
    }

    /// <summary>Lets the next batch have any epoch, for a caller that judges the epochs itself.</summary>
    public void ForgetEpoch() => _epoch = new LeaderEpoch(int.MinValue);

    /// <summary>The error for <see cref="Problem"/>.</summary>
    public readonly LogCorruptException Failure() =>
        new(_file.Path, Position, Problem!) { Offset = NextOffset == Offset.None ? null : NextOffset };

    /// <summary>Reads the rest of the current batch and checks its CRC.</summary>
    /// <returns>False at a <see cref="Problem"/>: then the batch does not count.</returns>
    public bool ReadFullBatch()
    {
        Check.That(Problem is null);
        var (size, baseOffset) = (Current.SizeInBytes, Current.BaseOffset);
        var whole = default(BatchView);
        var error = LargeBatches.HasPlausibleLength(_file, Position, Current)
            ? BatchView.Read(Bytes(size), size, out whole)
            : BatchError.BadCrc;
        if (error == BatchError.None)
        {
            Current = whole;
            return true;
        }

        NextOffset = baseOffset;
        return Stop(Describe(error));
    }

    public void Dispose()
    {
        if (_buffer.Length == 0) return;
        BufferPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    internal static string DescribeEpoch(LeaderEpoch found, LeaderEpoch expected) =>
        $"the batch has leader epoch {found} where {expected} was written";

    internal static string Describe(BatchError error) => error switch
    {
        BatchError.BadCrc => "the CRC of the batch does not match its bytes",
        BatchError.UnknownMagic => "no batch of magic 2 begins here",
        BatchError.LengthTooSmall or BatchError.TooLarge => "the length of the batch is impossible",
        BatchError.BadRecordCount => "the record count does not match the offsets of the batch",
        BatchError.Incomplete => "the batch is not complete",
        _ => error.ToString(),
    };

    private bool Stop(string problem)
    {
        Problem = problem;
        Current = default;
        return false;
    }

    /// <summary>The first <paramref name="count"/> bytes at <see cref="Position"/> and what else the buffer has behind them.</summary>
    private ReadOnlySpan<byte> Bytes(int count)
    {
        Check.That(count <= _end - Position);
        var have = _bufferAt + _bufferBytes - Position;
        if (Position < _bufferAt || have < count) Fill(count);
        return _buffer.AsSpan(Position - _bufferAt, _bufferAt + _bufferBytes - Position);
    }

    private void Fill(int count)
    {
        var wanted = Math.Min(Math.Max(count, _chunkBytes), _end - Position);
        if (wanted > _buffer.Length)
        {
            var larger = BufferPool<byte>.Shared.Rent(wanted);
            BufferPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        _bufferAt = Position;
        _bufferBytes = _file.Read(_buffer.AsSpan(0, wanted), Position);
        if (_bufferBytes < wanted)
        {
            throw new LogCorruptException(
                _file.Path, Position, $"the file ends after {_bufferBytes} of {wanted} bytes that were in it before");
        }
    }
}

using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Reads the batches of one file in order, and checks their CRCs. The buffer grows to fit the largest batch.</summary>
internal sealed class BatchFileReader : IDisposable
{
    private const int ReadBytes = 4 * ByteSizes.MiB;
    private readonly Stream _file;
    private readonly long _length;
    private byte[] _buffer = BufferPool<byte>.Shared.Rent(ReadBytes);
    private int _start;
    private int _end;

    /// <param name="from">The file position of a batch.</param>
    public BatchFileReader(BackupPath path, long from = 0)
    {
        _file = path.OpenRead();
        _length = _file.Length;
        _file.Position = Position = from;
    }

    /// <summary>The file position after the current batch.</summary>
    public long Position { get; private set; }

    /// <summary>The current batch; valid until the next one is read.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>Why there is no further batch: <see cref="BatchError.None"/> at the end of the file, <see cref="BatchError.Incomplete"/>
    /// where it ends within one.</summary>
    public BatchError Error { get; private set; }

    /// <returns>False at the end of the file, or if the next batch is damaged.</returns>
    public async ValueTask<bool> NextAsync(CancellationToken cancellationToken)
    {
        while (Error == BatchError.None && Position < _length)
        {
            Error = BatchView.Read(_buffer.AsSpan(_start.._end), int.MaxValue, out var batch);
            if (Error == BatchError.None)
            {
                Current = _buffer.AsMemory(_start, batch.SizeInBytes);
                _start += Current.Length;
                Position += Current.Length;
                return true;
            }

            var buffered = _end - _start;
            if (Error == BatchError.Incomplete && Position + BytesNeeded() <= _length)
            {
                await ReadAsync(buffered, cancellationToken);
                Error = BatchError.None;
            }
        }

        return false;
    }

    public void Dispose()
    {
        _file.Dispose();
        BufferPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    /// <summary>The size of the next batch, or of a header if that is not buffered yet.</summary>
    private int BytesNeeded() => BatchView.ReadHeader(_buffer.AsSpan(_start.._end), int.MaxValue, out var batch) == BatchError.None
        ? batch.SizeInBytes
        : BatchView.HeaderBytes;

    private async ValueTask ReadAsync(int buffered, CancellationToken cancellationToken)
    {
        var wanted = BytesNeeded();
        var old = _buffer;
        if (wanted > old.Length) _buffer = BufferPool<byte>.Shared.Rent(wanted);
        old.AsSpan(_start, buffered).CopyTo(_buffer);
        if (old != _buffer) BufferPool<byte>.Shared.Return(old);
        (_start, _end) = (0, buffered);
        while (_end < wanted)
        {
            var count = await _file.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            if (count == 0) throw new EndOfStreamException("the file became shorter while it was read");
            _end += count;
        }
    }
}

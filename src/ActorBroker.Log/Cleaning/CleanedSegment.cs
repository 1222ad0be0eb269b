using System.Buffers;
using System.Runtime.InteropServices;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Writes the retained batches of several segments as one segment with the same offset range, in a staging directory.</summary>
/// <remarks>Readers rely on contiguous offsets, so the offsets of a removed batch are added to the preceding batch or to a new empty batch.
/// A batch is never extended into another leader epoch. Each instance is used by one <see cref="RewriteStep"/>.</remarks>
internal sealed class CleanedSegment : IDisposable
{
    private const int WriteBytes = ByteSizes.MiB;

    private readonly ILogFiles _files;
    private readonly string _folder;
    private readonly Segment _segment;
    private readonly Offset _firstBatchStart;
    private readonly long _nowMs;
    private readonly ArrayBufferWriter<byte> _writeBuffer = new(WriteBytes);
    private readonly List<(int From, int Bytes, Offset Base, Offset Last, long MaxTimestamp)> _batches = [];
    private int _lastFrom;
    private Last? _last;

    /// <param name="firstBatchStart">The start of the log's first batch, which must remain a batch boundary.</param>
    public CleanedSegment(ILogFiles files, string folder, Offset baseOffset, Offset firstBatchStart, int indexIntervalBytes, long nowMs)
    {
        (_files, _folder, _firstBatchStart, _nowMs) = (files, folder, firstBatchStart, nowMs);
        files.CreateFolder(folder);
        _segment = new Segment(files, folder, baseOffset, baseOffset, 0, indexIntervalBytes, nowMs, isNew: true);
    }

    public int SizeInBytes => _segment.SizeInBytes + _writeBuffer.WrittenCount;

    /// <summary>Adds a batch that has records, or a producer's last batch even if it is empty.</summary>
    /// <param name="keepsProducer">The batch is the last of a known producer, whose sequence number must remain recoverable.</param>
    public void Keep(ReadOnlySpan<byte> batch, bool keepsProducer)
    {
        Check.That(BatchView.ReadHeader(batch, batch.Length, out var view) == BatchError.None);
        Begin(new Last(view.BaseOffset, view.LastOffset, view.Epoch, view.MaxTimestamp, keepsProducer));
        _writeBuffer.Write(batch);
    }

    /// <summary>Adds a batch as it is, with its producer and its transaction.</summary>
    public void Copy(ReadOnlySpan<byte> batch)
    {
        Keep(batch, keepsProducer: true);
        FinishLast(isCompacted: false);
    }

    /// <summary>Covers the offsets of a batch that is gone.</summary>
    public void Drop(BatchView batch)
    {
        if (_last is { KeepsProducer: false } last && last.Epoch == batch.Epoch && batch.BaseOffset != _firstBatchStart
            && batch.LastOffset - last.Base <= int.MaxValue)
        {
            _last = last with { End = batch.LastOffset };
            return;
        }

        Begin(new Last(batch.BaseOffset, batch.LastOffset, batch.Epoch, -1, KeepsProducer: false));
        new BatchWriter { BaseOffset = batch.BaseOffset, LastOffsetDelta = batch.LastOffsetDelta, Epoch = batch.Epoch }.WriteTo(
            _writeBuffer);
    }

    /// <summary>Flushes the segment so that it can replace the originals.</summary>
    public void Complete()
    {
        FinishLast();
        Write();
        _segment.Seal();
        _segment.Log.Flush();
        _segment.FlushIndexes();
        _files.FlushFolder(_folder);
    }

    public void Dispose() => _segment.Dispose();

    private void Begin(Last next)
    {
        FinishLast();
        if (_writeBuffer.WrittenCount >= WriteBytes) Write();
        (_last, _lastFrom) = (next, _writeBuffer.WrittenCount);
    }

    private void FinishLast(bool isCompacted = true)
    {
        if (_last is not { } last) return;
        var batch = MemoryMarshal.AsMemory(_writeBuffer.WrittenMemory)[_lastFrom..];
        if (isCompacted) BatchView.StampCleaned(batch.Span, (int)(last.End - last.Base), last.KeepsProducer);
        _batches.Add((_lastFrom, batch.Length, last.Base, last.End, last.MaxTimestamp));
        _last = null;
    }

    private void Write()
    {
        var bytes = _writeBuffer.WrittenMemory;
        List<ReadOnlyMemory<byte>> buffers = [.. _batches.Select(each => bytes.Slice(each.From, each.Bytes))];
        StagedBatch[] staged = [.. _batches.Select((each, i) => new StagedBatch(buffers[i], each.Base, each.Last, each.MaxTimestamp))];
        if (staged.Length > 0) _segment.Append(staged, buffers, _nowMs);
        _batches.Clear();
        _writeBuffer.ResetWrittenCount();
    }

    /// <summary>The last batch, whose offset range may still grow.</summary>
    private readonly record struct Last(Offset Base, Offset End, LeaderEpoch Epoch, long MaxTimestamp, bool KeepsProducer);
}

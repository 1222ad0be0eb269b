using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A bounded part of a <see cref="RangeRepair"/> that blocks on the disk. It runs on any thread while the log is in use.</summary>
internal sealed class RepairStep
{
    private readonly ILogFiles _files;
    private readonly SharedFile _segment;
    private readonly SegmentRewrite? _rewrite;
    private readonly IReadOnlyList<byte[]> _batches;
    private readonly bool _isLast;

    /// <param name="rewrite">Null to flush a segment that was repaired in place.</param>
    /// <param name="isLast">No more batches follow.</param>
    internal RepairStep(ILogFiles files, SharedFile segment, SegmentRewrite? rewrite, IReadOnlyList<byte[]> batches, bool isLast) =>
        (_files, _segment, _rewrite, _batches, _isLast) = (files, segment, rewrite, batches, isLast);

    /// <summary>Whether the step flushes the log's own file. If that fails, the log must be reopened.</summary>
    public bool FlushesLog => _rewrite is null;

    /// <summary>Call exactly once.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Run()
    {
        try
        {
            if (_rewrite is null)
            {
                FailedFlush.FlushOrMark(_files, _segment.File);
            }
            else
            {
                _rewrite.Advance(_segment.File, _batches, _isLast);
            }
        }
        finally
        {
            _segment.Release();
        }
    }
}

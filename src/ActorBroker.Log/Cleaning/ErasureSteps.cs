using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Reads one sealed segment for a pass of <see cref="LogErasures"/>.</summary>
internal abstract class ErasureStep(SealedFile segment) : CleaningStep
{
    private int _position;
    private Offset _next = segment.BaseOffset;

    /// <summary>The batch at which the step has ended early.</summary>
    public Offset? StoppedAt { get; protected set; }

    public override bool Advance(int bytes)
    {
        var enough = (long)_position + bytes;
        using var walk = new BatchWalk(segment.File, _position, segment.SizeInBytes, _next, BatchWalk.SequentialChunkBytes);
        while (_position < enough && walk.MoveNextVerified(segment.End, segment.Epochs))
        {
            if (!TryTake(walk.Current))
            {
                (_position, _next) = (0, segment.BaseOffset);
                return StoppedAt is null;
            }

            (_position, _next) = (walk.Position + walk.Current.SizeInBytes, walk.Current.NextOffset);
        }

        return walk.Problem is not null ? throw walk.Failure() : _next < segment.End;
    }

    public override void Dispose() => segment.Dispose();

    /// <returns>False to begin the segment again, or to end the step if <see cref="StoppedAt"/> is set.</returns>
    protected abstract bool TryTake(BatchView batch);
}

/// <summary>Collects a segment's erasures. It stops when there is no room for more keys.</summary>
internal sealed class ErasureMapStep(SealedFile segment, ErasedKeys keys, Offset from) : ErasureStep(segment)
{
    protected override bool TryTake(BatchView batch) => (StoppedAt = keys.TryMap(batch, from) ? null : batch.BaseOffset) is null;
}

/// <summary>Writes a segment without its erased records, if it has any. It stops at an undecodable batch.</summary>
internal sealed class ErasureRewriteStep(
    SealedFile segment, ErasedKeys keys, Offset start, CleaningFiles staging, DeferredWrites deferred, Func<CleanedSegment> begin)
    : ErasureStep(segment)
{
    private CleanedSegment? _cleaned;
    private bool _hasBegun;

    /// <summary>The size of the replacement in the staging directory; null if none is needed.</summary>
    public int? SizeInBytes => _cleaned?.SizeInBytes;

    public override bool Advance(int bytes)
    {
        if (!_hasBegun)
        {
            deferred.Finish();
            staging.DiscardStaged();
            _hasBegun = true;
        }

        if (base.Advance(bytes)) return true;
        if (StoppedAt is null) _cleaned?.Complete();
        return false;
    }

    public override void Dispose()
    {
        _cleaned?.Dispose();
        base.Dispose();
    }

    protected override bool TryTake(BatchView batch)
    {
        try
        {
            var rest = batch.BaseOffset < keys.End ? keys.Without(batch, start) : null;
            if (rest is not null && _cleaned is null)
            {
                _cleaned = begin();
                return false;
            }

            _cleaned?.Copy(rest is null ? batch.Bytes : rest);
            return true;
        }
        catch (InvalidDataException)
        {
            StoppedAt = Offset.Max(batch.BaseOffset, start);
            return false;
        }
    }
}

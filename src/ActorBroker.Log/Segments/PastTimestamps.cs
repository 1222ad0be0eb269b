namespace ActorBroker.Log;

/// <summary>Finds the largest timestamp of a segment's batches that is not in the future, and walks over each header only once for
/// it.</summary>
/// <remarks>Owner: the segment, which has one only if it holds a future timestamp, and drops it when it is truncated.</remarks>
internal sealed class PastTimestamps(Segment segment)
{
    private int _walkedBytes;
    private long _maxPast = -1;
    private long _minFuture = long.MaxValue;

    /// <returns>−1 if there is none.</returns>
    /// <exception cref="LogCorruptException">The walk met something that is not a batch.</exception>
    public long Max(UpkeepTime time)
    {
        if (time.IsFuture(_maxPast) || !time.IsFuture(_minFuture))
        {
            (_walkedBytes, _maxPast, _minFuture) = (0, -1, long.MaxValue);
        }

        if (_walkedBytes == segment.SizeInBytes) return _maxPast;
        using var walk = segment.Walk(_walkedBytes, Offset.None, BatchWalk.NearbyChunkBytes);
        while (walk.MoveNext())
        {
            var timestamp = walk.Current.MaxTimestamp;
            if (time.IsFuture(timestamp))
            {
                _minFuture = Math.Min(_minFuture, timestamp);
            }
            else
            {
                _maxPast = Math.Max(_maxPast, timestamp);
            }
        }

        if (walk.Problem is { } problem) throw new LogCorruptException(segment.Path, walk.Position, problem);
        _walkedBytes = segment.SizeInBytes;
        return _maxPast;
    }
}

namespace ActorBroker.Log;

/// <summary>The times of a batch's records in milliseconds since 1970, as its producer gave them. Records without one (−1) do not
/// count.</summary>
/// <param name="Newest">−1 where no record has a time.</param>
/// <param name="NewestAt">The zero-based index of the newest record in the batch.</param>
/// <param name="Oldest">−1 where no record has a time.</param>
/// <param name="OldestAt">The zero-based index of the oldest record in the batch.</param>
internal readonly record struct RecordTimes(long Newest, int NewestAt, long Oldest, int OldestAt)
{
    /// <summary>Whether a record may request delayed delivery. If false, no header name begins with <c>deliver-</c>, so the batch need not
    /// be scanned again for delayed records.</summary>
    public bool MayAskForDelay { get; init; }

    /// <summary>If false, no record has the header <c>expected-version</c>.</summary>
    public bool MayHaveCondition { get; init; }

    /// <summary>Collects the timestamps during a scan.</summary>
    internal struct Visitor(BatchView batch, bool keysRequired) : IRecordVisitor
    {
        private readonly long _base = batch.BaseTimestamp;
        private long _newest = -1;
        private int _newestAt;
        private long _oldest = long.MaxValue;
        private int _oldestAt;

        public bool IsKeyMissing { get; private set; }

        public readonly RecordTimes Times => new(_newest, _newestAt, _oldest == long.MaxValue ? -1 : _oldest, _oldestAt);

        public bool Visit(int offsetDelta, long timestampDelta, bool hasKey)
        {
            var time = unchecked(_base + timestampDelta);
            if (time > _newest) (_newest, _newestAt) = (time, offsetDelta);
            if (time < _oldest && time != -1) (_oldest, _oldestAt) = (time, offsetDelta);
            IsKeyMissing = keysRequired && !hasKey;
            return !IsKeyMissing;
        }
    }
}

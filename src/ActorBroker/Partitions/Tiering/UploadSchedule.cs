using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Decides when an upload is due: after a segment has closed, after the topic's interval, or before passivation.</summary>
/// <param name="isUrgent">The leader has inherited records of unknown age.</param>
internal sealed class UploadSchedule(PartitionLog log, TimeProvider clock, bool isUrgent)
{
    private long _caughtUpAt = clock.GetTimestamp();
    private long _dueSince;

    public bool IsUrgent { get; set; } = isUrgent;

    /// <summary>The stable offset that has to be uploaded, and when it was seen, in ms since 1970.</summary>
    public (Offset End, long AtMs)? Due { get; private set; }

    public TimeSpan Overdue => Due is null ? TimeSpan.Zero : clock.GetElapsedTime(_dueSince);

    public void Update(Offset uploaded, TieringSettings settings)
    {
        if (!settings.Uploads || log.LastStable <= uploaded)
        {
            (Due, IsUrgent, _caughtUpAt) = (null, false, clock.GetTimestamp());
            return;
        }

        if (Due?.End <= uploaded)
        {
            (Due, _caughtUpAt) = (null, _dueSince);
        }

        var hasClosedSegment = uploaded < log.ActiveSegmentStart && log.ActiveSegmentStart <= log.LastStable;
        if (Due is null && (IsUrgent || hasClosedSegment || clock.GetElapsedTime(_caughtUpAt) >= settings.UploadInterval))
        {
            (Due, IsUrgent, _dueSince) = ((log.LastStable, clock.GetUtcNow().ToUnixTimeMilliseconds()), false, clock.GetTimestamp());
        }
    }
}

using ActorBroker.Log;

namespace ActorBroker.Partitions.Tiering;

/// <summary>A log that reaches <paramref name="End"/> has released all delayed records before <paramref name="From"/>.</summary>
internal readonly record struct PendingStart(long From, long End);

/// <summary>Samples a leader's log for <see cref="RemoteManifest.PendingFrom"/>.</summary>
/// <remarks>The log forgets a delayed record once its release is flushed, which can be long before that is uploaded. So a sample counts
/// only for a manifest that reaches as far as the log did.</remarks>
internal sealed class PendingStarts
{
    /// <summary>Kept until it is uploaded, because the uploads of a busy partition may never reach the latest sample.</summary>
    private PendingStart? _oldest;

    public PendingStart[] Sample(PartitionLog log, RemoteRoot root)
    {
        var end = Offset.Min(log.Offsets.HighWatermark, log.Offsets.Flushed);

        var latest = new PendingStart(Offset.Min(log.DelayedFrom ?? end, end).Value, end.Value);
        _oldest = _oldest?.End > root.End.Value ? _oldest : latest;
        return [_oldest.Value, latest];
    }
}

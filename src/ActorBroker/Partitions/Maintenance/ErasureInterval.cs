using ActorBroker.Log;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Decides when a pass of erasures begins. Each pass reads a whole tier, so erasures that come one by one have to share
/// it.</summary>
internal sealed class ErasureInterval(TimeProvider clock)
{
    /// <summary>Between two passes, unless a caller waits for the second.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromHours(1);

    /// <summary>The time in which further erasures can join the first one.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromSeconds(1);

    private TimeSpan? _dueAt;
    private Offset _awaited = Offset.Zero;

    private TimeSpan Now => clock.GetElapsedTime(0, clock.GetTimestamp());

    /// <summary>A caller waits for the erasures before this offset.</summary>
    public void Hurry(Offset end) => _awaited = Offset.Max(_awaited, end);

    /// <summary>Call it only while an erasure is pending.</summary>
    public TimeSpan TimeLeft(Offset appliedTo) => _awaited > appliedTo ? TimeSpan.Zero : (_dueAt ??= Now + Gathering) - Now;

    public void OnPassEnded() => _dueAt = Now + Pause;
}

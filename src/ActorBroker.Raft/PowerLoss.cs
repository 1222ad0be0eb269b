namespace ActorBroker.Raft;

/// <summary>What power cuts may have taken from a log whose records count as durable before the disk has them. Part of the <see cref="HardState"/>.</summary>
/// <param name="Cuts">The number of power losses that this replica has recovered from. Identifies stale responses.</param>
/// <param name="MayLackTail">It has not caught up since the last one, and may lack records that it acknowledged. Its vote counts only when all
/// voters give theirs.</param>
/// <param name="Epoch">The latest epoch whose leader was elected although committed records may be gone for good: a majority of voters lost
/// power; 0 when that never was. What was committed earlier counts only as far as that leader has it.</param>
public readonly record struct PowerLoss(int Cuts, bool MayLackTail, int Epoch);

namespace ActorBroker.Raft;

/// <summary>Tracks possible data loss from power failures, for logs that report unflushed records as durable. Part of the
/// <see cref="HardState"/>.</summary>
/// <param name="Cuts">The number of power losses that this replica has recovered from. Identifies stale responses.</param>
/// <param name="MayLackTail">The replica has not caught up since its last power loss, and may lack records that it acknowledged. Its vote
/// counts only if all voters grant theirs.</param>
/// <param name="Epoch">The latest epoch whose leader was elected after a majority of voters lost power, so that committed records may be
/// permanently lost; 0 if that never happened. Earlier commits hold only for the records that this leader has.</param>
internal readonly record struct PowerLoss(int Cuts, bool MayLackTail, int Epoch);

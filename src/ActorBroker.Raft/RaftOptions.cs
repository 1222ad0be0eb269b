namespace ActorBroker.Raft;

/// <summary>A replica's timeouts, in ticks, and its limits. A tick must have the same length on all replicas of a group.</summary>
internal sealed record RaftOptions
{
    /// <summary>
    /// The minimum election timeout. A leader without contact with a majority for this long steps down. A replica in contact with its
    /// leader within this time votes for no other candidate.
    /// </summary>
    public int ElectionTicksMin { get; init; } = 10;

    /// <summary>The exclusive maximum election timeout. Each timeout is chosen at random from this range, so that split votes are
    /// rare.</summary>
    public int ElectionTicksMax { get; init; } = 20;

    /// <summary>After a split vote, one of two candidates campaigns again after <see cref="HeartbeatTicks"/> instead of a whole election
    /// timeout. If the other candidate has won in the meantime, the retry fails at the pre-vote and does not depose the winner.</summary>
    public bool RetriesSplitVotes { get; init; }

    /// <summary>Set it if the storage of this replica or of another voter may be an older copy. If the replica has learned of no leader
    /// and no later epoch since its start, or since a pre-vote timed out, it skips a random number of epochs, from 1 up to this one. The
    /// history that the copy lacks may have used the next epochs, and different entries with the same epoch would pass as equal. 0 skips
    /// none.</summary>
    public int SkippedEpochsMax { get; init; }

    /// <summary>Set it if every replica stores the epoch of the entry before its log start, as a snapshot does. A follower then also stops
    /// if the leader contradicts that epoch. Otherwise the epoch may be a guess, and is not compared.</summary>
    public bool KnowsEpochBeforeStart { get; init; }

    /// <summary>The leader's heartbeat interval.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>
    /// The idle time after which a leader quiesces its group, which then needs no heartbeats or ticks. The caller must then report lost
    /// nodes (<see cref="RaftCore.PeerLost"/>). 0 disables quiescence.
    /// </summary>
    internal int QuiesceAfterTicks { get; init; }

    /// <inheritdoc cref="QuiesceAfterTicks"/>
    public int QuietTicks { get => QuiesceAfterTicks; init => QuiesceAfterTicks = value; }

    /// <summary>The maximum clock drift between two replicas within <see cref="ElectionTicksMin"/>. The leader's lease is shortened by this
    /// margin.</summary>
    public int LeaseMarginTicks { get; init; } = 2;

    /// <summary>The maximum number of appends to one follower that it has not yet acknowledged as durable.</summary>
    public int AppendsInFlightMax { get; init; } = 64;

    /// <summary>The maximum total size of those appends. The last append may exceed it.</summary>
    public long BytesInFlightMax { get; init; } = 8 * ByteSizes.MiB;

    /// <summary>The maximum number of bytes that the caller reads for one append.</summary>
    public int AppendBytesMax { get; init; } = ByteSizes.MiB;

    /// <summary>A learner at most this many records behind the leader's log end is caught up, and may be promoted to voter.</summary>
    public long CatchUpRecordsMax { get; init; } = 10_000;

    /// <exception cref="ArgumentException">The timeouts or limits are invalid or inconsistent.</exception>
    public void Verify()
    {
        Require(HeartbeatTicks >= 1, "heartbeats must be at least one tick apart");
        Require(ElectionTicksMin > 2 * HeartbeatTicks, "the election timeout must outlast the loss of a heartbeat");
        Require(ElectionTicksMax > ElectionTicksMin, "the maximum election timeout must exceed the minimum");
        Require(QuiesceAfterTicks >= 0, "the idle time before quiescing must not be negative");
        Require(
            LeaseMarginTicks >= 0 && LeaseMarginTicks < ElectionTicksMin,
            "the lease margin must be at least 0 and below the election timeout");
        Require(AppendsInFlightMax >= 1 && BytesInFlightMax >= 1 && AppendBytesMax >= 1, "the append limits must be at least 1");
        Require(SkippedEpochsMax >= 0, "the number of skipped epochs must not be negative");
        Require(CatchUpRecordsMax >= 0, "the lag allowed for a learner must not be negative");
    }

    private static void Require(bool holds, string rule)
    {
        if (!holds)
        {
            throw new ArgumentException($"Raft options: {rule}.");
        }
    }
}

using ActorBroker.Messages.Configuration;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>broker.raft.* – documented in reference.conf – and the timeouts that scale with it.</summary>
/// <remarks>Ticks and heartbeats have fixed intervals, so that a node's timeouts fit the heartbeats of nodes with other settings.
/// Safety depends on no timeout: reads are confirmed by a majority, not by a lease.</remarks>
internal sealed record RaftTiming
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>For settings that are constructed in code; equal to reference.conf.</summary>
    public static readonly RaftTiming Default = new(electionTicks: 8, metadataElectionTicks: 20);

    private const int HeartbeatTicks = 2;

    /// <summary>A restored volume snapshot can look like any other start, to its own node and to the other voters.</summary>
    private const int SkippedEpochsMax = 1000;

    /// <summary>After this long a silent peer link is reopened and a silent follower leaves the ISR, whatever is set here.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(5);

    private RaftTiming(int electionTicks, int metadataElectionTicks)
    {
        Partitions = new RaftOptions
        {
            ElectionTicksMin = electionTicks,
            ElectionTicksMax = electionTicks * 7 / 4,
            HeartbeatTicks = HeartbeatTicks,
            RetriesSplitVotes = true,
            SkippedEpochsMax = SkippedEpochsMax,
            QuietTicks = 5,    // unquiescing a group costs less than ticking it
            BytesInFlightMax = 2 * ByteSizes.MiB,    // all partitions share one connection
        };
        Metadata = new RaftOptions
        {
            ElectionTicksMin = metadataElectionTicks,
            ElectionTicksMax = metadataElectionTicks * 27 / 20,
            HeartbeatTicks = HeartbeatTicks,
            RetriesSplitVotes = true,
            SkippedEpochsMax = SkippedEpochsMax,
        };
    }

    public RaftOptions Partitions { get; }

    public RaftOptions Metadata { get; }

    /// <summary>Node heartbeats in a row that may be missed. Declaring a node lost ends its leaderships, so these heartbeats span at least
    /// the longest election timeout.</summary>
    public int MissedNodeHeartbeatsMax =>
        Math.Max(PeerFailureDetector.MissingMax, (int)Math.Ceiling(Partitions.ElectionTicksMax * Tick / PeerFailureDetector.Interval));

    /// <summary>A follower forgets a metadata leader that is silent for this long. A non-voter needs this limit, because it starts no
    /// election when its leader falls silent.</summary>
    public TimeSpan MetadataLeaderSilence => 2 * Metadata.ElectionTicksMin * Tick;

    /// <summary>How long a stopping node waits for a metadata leader: longer than an election takes, if one is possible.</summary>
    public TimeSpan MetadataLeaderAbsence => 5 * Metadata.ElectionTicksMin * Tick;

    public static RaftTiming Read(SettingsReader at)
    {
        return new RaftTiming(
            Ticks("election-timeout", min: TimeSpan.FromMilliseconds(500)),
            Ticks("metadata-election-timeout", min: TimeSpan.FromSeconds(1)));

        int Ticks(string key, TimeSpan min) => (int)Math.Ceiling(at.Duration(key, min, TimeoutMax) / Tick);
    }
}

using ActorBroker.Client.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Processing;

/// <summary>The keys of one partition that have records which are not done, from its assignment until it is given up.</summary>
/// <remarks>Owner: <see cref="KeyLanes"/>.</remarks>
internal sealed class PartitionLanes(TopicPartition partition, Offset readEnd)
{
    public TopicPartition Partition => partition;

    /// <summary>Records before it are done, except those of <see cref="Lanes"/>.</summary>
    public Offset ReadEnd { get; set; } = readEnd;

    public Dictionary<ulong, KeyLane> Lanes { get; } = [];

    /// <summary>Those that could go on if their next record were in memory.</summary>
    public HashSet<KeyLane> Hungry { get; } = [];

    /// <summary>Records that are being processed.</summary>
    public int Running { get; set; }

    /// <summary>No record of it is begun any more. Never turns back.</summary>
    public bool IsHalted { get; set; }

    /// <summary>It is given up, and holds nothing. Never turns back.</summary>
    public bool IsClosed { get; set; }

    /// <summary>What to commit: the first record that is not done, and what is done behind it.</summary>
    /// <param name="emptyUntil">There is no record from <see cref="ReadEnd"/> to here.</param>
    public ProgressNote Progress(Offset emptyUntil = default) => ProgressNote.Of(
        Offset.Max(ReadEnd, emptyUntil),
        Lanes.Values.Select(lane => new OpenKey(lane.Key, lane.First, lane.First == lane.FailedAt ? lane.Failures : 0, lane.DueMs ?? 0)));
}

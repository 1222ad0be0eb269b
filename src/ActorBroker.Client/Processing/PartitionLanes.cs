using ActorBroker.Client.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Processing;

/// <summary>The keys of one partition that have unfinished records, from its assignment until its revocation.</summary>
/// <remarks>Owner: <see cref="KeyLanes"/>.</remarks>
internal sealed class PartitionLanes(TopicPartition partition, Offset readEnd)
{
    public TopicPartition Partition => partition;

    /// <summary>Records before this offset are finished, except those of <see cref="Lanes"/>.</summary>
    public Offset ReadEnd { get; set; } = readEnd;

    public Dictionary<ulong, KeyLane> Lanes { get; } = [];

    /// <summary>The lanes that wait for their next record to be re-read from the log.</summary>
    public HashSet<KeyLane> NeedRefill { get; } = [];

    /// <summary>Records that are being processed.</summary>
    public int Running { get; set; }

    /// <summary>Whether new records may no longer start. Never reset.</summary>
    public bool IsHalted { get; set; }

    /// <summary>Whether it is revoked and emptied. Never reset.</summary>
    public bool IsClosed { get; set; }

    /// <summary>What to commit: the first unfinished offset, and the progress after it.</summary>
    /// <param name="emptyUntil">There is no record from <see cref="ReadEnd"/> to here.</param>
    public ProgressNote Progress(Offset emptyUntil = default) => ProgressNote.Of(
        Offset.Max(ReadEnd, emptyUntil),
        Lanes.Values.Select(lane => new OpenKey(lane.Key, lane.First, lane.First == lane.FailedAt ? lane.Failures : 0, lane.DueMs ?? 0)));
}

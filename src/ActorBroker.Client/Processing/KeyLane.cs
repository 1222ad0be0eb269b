using System.IO.Hashing;
using ActorBroker.Log;

namespace ActorBroker.Client.Processing;

/// <summary>The virtual actor of one key in one partition: it is there while the key has records that are not done, and takes them one at a time.
/// Its mailbox is <see cref="Held"/> and, behind that, a stretch of the partition itself.</summary>
/// <remarks>Owner: <see cref="KeyLanes"/>.</remarks>
/// <param name="key">See <see cref="KeyOf"/>.</param>
internal sealed class KeyLane(PartitionLanes partition, ulong key)
{
    public PartitionLanes Partition => partition;

    public ulong Key => key;

    /// <summary>In memory, oldest first, each with its place among the records of all keys. The one that is being processed stays until it is done.</summary>
    public Queue<(RawRecord Record, long Turn)> Held { get; } = new();

    public long HeldBytes { get; set; }

    /// <summary>The key's records from here to <see cref="LeftEnd"/> are not done, and not in memory: they are left in the log.</summary>
    public Offset LeftFrom { get; set; }

    /// <inheritdoc cref="LeftFrom"/>
    public Offset LeftEnd { get; set; }

    public bool HasLeft => LeftFrom < LeftEnd;

    /// <summary>The key's records before it are done, and none from it on.</summary>
    public Offset First => Held.TryPeek(out var first) ? first.Record.Offset : LeftFrom;

    /// <summary>Attempts at the record at <see cref="FailedAt"/> that have failed.</summary>
    public int Failures { get; set; }

    public Offset FailedAt { get; set; } = Offset.None;

    /// <summary>When the next attempt is due, in milliseconds since 1970; null: it does not wait for one.</summary>
    public long? DueMs { get; set; }

    /// <summary>Keys are known by 64 bits of hash. Two that share them share a lane, which keeps more order than is asked for, never less.
    /// A record without a key has a lane of its own.</summary>
    public static ulong KeyOf(RawRecord record) => record.Key is { } bytes ? XxHash3.HashToUInt64(bytes) : (ulong)record.Offset.Value;
}

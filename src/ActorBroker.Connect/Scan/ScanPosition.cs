using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>What the offsets say about a scanned table, besides its <see cref="SnapshotPosition"/>.</summary>
internal sealed record ScanPosition
{
    /// <summary>By table.</summary>
    public static readonly StateFamily<ScanPosition> All = new("scan ", StateJson.Of(() => new ScanPosition()));

    /// <summary>By table, whether the settings no longer select it.</summary>
    public static readonly StateFamily<bool> Deselected = new("deselected ", StateFormat.Flag);

    /// <summary>The keys that are published. The <see cref="HashTopic"/> must have as many.</summary>
    public long Rows { get; init; }

    /// <summary>The inserts and updates that a scan has published because the cursor had missed them.</summary>
    public long Repaired { get; init; }

    /// <summary>Each truncate event makes the earlier hashes obsolete.</summary>
    public int Truncates { get; init; }

    /// <summary>Is part of each hash, so that a new value publishes all rows again.</summary>
    public int Snapshots { get; init; }

    /// <summary>The deletes that wait for the operator, or that the operator has accepted.</summary>
    public long Held { get; init; }

    /// <summary>The rows that the table had when they began to wait.</summary>
    public long HeldOf { get; init; }

    /// <summary>The partition count of its topic; null before the first scan.</summary>
    public int? Partitions { get; init; }

    /// <summary>The last request of the <see cref="HashTopic"/> that a scan has followed.</summary>
    public long Request { get; init; }
}

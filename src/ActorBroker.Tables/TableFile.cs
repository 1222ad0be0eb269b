namespace ActorBroker.Tables;

/// <summary>A data file or a position delete file.</summary>
/// <param name="Partition">Days or hours since 1970; null for records without a timestamp.</param>
internal sealed record TableFile(string Path, int? Partition, long Rows, long Bytes)
{
    /// <summary>The data file of a position delete file.</summary>
    public string? Target { get; init; }

    /// <summary>Kept in memory only until the file is in a manifest.</summary>
    public IReadOnlyList<ColumnStatistics> Statistics { get; init; } = [];

    /// <summary>In a current-state table, the object with the <see cref="RowKey"/> of each row. Only the writer reads it.</summary>
    public string KeysPath => $"{Path}.keys";
}

internal enum EntryStatus
{
    Existing,
    Added,
    Deleted,
}

internal sealed record ManifestEntry(EntryStatus Status, long SnapshotId, long Sequence, TableFile File);

/// <summary>An entry of a manifest list.</summary>
/// <param name="Counts">The added, existing and deleted files, and then their rows.</param>
/// <param name="Partitions">Their range, and whether one is null.</param>
internal sealed record Manifest(
    string Path, long Bytes, bool HasDeletes, long Sequence, long SequenceMin, long SnapshotId, long[] Counts,
    (bool HasNull, int? Lower, int? Upper) Partitions)
{
    public long LiveFiles => Counts[0] + Counts[1];
}

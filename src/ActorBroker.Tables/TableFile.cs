namespace ActorBroker.Tables;

/// <summary>A data file or a position delete file.</summary>
/// <param name="Spec">The ID of the <see cref="PartitionSpec"/>.</param>
internal sealed record TableFile(string Path, int Spec, PartitionValue Partition, long Rows, long Bytes)
{
    /// <summary>For a position delete file, the path of the data file whose rows it deletes; null for a data file.</summary>
    public string? ReferencedDataFile { get; init; }

    /// <summary>Kept in memory only until the file is in a manifest.</summary>
    public IReadOnlyList<ColumnStatistics> Statistics { get; init; } = [];

    /// <summary>The earliest <c>_timestamp</c> in the file; null if no row has one.</summary>
    public long? OldestMicroseconds { get; init; }

    /// <summary>The latest <c>_timestamp</c> in the file; null unless all rows have one.</summary>
    public long? NewestMicroseconds { get; init; }

    /// <summary>In upsert mode, the object with the <see cref="RowKey"/> of each row. Only the writer reads it.</summary>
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
/// <param name="Partitions">The range of the files' partition values, and whether any of those values is null.</param>
internal sealed record Manifest(
    string Path, long Bytes, int Spec, bool HasDeletes, long Sequence, long SequenceMin, long SnapshotId, long[] Counts,
    (bool HasNull, byte[]? Lower, byte[]? Upper) Partitions)
{
    public long LiveFiles => Counts[0] + Counts[1];
}

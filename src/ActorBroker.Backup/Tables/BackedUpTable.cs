namespace ActorBroker.Backup;

/// <summary>One version of a topic's Iceberg table: its metadata file, and the files of its current snapshot.</summary>
/// <param name="Offsets">The next offset of each partition. None is beyond the backed-up end of its partition.</param>
/// <param name="OldestMs">The lowest <c>_timestamp</c>, in ms since the Unix epoch; null without rows.</param>
/// <param name="Files">The last one is the metadata file.</param>
internal sealed record BackedUpTable(long[] Offsets, long? OldestMs, List<BackedUpTableFile> Files);

/// <param name="Name">As in the object store, below the folder of the table's connector. A table never reuses a name.</param>
/// <param name="Checksum">The XXH3 of the content.</param>
internal sealed record BackedUpTableFile(string Name, long Bytes, ulong Checksum);

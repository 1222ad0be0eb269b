namespace ActorBroker.Client;

/// <summary>A header of a <see cref="KeyValue"/> or <see cref="KeyRecord"/>. Names may repeat.</summary>
public sealed record KeyHeader(string Name, ReadOnlyMemory<byte>? Value);

/// <summary>A record to append to a key.</summary>
/// <param name="Value">Null for a tombstone.</param>
public sealed record KeyValue(ReadOnlyMemory<byte>? Value, IReadOnlyList<KeyHeader>? Headers = null);

/// <summary>A stored record of a key.</summary>
/// <param name="Version">1 for the key's first record.</param>
/// <param name="Value">Null for a tombstone.</param>
/// <param name="Headers">Those of the producer, without the version headers.</param>
public sealed record KeyRecord(
    long Version, int Partition, long Offset, DateTimeOffset Timestamp, ReadOnlyMemory<byte>? Value, IReadOnlyList<KeyHeader> Headers);

/// <summary>A part of a key's history, oldest record first. Compaction and retention leave gaps in it.</summary>
/// <param name="Version">The key's current version; 0 if it was never written.</param>
/// <param name="NextVersion">Where the next page begins; null after the last page.</param>
public sealed record KeyPage(long Version, IReadOnlyList<KeyRecord> Records, long? NextVersion)
{
    /// <summary>The key's records up to this version were erased on purpose; 0 if none was.</summary>
    public long ErasedVersion { get; init; }
}

/// <summary>The result of an append to a key.</summary>
/// <param name="Version">The version of the last appended record; −1 after an unconditional append.</param>
/// <param name="Offset">The offset of the first appended record; −1 if the topic delays its records.</param>
public sealed record KeyAppendResult(long Version, int Partition, long Offset);

using System.Buffers.Binary;
using System.Text.Json.Serialization;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>What is in a backup: the content of <c>backup.json</c>. See <see cref="BackupFolder"/>.</summary>
internal sealed class BackupCatalog
{
    /// <summary>Since format 2, a partition can have been recopied: see <see cref="BackedUpPartition.Copies"/>. Format 3 has tables, share
    /// groups or erasures.</summary>
    public const int CurrentFormat = 3;

    private const int NamesLengthMax = 300;

    public int Format { get; set; } = CurrentFormat;

    /// <summary>The id of the source cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>When the last backup into the folder began.</summary>
    public DateTimeOffset Begun { get; set; }

    /// <summary>Null if the last backup was interrupted, or topics are <see cref="Unfinished"/>.</summary>
    public DateTimeOffset? Ended { get; set; }

    /// <summary>Topics whose backup was started and has not been completed since. A backup of other topics does not clear them.</summary>
    public SortedSet<string> Unfinished { get; set; } = [];

    public List<BackedUpTopic> Topics { get; init; } = [];

    public List<BackedUpGroup> Groups { get; set; } = [];

    /// <summary>What the last run has left out because its user lacked a permission, unless that user asked for it.</summary>
    public List<string> Omitted { get; set; } = [];

    /// <summary>The oldest format that has all of the content, so that the previous release can go on with a backup that it
    /// understands.</summary>
    public int NeededFormat() => Groups.Exists(group => group.IsShare)
        || Topics.Exists(topic => topic.Table is not null || topic.Partitions.Exists(partition => partition.Erasures.Count > 0)) ? 3 : 2;

    /// <summary>Why <see cref="Ended"/> is null, as a phrase that completes the sentence "a run …".</summary>
    public string WhyUnfinished() =>
        $"was interrupted or left topics "
            + $"out{(Unfinished.Count == 0 ? "" : $" ({MessageFormat.Shorten(string.Join(", ", Unfinished), NamesLengthMax)})")}";
}

/// <summary>One incarnation of a topic. A recreated topic of the same name gets a new entry.</summary>
internal sealed class BackedUpTopic
{
    public required string Name { get; init; }

    /// <summary>The folder under <c>topics</c>: the name, <c>@</c> and the incarnation's number.</summary>
    public required string Folder { get; init; }

    /// <summary>All zeros if the brokers do not support topic ids.</summary>
    public Guid Id { get; init; }

    public int ReplicationFactor { get; set; }

    /// <summary>The topic's overrides, by Kafka's names.</summary>
    public SortedDictionary<string, string> Settings { get; set; } = [];

    /// <summary>The effective <c>retention.ms</c>; −1 for no limit.</summary>
    public long RetentionMs { get; set; } = -1;

    /// <summary>The effective <c>retention.bytes</c>; −1 for no limit, and in older backups.</summary>
    public long RetentionBytes { get; set; } = -1;

    /// <summary>The effective <c>cleanup.policy</c>; null in older backups.</summary>
    public string? CleanupPolicy { get; set; }

    /// <summary>Each partition's log start at the last backup; empty in older backups.</summary>
    public List<long> Starts { get; set; } = [];

    /// <summary>The files of <see cref="DelayedBatches"/>, by partition.</summary>
    public SortedDictionary<int, BackedUpFile> Delayed { get; set; } = [];

    /// <summary>The start time of the last backup that copied the topic completely; null if there is none, and in older backups.</summary>
    public DateTimeOffset? AsOf { get; set; }

    /// <summary>When a backup found the topic deleted; null if it existed at the last backup.</summary>
    public DateTimeOffset? Gone { get; set; }

    /// <summary>Null if the topic has no table, if it was left out, and in older backups.</summary>
    public BackedUpTable? Table { get; set; }

    /// <summary>The files of a newer version of the table, whose backup is not complete yet.</summary>
    public List<BackedUpTableFile>? NextTableFiles { get; set; }

    /// <summary>Indexed by partition number.</summary>
    public List<BackedUpPartition> Partitions { get; init; } = [];

    /// <summary>The name that the user gives: the plain name for a live topic, and the folder's name for a deleted one.</summary>
    [JsonIgnore]
    public string Label => Gone is null ? Name : Folder;
}

internal sealed class BackedUpPartition
{
    /// <summary>The source offset up to which the partition is copied. The next backup resumes there.</summary>
    public long End { get; set; }

    /// <summary>How often the partition was recopied in full. Each full copy has a separate folder.</summary>
    public int Copies { get; init; }

    /// <summary>The partition was compacted when it was copied. It must be recopied in full: an incremental copy could miss tombstones that
    /// have been removed since, and would keep their keys.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>Oldest first.</summary>
    public List<BackedUpFile> Files { get; init; } = [];

    /// <summary>The erasure batches, oldest first. See <see cref="StoredErasures"/>.</summary>
    public List<byte[]> Erasures { get; set; } = [];

    /// <summary>The offset up to which <see cref="Erasures"/> is complete. It is before <see cref="End"/> after a backup that was killed,
    /// and null in older backups.</summary>
    public long? ErasuresEnd { get; set; }

    [JsonIgnore]
    public long Records => Files.Sum(file => file.Records);

    [JsonIgnore]
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>A deep copy, which can be changed while the catalog is being saved.</summary>
    public BackedUpPartition Copy() => new()
    {
        End = End,
        Copies = Copies,
        IsCompacted = IsCompacted,
        Files = [.. Files.Select(file => file with { })],
        Erasures = [.. Erasures],
        ErasuresEnd = ErasuresEnd,
    };
}

/// <summary>Describes the first <see cref="Bytes"/> bytes of a file of batches.</summary>
internal sealed record BackedUpFile
{
    /// <summary>Base offset, length, epoch, magic and the CRC itself.</summary>
    private const int UncheckedBytes = 21;

    /// <summary>The source offset of its first record, which is also the file's name.</summary>
    public required long From { get; init; }

    public long Bytes { get; set; }

    public long Records { get; set; }

    /// <summary>The largest batch, in bytes.</summary>
    public int LargestBatch { get; set; }

    /// <summary>A chained CRC-32C over the first bytes of each batch, which the batch's CRC does not cover.</summary>
    public uint Checksum { get; set; }

    /// <summary>Accounts for a batch appended to the file.</summary>
    public void Add(BatchView batch)
    {
        Span<byte> link = stackalloc byte[sizeof(uint) + UncheckedBytes];
        BinaryPrimitives.WriteUInt32BigEndian(link, Checksum);
        batch.Bytes[..UncheckedBytes].CopyTo(link[sizeof(uint)..]);
        Checksum = Crc32C.Of(link);
        Bytes += batch.SizeInBytes;
        Records += batch.RecordCount;
        LargestBatch = Math.Max(LargestBatch, batch.SizeInBytes);
    }
}

/// <summary>A consumer group's committed offsets, by topic folder and partition.</summary>
internal sealed record BackedUpGroup(string Name, SortedDictionary<string, SortedDictionary<int, BackedUpOffset>> Positions)
{
    /// <summary>The offsets are a share group's first unfinished ones.</summary>
    public bool IsShare { get; init; }
}

/// <param name="Offset">The offset in the source cluster.</param>
/// <param name="Metadata">The metadata committed with the offset.</param>
internal sealed record BackedUpOffset(long Offset, string Metadata);

/// <summary>Reads and writes the folder's small files.</summary>
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, NewLine = "\n")]
[JsonSerializable(typeof(BackupCatalog))]
[JsonSerializable(typeof(RestoreState))]
[JsonSerializable(typeof(SecurityBackup))]
[JsonSerializable(typeof(SettingsBackup))]
internal sealed partial class BackupJson : JsonSerializerContext;

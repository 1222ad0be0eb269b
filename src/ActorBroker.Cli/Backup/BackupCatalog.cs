using System.Buffers.Binary;
using System.Text.Json.Serialization;
using ActorBroker.Log;

namespace ActorBroker.Cli.Backup;

/// <summary>What is in a backup: the content of <c>backup.json</c>. See <see cref="BackupFolder"/>.</summary>
internal sealed class BackupCatalog
{
    /// <summary>Since 2 partitions may have been copied anew, see <see cref="BackedUpPartition.Copies"/>.</summary>
    public const int FormatNow = 2;

    private const int NamesLettersMax = 300;

    public int Format { get; set; } = FormatNow;

    /// <summary>Id of the cluster that it was taken from.</summary>
    public required string Cluster { get; init; }

    /// <summary>When the last backup into the folder began.</summary>
    public DateTimeOffset Begun { get; set; }

    /// <summary>Null: the last backup was interrupted, or topics are <see cref="Unfinished"/>.</summary>
    public DateTimeOffset? Ended { get; set; }

    /// <summary>Topics that a backup was about, and none has finished since; one of other topics does not make up for that.</summary>
    public SortedSet<string> Unfinished { get; set; } = [];

    public List<BackedUpTopic> Topics { get; init; } = [];

    public List<BackedUpGroup> Groups { get; set; } = [];

    /// <summary>Why it has not <see cref="Ended"/>, as it follows on "a run".</summary>
    public string WhyUnfinished() => $"was interrupted or left topics out{(Unfinished.Count == 0 ? "" : $" ({Words.Cut(string.Join(", ", Unfinished), NamesLettersMax)})")}";
}

/// <summary>One topic, from its creation to its deletion: another one of the same name has an entry of its own.</summary>
internal sealed class BackedUpTopic
{
    public required string Name { get; init; }

    /// <summary>Below <c>topics</c>: the name, <c>@</c> and a number that counts the topics of this name.</summary>
    public required string Folder { get; init; }

    /// <summary>All zeros where the brokers give topics no ids.</summary>
    public Guid Id { get; init; }

    /// <summary>Replicas of each partition.</summary>
    public int ReplicationFactor { get; set; }

    /// <summary>Those that were set for the topic, by Kafka's names.</summary>
    public SortedDictionary<string, string> Settings { get; set; } = [];

    /// <summary>How long the cluster kept its records, set for the topic or not, in ms; −1: for ever.</summary>
    public long RetentionMs { get; set; } = -1;

    /// <summary>The effective <c>retention.bytes</c>; −1 for no limit, and in older backups.</summary>
    public long RetentionBytes { get; set; } = -1;

    /// <summary>The effective <c>cleanup.policy</c>; null in older backups.</summary>
    public string? CleanupPolicy { get; set; }

    /// <summary>Each partition's log start at the last backup; empty in older backups.</summary>
    public List<long> Starts { get; set; } = [];

    /// <summary>The files of <see cref="DelayedBatches"/>, by partition.</summary>
    public SortedDictionary<int, BackedUpFile> Delayed { get; set; } = [];

    /// <summary>When the last backup began that has copied all of it; null: none has, or one of an older version.</summary>
    public DateTimeOffset? AsOf { get; set; }

    /// <summary>When a backup found the topic gone from the cluster; null: it was there at the last one.</summary>
    public DateTimeOffset? Gone { get; set; }

    /// <summary>By number, from 0 without a gap.</summary>
    public List<BackedUpPartition> Partitions { get; init; } = [];

    /// <summary>What the user calls it: the name alone is the topic that the cluster has.</summary>
    [JsonIgnore]
    public string Label => Gone is null ? Name : Folder;
}

internal sealed class BackedUpPartition
{
    /// <summary>The cluster's offset up to which there is a copy of what the cluster had; the next backup goes on there.</summary>
    public long End { get; set; }

    /// <summary>How often it was copied anew, and not only what was new: each such copy has a folder of its own.</summary>
    public int Copies { get; init; }

    /// <summary>The cluster compacted it when it was copied. What compaction has removed since is known only to who copies it anew: to a copy that goes on, deleted
    /// keys would be alive.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>Oldest first.</summary>
    public List<BackedUpFile> Files { get; init; } = [];

    [JsonIgnore]
    public long Records => Files.Sum(file => file.Records);

    [JsonIgnore]
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>For who changes it while the catalog may be written.</summary>
    public BackedUpPartition Copy() => new() { End = End, Copies = Copies, IsCompacted = IsCompacted, Files = [.. Files.Select(file => file with { })] };
}

/// <summary>What is known of a file of batches, for those from its beginning to <see cref="Bytes"/>.</summary>
internal sealed record BackedUpFile
{
    /// <summary>Base offset, length, epoch, magic and the CRC itself.</summary>
    private const int UncheckedBytes = 21;

    /// <summary>Offset of its first record in the cluster, which is the file's name.</summary>
    public required long From { get; init; }

    public long Bytes { get; set; }

    public long Records { get; set; }

    /// <summary>The largest batch, in bytes.</summary>
    public int LargestBatch { get; set; }

    /// <summary>A chain of CRC-32C: each link is that of the link before and of the first bytes of a batch, which the batch's own checksum leaves out.</summary>
    public uint Checksum { get; set; }

    /// <summary>Takes account of one more batch at the end.</summary>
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

/// <summary>A consumer group: what it would read next, by topic and partition.</summary>
internal sealed record BackedUpGroup(string Name, SortedDictionary<string, SortedDictionary<int, BackedUpPosition>> Positions);

/// <param name="Offset">In the cluster that was backed up.</param>
/// <param name="Metadata">What the consumer has kept with it.</param>
internal sealed record BackedUpPosition(long Offset, string Metadata);

/// <summary>Reads and writes the folder's small files.</summary>
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, NewLine = "\n")]
[JsonSerializable(typeof(BackupCatalog))]
[JsonSerializable(typeof(RestoreState))]
[JsonSerializable(typeof(SecurityBackup))]
internal sealed partial class BackupJson : JsonSerializerContext;

using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.Cli.Backup;

/// <summary>What a restore has begun in a cluster, so that it can be repeated: the content of <c>restore-CLUSTER.json</c>. How far each partition has come
/// is not here but in the partition itself, see <see cref="TargetPartition"/>.</summary>
internal sealed class RestoreState
{
    /// <summary>Id of the cluster that is restored into.</summary>
    public required string Cluster { get; init; }

    /// <summary>Who writes the records, in all runs.</summary>
    public required long ProducerId { get; init; }

    public required short ProducerEpoch { get; init; }

    public List<RestoredTopic> Topics { get; init; } = [];

    /// <summary>Users, ACLs and quotas are restored, so a later run must not bring back what was removed since.</summary>
    public bool HasSecurity { get; set; }

    [JsonIgnore]
    public ProducerIdentity Producer => new(ProducerId, ProducerEpoch);
}

/// <summary>A topic that a restore has made, or was about to make.</summary>
internal sealed class RestoredTopic
{
    /// <summary>In the cluster that is restored into.</summary>
    public required string Name { get; init; }

    /// <summary>See <see cref="BackedUpTopic.Folder"/>.</summary>
    public required string Folder { get; init; }

    /// <summary>Null: it was about to be made, and may exist.</summary>
    public Guid? Id { get; set; }

    /// <summary>The first offset that the backup had of each partition, −1 where it had no record: they are counted from there.</summary>
    public List<long> Starts { get; set; } = [];

    /// <summary>Which copy of each partition it is: another one has other records. See <see cref="BackedUpPartition.Copies"/>.</summary>
    public List<int> Copies { get; set; } = [];

    /// <summary>It is written by <see cref="SameOffsetsRestore"/>; otherwise its offsets restart at 0.</summary>
    public bool KeepsOffsets { get; set; }

    /// <summary>Final settings that the restore has chosen, in addition to the topic's own.</summary>
    public Dictionary<string, string> Added { get; set; } = [];

    /// <summary>Identifies the backup's delayed records; null until the restore has begun.</summary>
    public long? DelayedChecksum { get; set; }

    /// <summary>Records and positions are there; only its settings may be missing.</summary>
    public bool IsWritten { get; set; }

    /// <summary>Records, positions and settings are there: it belongs to its users now.</summary>
    public bool IsDone { get; set; }

    /// <summary>Takes note of what the backup has now.</summary>
    /// <returns>False, and nothing is noted: records that may have been restored already are not those that it begins with.</returns>
    public bool GoesOnWith(BackedUpTopic entry)
    {
        for (var number = 0; number < Math.Min(Starts.Count, entry.Partitions.Count); number++)
        {
            var partition = entry.Partitions[number];
            if (Starts[number] >= 0 && (StartOf(partition), partition.Copies) != (Starts[number], Copies.ElementAtOrDefault(number))) return false;
        }

        var delayed = entry.Delayed.Values.Sum(file => (long)file.Checksum);
        if (KeepsOffsets && DelayedChecksum != delayed) return false;
        DelayedChecksum = delayed;
        (Starts, Copies) = ([.. entry.Partitions.Select(StartOf)], [.. entry.Partitions.Select(partition => partition.Copies)]);
        return true;
    }

    private static long StartOf(BackedUpPartition partition) => partition.Files is [var first, ..] ? first.From : -1;
}

using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>The content of <c>restore-CLUSTER.json</c>, which lets a restore resume. A partition's progress is read from the partition
/// itself: see <see cref="TargetPartition"/>.</summary>
internal sealed class RestoreState
{
    /// <summary>The id of the target cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>The producer that writes the records, the same in all runs.</summary>
    public required long ProducerId { get; init; }

    public required short ProducerEpoch { get; init; }

    public List<RestoredTopic> Topics { get; init; } = [];

    /// <summary>Whether users, ACLs and quotas have been restored. A later run then skips them, so that it does not bring back any that
    /// were removed since.</summary>
    public bool HasSecurity { get; set; }

    /// <summary>Like <see cref="HasSecurity"/>, for the cluster-wide topic defaults.</summary>
    public bool HasDefaults { get; set; }

    /// <summary>Like <see cref="HasSecurity"/>, for the connectors.</summary>
    public bool HasConnectors { get; set; }

    [JsonIgnore]
    public ProducerIdentity Producer => new(ProducerId, ProducerEpoch);
}

/// <summary>A topic that a restore has created, or was about to create.</summary>
internal sealed class RestoredTopic
{
    /// <summary>The name in the target cluster.</summary>
    public required string Name { get; init; }

    /// <summary>See <see cref="BackedUpTopic.Folder"/>.</summary>
    public required string Folder { get; init; }

    /// <summary>Null until the creation is confirmed. The topic may exist nevertheless.</summary>
    public Guid? Id { get; set; }

    /// <summary>Each partition's first backed-up offset, from which the restored records are counted; −1 if it had no records.</summary>
    public List<long> Starts { get; set; } = [];

    /// <summary>Which copy of each partition is restored. Another copy has other records: see
    /// <see cref="BackedUpPartition.Copies"/>.</summary>
    public List<int> Copies { get; set; } = [];

    /// <summary>Whether <see cref="SameOffsetsRestore"/> writes the topic at its original offsets. If false, its offsets restart at
    /// 0.</summary>
    public bool KeepsOffsets { get; set; }

    /// <summary>Whether the topic has <c>key.index=false</c> during the restore, so that it accepts old records with the header
    /// <c>expected-version</c>. Records that keep their offsets are not checked, and other brokers lack the setting.</summary>
    public bool DeclinesIndex { get; set; }

    /// <summary>Final settings that the restore has chosen, which take precedence over the topic's own.</summary>
    public Dictionary<string, string> Added { get; set; } = [];

    /// <summary>The sum of the checksums of the backup's files of delayed records, which shows whether they changed between runs; null
    /// until the restore has begun.</summary>
    public long? DelayedChecksum { get; set; }

    /// <summary>Records and committed offsets are restored; only the settings may be missing.</summary>
    public bool IsWritten { get; set; }

    /// <summary>Records, committed offsets and settings are restored. Later runs leave the topic alone.</summary>
    public bool IsDone { get; set; }

    /// <summary>Records the backup's current state, if the restore can resume from it.</summary>
    /// <returns>False, without any change, if the backup no longer begins with the records that may already be restored.</returns>
    public bool TryResumeWith(BackedUpTopic entry)
    {
        for (var number = 0; number < Math.Min(Starts.Count, entry.Partitions.Count); number++)
        {
            var partition = entry.Partitions[number];
            if (Starts[number] >= 0 && (StartOf(partition), partition.Copies) != (Starts[number], Copies.ElementAtOrDefault(number)))
            {
                return false;
            }
        }

        var delayed = entry.Delayed.Values.Sum(file => (long)file.Checksum);
        if (KeepsOffsets && DelayedChecksum != delayed) return false;
        DelayedChecksum = delayed;
        (Starts, Copies) = ([.. entry.Partitions.Select(StartOf)], [.. entry.Partitions.Select(partition => partition.Copies)]);
        return true;
    }

    private static long StartOf(BackedUpPartition partition) => partition.Files is [var first, ..] ? first.From : -1;
}

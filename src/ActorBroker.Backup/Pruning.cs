namespace ActorBroker.Backup;

/// <summary>Deletes from a backup what the cluster no longer has, so that the backup does not grow without limit.</summary>
internal static class Pruning
{
    /// <summary>Deletes files that lie entirely before the log start, and deleted topics. The backup of an existing topic that lost records
    /// is kept.</summary>
    /// <param name="topics">The topics to prune.</param>
    /// <param name="copied">The topics of the last backup, with their state in the cluster.</param>
    public static void Prune(
        BackupFolder folder, NameFilter topics, IReadOnlyList<(BackedUpTopic Entry, SourceTopic Source)> copied, Action<string> report)
    {
        var catalog = folder.Catalog!;
        List<BackupPath> files = [];
        foreach (var (entry, source) in copied)
        {
            for (var number = 0; number < entry.Partitions.Count; number++)
            {
                var partition = entry.Partitions[number];
                var old = CountBefore(partition, source.Partitions[number].Start);
                files.AddRange(partition.Files.Take(old)
                    .Select(file => folder.FolderOf(entry, number) / PartitionInventory.FileName(file.From)));
                partition.Files.RemoveRange(0, old);
                var kept = Math.Min(source.Partitions[number].Start, partition.Files.FirstOrDefault()?.From ?? long.MaxValue);
                partition.Erasures.RemoveAll(erasure => StoredErasures.OffsetOf(erasure) < kept);
            }
        }

        BackedUpTopic[] gone = [.. catalog.Topics.Where(topic => IsPruned(topic, topics, copied.Select(now => now.Source)))];
        catalog.Topics.RemoveAll(gone.Contains);
        foreach (var group in catalog.Groups)
        {
            foreach (var topic in gone) group.Positions.Remove(topic.Folder);
        }

        catalog.Groups.RemoveAll(group => group.Positions.Count == 0);
        if (files.Count + gone.Length == 0) return;
        folder.Save();    // first: a catalog that refers to deleted files counts as damaged
        files.ForEach(file => file.Delete());
        Array.ForEach(gone, topic => folder.FolderOf(topic).Delete());
        if (files.Count > 0)
        {
            report($"deleted from the backup: {MessageFormat.Count(files.Count, "file")} of records that the cluster no longer has");
        }

        foreach (var topic in gone) report($"deleted from the backup: topic {topic.Folder}, which the cluster no longer has");
    }

    /// <summary>Whether a topic is pruned entirely.</summary>
    /// <param name="present">The selected topics that exist in the cluster.</param>
    public static bool IsPruned(BackedUpTopic topic, NameFilter chosen, IEnumerable<SourceTopic> present) =>
        topic.Gone is not null && chosen.Matches(topic.Name) && !present.Any(now => (now.Name, now.Id) == (topic.Name, topic.Id));

    /// <summary>How many files end before an offset.</summary>
    public static int CountBefore(BackedUpPartition partition, long start)
    {
        var count = 0;
        while (count < partition.Files.Count
            && (count + 1 < partition.Files.Count ? partition.Files[count + 1].From : partition.End) <= start)
        {
            count++;
        }

        return count;
    }
}

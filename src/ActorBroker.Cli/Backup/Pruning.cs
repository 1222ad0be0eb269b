namespace ActorBroker.Cli.Backup;

/// <summary>Deletes from a backup what the cluster has no longer, so that it grows no larger than that.</summary>
internal static class Pruning
{
    /// <summary>Deletes files whose records the cluster has deleted, all of them, and the topics that are gone. What the cluster has lost of a topic that it still has stays.</summary>
    /// <param name="topics">Others stay as they are.</param>
    /// <param name="copied">Topics of the last backup, and what the cluster had of them.</param>
    public static void Prune(BackupFolder folder, NameFilter topics, IReadOnlyList<(BackedUpTopic Entry, SourceTopic Source)> copied, Action<string> tell)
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
            }
        }

        BackedUpTopic[] gone = [.. catalog.Topics.Where(topic => Takes(topic, topics, copied.Select(now => now.Source)))];
        catalog.Topics.RemoveAll(gone.Contains);
        foreach (var group in catalog.Groups)
        {
            foreach (var topic in gone) group.Positions.Remove(topic.Folder);
        }

        catalog.Groups.RemoveAll(group => group.Positions.Count == 0);
        if (files.Count + gone.Length == 0) return;
        folder.Save();    // first: a catalog that names files which are gone would be damaged
        files.ForEach(file => file.Delete());
        Array.ForEach(gone, topic => folder.FolderOf(topic).Delete());
        if (files.Count > 0) tell($"deleted from the backup: {Words.Count(files.Count, "file")} of records that the cluster no longer has");
        foreach (var topic in gone) tell($"deleted from the backup: topic {topic.Folder}, which the cluster no longer has");
    }

    /// <summary>Whether a topic goes as a whole.</summary>
    /// <param name="present">What the cluster has of the chosen topics.</param>
    public static bool Takes(BackedUpTopic topic, NameFilter chosen, IEnumerable<SourceTopic> present) =>
        topic.Gone is not null && chosen.Takes(topic.Name) && !present.Any(now => (now.Name, now.Id) == (topic.Name, topic.Id));

    /// <summary>How many files end before an offset.</summary>
    public static int CountBefore(BackedUpPartition partition, long start)
    {
        var count = 0;
        while (count < partition.Files.Count && (count + 1 < partition.Files.Count ? partition.Files[count + 1].From : partition.End) <= start) count++;
        return count;
    }
}

namespace ActorBroker.Backup;

/// <summary>Reads a whole backup and compares every checksum, without a cluster.</summary>
internal static class FolderCheck
{
    /// <returns>A message for each damaged partition or table, and the totals of what was read.</returns>
    public static async Task<(IReadOnlyList<string> Damage, CopyProgress Read)> RunAsync(
        BackupFolder folder, BackupIo io, CancellationToken cancellationToken)
    {
        var parts = folder.Catalog!.Topics.SelectMany(
            topic => topic.Partitions.Select((partition, number) => (Folder: folder.FolderOf(topic, number), Partition: partition)))
                .ToArray();
        using var progress = new CopyProgress(io, parts.Sum(part => part.Partition.Records));
        var damage = new List<string>();
        await BoundedParallel.ForEachAsync(parts, async (part, end) =>
        {
            try
            {
                var torn = await PartitionInventory.TakeAsync(part.Folder, part.Partition, isThorough: true, progress.Report, end);
                if (torn > 0)
                {
                    progress.Report(
                        $"'{part.Folder}' ends with {MessageFormat.Size(torn)} that an interrupted backup had half written: the next one "
                            + "cuts "
                            + "them off");
                }

                progress.Add(part.Partition.Records, part.Partition.Bytes);
            }
            catch (DamagedBackupException wrong)
            {
                lock (damage) damage.Add(wrong.Message);
            }
        }, cancellationToken);
        foreach (var topic in folder.Catalog.Topics)
        {
            try
            {
                await DelayedBatches.CheckAsync(folder, topic, cancellationToken);
                await new TableStorage(folder, topic).CheckAsync(cancellationToken);
            }
            catch (DamagedBackupException wrong)
            {
                damage.Add(wrong.Message);
            }
        }

        _ = (SecurityBackup.Read(folder), SettingsBackup.Read(folder));
        return (damage, progress);
    }
}

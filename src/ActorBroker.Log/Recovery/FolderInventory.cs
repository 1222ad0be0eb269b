using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The files in a log's directory. Files with unknown names are ignored.</summary>
internal sealed class FolderInventory
{
    private FolderInventory()
    {
    }

    /// <summary>Segments in offset order.</summary>
    public List<SegmentFile> Segments { get; } = [];

    /// <summary>Every segment has both its indexes.</summary>
    public bool HasAllIndexes { get; private set; }

    /// <summary>Base offsets for which there is an index file but no log file.</summary>
    public SortedSet<Offset> OrphanedIndexes { get; } = [];

    /// <summary>Names of temporary files that a crash left behind.</summary>
    public List<string> Leftovers { get; } = [];

    /// <summary>See <see cref="LogDamage.Save"/>.</summary>
    public bool HasDamageFile { get; private set; }

    /// <summary>See <see cref="LostTail"/>.</summary>
    public bool HasLostTail { get; private set; }

    /// <summary>See <see cref="LogDamage.CutTail"/>.</summary>
    public bool HasCutTailFile { get; private set; }

    /// <summary>See <see cref="WrittenEnd"/>.</summary>
    public bool HasWrittenEnd { get; private set; }

    /// <summary>See <see cref="CleanerCheckpoint"/>.</summary>
    public bool WasCompacted { get; private set; }

    public static FolderInventory Read(ILogFiles files, string folder)
    {
        var inventory = new FolderInventory();
        var indexes = 0;
        foreach (var name in files.ListFiles(folder))
        {
            inventory.HasDamageFile |= name == LogDamage.FileName;
            inventory.HasLostTail |= name == LostTail.FileName;
            inventory.HasCutTailFile |= name == LogDamage.CutTailFileName;
            inventory.HasWrittenEnd |= name == WrittenEnd.FileName;
            inventory.WasCompacted |= name == CleanerCheckpoint.FileName;
            if (SegmentFileName.TryParse(name, SegmentFileName.Log, out var baseOffset))
            {
                inventory.Segments.Add(SegmentFile.Read(files, folder, baseOffset));
            }
            else if (SegmentFileName.TryParse(name, SegmentFileName.OffsetIndex, out var indexed)
                || SegmentFileName.TryParse(name, SegmentFileName.TimeIndex, out indexed))
            {
                inventory.OrphanedIndexes.Add(indexed);
                indexes++;
            }
            else if (IsLeftover(name))
            {
                inventory.Leftovers.Add(name);
            }
        }

        inventory.HasAllIndexes = indexes == 2 * inventory.Segments.Count;
        foreach (var segment in inventory.Segments) inventory.OrphanedIndexes.Remove(segment.BaseOffset);
        return inventory;
    }

    private static bool IsLeftover(string name)
    {
        var stem = Path.GetFileNameWithoutExtension(name);
        return Path.GetExtension(name) switch
        {
            SegmentFileName.DeletedSuffix => IsOfSegment(stem),
            DiskFiles.TemporarySuffix => IsOfSegment(stem)
                || stem is LogCheckpoints.RecoveryPointName or LogCheckpoints.LogStartName or LogCheckpoints.CleanCloseName
                    or EpochHistory.FileName or CleanerCheckpoint.FileName or SealedSegments.FileName or AbortedIndex.FileName
                    or CleaningFiles.SwapName
                    or WaitingRecords.FileName or LogDamage.FileName or LogDamage.CutTailFileName or SharedTailFile.FileName,
            _ => false,
        };
    }

    private static bool IsOfSegment(string name) =>
        SegmentFileName.TryParse(name, SegmentFileName.Log, out _)
        || SegmentFileName.TryParse(name, SegmentFileName.OffsetIndex, out _)
        || SegmentFileName.TryParse(name, SegmentFileName.TimeIndex, out _)
        || SegmentFileName.TryParse(name, SegmentFileName.ProducerSnapshot, out _);
}

using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Controller.Replication;

/// <summary>Works on the files of a metadata log that is not open, in order to repair it.</summary>
/// <remarks>The replacement log is first written to <c>metadata.repair</c>, so that a repair that a crash interrupts can be repeated from
/// that file. Every method blocks, and throws <see cref="LogIOException"/> on a disk error.</remarks>
internal static class MetadataFiles
{
    private const string SegmentSuffix = ".log";
    private const string RepairName = "metadata.repair";

    public static string SnapshotPath(NodeStorage storage) => Path.Combine(storage.MetadataFolder, MetadataSnapshot.FileName);

    public static IEnumerable<(string Path, long BaseOffset)> Segments(NodeStorage storage)
    {
        foreach (var name in storage.Files.ListFiles(storage.MetadataFolder))
        {
            if (name.EndsWith(SegmentSuffix, StringComparison.Ordinal)
                && long.TryParse(name[..^SegmentSuffix.Length], NumberStyles.None, CultureInfo.InvariantCulture, out var baseOffset))
            {
                yield return (Path.Combine(storage.MetadataFolder, name), baseOffset);
            }
        }
    }

    public static bool HasRecords(NodeStorage storage)
    {
        if (storage.Files.FileExists(SnapshotPath(storage)))
        {
            return true;
        }

        using var last = Segments(storage).LastOrDefault().Path is { } path ? storage.Files.Open(path) : null;
        return last?.Length > 0;
    }

    /// <returns>Null if there is none, or it is damaged.</returns>
    public static MetadataSnapshot? TryReadSnapshot(NodeStorage storage)
    {
        try
        {
            return storage.Files.ReadAll(SnapshotPath(storage)) is { } bytes ? MetadataSnapshot.Read(bytes, SnapshotPath(storage)) : null;
        }
        catch (LogCorruptException)
        {
            return null;
        }
    }

    /// <summary>Call it before the log is opened. Recovery takes zeros for the hole that a power failure leaves, and cuts off the intact
    /// records after them, which a repair needs.</summary>
    /// <exception cref="LogCorruptException">A committed record in the last segment is damaged.</exception>
    public static void ThrowIfCommittedIsDamaged(NodeStorage storage, ReplicaState stored)
    {
        if (stored.PendingReset is not null || !storage.Files.FolderExists(storage.MetadataFolder)
            || Segments(storage).LastOrDefault() is not ({ } path, var next))
        {
            return;
        }

        var batches = new BatchSequence(storage.Files.ReadAll(path), MetadataRecords.BytesMax);
        while (batches.MoveNext())
        {
            next++;
        }

        if (batches.Error != BatchError.None && next < stored.CommitHint && next >= (TryReadSnapshot(storage)?.EndOffset ?? 0))
        {
            throw new LogCorruptException(path, batches.BytesRead, $"the committed record at offset {next} cannot be read");
        }
    }

    public static bool HasUnfinishedRepair(NodeStorage storage) => storage.Files.FileExists(RepairPath(storage));

    /// <exception cref="LogCorruptException">The repair file is damaged. The log may be half rebuilt.</exception>
    public static MetadataCopy ReadRepair(NodeStorage storage) => MetadataCopy.TryRead(storage.Files.ReadAll(RepairPath(storage)))
        ?? throw new LogCorruptException(RepairPath(storage), 0, "its checksum is wrong");

    public static void BeginRepair(NodeStorage storage, MetadataCopy copy) => storage.Files.Replace(RepairPath(storage), copy.ToBytes());

    /// <summary>Replaces the snapshot and the log. The copy's hard state must be durable.</summary>
    public static void FinishRepair(NodeStorage storage, MetadataCopy copy)
    {
        DeleteLog(storage);
        ReplaceSnapshot(storage, copy.Snapshot);
        using (var store = MetadataStore.Open(storage))
        {
            store.Restore(copy.Records);
            store.Close();
        }

        EndRepair(storage);
    }

    /// <summary>Leaves an empty log, for a replica that starts with a new incarnation.</summary>
    public static void Discard(NodeStorage storage)
    {
        DeleteLog(storage);
        ReplaceSnapshot(storage, null);
        EndRepair(storage);
    }

    /// <summary>Deletes the segments last, so that no checkpoint outlives the records that it describes.</summary>
    public static void DeleteLog(NodeStorage storage)
    {
        var names = storage.Files.ListFiles(storage.MetadataFolder)
            .Where(name => name is not (RepairName or MetadataSnapshot.FileName)
                && !name.StartsWith(HardStates.FileName, StringComparison.Ordinal));
        foreach (var name in names.OrderBy(name => name.EndsWith(SegmentSuffix, StringComparison.Ordinal)))
        {
            storage.Files.DeleteFile(Path.Combine(storage.MetadataFolder, name));
        }

        storage.Files.FlushFolder(storage.MetadataFolder);
    }

    private static void ReplaceSnapshot(NodeStorage storage, MetadataSnapshot? snapshot)
    {
        if (snapshot is null)
        {
            storage.Files.DeleteFile(SnapshotPath(storage));
        }
        else
        {
            storage.Files.Replace(SnapshotPath(storage), snapshot.ToBytes());
        }
    }

    private static void EndRepair(NodeStorage storage)
    {
        storage.Files.DeleteFile(RepairPath(storage));
        storage.Files.FlushFolder(storage.MetadataFolder);
    }

    private static string RepairPath(NodeStorage storage) => Path.Combine(storage.MetadataFolder, RepairName);
}


using System.Globalization;
using ActorBroker.Objects;

namespace ActorBroker.Backup;

/// <summary>The folder of a backup, or its prefix in an object store.</summary>
/// <remarks><code>
/// backup.json                                     the catalog: topics, settings, files with their checksums, committed offsets
/// topics/orders@1/0/00000000000000000000.log      record batches of partition 0 of the first topic named orders
/// topics/orders@1/0/00000000000005242880.log      the batches from source offset 5242880 on
/// topics/stock@1/0@7/00000000000000000000.log     the seventh copy of a compacted partition; it replaces the older ones
/// topics/orders@1/table/TABLE/{data,metadata}     the files of the current version of the topic's Iceberg table, unchanged
/// security.json, settings.json                    users, ACLs and quotas; topic defaults and the settings of groups
/// restore-CLUSTER.json                            the progress of a restore into that cluster
/// in-use                                          the lock of the command that uses the folder
/// </code>
/// A <c>.log</c> file has the format of a Kafka segment: record batches (magic 2) back to back, with their original offsets and CRCs, so
/// log dump tools can read it. Transaction markers and aborted records are left out. <c>backup.json</c> records each file's length. Data
/// beyond that length comes from a killed backup: whole batches are kept, and the next backup truncates a partial one. The JSON files end
/// with a checksum of their content. Any copy of the folder is a valid backup.</remarks>
internal sealed class BackupFolder : IDisposable
{
    private const string CatalogName = "backup.json";
    private const string TopicsName = "topics";
    private const string LockName = "in-use";
    private readonly IDisposable? _lock;

    private BackupFolder(BackupPath path, BackupCatalog? catalog, IDisposable? folderLock) =>
        (Root, Catalog, _lock) = (path, catalog, folderLock);

    public BackupPath Root { get; }

    public string Path => $"{Root}";

    /// <summary>Null before the first backup.</summary>
    public BackupCatalog? Catalog { get; set; }

    /// <param name="store">Null if <paramref name="place"/> is a directory.</param>
    public static BackupPath RootOf(string place, IObjectStore? store, TimeProvider clock) =>
        store is null ? new DiskPath(place) : new BackupBucket(store, clock).Open();

    /// <summary>Opens the folder for writing, under an exclusive lock.</summary>
    /// <param name="mayBeNew">Creates the folder if it does not exist, and otherwise restricts it to its owner.</param>
    /// <exception cref="BackupException">The folder is not writable, is locked by another command, or is not a backup.</exception>
    public static BackupFolder Claim(BackupPath path, bool mayBeNew)
    {
        if (!mayBeNew) Require(path);
        Prepare(path);
        IDisposable folderLock;
        try
        {
            folderLock = (path / LockName).Lock();
        }
        catch (Exception cause) when (cause is (IOException and not ObjectStoreException) or UnauthorizedAccessException)
        {
            throw new BackupException(
                $"folder '{path}' cannot be written ({cause.Message}): another backup or restore is using it, or its file permissions are "
                    + "wrong", cause);
        }

        try
        {
            if (mayBeNew) RestrictToOwner(path);
            return new BackupFolder(path, ReadCatalog(path), folderLock);
        }
        catch
        {
            folderLock.Dispose();
            throw;
        }
    }

    /// <summary>Opens the folder for reading.</summary>
    /// <exception cref="BackupException">There is no backup.</exception>
    public static BackupFolder Open(BackupPath path)
    {
        Require(path);
        return new BackupFolder(path, ReadCatalog(path), null);
    }

    public BackupPath FolderOf(BackedUpTopic topic) => Root / TopicsName / topic.Folder;

    public BackupPath FolderOf(BackedUpTopic topic, int partition) => FolderOf(topic, partition, topic.Partitions[partition].Copies);

    /// <param name="copies">See <see cref="BackedUpPartition.Copies"/>.</param>
    public BackupPath FolderOf(BackedUpTopic topic, int partition, int copies) =>
        FolderOf(topic) / (copies == 0 ? $"{partition}" : $"{partition}@{copies}");

    public BackupPath StateOf(string cluster) =>
        Root / $"restore-{string.Concat(cluster.Select(each => char.IsAsciiLetterOrDigit(each) || each == '-' ? each : '_'))}.json";

    /// <summary>Writes the catalog. The data that it describes must already be durable.</summary>
    public void Save()
    {
        Catalog!.Format = Catalog.NeededFormat();
        CheckedJson.Write(Root / CatalogName, Catalog, BackupJson.Default.BackupCatalog);
    }

    /// <summary>Deletes copies of partitions that the catalog does not name: a backup was killed before it had finished or replaced
    /// them.</summary>
    public void DropStrayCopies()
    {
        foreach (var topic in Catalog!.Topics)
        {
            foreach (var path in FolderOf(topic).Children().Where(child => child.IsFolder))
            {
                string[] parts = path.Name.Split('@');
                var isCopy = int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
                    && partition < topic.Partitions.Count
                    && int.TryParse(parts.ElementAtOrDefault(1) ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var copies)
                    && path == FolderOf(topic, partition, copies);
                if (isCopy && path != FolderOf(topic, partition)) PartitionInventory.Delete(path);
            }
        }
    }

    public void Dispose() => _lock?.Dispose();

    /// <summary>Creates the folder, and refuses one with unrelated files before anything is written to it.</summary>
    private static void Prepare(BackupPath path)
    {
        if (path is DiskPath { Text: "" }) throw new InvalidBackupPathException("FOLDER is empty: name one");
        try
        {
            if (path is DiskPath disk)
            {
                OwnerOnly.CreateFolder(disk.Text);
            }

            string[] names = [.. path.Children().Select(entry => entry.Name)];
            if (!names.Contains(CatalogName) && !names.All(IsBackupFile))
            {
                throw new BackupException(
                    $"folder '{path}' holds other files, and no backup: name an empty folder, or one that does not exist");
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BackupException($"folder '{path}' cannot be written ({cause.Message}): name another one", cause);
        }
    }

    /// <summary>The user may have made the folder, and earlier releases followed the umask.</summary>
    private static void RestrictToOwner(BackupPath path)
    {
        var folder = path switch
        {
            DiskPath disk => disk.Text,
            BucketPath bucket => new ObjectStoreOptions(bucket.Bucket.Store.Location).Folder,
        };
        try
        {
            if (folder is not null) OwnerOnly.Restrict(new DirectoryInfo(folder));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"folder '{path}' cannot be restricted to its owner ({cause.Message}): run the command as the user "
                + "who owns it and its files, or name a new folder", cause);
        }
    }

    /// <summary>Whether a backup that was killed before its first catalog write may have left this file.</summary>
    private static bool IsBackupFile(string name) => name == LockName || name.StartsWith(CatalogName, StringComparison.Ordinal);

    private static BackupCatalog? ReadCatalog(BackupPath path)
    {
        var catalog = CheckedJson.Read(path / CatalogName, BackupJson.Default.BackupCatalog);
        return catalog is null or { Format: <= BackupCatalog.CurrentFormat } ? catalog
            : throw new BackupException(
                $"the backup in '{path}' has format {catalog.Format}, and this program supports {BackupCatalog.CurrentFormat}: use a newer "
                    + "version");
    }

    private static void Require(BackupPath path)
    {
        if ((path / CatalogName).Length is null)
        {
            throw new BackupException($"there is no backup in '{path}': name the folder that has {CatalogName}");
        }
    }
}

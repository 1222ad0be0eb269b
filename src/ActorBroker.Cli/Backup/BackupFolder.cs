
using System.Globalization;
using ActorBroker.Objects;

namespace ActorBroker.Cli.Backup;

/// <summary>The folder of a backup, or its prefix in an object store.</summary>
/// <remarks><code>
/// backup.json                                     what there is: topics, settings, files with their checksums, positions of groups
/// topics/orders@1/0/00000000000000000000.log      record batches of partition 0 of the first topic named orders
/// topics/orders@1/0/00000000000005242880.log      those from the cluster's offset 5242880 on
/// topics/stock@1/0@7/00000000000000000000.log     partition 0 of a compacted topic, the seventh copy of it; older ones are deleted once backup.json names this one
/// restore-CLUSTER.json                            how far a restore into that cluster has come
/// in-use                                          held by the command that works with the folder
/// </code>
/// A <c>.log</c> file is what Kafka's segment files are: record batches (magic 2) back to back, as the cluster had them, with their offsets
/// and CRCs; tools that dump such files read it. Markers, and records of aborted transactions, are left out. <c>backup.json</c> says how many bytes of
/// a file it speaks for. What is behind them is of a backup that was killed: whole batches count, and a half-written one is cut off by the next backup.
/// Both kinds of JSON files end with the checksum of what is before it. Any copy of the folder is a backup.</remarks>
internal sealed class BackupFolder : IDisposable
{
    private const string CatalogName = "backup.json";
    private const string TopicsName = "topics";
    private const string LockName = "in-use";
    private readonly IDisposable? _lock;

    private BackupFolder(BackupPath path, BackupCatalog? catalog, IDisposable? held) => (Root, Catalog, _lock) = (path, catalog, held);

    public BackupPath Root { get; }

    public string Path => $"{Root}";

    /// <summary>Null: nothing was backed up here yet.</summary>
    public BackupCatalog? Catalog { get; set; }

    /// <param name="store">Null if <paramref name="place"/> is a directory.</param>
    public static BackupPath RootOf(string place, IObjectStore? store, TimeProvider clock) =>
        store is null ? new DiskPath(place) : new BackupBucket(store, clock).Open();

    /// <summary>For writing: nobody else may have it then.</summary>
    /// <param name="mayBeNew">It is made if it is not there.</param>
    /// <exception cref="CliException">It cannot be written, another command works with it, or it is no backup.</exception>
    public static BackupFolder Claim(BackupPath path, bool mayBeNew)
    {
        if (!mayBeNew) Require(path);
        Prepare(path);
        IDisposable held;
        try
        {
            held = (path / LockName).Lock();
        }
        catch (Exception cause) when (cause is (IOException and not ObjectStoreException) or UnauthorizedAccessException)
        {
            throw new CliException($"folder '{path}' cannot be written ({cause.Message}): another backup or restore is using it, or its file permissions are wrong", cause);
        }

        try
        {
            return new BackupFolder(path, ReadCatalog(path), held);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>For reading.</summary>
    /// <exception cref="CliException">There is no backup.</exception>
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

    /// <summary>Writes the catalog. What it speaks for must be on the disk.</summary>
    public void Save() => CheckedJson.Write(Root / CatalogName, Catalog!, BackupJson.Default.BackupCatalog);

    /// <summary>Deletes copies of partitions that the catalog does not name: a backup was killed before it had finished or replaced them.</summary>
    public void DropStrayCopies()
    {
        foreach (var topic in Catalog!.Topics)
        {
            foreach (var path in FolderOf(topic).Children().Where(child => child.IsFolder))
            {
                string[] parts = path.Name.Split('@');
                var isCopy = int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var partition) && partition < topic.Partitions.Count
                    && int.TryParse(parts.ElementAtOrDefault(1) ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var copies) && path == FolderOf(topic, partition, copies);
                if (isCopy && path != FolderOf(topic, partition)) PartitionInventory.Delete(path);
            }
        }
    }

    public void Dispose() => _lock?.Dispose();

    /// <summary>Makes the folder, and leaves nothing in one that is somebody else's.</summary>
    private static void Prepare(BackupPath path)
    {
        if (path is DiskPath { Text: "" }) throw new UsageException("FOLDER is empty: name one");
        try
        {
            if (path is DiskPath disk)
            {
                Directory.CreateDirectory(disk.Text);
            }

            string[] names = [.. path.Children().Select(entry => entry.Name)];
            if (!names.Contains(CatalogName) && !names.All(IsOurs))
            {
                throw new CliException($"folder '{path}' holds other files, and no backup: name an empty folder, or one that does not exist");
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CliException($"folder '{path}' cannot be written ({cause.Message}): name another one", cause);
        }
    }

    /// <summary>Left by a backup that was killed before it had begun.</summary>
    private static bool IsOurs(string name) => name == LockName || name.StartsWith(CatalogName, StringComparison.Ordinal);

    private static BackupCatalog? ReadCatalog(BackupPath path)
    {
        var catalog = CheckedJson.Read(path / CatalogName, BackupJson.Default.BackupCatalog);
        return catalog is null or { Format: <= BackupCatalog.FormatNow } ? catalog
            : throw new CliException($"the backup in '{path}' has format {catalog.Format}, and this program supports {BackupCatalog.FormatNow}: use a newer version");
    }

    private static void Require(BackupPath path)
    {
        if ((path / CatalogName).Length is null)
        {
            throw new CliException($"there is no backup in '{path}': name the folder that has {CatalogName}");
        }
    }
}

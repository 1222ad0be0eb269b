using System.IO.Hashing;

namespace ActorBroker.Backup;

/// <summary>The copy of a topic's table in a backup: <c>topics/TOPIC@N/table/TABLE/{data,metadata}/FILE</c>.</summary>
internal sealed class TableStorage(BackupFolder folder, BackedUpTopic topic)
{
    private const int ReadBytes = 4 * ByteSizes.MiB;

    private BackupPath Root => folder.FolderOf(topic) / "table";

    public BackupPath PathOf(string name) => name.Split('/').Aggregate(Root, (parent, child) => parent / child);

    /// <exception cref="DamagedBackupException">A file is missing, or differs from what was copied.</exception>
    public Task CheckAsync(CancellationToken ct) => BoundedParallel.ForEachAsync(topic.Table?.Files ?? [], CheckAsync, ct);

    /// <exception cref="DamagedBackupException">The file is missing, or differs from what was copied.</exception>
    public async Task<byte[]> ReadAsync(BackedUpTableFile file, CancellationToken ct)
    {
        await using var stream = Open(file);
        var content = new byte[file.Bytes];
        await stream.ReadExactlyAsync(content, ct);
        return XxHash3.HashToUInt64(content) == file.Checksum ? content : throw Damaged(file, "its checksum is wrong");
    }

    /// <summary>Deletes the files that the saved catalog does not name, so that the backup forgets what the table has.</summary>
    public void DeleteUnused()
    {
        var used = (topic.Table?.Files ?? []).Concat(topic.NextTableFiles ?? []).Select(file => PathOf(file.Name)).ToHashSet();
        var tables = used.Select(file => file.Parent.Parent.Name).ToHashSet();
        foreach (var table in Root.Children())
        {
            BackupPath[] all = tables.Contains(table.Name) ? [.. table.Children().SelectMany(kind => kind.Children())] : [table];
            foreach (var unused in all.Except(used)) unused.Delete();
        }
    }

    private async Task CheckAsync(BackedUpTableFile file, CancellationToken ct)
    {
        await using var stream = Open(file);
        var (hash, buffer) = (new XxHash3(), new byte[Math.Clamp(file.Bytes, 1, ReadBytes)]);
        while (await stream.ReadAsync(buffer, ct) is > 0 and var count) hash.Append(buffer.AsSpan(0, count));
        if (hash.GetCurrentHashAsUInt64() != file.Checksum) throw Damaged(file, "its checksum is wrong");
    }

    private Stream Open(BackedUpTableFile file) => PathOf(file.Name).Length switch
    {
        null => throw Damaged(file, "it is missing"),
        var length when length != file.Bytes => throw Damaged(file, $"it has {length} bytes instead of {file.Bytes}"),
        _ => PathOf(file.Name).OpenRead(),
    };

    private DamagedBackupException Damaged(BackedUpTableFile file, string why) =>
        new($"'{PathOf(file.Name)}' is damaged ({why}): take it from a copy of the folder, or delete it and back up again");
}

using ActorBroker.Client;
using ActorBroker.Objects;

namespace ActorBroker.Backup;

/// <summary>Restores a topic's table. The files go unchanged into the new topic's folder of the object store, where the table's writer
/// adopts them.</summary>
internal sealed class TableUpload(BrokerAdmin admin, BackupFolder folder, RestoreTopic topic)
{
    /// <summary>The cluster may have to start a worker, and the writer rewrites all manifests.</summary>
    private const int TimeoutsToWait = 10;

    private readonly ClusterTable _cluster = new(admin, topic.State.Name, topic.State.Id!.Value);
    private readonly TableStorage _storage = new(folder, topic.Entry);

    /// <summary>Call it after the records are restored, and before the topic gets its final settings.</summary>
    public async Task WriteAsync(string cluster, CancellationToken ct)
    {
        var table = topic.Entry.Table!;

        // A node joins the parts of a large file in memory, so it gets only one of those at a time.
        var byIsLarge = table.Files[..^1].ToLookup(file => file.Bytes > TableFiles.PartBytes);
        await BoundedParallel.ForEachAsync(byIsLarge[false], WriteAsync, ct);
        foreach (var file in byIsLarge[true].Append(table.Files[^1])) await WriteAsync(file, ct);

        long[] ends = [.. topic.Parts.Select(part => part.SameOffsets!.End)];
        await _cluster.WriteAsync(StoredTables.Restores, 0, isLast: true, StoredTables.Encode(new(cluster, ends)), ct);

        // The setting shows that the topic has a table. Only the writer can raise it, because it also says which erasures are applied.
        topic.State.Added[TableNames.Offsets] = $"{topic.State.Id:N}/0";
    }

    /// <summary>Waits until the writer has committed the table. Until then, a query would find only the topic's records.</summary>
    public async Task AwaitWriterAsync(CancellationToken ct)
    {
        var limit = TimeoutsToWait * admin.Options.RequestTimeout;
        for (var backoff = new Backoff(admin.Options.Clock, limit); (await _cluster.DescribeAsync(ct)).AwaitsWriter;)
        {
            if (!await backoff.WaitAsync(ct))
            {
                throw new BackupException(
                    $"the files of the table of {topic.State.Name} are restored, but no worker has opened it within "
                    + $"{limit.TotalSeconds} s: see `actorbroker connect status`, and repeat the command");
            }
        }
    }

    private async Task WriteAsync(BackedUpTableFile file, CancellationToken ct)
    {
        if (topic.Existing is not null && (await _cluster.ReadAsync(file.Name, 0, 0, ct)).FileLength == file.Bytes) return;
        var content = await _storage.ReadAsync(file, ct);
        for (var at = 0; at < content.Length; at += TableFiles.PartBytes)
        {
            var end = Math.Min(content.Length, at + TableFiles.PartBytes);
            await _cluster.WriteAsync(file.Name, at / TableFiles.PartBytes, end == content.Length, content.AsMemory(at..end), ct);
        }
    }
}

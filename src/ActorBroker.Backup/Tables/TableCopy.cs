using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Objects;

namespace ActorBroker.Backup;

/// <summary>Copies the current version of one topic's table into a backup, without the files that the backup has.</summary>
/// <remarks>Nothing holds up the table's cleanup. If it deletes a file first, the copy goes on with the newer version, which shares most
/// files with the older one.</remarks>
/// <param name="copied">Called on any thread with each new file, once it is durable.</param>
internal sealed class TableCopy(
    BrokerAdmin admin, BackupFolder folder, BackedUpTopic topic, IManifestReader manifests, Action<BackedUpTableFile> copied)
{
    /// <summary>Each attempt has fewer files to copy, so only a cleanup delay of moments can use them up.</summary>
    private const int AttemptsMax = 20;

    private readonly ClusterTable _cluster = new(admin, topic.Name, topic.Id);
    private readonly TableStorage _storage = new(folder, topic);
    private readonly ConcurrentDictionary<string, BackedUpTableFile> _present = new(
        (topic.Table?.Files ?? []).Concat(topic.NextTableFiles ?? []).DistinctBy(file => file.Name).ToDictionary(file => file.Name));

    /// <returns>Null if the topic has no table.</returns>
    public async Task<BackedUpTable?> CopyAsync(CancellationToken ct)
    {
        var backoff = new Backoff(admin.Options.Clock, admin.Options.RequestTimeout);
        for (var (attempts, previous) = (0, ""); ;)
        {
            if ((await _cluster.DescribeAsync(ct)).MetadataName is not { } metadata) return null;
            try
            {
                return await CopyVersionAsync(metadata, ct);
            }
            catch (FileNotFoundException missing) when (missing.FileName is { } name && TableFiles.IsFileName(name))
            {
                // The same version again may be one that was never committed, and whose files the cleanup is deleting.
                if (metadata == previous ? !await backoff.WaitAsync(ct) : ++attempts == AttemptsMax)
                {
                    throw new BackupException(metadata == previous
                        ? $"the object store lacks its file {name}: put that back"
                        : $"it replaces its files faster than they are copied: raise {TableNames.CleanupDelay}");
                }

                previous = metadata;
            }
        }
    }

    private async Task<BackedUpTable> CopyVersionAsync(string metadataName, CancellationToken ct)
    {
        var metadataFile = await CopyFileAsync(metadataName, null, ct);
        var metadata = JsonNode.Parse(await _storage.ReadAsync(metadataFile, ct))!;
        if (metadata["snapshots"]!.AsArray().LastOrDefault() is not { } snapshot) return new([], null, [metadataFile]);

        // The paths begin with the location at which the table was written, which need not be where it is now.
        var (table, location) = (metadataName.Split('/')[0], (string)metadata["location"]!);
        var list = await CopyFileAsync(NameOf((string)snapshot["manifest-list"]!), null, ct);
        List<BackedUpTableFile> indexes = [list];
        List<(string Url, long Bytes, long? OldestMs)> data = [];
        foreach (var (url, bytes) in manifests.ManifestsIn(await _storage.ReadAsync(list, ct)))
        {
            indexes.Add(await CopyFileAsync(NameOf(url), bytes, ct));
            data.AddRange(manifests.FilesIn(await _storage.ReadAsync(indexes[^1], ct)));
        }

        await BoundedParallel.ForEachAsync(data, (file, end) => CopyFileAsync(NameOf(file.Url), file.Bytes, end), ct);
        return new(
            TableNames.ParseOffsets((string?)snapshot["summary"]!["actorbroker.offsets"]), data.Min(file => file.OldestMs),
            [.. data.Select(file => _present[NameOf(file.Url)]), .. indexes, metadataFile]);

        string NameOf(string url) => url.StartsWith(location, StringComparison.Ordinal) ? table + url[location.Length..] : url;
    }

    /// <param name="expectedBytes">Null if no manifest has the file's length.</param>
    /// <exception cref="FileNotFoundException">The object store does not have it.</exception>
    private async Task<BackedUpTableFile> CopyFileAsync(string name, long? expectedBytes, CancellationToken ct)
    {
        if (!TableFiles.IsFileName(name)) throw new BackupException($"it names the file {name}, which its writer has not made");
        var path = _storage.PathOf(name);
        if (_present.TryGetValue(name, out var present) && path.Length == present.Bytes) return present;

        var (hash, bytes) = (new XxHash3(), 0L);
        await using var file = path.OpenWrite(0);
        for (var isComplete = false; !isComplete;)
        {
            var read = await _cluster.ReadAsync(name, bytes, TableFiles.PartBytes, ct);
            if (read.FileLength < 0) throw new FileNotFoundException(null, name);
            if (read.FileLength != (expectedBytes ??= read.FileLength) || read.Content.IsEmpty)
            {
                throw new BackupException($"its file {name} is damaged in the object store, at {read.FileLength} bytes: put that back");
            }

            hash.Append(read.Content.Span);
            await file.WriteAsync(read.Content, ct);
            isComplete = (bytes += read.Content.Length) >= read.FileLength;
        }

        await path.CommitAsync(file);
        copied(_present[name] = new(name, bytes, hash.GetCurrentHashAsUInt64()));
        return _present[name];
    }
}

using System.Text.Json.Nodes;

namespace ActorBroker.Tables;

/// <summary>Deletes the files of expired snapshots and of failed commits. It is safe to run concurrently with any writer, and on a worker
/// that has been fenced.</summary>
internal static class TableCleaner
{
    /// <summary>The maximum number of file names that are listed before they are deleted.</summary>
    private const int FilesMax = 100_000;

    /// <param name="delay">Queries that began with an earlier version get this long to finish.</param>
    /// <returns>The version's metadata.</returns>
    public static async Task<TableMetadata> CleanAsync(
        TableFolder folder, TableCommit committed, TimeSpan delay, TimeProvider clock, CancellationToken ct)
    {
        await Task.Delay(delay, clock, ct);
        var metadata = new TableMetadata(JsonNode.Parse(committed.Metadata)!);
        HashSet<string> referenced = [committed.MetadataUrl, .. metadata.ReadState().Keys.Deletes?.UrlsIn(metadata.Location) ?? []];
        foreach (var list in metadata.ManifestLists)
        {
            referenced.Add(list);
            foreach (var manifest in ManifestFormat.ReadList(await folder.ReadAsync(list, ct)).Where(each => referenced.Add(each.Path)))
            {
                var entries = ManifestFormat.ReadLiveEntries(await folder.ReadAsync(manifest.Path, ct));
                referenced.UnionWith(entries.SelectMany(entry => new[] { entry.File.Path, entry.File.KeysPath }));
            }
        }

        var version = TableFolder.VersionOf(committed.MetadataUrl);
        var unreferenced = folder.ListAsync(ct).Where(url => TableFolder.VersionOf(url) <= version && !referenced.Contains(url));
        await foreach (var urls in unreferenced.Chunk(FilesMax)) await folder.DeleteAsync(urls, ct);
        return metadata;
    }
}

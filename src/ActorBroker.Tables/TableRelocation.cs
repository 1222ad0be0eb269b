using System.Text.Json.Nodes;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>Adopts a table whose files were copied to another place: by <c>restore</c>, or with the whole object store.</summary>
/// <remarks>Iceberg's paths are absolute, so the metadata, the manifests and the position deletes are written again. The data files stay as
/// they are. Only the current snapshot is kept, and the table's cleanup deletes the files with the old paths.</remarks>
internal static class TableRelocation
{
    /// <summary>Writes the next version if the table is not at the location that its metadata names.</summary>
    /// <param name="name">The object that holds the metadata.</param>
    /// <returns>The URL of a version whose paths lead into this store.</returns>
    public static async Task<string> AdoptAsync(
        TableContext tableContext, string name, TableOptions options, TimeProvider clock, CancellationToken ct)
    {
        var store = tableContext.Store;
        var json = JsonNode.Parse(await store.ReadAllAsync(name, ByteSizes.GiB, ct))!;
        var (metadata, home) = (new TableMetadata(json), name[..name.LastIndexOf($"/{TableFolder.Metadata}/", StringComparison.Ordinal)]);
        if (store.NameOf(metadata.Location) == home) return $"{store.RootOf(metadata.Location)}/{name}";

        var (from, to) = (metadata.Location, $"{store.EngineLocation}/{home}");
        var folder = new TableFolder(store, to, tableContext.NewId()) { NextVersion = TableFolder.VersionOf(name) + 1 };
        var (files, offsets, list) = (new FileSet(folder), metadata.Offsets, metadata.ManifestLists.LastOrDefault());
        Rename(json, tableContext.NewId(), to, options);
        metadata.Touch(clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (list is not null)
        {
            await AddFilesAsync(folder, files, list, url => to + url[from.Length..], ct);
            var (id, summary) = (metadata.UpdatedMs, SnapshotSummary.Of(files, changesRows: true, offsets));
            metadata.AddSnapshot(id, await files.WriteAsync(metadata, id, hasPromotions: false, ct), summary);
        }

        return await folder.AddAsync(TableFolder.Metadata, ".metadata.json", new MemoryStream(metadata.ToBytes()), ct);
    }

    /// <summary>Makes it a new table of the topic, without snapshots.</summary>
    private static void Rename(JsonNode json, Guid id, string location, TableOptions options)
    {
        var metadata = new TableMetadata(json);
        if (metadata.TopicId != options.TopicId)
        {
            // The restored records have other leader epochs, which would look like records that the log has lost.
            var state = metadata.ReadState();
            state.LastRecords.Clear();
            state.RestoredBy = null;
            metadata.SetState(state);
        }

        (json["table-uuid"], json["location"]) = ($"{id}", location);
        (json["snapshots"], json["snapshot-log"]) = (new JsonArray(), new JsonArray());
        json["properties"]![TableMetadata.TopicProperty] = options.Topic;
        json["properties"]![TableMetadata.TopicIdProperty] = $"{options.TopicId}";
    }

    private static async Task AddFilesAsync(
        TableFolder folder, FileSet files, string list, Func<string, string> moved, CancellationToken ct)
    {
        // Data files come first, because a delete file is written for its data file.
        foreach (var manifest in ManifestFormat.ReadList(await folder.ReadAsync(moved(list), ct)).OrderBy(each => each.HasDeletes))
        {
            foreach (var entry in ManifestFormat.ReadLiveEntries(await folder.ReadAsync(moved(manifest.Path), ct)))
            {
                var file = entry.File with { Path = moved(entry.File.Path) };
                if (file.ReferencedDataFile is { } target)
                {
                    var data = files.Find(moved(target))!;
                    file = await PositionDeletes.WriteAsync(folder, data, await PositionDeletes.ReadAsync(folder, data, file, ct), ct);
                }

                files.Add(file);
            }
        }
    }
}

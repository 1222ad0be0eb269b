using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>Continues a table after <c>restore</c> or <c>cluster restore</c>, when the connector has no offsets, and so no URL of the
/// table. Also continues one that has moved with its object store.</summary>
internal static class RestoredTables
{
    /// <returns>The newest version that has all its files, rewound to the restored topic; null if there is none.</returns>
    public static async Task<TableWriter?> OpenAsync(
        TableContext tableContext, StoredTables stored, TableRestore[] restores, TableOptions options, TimeProvider clock,
        CancellationToken ct)
    {
        foreach (var name in (await stored.FindNewestAsync(ct))?.Versions ?? [])
        {
            if (await OpenIfCompleteAsync(tableContext, name, options, clock, ct) is not { } table) continue;

            // Beyond a partition's restored end, new records reuse offsets that the table has already read, so it must read them again.
            var offsets = table.Offsets;
            foreach (var (_, ends) in restores.Skip(Array.FindIndex(restores, each => each.Cluster == table.State.RestoredBy) + 1))
            {
                offsets = [.. offsets.Select((offset, partition) =>
                    ends.ElementAtOrDefault(partition) is >= 0 and var end ? Math.Min(offset, end) : offset)];
            }

            if (!offsets.SequenceEqual(table.Offsets)) table.Rewind(offsets);
            table.State.RestoredBy = restores[^1].Cluster;
            return table;
        }

        return null;
    }

    /// <returns>The newest version of the same table that is later than this one and has all its files; null if there is none.</returns>
    public static async Task<TableWriter?> OpenLaterAsync(
        TableContext tableContext, StoredTables stored, string url, TableOptions options, TimeProvider clock, CancellationToken ct)
    {
        var versions = (await stored.FindNewestAsync(ct))?.Versions ?? [];
        foreach (var name in versions.Where(name => TableFolder.VersionOf(name) > TableFolder.VersionOf(url)))
        {
            if (Path.GetDirectoryName(name) != Path.GetDirectoryName(tableContext.Store.NameOf(url))) return null;
            if (await OpenIfCompleteAsync(tableContext, name, options, clock, ct) is { } table) return table;
        }

        return null;
    }

    /// <param name="url">Of the committed version.</param>
    /// <returns>Null unless the URL is outside the store, and the store has a complete copy of that version.</returns>
    public static async Task<TableWriter?> OpenIfMovedAsync(
        TableContext tableContext, string url, TableOptions options, TimeProvider clock, CancellationToken ct)
    {
        var folder = TableFolder.ParentOf(TableNames.ConnectorOf(options.Topic, options.TopicId));
        return tableContext.Store.NameOf(url) is null && url.LastIndexOf($"/{folder}/", StringComparison.Ordinal) is >= 0 and var at
            ? await OpenIfCompleteAsync(tableContext, url[(at + 1)..], options, clock, ct)
            : null;
    }

    /// <summary>Returns null if a file of the version is missing or damaged. Cleanup may have deleted some files of a version that was
    /// never committed.</summary>
    private static async Task<TableWriter?> OpenIfCompleteAsync(
        TableContext tableContext, string name, TableOptions options, TimeProvider clock, CancellationToken ct)
    {
        try
        {
            var url = await TableRelocation.AdoptAsync(tableContext, name, options, clock, ct);
            var table = await TableWriter.OpenAsync(tableContext, url, clock, ct);
            var present = await table.Folder.ListAsync(ct).ToHashSetAsync(cancellationToken: ct);
            if (table.Files.All(file => present.Contains(file.Path))) return table;
            table.Dispose();

            // As the newest metadata file, an incomplete version from the relocation would be taken for the table.
            if (tableContext.Store.NameOf(url) != name) await table.Folder.DeleteAsync([url], ct);
            return null;
        }
        catch (Exception cause)
            when (cause is ObjectStoreException { Error: ObjectStoreError.NotFound } or JsonException or ConnectorException)
        {
            return null;
        }
    }
}

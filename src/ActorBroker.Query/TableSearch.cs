using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Erasure;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Objects;
using ActorBroker.Tables;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Reads a table's rows for <c>erase</c>, whose own program has no Parquet reader.</summary>
internal sealed class TableSearch(CommandContext context, TopicDescription topic, bool withValues, Func<StoredRecord, ValueTask> visit)
{
    private const int Attempts = 3;

    private CancellationToken Ct => context.Cancellation;

    /// <inheritdoc cref="TableReader"/>
    public static async Task ReadAsync(CommandContext context, TopicDescription topic, bool withValues, Func<StoredRecord, ValueTask> visit)
    {
        using ITableSource source =
            context.Get(QueryCommand.Catalog) is { } url ? new CatalogSource(context, url) : new BucketSource(context);

        // The cache of queries would keep a copy of the rows that are about to be erased.
        var scratch = Directory.CreateTempSubdirectory("actorbroker-erase-");
        try
        {
            await new TableSearch(context, topic, withValues, visit).ReadLatestAsync(source, scratch.FullName);
        }
        catch (Exception failed) when (failed is ConnectorException or InvalidDataException or ObjectStoreException)
        {
            throw new CliException($"the table {topic.Name} cannot be searched: {failed.Message}", failed);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    private async Task ReadLatestAsync(ITableSource source, string scratch)
    {
        for (var attempt = 1; await source.FindAsync(topic, Ct) is { } stored; attempt++)
        {
            try
            {
                using var store = new OverlayStore(stored, new FileCache(scratch, context.Io.Clock), Path.Combine(scratch, "written"));
                foreach (var url in await BuildsOfAsync(stored)) await ReadBuildAsync(store, url);
                return;
            }
            catch (ObjectStoreException gone) when (gone.Error == ObjectStoreError.NotFound && attempt < Attempts)
            {
                // A snapshot has expired meanwhile.
            }
        }
    }

    /// <returns>The last metadata file of the table, and of each build before a reset. A catalog cannot list those.</returns>
    private async Task<List<string>> BuildsOfAsync(StoredTable stored)
    {
        List<string> urls = [stored.MetadataUrl];
        if (stored.Store is not { } store) return urls;

        var files = await store.ListAsync(TableLocator.FolderOf(topic.Name, topic.Id).TrimEnd('/'), Ct)
            .Select(each => $"{stored.Location}/{each.Name}").Where(url => url.EndsWith(".metadata.json", StringComparison.Ordinal))
            .ToListAsync(Ct);
        var earlier = files.GroupBy(FolderOf).Where(build => build.Key != FolderOf(stored.MetadataUrl));
        return [.. urls, .. earlier.Select(build => build.MaxBy(TableFolder.VersionOf)!)];

        static string FolderOf(string url) => url[..url.LastIndexOf('/')];
    }

    private async Task ReadBuildAsync(OverlayStore store, string metadataUrl)
    {
        using var table = await TableWriter.OpenAsync(new TableContext(store), metadataUrl, context.Io.Clock, Ct);
        var kind = table.Metadata.Layout.Mode == TableMode.Upsert ? StoredIn.CurrentStateTable : StoredIn.AppendTable;
        await StoredRows.ReadAsync(table, async rows =>
        {
            for (var row = 0; row < rows.Count; row++)
            {
                await visit(new(
                    kind, (int)rows.Partition[row], rows.Offset[row], rows.Timestamp.Has(row) ? rows.Timestamp[row] / 1000 : -1,
                    rows.Key.Has(row) ? rows.Key.BytesAt(row).ToArray() : null, withValues ? StoredRows.ValueOf(rows, row) : null,
                    StoredRows.HeadersOf(rows, row)));
            }
        }, Ct);
    }
}

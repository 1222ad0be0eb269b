using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Objects;
using ActorBroker.Tables;
using ActorBroker.Tables.Catalogs;
using DuckDB.NET.Data;

namespace ActorBroker.Query;

/// <summary>One query: makes each topic that it names a view, runs it, and prints the result.</summary>
/// <remarks>The table's own writer applies the log after the snapshot's offsets, into a temporary folder. So those records become
/// the same rows, updates and deletes that they will be in the table.</remarks>
internal sealed class QueryRun(CommandContext context, ITableSource source, string scratch) : IDisposable
{
    private const int DownloadsMax = 8;
    private readonly AmbiguousNames _ambiguous = new();
    private readonly FileCache _cache = new(context.Get(QueryCommand.Cache), context.Io.Clock);
    private readonly List<CachedTable> _cachedTables = [];
    private readonly RecordCodecs _codecs = new(RegistryAccess.Open(context, source.RegistryUrl));
    private readonly DateTimeOffset? _since = Times.Bound("--since", context.Get(QueryCommand.Since), context.Io.Clock.GetUtcNow());

    private CancellationToken Ct => context.Cancellation;

    public static async Task RunAsync(CommandContext context)
    {
        using ITableSource source =
            context.Get(QueryCommand.Catalog) is { } url ? new CatalogSource(context, url) : new BucketSource(context);

        // Only its owner can read this folder.
        var scratch = Directory.CreateTempSubdirectory("actorbroker-query-");
        try
        {
            using var run = new QueryRun(context, source, scratch.FullName);
            await run.ExecuteAsync(context.Get(QueryCommand.Sql));
        }
        catch (Exception failed) when (failed is DuckDBException or ConnectorException or InvalidDataException or ObjectStoreException)
        {
            context.Cancellation.ThrowIfCancellationRequested();
            throw new CliException(SqlEngine.MessageOf(failed), failed);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    public void Dispose() => _cachedTables.ForEach(table => table.Dispose());

    private async Task ExecuteAsync(string sql)
    {
        _ = context.ClientAsync();    // starts while DuckDB loads
        using var engine = new SqlEngine(Path.Combine(scratch, "spill"), Ct);
        var names = engine.TablesIn(sql);
        var topics = (names.Count == 0 ? [] : await context.Admin.ListTopicsAsync(ct: Ct)).ToDictionary(topic => topic.Name);
        _cache.RemoveUnused();

        // A name that is no topic is left to DuckDB: it may be a common table expression or a file.
        var byTopic = names.ToLookup(name => TableLocator.TopicFor(string.Join('.', name), topics.Keys));
        foreach (var spellings in byTopic)
        {
            if (spellings.Key is { } topic) engine.CreateViews(spellings, await ViewOfAsync(engine, topics[topic]));
        }

        _ambiguous.Check(engine, sql);
        try
        {
            await PrintAsync(engine, sql);
        }
        catch (DuckDBException failed) when (byTopic[null].FirstOrDefault(name => SqlEngine.IsNotFoundError(failed, name)) is { } name)
        {
            throw new CliException(
                $"topic {TextTable.Printable(string.Join('.', name))} does not exist, or this user may not read it: "
                + "see `actorbroker topics list` and `actorbroker acls list`", failed);
        }
    }

    private async Task PrintAsync(SqlEngine engine, string sql)
    {
        var format = context.IsJson ? "json" : context.Get(QueryCommand.Format);
        await (format == "table"
            ? ResultPrinter.PrintTableAsync(engine, sql, context.Output)
            : ResultPrinter.ExportAsync(engine, sql, format, Path.Combine(scratch, "result"), context.Io, Ct));
    }

    private async Task<string> ViewOfAsync(SqlEngine engine, TopicDescription topic)
    {
        var (stored, exactness) = (await source.FindAsync(topic, Ct), new Exactness(context, topic, _since));
        var cached = await _cache.UseAsync(topic, isDownloaded: stored is { Folder: null }, Ct);
        if (cached is not null) _cachedTables.Add(cached);
        using var store = new OverlayStore(stored, _cache, scratch);
        using var table = stored is null
            ? await CreateTableAsync(topic, store, exactness)
            : await TableWriter.OpenAsync(new(store), stored.MetadataUrl, context.Io.Clock, Ct);

        // Opening has read the version's metadata and manifests.
        cached?.Current = store.CachedPathsWith(table.Files.SelectMany(file => (string[])[file.Path, file.KeysPath]));
        if (stored is not null) await exactness.CheckStoredAsync(table, source);

        var leftOut = new LeftOutRecords(_since);
        var reading = new TailReading(context.Io.Clock, TimeSpan.FromSeconds(context.Get(SharedOptions.Timeout)), leftOut.Observe);
        await TableTail.CatchUpAsync(table, await context.ClientAsync(), _codecs, reading, Ct);
        await exactness.CheckRowsAsync(table, leftOut, isStored: stored is not null);

        // Merging rewrites the files that still hold a column's values in its earlier type.
        while (table.MayRepeatKeys || table.State.ConvertBefore > 0) await table.MergeAsync(Ct);
        if (stored is null) await context.Io.WarnAsync($"topic {topic.Name} has no table (table.enable): reading all that its log retains");
        if (table.AlarmOf(withLosses: false) is { } alarm) await context.Io.WarnAsync($"topic {topic.Name}: {TextTable.Printable(alarm)}");
        return await ViewOfAsync(engine, table, store);
    }

    private async Task<TableWriter> CreateTableAsync(TopicDescription topic, OverlayStore store, Exactness exactness)
    {
        var options = await TableOptions.ReadAsync(context.Admin, topic.Name, topic.Id, Ct);
        await exactness.CheckNoTableAsync(options);
        return TableWriter.Create(new(store), options, context.Io.Clock);
    }

    private async Task<string> ViewOfAsync(SqlEngine engine, TableWriter table, OverlayStore store)
    {
        var isHourly = table.Metadata.Layout.Partitioning == "hour";
        var first = _since?.ToUnixTimeSeconds() / (isHourly ? TimeSpan.SecondsPerHour : TimeSpan.SecondsPerDay);
        List<TableFile> local = [];
        var wanted = table.Files.Where(file => first is null || file.Spec != 0 || file.Partition.Number >= first);
        foreach (var files in wanted.Chunk(DownloadsMax))
        {
            local.AddRange(await Task.WhenAll(files.Select(async file => file with { Path = await store.PathOfUrlAsync(file.Path, Ct) })));
        }

        var columns = _ambiguous.Resolve(table.Metadata.Topic, table.Columns, table.State);
        return UnknownValues.Guard(engine, await TableView.OfAsync(columns, local, _since, Ct), columns, table);
    }
}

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
internal sealed class QueryRun(CommandContext context, ITableSource source, string scratch)
{
    private const int DownloadsMax = 8;
    private readonly FileCache _cache = new(context.Get(QueryCommand.Cache), context.Io.Clock);
    private readonly RecordCodecs _codecs = new(RegistryAccess.Open(context, source.RegistryUrl));
    private readonly DateTimeOffset? _since = Times.Bound("--since", context.Get(QueryCommand.Since), context.Io.Clock.GetUtcNow());

    private CancellationToken Ct => context.Cancellation;

    public static async Task RunAsync(CommandContext context)
    {
        using ITableSource source =
            context.Get(QueryCommand.Catalog) is { } url ? new CatalogSource(context, url) : new BucketSource(context);
        var scratch = Directory.CreateTempSubdirectory("actorbroker-query-");
        try
        {
            await new QueryRun(context, source, scratch.FullName).ExecuteAsync(context.Get(QueryCommand.Sql));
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
            if (spellings.Key is { } topic) engine.CreateViews(spellings, await ViewOfAsync(topics[topic]));
        }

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
            ? ResultPrinter.PrintTableAsync(engine, sql, context.Output, context.Io)
            : ResultPrinter.ExportAsync(engine, sql, format, Path.Combine(scratch, "result"), context.Io, Ct));
    }

    /// <summary>A topic of change events that has lost its start lacks the rows that have not changed since.</summary>
    private async Task RefuseIfRowsExpiredAsync(TopicDescription topic)
    {
        var configs = (await context.Admin.DescribeConfigsAsync(topic.Name, ct: Ct)).ToDictionary(each => each.Name, each => each.Value);
        var limit = ((string[])["retention.ms", "retention.bytes"]).FirstOrDefault(name => configs[name] is not ['-', ..]);
        if (limit is null || configs["cleanup.policy"]?.Contains("delete", StringComparison.Ordinal) != true) return;
        if ((await TableTail.OffsetsAsync(context.Admin, topic, OffsetSpec.Earliest, Ct)).All(start => start == 0)) return;
        throw new CliException(
            $"topic {topic.Name} lacks the rows whose change events have expired ({limit}={configs[limit]}): query only recent changes "
            + $"with --since, or run `actorbroker topics alter {topic.Name} --config {limit}=-1` and take a snapshot at its source");
    }

    private async Task<string> ViewOfAsync(TopicDescription topic)
    {
        var stored = await source.FindAsync(topic, Ct);
        if (stored is null) await context.Io.WarnAsync($"topic {topic.Name} has no table (table.enable): reading all that its log retains");

        using var store = new OverlayStore(stored, _cache, scratch);
        var (tableContext, clock) = (new TableContext(store), context.Io.Clock);
        using var table = stored is null
            ? TableWriter.Create(tableContext, await TableOptions.ReadAsync(context.Admin, topic.Name, topic.Id, Ct), clock)
            : await TableWriter.OpenAsync(tableContext, stored.MetadataUrl, clock, Ct);
        if (await TableTail.CatchUpAsync(table, await context.ClientAsync(), _codecs, Ct) is > 0 and var rejected)
        {
            await context.Io.WarnAsync($"topic {topic.Name}: left out {rejected} of the log's records, which do not fit the columns");
        }

        var hasDatabaseRows = table.Metadata.Layout.Mode == TableMode.Upsert && table.State.Latest is not null;
        if (stored is null && _since is null && hasDatabaseRows) await RefuseIfRowsExpiredAsync(topic);

        // Merging rewrites the files that still hold a column's values in its earlier type.
        while (stored is null && table.State.ConvertBefore > 0) await table.MergeAsync(Ct);
        if (table.Alarm is { } alarm) await context.Io.WarnAsync($"topic {topic.Name}: {TextTable.Printable(alarm)}");

        var isHourly = table.Metadata.Layout.Partitioning == "hour";
        var first = _since?.ToUnixTimeSeconds() / (isHourly ? TimeSpan.SecondsPerHour : TimeSpan.SecondsPerDay);
        List<TableFile> local = [];
        var wanted = table.Files.Where(file => first is null || file.Spec != 0 || file.Partition.Number >= first);
        foreach (var files in wanted.Chunk(DownloadsMax))
        {
            local.AddRange(await Task.WhenAll(files.Select(async file => file with { Path = await store.PathOfUrlAsync(file.Path, Ct) })));
        }

        return await TableView.OfAsync(table.Columns, local, _since, Ct);
    }
}

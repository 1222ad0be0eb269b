using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Objects;

namespace ActorBroker.Tables.Forgetting;

/// <summary>Decides whether a connector whose offsets were reset may replace its table. A build is one table in the connector's
/// folder.</summary>
/// <param name="discarded">The connector's setting. It names one build, so it cannot also allow a later reset.</param>
internal sealed class TableRebuild(TableContext tableContext, ConnectorContext context, string? discarded)
{
    public const string DiscardSetting = "discard";
    private const int NameLength = 8;

    private string Parent => TableFolder.ParentOf(context.Name);

    /// <returns>The folders of the builds that the new one replaces.</returns>
    /// <exception cref="ConnectorException">The table may have rows that the log cannot give back.</exception>
    public async Task<string[]?> CheckAsync(TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        if (await new StoredTables(tableContext.Store, context.Name).FindNewestAsync(ct) is not { Versions: [var newest, ..] } found)
        {
            return null;
        }

        var build = newest[(Parent.Length + 1)..].Split('/')[0];
        var name = build[..Math.Min(build.Length, NameLength)];
        var root = tableContext.Store.RootOf(found.Location) ?? tableContext.Store.Location;
        if (name != discarded && await WhyNeededAsync($"{root}/{newest}", topic, options, ct) is { } reason)
        {
            throw new ConnectorException($"a rebuild would lose history, because {reason}. To discard the table anyway, run "
                + $"`actorbroker connect offsets {context.Name} --reset --set {DiscardSetting}={name}`");
        }

        var waiting = new TableMetadata(found.Metadata).ReadState().Replaced ?? [];
        return [$"{Parent}/{build}", .. waiting.Intersect(await ListAsync(ct))];
    }

    /// <summary>The folders of all builds but one.</summary>
    public async Task<string[]> OthersThanAsync(TableWriter table, CancellationToken ct) =>
        [.. (await ListAsync(ct)).Where(folder => !table.Metadata.Location.EndsWith($"/{folder}", StringComparison.Ordinal))];

    private async Task<IEnumerable<string>> ListAsync(CancellationToken ct) =>
        (await tableContext.Store.ListFoldersAsync(Parent, ct)).Select(build => $"{Parent}/{build}");

    private async Task<string?> WhyNeededAsync(string url, TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        var starts = await TableTail.OffsetsAsync(context.Client.Admin, topic, OffsetSpec.Earliest, ct);
        try
        {
            using var table = await TableWriter.OpenAsync(tableContext, url, context.Clock, ct);
            if (table.RowCount == 0) return null;
            if (table.State.RewoundFrom is not null) return "a restore has left the table with rows that the topic lacks";
            if (table.Metadata.Layout.Mode == TableMode.Append && options.IsCompacted)
            {
                return "the table has a row for each record, and the topic is compacted";
            }

            return await HasRowBeforeAsync(table, starts, ct) ? "the table has rows that have left the topic" : null;
        }
        catch (Exception cause)
            when (cause is ObjectStoreException { Error: ObjectStoreError.NotFound } or JsonException or ConnectorException)
        {
            return starts.Any(start => start > 0) ? "the topic has lost its first records, and the table cannot be read whole" : null;
        }
    }

    private static async Task<bool> HasRowBeforeAsync(TableWriter table, long[] starts, CancellationToken ct)
    {
        if (starts.All(start => start == 0)) return false;
        foreach (var file in table.DataFiles.OrderBy(file => file.OldestMicroseconds))
        {
            if (await RecordScan.AnyAsync(table.Folder, file, table.DeletesOf(file), IsBeforeStart, ct)) return true;
        }

        return false;

        bool IsBeforeStart(RowBuffer rows, int row) => rows.Offset[row] < starts.ElementAtOrDefault((int)rows.Partition[row]);
    }
}

using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Tables;

namespace ActorBroker.Query;

/// <summary>Fails a query, with the cause and a remedy, if the rows of one of its topics are known to be incomplete or outdated.</summary>
internal sealed class Exactness(CommandContext context, TopicDescription topic, DateTimeOffset? since)
{
    private string Connector => TableNames.ConnectorOf(topic.Name, topic.Id);

    private string Rebuild => $"{KnownLosses.ResetCommand(Connector)} builds a new table";

    private CancellationToken Ct => context.Cancellation;

    /// <summary>Call it before the log is read.</summary>
    public async Task CheckStoredAsync(TableWriter table, ITableSource source)
    {
        // Each loss leaves a notice, so most tables need no request. Only the connector knows whether a loss has been accepted.
        var (alarms, nowMs) = (table.State.Alarms, context.Io.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (alarms.NoticedAtMs == 0) return;
        var notices = TableAlarms.Join(alarms.At(nowMs, withLosses: true).Except(alarms.At(nowMs, withLosses: false)));
        var losses = await source.LossesAsync(topic, Ct) ?? (notices is null ? "" : $"{notices}. {Rebuild}");
        if (losses.Length > 0) throw Failure(losses);
    }

    /// <summary>The log alone lacks the records that retention has left to a table.</summary>
    public async Task CheckNoTableAsync(TableOptions options)
    {
        var hasReleased = options.IsEnabled && options.ReleasedOffsets.StartsWith($"{topic.Id:N}/", StringComparison.Ordinal);
        if (!hasReleased || !await HasLostItsStartAsync()) return;
        throw Failure("its older records are only in its table, which was not found. If the table is being rebuilt, repeat the query. "
            + "If its worker group is not main, give --catalog http://HOST:9644/iceberg");
    }

    /// <summary>Call it when the table has all records of the log.</summary>
    public async Task CheckRowsAsync(TableWriter table, LeftOutRecords leftOut, bool isStored)
    {
        var mode = table.Metadata.Layout.Mode;
        if (leftOut.ExampleFor(mode) is { } example) throw Failure($"a record cannot become a row. At {example}. {Remedy()}");
        if (table.State.Keys.Alarm is { } alarm)
        {
            throw Failure($"{alarm}. " + (isStored ? $"`actorbroker connect status {Connector}` has the commands" : $"Or {AllRecords}"));
        }

        if (!isStored && since is null) await CheckExpiryAsync(table, isEmpty: !leftOut.HasRead);

        string Remedy() => (isStored, mode) switch
        {
            (true, TableMode.Upsert) when table.State.Latest is not null => "Change its row again, or take a snapshot at the source",
            (true, _) => "To go without it, wait for the table's next commit, and run " + KnownLosses.AcceptCommand(Connector, topic.Name),
            (_, TableMode.Upsert) => $"Write its key again, query later records with --since, or {AllRecords}",
            _ => $"Query later records with --since, or read the values as bytes after {Alter($"{TableNames.Format}=bytes")}",
        };
    }

    private string AllRecords => $"get a row for each record with {Alter($"{TableNames.Mode}=append")}";

    private string Alter(string setting) => $"`actorbroker topics alter {topic.Name} --config {setting}`";

    private CliException Failure(string why) => new($"topic {topic.Name} cannot be queried exactly: {TextTable.Printable(why)}");

    private async Task<bool> HasLostItsStartAsync() =>
        (await TableTail.OffsetsAsync(context.Admin, topic, OffsetSpec.Earliest, Ct)).Any(start => start > 0);

    /// <summary>A topic of change events that has lost its start lacks the rows that have not changed since. One that has lost all its
    /// records no longer shows whether they were change events.</summary>
    private async Task CheckExpiryAsync(TableWriter table, bool isEmpty)
    {
        var mode = table.Metadata.Layout.Mode;
        var hasChanges = mode == TableMode.Upsert && table.State.Latest is not null;
        if (!(hasChanges || mode == TableMode.Auto || (mode == TableMode.Upsert && isEmpty)) || !await HasLostItsStartAsync()) return;
        var configs = (await context.Admin.DescribeConfigsAsync(topic.Name, ct: Ct)).ToDictionary(each => each.Name, each => each.Value);
        var limit = ((string[])["retention.ms", "retention.bytes"]).FirstOrDefault(name => configs[name] is not ['-', ..]);
        if (limit is null || configs["cleanup.policy"]?.Contains("delete", StringComparison.Ordinal) != true) return;
        var remedy = $"query only recent changes with --since, or run {Alter($"{limit}=-1")} and take a snapshot at its source";
        throw Failure(hasChanges
            ? $"it lacks the rows whose change events have expired ({limit}={configs[limit]}): {remedy}"
            : $"all its records have expired ({limit}={configs[limit]}). If they were a database's changes, it lacks their rows: {remedy}"
                + (mode == TableMode.Auto ? $". If not, say so with {Alter($"{TableNames.Mode}=append")}" : ""));
    }
}

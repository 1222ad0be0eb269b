using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Capture;

/// <summary>Compares the topics and Iceberg tables of a running source with the database.</summary>
/// <remarks>The topic's end offsets are recorded before the database is read, and again once the connector has published all that was read.
/// If a key has no record between those offsets, its row must be equal in the database and in the topic or Iceberg table. The other keys
/// are counted as changing.</remarks>
internal abstract class SourceVerifier(ChangeCapture capture, VerifyContext context, Transforms transforms)
{
    /// <summary>A truncate or an alteration during the comparison makes it start over.</summary>
    private const int AttemptsMax = 5;

    protected VerifyContext Context => context;

    public async IAsyncEnumerable<VerifyResult> RunAsync([EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var table in await TablesAsync(ct))
        {
            var topic = transforms.Route(capture.Records.TopicOf(table));
            if (context.OnlyTableOf is { } only && only != topic) continue;
            var ofTopic = new VerifyResult($"topic {topic}", $"{table}")
            {
                Skipped = table.IsOutbox ? "an outbox has events, not rows" : null,
                Error = !table.IsOutbox && (transforms.RoutesByField || capture.Records.TablesSharingTopic(table).Any())
                    ? "its route splits the table, or merges it with others"
                    : null,
            };
            var isComparable = ofTopic is { Skipped: null, Error: null };
            if (!isComparable) yield return ofTopic;
            else if (context.OnlyTableOf is null) yield return await CompareAsync(table, topic, null, ofTopic, ct);
            if (isComparable && await CompareTableAsync(table, topic, ct) is { } ofTable) yield return ofTable;
        }

        if (context.OnlyTableOf is not null) yield break;
        var alarms = SourceAlarms.OfUncaptured(await CatchUpAsync(_ => true, ct));
        foreach (var alarm in alarms) yield return new($"{context.Connector}", "its database") { Error = alarm };
    }

    protected static bool IsComplete(SourceTable table, StateView state) =>
        PositionOf(table, state) is { IsDone: true } at && at.Id == table.Id;

    protected static SnapshotPosition PositionOf(SourceTable table, StateView state) => state[SnapshotPosition.All[table]];

    /// <summary>Checks the database as the connector does, and returns the tables that it captures.</summary>
    protected abstract Task<SourceTable[]> TablesAsync(CancellationToken ct);

    /// <summary>Waits until the connector has seen the table's definition, and has no snapshot of it to make.</summary>
    /// <returns>That definition, and a test of whether it still holds, which receives later offsets of the connector.</returns>
    protected abstract Task<(SourceTable Table, Func<StateView, Task<bool>> IsUnchanged)> AwaitStableAsync(
        SourceTable table, CancellationToken ct);

    /// <summary>Waits until queries see every change of the table that is in its topic.</summary>
    protected abstract Task AwaitCommitsAsync(SourceTable table, CancellationToken ct);

    /// <summary>Passes the table's rows to <see cref="VerifiedRows.ReadDatabaseAsync"/>.</summary>
    /// <returns>False if the table was altered.</returns>
    protected abstract Task<bool> TryReadDatabaseAsync(SourceTable table, VerifiedRows rows, CancellationToken ct);

    /// <summary>Waits until the connector has published every transaction that is visible now.</summary>
    protected abstract Task<StoredState> CatchUpAsync(
        Func<StoredState, bool> isReady, CancellationToken ct);

    /// <returns>Null if the topic has no Iceberg table.</returns>
    private async Task<VerifyResult?> CompareTableAsync(SourceTable table, string topic, CancellationToken ct)
    {
        if (await context.Client.Admin.FindTopicAsync(topic, ct) is not { } found) return null;
        var configs = (await context.Client.Admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(each => each.Name, each => each.Value);
        var (result, name) = (new VerifyResult($"table {topic}", $"{table}"), TableNames.ConnectorOf(topic, found.Id));
        if (!string.Equals(configs.GetValueOrDefault(TableNames.Enable), "true", StringComparison.OrdinalIgnoreCase))
        {
            return context.OnlyTableOf is null ? null : result with { Error = $"it is not updated: set {TableNames.Enable}=true" };
        }

        var (mode, format) = (configs.GetValueOrDefault(TableNames.Mode), configs.GetValueOrDefault(TableNames.Format));
        return !table.HasKey || mode == "append" || format == "bytes"
            ? result with { Skipped = "it has events or bytes, not the current rows" }
            : (await context.Worker.Catalog.ListAsync(ct: ct)).GetValueOrDefault(name) is { } writer
                ? await CompareAsync(table, topic, writer, result, ct)
                : result with { Error = $"its connector {name} does not exist yet" };
    }

    /// <param name="writer">The connector of the Iceberg table; null to compare the topic.</param>
    private Task<VerifyResult> CompareAsync(
        SourceTable table, string topic, ConnectorDescription? writer, VerifyResult result, CancellationToken ct) =>
        RowComparison.SettleAsync(begin => CompareOnceAsync(table, topic, writer, result, begin, ct), context.KeysMax);

    private async Task<VerifyResult> CompareOnceAsync(
        SourceTable table, string topic, ConnectorDescription? writer, VerifyResult result, Func<RowComparison> begin, CancellationToken ct)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            using var comparison = begin();
            if (await TryReadAsync(table, topic, writer, comparison, ct)) return await comparison.CompareAsync(result, context, ct);
        }

        return result with { Error = $"{table} was truncated or altered during each of {AttemptsMax} attempts" };
    }

    /// <returns>False if the two sides cannot be compared, because the table was truncated or altered meanwhile.</returns>
    private async Task<bool> TryReadAsync(
        SourceTable table, string topic, ConnectorDescription? writer, RowComparison comparison, CancellationToken ct)
    {
        (table, var isUnchanged) = await AwaitStableAsync(table, ct);
        var starts = await context.EndsAsync(topic, ct);
        await AwaitCommitsAsync(table, ct);
        var rows = new VerifiedRows(capture, context, transforms, table, comparison);
        if (writer is not null)
        {
            using var current = await OpenAsync(await AwaitTableAsync(writer, [], ct), ct);
            rows.StoredTypes = current.Types;
        }

        if (!await TryReadDatabaseAsync(table, rows, ct)) return false;
        var offsets = await CatchUpAsync(_ => true, ct);
        var ends = await context.EndsAsync(topic, ct);
        if (!IsComplete(table, offsets) || !await isUnchanged(offsets)) return false;
        if (writer is null)
        {
            comparison.CopyLostRecords = await context.HasLostRecordsAsync(topic, ct);
            return await rows.ReadTopicAsync(context.ReadAsync([], ends, ct), starts, ct);
        }

        var entries = await AwaitTableAsync(writer, ends, ct);
        var reached = entries[TableWriterState.Offsets].Index()
            .ToDictionary(each => new TopicPartition(topic, each.Index), each => each.Item);
        if (!await rows.ReadTopicAsync(context.ReadAsync(starts, reached, ct), starts, ct)) return false;
        using var content = await OpenAsync(entries, ct);
        await rows.ReadTableAsync(content, topic, ct);
        return true;
    }

    private Task<StoredState> AwaitTableAsync(
        ConnectorDescription writer, Dictionary<TopicPartition, long> ends, CancellationToken ct) =>
        context.AwaitOffsetsAsync(writer, "commit", entries => entries.Has(TableWriterState.Metadata)
            && entries[TableWriterState.Offsets] is var offsets
            && ends.All(end => offsets.ElementAtOrDefault(end.Key.Partition) >= end.Value), ct);

    private Task<ITableContent> OpenAsync(StoredState entries, CancellationToken ct) =>
        context.Worker.Options.OpenTable?.Invoke(entries[TableWriterState.Metadata]!, ct)
            ?? throw new ConnectorException("this worker has no object store: set broker.object-store.url");
}

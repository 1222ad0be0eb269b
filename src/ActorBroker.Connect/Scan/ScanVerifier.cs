using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Scan;

/// <summary>Compares the topics and Iceberg tables of a scan source with its tables.</summary>
/// <remarks>A scan never publishes a version that came and went between two scans, so one read of the table would report false
/// differences. The table is therefore read before and after a scan, and a row that differs between those reads counts as changing.
/// </remarks>
internal sealed class ScanVerifier(
    ChangeCapture capture, ScanSettings settings, ScanConnection connection, HashTopic topic, VerifyContext context, CommonSettings common)
    : SourceVerifier(capture, context, common.Transforms)
{
    private readonly ChangeCapture _capture = capture;
    private readonly TableDescriber _describer = new(capture, settings, connection);
    private readonly Dictionary<string, ScannedTable> _tables = [];

    protected override async Task<SourceTable[]> TablesAsync(CancellationToken ct)
    {
        var stored = TableSelection.StoredIn(_capture.Progress);
        var (relations, _) = await new TableSelection(settings, connection.Engine).SelectAsync(connection, stored, ct);
        var captured = stored.Select(each => each.Name).Except(_capture.Admission.LeftOut).ToHashSet();
        foreach (var relation in relations.Where(each => captured.Contains(each.Name))) await DescribeAsync(relation, ct);
        return _capture.Records.Tables = [.. _tables.Values.Select(table => table.Source)];
    }

    protected override async Task<(SourceTable Table, Func<StateView, Task<bool>> IsUnchanged)> AwaitStableAsync(
        SourceTable table, CancellationToken ct)
    {
        var (relation, offsets) = (_tables[$"{table}"].Relation, await CatchUpAsync(_ => true, ct));
        table = (await DescribeAsync(relation, ct)).Source;
        if (!IsCurrent(offsets)) offsets = await AwaitScanAsync(table, ct);
        if (!IsComplete(table, offsets) && SourceAlarms.Read(offsets) is { } alarm) throw new ConnectorException(alarm);
        var before = offsets[ScanPosition.All[table]];
        return (table, later => Task.FromResult(IsCurrent(later) && IsSameGeneration(later)));

        bool IsCurrent(StateView each) => IsComplete(table, each) && PositionOf(table, each).Shape == table.Shape;

        bool IsSameGeneration(StateView later) =>
            later[ScanPosition.All[table]].Truncates == before.Truncates;
    }

    /// <summary>A scan publishes only what queries see.</summary>
    protected override Task AwaitCommitsAsync(SourceTable table, CancellationToken ct) => Task.CompletedTask;

    protected override async Task<bool> TryReadDatabaseAsync(SourceTable table, VerifiedRows rows, CancellationToken ct)
    {
        var described = _tables[$"{table}"];
        try
        {
            await rows.ReadDatabaseAsync(RowsAsync(described, ct), ct);
            return true;
        }
        catch (TableReadException failure)
        {
            if ((await DescribeAsync(described.Relation, ct)).Definition != described.Definition) return false;
            throw new ConnectorException($"{table} cannot be read: {failure.Message}", failure);
        }
    }

    /// <summary><see cref="TryReadDatabaseAsync"/> has waited for the scan.</summary>
    protected override Task<StoredState> CatchUpAsync(
        Func<StoredState, bool> isReady, CancellationToken ct) =>
        Context.AwaitOffsetsAsync(Context.Connector, "catch up", isReady, ct);

    private async Task<ScannedTable> DescribeAsync(Relation relation, CancellationToken ct)
    {
        try
        {
            var table = _tables[relation.Name] = await _describer.DescribeAsync(relation, ct);
            await connection.ReleaseAsync(ct);
            return table;
        }
        catch (TableReadException failure)
        {
            throw new ConnectorException($"{relation.Name} cannot be read: {failure.Message}", failure);
        }
    }

    /// <summary>Waits for the end of a scan that begins after now.</summary>
    private async Task<StoredState> AwaitScanAsync(SourceTable table, CancellationToken ct)
    {
        await topic.EnsureAsync(ct);
        var request = await topic.RequestScanAsync($"{table}", ct);
        return await Context.AwaitOffsetsAsync(Context.Connector, $"scan {table}",
            offsets => offsets[ScanPosition.All[table]].Request >= request, ct);
    }

    private async IAsyncEnumerable<DatabaseRow> RowsAsync(ScannedTable table, [EnumeratorCancellation] CancellationToken ct)
    {
        using var file = new HashFile();
        var (first, hasher) = (new PublishedRows(file, 0, 0), new RowHasher(table, settings, _capture.Records.TopicOf(table.Source)));
        await foreach (var row in KeyedRowsAsync(table, hasher, ct))
        {
            first.Compare(hasher.KeyOf(row), hasher.HashOf(row, 0), isScan: true);
            if (Context.IsReportDue) await Context.ReportAsync($"{table}: read {MessageFormat.Count(first.Count, "row")}", ct);
        }

        await AwaitScanAsync(table.Source, ct);

        // The server may have closed the idle connection meanwhile.
        await connection.DisposeAsync();
        first.BeginScan(keepsSeen: false);
        await foreach (var row in KeyedRowsAsync(table, hasher, ct))
        {
            var verdict = first.Compare(hasher.KeyOf(row), hasher.HashOf(row, 0), isScan: true);
            yield return new(row, row) { IsChanging = verdict != RowVerdict.Same };
        }

        for (byte[]? after = first.UnseenCount > 0 ? [] : null; after is not null;)
        {
            foreach (var (key, _) in first.NextUnseen(ref after, settings.RangeRows))
            {
                var row = hasher.RowOf(key, table.Columns.Length);
                yield return new(row, row) { IsChanging = true };
            }
        }
    }

    /// <summary>The connector's alarm reports the rows whose key is NULL.</summary>
    private async IAsyncEnumerable<string?[]> KeyedRowsAsync(
        ScannedTable table, RowHasher hasher, [EnumeratorCancellation] CancellationToken ct)
    {
        var throttle = new RowThrottle(settings.RowsPerSecond, _capture.Clock);
        await foreach (var (rows, _) in new TableReader(connection, table, settings.RangeRows).ReadAllAsync(ct))
        {
            await connection.ReleaseAsync(ct);
            foreach (var row in rows.Where(row => !hasher.KeyOf(row).IsEmpty)) yield return row;
            await throttle.WaitAsync(rows.Count, ct);
        }
    }
}

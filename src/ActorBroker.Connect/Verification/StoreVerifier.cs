using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Verification;

/// <summary>Compares the targets of a Redis, MongoDB or search sink with its topics.</summary>
/// <remarks>A store is not read at one point in time, so a key with a record after the offsets that the sink had committed before the
/// scan is counted as changing.</remarks>
internal sealed class StoreVerifier(IStoreReader store, VerifyContext context, CommonSettings common, TopicModes modes, TimeProvider clock)
{
    /// <summary>The server expires keys by its own clock.</summary>
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromSeconds(5);
    private readonly SinkTopics _topics = new(context, common, modes);

    public IAsyncEnumerable<VerifyResult> RunAsync(CancellationToken ct) =>
        _topics.CompareAsync(store.NameOf, store.Describe, store.OpenAsync, ReadAsync, ct);

    private static Cell[] CellsOf(StoredRow row, string? origin, RowComparison comparison) =>
    [
        .. row.Fields.Select(field => comparison.CellOf(field.Key, field.Value)), comparison.CellOf("its origin", origin),
    ];

    private async Task<string?> ReadAsync(SinkTarget target, RowComparison comparison, CancellationToken ct)
    {
        var (started, count) = (clock.GetUtcNow(), 0L);

        // This field lists the values that a store lacks. Their own comparison tells whether it should have them.
        comparison.MustBeInSource = field => field != RowChange.UnchangedField;
        await foreach (var row in store.ScanAsync(target.Name, ct))
        {
            count++;
            if (context.IsReportDue)
            {
                await context.ReportAsync($"{store.Describe(target.Name)}: read {MessageFormat.Count(count, "row")}", ct);
            }

            if (_topics.IsOfOtherSink(row.Origin)) continue;
            comparison.Add(new(row.Key, IsSource: false, RowOperation.Put, CellsOf(row, row.Origin, comparison)));
        }

        var scan = (Start: started - ClockSkewMax, End: clock.GetUtcNow() + ClockSkewMax);
        await foreach (var batch in _topics.ReadAsync(target.Topics, name => store.NameOf(name) == target.Name, ct))
        {
            foreach (var change in StoreChange.AllOf(batch, store.HasOpaqueValues))
            {
                var isInFlight = change.Offset >= SinkTopics.NextOf(_topics.Offsets, change.Row.Record.TopicPartition);
                if (change.Row.Action != RowAction.Truncate) Add(change, isInFlight, scan, comparison);
                else if (isInFlight) return "it was truncated during the comparison: try again";
                else comparison.Truncate(change.Row.Record.TopicPartition, change.Offset);
            }
        }

        return null;
    }

    private void Add(StoreChange change, bool isInFlight, (DateTimeOffset Start, DateTimeOffset End) scan, RowComparison comparison)
    {
        var position = comparison.PositionOf(change.Row.Record.TopicPartition, change.Offset);
        StoredRow row;
        try
        {
            row = store.Expect(change);
        }
        catch (FormatException)
        {
            // The record became a dead letter, so it is reported as missing.
            row = new($"{change.Row.Record.TopicPartition}@{change.Offset}", []);
        }

        var action = isInFlight ? RowOperation.InFlight
            : change.Row.Action == RowAction.Delete || row.Expiry < scan.Start ? RowOperation.Delete
            : row.Expiry < scan.End ? RowOperation.InFlight
            : RowOperation.Put;
        Cell[] cells = action != RowOperation.Put ? []
            : [.. comparison.Unchanged(change.Row.Unchanged), .. CellsOf(row, $"{change.Row.Record.TopicPartition}", comparison)];
        comparison.Add(new(row.Key, IsSource: true, action, cells, position.Partition) { Position = position });
    }
}

using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Compares a table's current layout (the parts of its definition that affect its records) with the one with which its rows were
/// read, and schedules a snapshot or raises an alarm if they differ.</summary>
internal sealed class LayoutChangeDetector(CaptureContext capture)
{
    private readonly SourceProgress _progress = capture.Progress;

    /// <summary>Reviews a table whose snapshot is complete.</summary>
    /// <returns>Whether it has requested an incremental snapshot.</returns>
    public async Task<bool> RunAsync(SourceTable table, CancellationToken ct)
    {
        var layout = await capture.LayoutAsync(capture.Database, table, ct);
        var before = _progress[table].Layout ?? layout;
        RecordDroppedPartitions(table, layout);
        var storage = layout.Edits!.Storage;
        var gainedRows = await LayoutReader.GainedRowsAsync(capture.Database, storage, before.Edits?.Storage ?? storage, ct);
        var at = _progress[table];
        if (!capture.RepeatsSnapshots(table))
        {
            // Keep the rest of the old layout, so that the difference is still detected if on-schema-change is later set to snapshot.
            var edits = (before.Edits ?? layout.Edits) with { Storage = storage };
            var partitions = before.TopicPartitions > 0 ? before.TopicPartitions : layout.TopicPartitions;
            var isStale = layout.ChangesKeys(before) || edits.EntryId != layout.Edits.EntryId;
            _progress[table] = at with { Layout = isStale ? layout : before with { Edits = edits, TopicPartitions = partitions } };
            if (isStale) capture.Invalidate(table);
            if (gainedRows) capture.Alarms.RaiseAttachedPartition(table);
            return false;
        }

        var keeps = !at.IsStale && layout.ReadsSameAs(before) && capture.History.KeepsKeys(table) && (table.HasKey || !gainedRows);
        _progress[table] = !keeps ? at with { IsDone = false, IsRepeated = true }
            : at with { Layout = layout, Incremental = gainedRows ? new() : at.Incremental };
        return keeps && gainedRows;
    }

    public void RecordDroppedPartitions(SourceTable table, TableLayout layout)
    {
        var at = _progress[table];
        var isNew = table.IsPartitioned && at.Layout?.Edits is { } before && layout.Edits!.Storage.LostPartition(before.Storage);
        if (table.IsOutbox || (!isNew && !capture.Alarms.HasDroppedPartition(table))) return;
        switch (capture.Settings.DroppedPartitions)
        {
            case "keep":
                capture.Alarms.ClearDroppedPartition(table);
                break;
            case "snapshot":
                _progress[table] = at with { IsStale = true, IsDone = false, IsRepeated = at.IsRepeated || at.IsDone, After = null };
                break;
            default:
                capture.Alarms.RaiseDroppedPartition(table);
                break;
        }
    }
}

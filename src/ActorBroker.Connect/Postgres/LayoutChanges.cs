using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Compares a table's layout (the parts of its definition that affect its records) with the one with which its rows were read,
/// and schedules a snapshot or raises an alarm if they differ.</summary>
/// <remarks>The stream must have passed the moment at which the layout was read. Otherwise older changes would follow a truncate
/// event.</remarks>
internal sealed class LayoutChanges(CaptureContext capture)
{
    private readonly SourceProgress _progress = capture.Progress;

    public PartitionChanges Partitions { get; } = new(capture);

    /// <returns>The last key that a snapshot has emitted, or null if it must begin with the first row.</returns>
    public static string[]? ResumeKeyOf(SnapshotPosition at, SourceTable table, TableLayout layout)
    {
        var before = at.Layout ?? layout;
        var hasNewPartition = before.Edits is { } edits && layout.Edits!.Storage.Files.Keys.Except(edits.Storage.Files.Keys).Any();
        var sameTopic = layout with { TopicPartitions = before.TopicPartitions };
        return AddedColumns.ToShape(at.Shape, table.Columns) is not null && sameTopic.ReadsSameAs(before) && !hasNewPartition
            ? at.After
            : null;
    }

    /// <summary>Records the column names and types with which a table's changes arrive.</summary>
    /// <returns>Whether they have changed. Only the catalog shows whether an added column has values.</returns>
    public bool RecordShape(SourceTable table, string shape)
    {
        var at = _progress[table];
        if (at.Shape == shape) return false;
        if (AddedColumns.ToShape(at.Shape, table.Columns) is null) capture.RecordShape(table, shape);
        else _progress[table] = at with { Shape = shape };
        return true;
    }

    /// <summary>Reviews a table whose snapshot is complete.</summary>
    public async Task ReviewAsync(SourceTable table, TableLayout layout, CancellationToken ct)
    {
        layout = await capture.WithTopicAsync(table, layout, ct);
        var before = _progress[table].Layout ?? layout;
        var storage = layout.Edits!.Storage;
        var gainedRows = await Partitions.GainedRowsAsync(storage, before.Edits?.Storage ?? storage, ct);
        await Partitions.RecordLossesAsync(table, layout, ct);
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
            return;
        }

        // The shape shows a column that was added, published and dropped since the last review.
        var keepsRows = !at.IsStale && !gainedRows && layout.ReadsSameAs(before) && capture.History.KeepsKeys(table)
            && AddedColumns.ToShape(at.Shape, table.Columns) is not null;
        _progress[table] = keepsRows ? at with { Layout = layout } : at.Repeated();
    }

    /// <summary>Call it before the rows of a chunk. It writes a truncate event if they would not replace the earlier records.</summary>
    /// <returns>False if it has.</returns>
    public async Task<bool> PrepareSnapshotAsync(SourceTable table, TableLayout layout, CancellationToken ct)
    {
        layout = await capture.WithTopicAsync(table, layout, ct);
        await Partitions.RecordLossesAsync(table, layout, ct);
        capture.Guards.Check(table);
        var at = _progress[table];
        var before = at.Layout ?? layout;

        // An alteration can rewrite the field of a route, and a snapshot does not know the rows' earlier topics.
        var truncates = at.IsStale || (capture.Moves.CanChangeRoute(table) && !layout.ReadsSameAs(before))
            || !layout.KeepsKeys(before) || !capture.History.KeepsKeys(table) || (!table.HasKey && at.Shape.Length > 0);
        if (truncates) capture.Truncate(table, capture.SnapshotAt(capture.Progress.Next!.Value));
        at = truncates ? at with { IsRepeated = false, IsStale = false, After = null } : at with { After = ResumeKeyOf(at, table, layout) };
        _progress[table] = at with { Shape = table.Shape, Layout = layout };
        return !truncates;
    }
}

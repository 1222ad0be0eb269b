using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>The layouts that a heartbeat has read. They wait until the stream has delivered all changes from before them.</summary>
internal sealed class LayoutReview(CaptureContext capture)
{
    private readonly Queue<(SourceTable Table, TableLayout Layout, SnapshotPosition At)> _read = [];
    private ulong _watermark;

    public bool IsPending => _read.Count > 0;

    public bool IsDue(ulong reached) => IsPending && reached > _watermark;

    public async Task ReadAsync(SourceTable[] tables, CancellationToken ct)
    {
        var database = capture.Database;
        foreach (var table in tables.Where(table => !table.IsOutbox && capture.Progress[table].IsDone))
        {
            var layout = await database.TryAsync(() => LayoutReader.ReadAsync(database, table, capture.Settings, capture.Clock, ct), ct);
            if (layout is { IsTorn: false }) _read.Enqueue((table, layout, capture.Progress[table]));
        }

        _watermark = await capture.Slot.WatermarkAsync(ct);
    }

    /// <summary>Skips the tables that were altered meanwhile, or are locked. Must be called between transactions.</summary>
    public async Task ApplyAsync(CancellationToken ct)
    {
        while (_read.TryDequeue(out var each))
        {
            if (!ReferenceEquals(capture.Progress[each.Table], each.At)) continue;
            await capture.Database.TryDoAsync(() => capture.Layouts.ReviewAsync(each.Table, each.Layout, ct), ct);
        }
    }
}

using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Reads a table without a key while the changes of the other tables keep streaming.</summary>
/// <remarks>Its rows cannot be matched with changes, so they all come from one <see cref="DatabaseView"/>. The changes that this view has
/// are skipped, and the others are <see cref="HeldChanges"/>. If anything interferes, the next attempt begins with a truncate
/// event.</remarks>
internal sealed class KeylessSnapshot(CaptureContext capture, SourceTable table) : IAsyncDisposable
{
    private readonly DatabaseView _view = new(capture.Settings, capture.Clock);
    private readonly WalProgress _progress = capture.Progress;
    private readonly HeldChanges _held = new(capture);
    private SnapshotPosition _at = capture.Progress[table];
    private Func<uint, bool> _isInView = _ => false;
    private ChangeOrigin? _origin;
    private ulong _watermark;
    private bool _hasAllRows;

    public SourceTable Table => table;

    /// <summary>Whether the stream must not continue, because no more changes can wait.</summary>
    public bool HoldsStream => _held.IsFull || _hasAllRows;

    /// <summary>Every change of the table that was streamed so far must be visible.</summary>
    public async Task BeginAsync(CancellationToken ct)
    {
        _isInView = await _view.BeginAsync(ct);
        _view.StartReading([table]);
        _watermark = await capture.Slot.WatermarkAsync(ct);
    }

    /// <returns>False if the change is to be published now.</returns>
    public bool TryTake(in Change change)
    {
        if (change.Table.Id != table.Id || table.IsOutbox) return false;
        if (!_isInView(change.Origin.Transaction!.Value)) _held.Add(change);
        return true;
    }

    /// <summary>Adds what is ready to the batch.</summary>
    /// <returns>Whether the attempt has ended, with or without success.</returns>
    public async Task<bool> EmitAsync(ulong reached, CancellationToken ct)
    {
        if (!IsUndisturbed()) return true;

        // Before the watermark, more changes that the view has may arrive.
        if (reached <= _watermark) return HoldsStream;
        if (!_hasAllRows && !await TryEmitRowsAsync(ct)) return true;
        if (!_hasAllRows || !_held.Publish(table)) return false;
        if (IsUndisturbed()) _progress[table] = _at with { IsDone = true };
        return true;
    }

    public ValueTask DisposeAsync() => _view.DisposeAsync();

    private bool IsUndisturbed() => ReferenceEquals(_progress[table], _at);

    /// <returns>False if the view has given up.</returns>
    private async Task<bool> TryEmitRowsAsync(CancellationToken ct)
    {
        var isAwaited = HoldsStream || _view.Chunks.Completion.IsCompleted;
        if (isAwaited && !await _view.Chunks.WaitToReadAsync(ct)) return false;
        if (!_view.Chunks.TryRead(out var chunk)) return true;
        if (_origin is null)
        {
            var layouts = capture.Layouts;
            if (!await capture.Database.TryDoAsync(() => layouts.PrepareSnapshotAsync(chunk.Table, chunk.Layout, ct), ct)) return false;
            (_origin, _at) = (capture.SnapshotAt(_progress.Next!.Value), _progress[table]);
        }

        foreach (var row in chunk.Rows) capture.Add(new(chunk.Table, _origin.Value, "r", After: row));
        _hasAllRows = chunk.IsLast;
        return true;
    }
}

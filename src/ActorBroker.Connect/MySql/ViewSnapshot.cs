using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.MySql;

/// <summary>Reads tables from one watched view, each in one query: the first snapshot, and later the tables that cannot be read in
/// chunks.</summary>
/// <remarks>The stream may continue meanwhile. A row that it changes is left out. The changes of a table without a key are
/// <see cref="HeldChanges"/>. If it is interrupted, the next attempt begins with a truncate event.</remarks>
internal sealed class ViewSnapshot : IAsyncDisposable
{
    private readonly MySqlCapture _capture;
    private readonly SnapshotTargets _targets;
    private readonly SnapshotView _view;
    private readonly BinlogProgress _progress;
    private readonly HeldChanges _held;
    private readonly Queue<TableRead> _reads;
    private readonly Dictionary<uint, TableRead> _readsById;
    private IAsyncEnumerator<string?[]>? _rows;

    public ViewSnapshot(
        MySqlCapture capture, SnapshotTargets targets, SnapshotView view, SnapshotWindow window, List<SnapshotTarget> tables)
    {
        (_capture, _targets, _view, _progress, _held) = (capture, targets, view, capture.Progress, new(capture));
        _reads = new(tables.Select(target => new TableRead(target, window.RowsOf(target.Found.Name)) { At = _progress[target.Table] }));
        _readsById = _reads.ToDictionary(read => read.Target.Table.Id);
    }

    /// <summary>The table that is being read, or null after the last.</summary>
    public SourceTable? Current => _reads.TryPeek(out var read) ? read.Target.Table : null;

    /// <summary>Whether the stream must not continue, because no more changes can wait, or the events of an outbox would overtake each
    /// other.</summary>
    public bool HoldsStream => _held.IsFull || Current is { IsOutbox: true } || (_reads.TryPeek(out var read) && read.HasAllRows);

    public bool Includes(SourceTable table) => _readsById.ContainsKey(table.Id);

    /// <returns>False if the change is to be published now.</returns>
    public bool TryHold(in Change change)
    {
        if (!_readsById.TryGetValue(change.Table.Id, out var read) || read.At.IsDone || !IsUndisturbed(read)) return false;
        var found = read.Target.Found;
        if (found.Key is [])
        {
            _held.Add(change);
            return true;
        }

        var key = SnapshotWindow.KeyOf(found, change.After ?? change.Before!);
        if (!read.Changed.ContainsKey(key)) _held.Count(Change.BytesOf([key, key]));
        read.Changed[key] = null;
        return false;
    }

    /// <summary>Fills the batch, or ends a table. A table that it leaves unfinished still awaits its snapshot.</summary>
    public async Task FillAsync(CancellationToken ct)
    {
        var read = _reads.Peek();
        _view.Watch().ThrowIfFailed();
        try
        {
            if (IsUndisturbed(read) && !read.At.IsDone && !await TryFinishAsync(read, ct)) return;
            _readsById.Remove(_reads.Dequeue().Target.Table.Id);

            // Only closing its connection ends a query.
            if (_rows is not null || _view.HasGivenWay) Abandon();
            else if (_reads.Count > 0) await _view.ReleaseAsync(read.Target.Found, ct);
        }
        catch (Exception cause) when (_view.Watch().Explains(cause))
        {
            Abandon();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_rows is not null) await _rows.DisposeAsync();
        await _view.DisposeAsync();
    }

    private void Abandon()
    {
        _reads.Clear();
        _readsById.Clear();
    }

    private bool IsUndisturbed(TableRead read) => _progress[read.Target.Table] == read.At
        && _capture.DefinitionOf(read.Target.Found.Name) is { } now
        && (now.Id, now.Edits) == (read.Target.Definition.Id, read.Target.Definition.Edits);

    private async Task<bool> TryFinishAsync(TableRead read, CancellationToken ct)
    {
        if (!read.HasAllRows && !await TryAddAllRowsAsync(read, ct)) return false;
        if (!_held.Publish(read.Target.Table)) return false;
        _progress[read.Target.Table] = read.At with { IsDone = true, After = null };
        return true;
    }

    private async Task<bool> TryAddAllRowsAsync(TableRead read, CancellationToken ct)
    {
        var (target, changed, batch) = (read.Target, read.Changed, _progress.Batch);
        if (_rows is null)
        {
            foreach (var row in changed.Values.OfType<string?[]>()) _targets.Add(target, row);
            _rows = target.Found.RowsAsync(_view.Session, read.At.After, null, ct).GetAsyncEnumerator(ct);
        }

        for (var count = 1; await _rows.MoveNextAsync(); count++)
        {
            var row = _rows.Current;
            if (changed.Count == 0 || !changed.ContainsKey(SnapshotWindow.KeyOf(target.Found, row))) _targets.Add(target, row);
            if (!batch.IsFull && count < _capture.Settings.ChunkRows) continue;
            _progress[target.Table] = read.At = read.At with { After = target.Found.ResumeKeyOf(row) };
            return false;
        }

        await _rows.DisposeAsync();
        _rows = null;
        return read.HasAllRows = true;
    }

    /// <param name="Changed">By key, the rows that replace those of the view. Null if the stream has the row's last state.</param>
    private sealed record TableRead(SnapshotTarget Target, Dictionary<string, string?[]?> Changed)
    {
        /// <summary>Whatever else changes the table's position ends this read.</summary>
        public required SnapshotPosition At { get; set; }

        public bool HasAllRows { get; set; }
    }
}

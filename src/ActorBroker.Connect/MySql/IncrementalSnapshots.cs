using ActorBroker.Connect.Capture;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Reads the tables that await a snapshot between the changes of the stream, a chunk of each in turn. A table that cannot be read
/// yet loses its turn, and the status says why.</summary>
/// <remarks>A chunk is read into memory from a view of its own, so no lock is held between chunks. It is written when the stream has
/// reached the view's place, where its rows are exact.</remarks>
internal sealed class IncrementalSnapshots(MySqlCapture capture, TablePlan plan, SnapshotTargets targets) : IAsyncDisposable
{
    /// <summary>After this many snapshots of a table without a key were spoiled by its writers, the next one holds them.</summary>
    private const int SpoiledMax = 5;

    /// <summary>The error for a stored key that its column's new character set lacks.</summary>
    private const int IllegalCollations = 1267;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200), PausedRetryPause = TimeSpan.FromSeconds(2);
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly SnapshotTurns<TableName, TableState> _turns = new(TableName.Of, () => new(new(capture.Settings.ChunkRows)));
    private readonly SnapshotView _chunkView = new(capture);
    private Attempt? _attempt;

    /// <summary>When a table can have its turn; null if none awaits a snapshot.</summary>
    private long? _turnAt = 0;

    /// <summary>Whether there is work for which the stream must come to the end of a transaction.</summary>
    public bool IsDue => _attempt is not null ? !_progress.Reached.IsBefore(_attempt.Window.End)
        : _turnAt is { } at && capture.Clock.GetTimestamp() >= at;

    public bool IsReading => capture.Reading is not null;

    public bool HoldsStream => capture.Reading is { HoldsStream: true };

    /// <summary>Call it after a check of the plan.</summary>
    public void Reschedule() => _turnAt = 0;

    /// <summary>Adds the rows that are ready to the batch.</summary>
    /// <returns>The tables whose definitions may have changed.</returns>
    public async Task<List<CatalogTable>> EmitAsync(bool isInTransaction, CancellationToken ct)
    {
        if (isInTransaction || _attempt is not { } attempt || !IsDue)
        {
            if (capture.Reading is { } reading) await ContinueAsync(reading, ct);
            return [];
        }

        capture.Window = null;
        await EmitAsync(attempt, ct);
        _attempt = null;
        if (capture.Reading is { } other && attempt.View is null) await ContinueAsync(other, ct);
        return attempt.Tables;
    }

    /// <summary>Gives the next table its turn. Must be called between transactions.</summary>
    /// <returns>The tables whose changes the window needs.</returns>
    public async Task<List<CatalogTable>> ReadAsync(CancellationToken ct)
    {
        if (_attempt is not null || !IsDue) return [];
        capture.Repairs.EndFinished(plan.Tables);
        var awaiting = plan.AwaitingSnapshot.ToDictionary(TableName.Of);
        _turns.Retain(awaiting.Values);
        capture.Waits.Retain(table => TableName.AllOf(table).Any(name => awaiting.ContainsKey(name) || plan.IsBusy(name)));
        var now = capture.Clock.GetTimestamp();
        var unread = awaiting.Values.Where(table => capture.Reading?.Includes(table) != true).ToList();
        var ready = unread.FindAll(table => _turns[table].RetryAt <= now);
        _turnAt = unread.Min(table => (long?)_turns[table].RetryAt);
        if (ready is []) return [];
        _attempt = await TryReadAsync(_turns.Next(ready), unread, ct);
        capture.Window = _attempt?.Window;

        // Tables that cannot be read must leave the stream half of the time.
        if (_attempt is null) _turnAt = (2 * capture.Clock.GetTimestamp()) - now;
        return _attempt?.Tables ?? [];
    }

    public async ValueTask DisposeAsync()
    {
        if (capture.Reading is { } reading) await reading.DisposeAsync();
        if (_attempt?.View is { } view) await view.DisposeAsync();
        await _chunkView.DisposeAsync();
    }

    private async Task<Attempt?> TryReadAsync(SourceTable table, List<SourceTable> awaiting, CancellationToken ct)
    {
        // A truncate event also removes the rows of the tables that share its topic, and one without a key always begins with that.
        var (state, sharing) = (_turns[table], capture.Records.TablesSharingTopic(table).Select(TableName.Of).ToHashSet());
        var group = awaiting.FindAll(other => other == table || sharing.Contains(TableName.Of(other)));
        if (group.TrueForAll(each => each.HasKey)) group = [table];
        var needsView = group.Count > 1 || table.IsOutbox || state.NeedsView;
        if (needsView && capture.Reading?.Current is { } busy) return await WaitAsync(table, $"that of {busy}", RetryPause, ct);
        if (!await capture.Binlog.TryAwaitVisibleAsync(_progress.Position!, capture.Clock, RetryPause, ct))
        {
            return await WaitAsync(table, "a commit that is logged but not visible, as with semisynchronous replication", RetryPause, ct);
        }

        return await (needsView ? TryOpenViewAsync(table, group, ct) : TryReadChunkAsync(table, ct));
    }

    private async Task<Attempt?> TryOpenViewAsync(SourceTable table, List<SourceTable> group, CancellationToken ct)
    {
        var paused = group.Where(each => !each.HasKey && _turns[each].Spoiled >= SpoiledMax).Select(TableName.Of).ToList();
        var view = new SnapshotView(capture);
        Attempt? attempt = null;
        try
        {
            if (await view.TryOpenAsync(group.ConvertAll(TableName.Of), paused, ct))
            {
                view.Watch();
                _turns[table].NeedsView = group.Count > 1 || !view.Tables[0].IsResumable;
                return attempt = new(view.Tables, targets.WindowOf(view, paused)) { View = view };
            }
        }
        finally
        {
            if (attempt is null) await view.DisposeAsync();
        }

        return paused is [] ? await WaitAsync(table, null, RetryPause, ct)
            : await WaitAsync(table, "the open transactions that have written to it, because it has no key", PausedRetryPause, ct);
    }

    private async Task<Attempt?> TryReadChunkAsync(SourceTable table, CancellationToken ct)
    {
        if (!await _chunkView.TryOpenAsync([TableName.Of(table)], [], ct)) return await WaitAsync(table, null, RetryPause, ct);
        var (found, state) = (_chunkView.Tables[0], _turns[table]);
        state.NeedsView = !found.IsResumable;
        try
        {
            var chunk = state.NeedsView ? null : await ReadChunkAsync(found, _progress[table].After, state.Size, ct);
            await _chunkView.CloseAsync(ct);
            return chunk is null ? null : new([found], targets.WindowOf(_chunkView, [])) { Chunk = chunk };
        }
        catch (MySqlException altered) when (SnapshotView.IsTransient(altered) || altered.Number == IllegalCollations)
        {
            await _chunkView.CloseAsync(ct);
            return await WaitAsync(table, null, RetryPause, ct);
        }
    }

    private async Task<Chunk> ReadChunkAsync(CatalogTable table, string[]? after, ChunkSize size, CancellationToken ct)
    {
        var (rows, bytes, limit, since) = (new List<string?[]>(), 0L, size.Rows, capture.Clock.GetTimestamp());

        // The stream has yet to reach the statement that has changed the key.
        var known = capture.DefinitionOf(table.Name)?.Columns.Where(column => column.IsKey).Select(column => column with { Number = 0 });
        if (known?.SequenceEqual(table.Columns.Select(column => column.Row).Where(column => column.IsKey)) != true) after = null;
        await foreach (var row in table.RowsAsync(_chunkView.Session, after, limit, ct))
        {
            rows.Add(row);
            if ((bytes += Change.BytesOf(row)) > 2 * ChunkSize.BytesMax) break;
        }

        var isLast = rows.Count < limit && bytes <= 2 * ChunkSize.BytesMax;
        if (!isLast) size.Record(rows.Count, bytes, capture.Clock.GetElapsedTime(since));
        return new(after, rows, isLast);
    }

    /// <param name="what">Null for a lock. The table may also have been dropped, which the next check finds.</param>
    private async Task<Attempt?> WaitAsync(SourceTable table, string? what, TimeSpan pause, CancellationToken ct)
    {
        _turns[table].RetryAt = capture.Clock.GetTimestamp() + (long)(pause.TotalSeconds * capture.Clock.TimestampFrequency);
        await capture.Locks.WaitAsync(TableName.Of(table), what, ct);
        return null;
    }

    private async Task EmitAsync(Attempt attempt, CancellationToken ct)
    {
        var (window, awaiting) = (attempt.Window, plan.AwaitingSnapshot.ToDictionary(TableName.Of));
        var tables = attempt.Tables.FindAll(table => awaiting.ContainsKey(table.Name) && attempt.View?.HasGivenWay != true);
        foreach (var table in tables)
        {
            var state = _turns[awaiting[table.Name]];
            state.Spoiled = window.IsSpoiled(table.Name) ? state.Spoiled + 1 : 0;
            if (state.Spoiled == 0) capture.Waits.End($"{table.Name}");
        }

        // The tables of a view begin together or not at all, because of their truncate events.
        var begun = await targets.BeginAsync(tables.Exists(table => window.IsSpoiled(table.Name)) ? [] : tables, window, ct);
        if (attempt.Chunk is { } chunk && begun is [var target]) Emit(target, chunk, window.RowsOf(target.Found.Name));
        if (attempt.View is not { } view) return;
        if (begun is []) await view.DisposeAsync();
        else capture.Reading = new(capture, targets, view, window, begun);
    }

    /// <param name="changed">The rows that the view may have in an earlier state.</param>
    private void Emit(SnapshotTarget target, Chunk chunk, Dictionary<string, string?[]?> changed)
    {
        // A chunk that does not begin where the snapshot must continue is read again.
        var at = _progress[target.Table];
        if (at.IsDone || (chunk.After is not null && !ReferenceEquals(at.After, chunk.After))) return;
        var after = chunk.IsLast ? null : target.Found.ResumeKeyOf(chunk.Rows[^1]);

        // Before the first chunk, the changes of the window were not published, or a truncate event has removed them.
        if (chunk.After is null) changed.Values.OfType<string?[]>().ToList().ForEach(row => targets.Add(target, row));
        foreach (var row in chunk.Rows)
        {
            var key = changed.Count == 0 ? "" : SnapshotWindow.KeyOf(target.Found, row);
            if (!changed.TryGetValue(key, out var latest)) targets.Add(target, row);
            else if (latest is not null && chunk.After is not null) targets.Add(target, latest);
        }

        _progress[target.Table] = _progress[target.Table] with { IsDone = chunk.IsLast, After = after };
    }

    private async Task ContinueAsync(ViewSnapshot reading, CancellationToken ct)
    {
        var table = reading.Current!;
        await reading.FillAsync(ct);
        if (reading.HoldsStream && reading.Current == table)
        {
            await capture.Locks.WaitAsync(TableName.Of(table), "its last row, and so do the changes of all tables", ct);
        }

        if (reading.Current != table) capture.Waits.End($"{table}");
        if (reading.Current is not null) return;
        capture.Reading = null;
        await reading.DisposeAsync();
        Reschedule();
    }

    /// <param name="After">The key after which it begins.</param>
    private sealed record Chunk(string[]? After, List<string?[]> Rows, bool IsLast);

    /// <summary>A chunk or an open view that waits for the stream to reach its place.</summary>
    private sealed record Attempt(List<CatalogTable> Tables, SnapshotWindow Window)
    {
        public Chunk? Chunk { get; init; }

        public SnapshotView? View { get; init; }
    }

    private sealed class TableState(ChunkSize size)
    {
        public ChunkSize Size => size;

        /// <summary>Whether its key did not allow chunks when it was last read.</summary>
        public bool NeedsView { get; set; }

        public int Spoiled { get; set; }

        public long RetryAt { get; set; }
    }
}

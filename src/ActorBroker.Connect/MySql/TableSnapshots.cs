using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Reads the tables that await a snapshot, and writes their rows at the snapshot's place in the order of changes.</summary>
internal sealed class TableSnapshots(MySqlCapture capture, TablePlan plan)
{
    /// <summary>After this many snapshots of a table without a key were spoiled by its writers, the next one holds them.</summary>
    private const int SpoiledMax = 5;
    private readonly MySqlSettings _settings = capture.Settings;
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly Dictionary<TableName, int> _spoiled = [];

    /// <summary>Stays true until the tables have their definitions, before which no batch may report the connector as running.</summary>
    private bool _isFirstStart = capture.Progress.Gtids is null;

    /// <summary>Makes one attempt, after which tables may still await a snapshot.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        if (!_isFirstStart && !plan.AwaitingSnapshot.Any(SkipsRows))
        {
            // The view keeps its tables from being altered, so it should not be open while the connector works off a backlog.
            var end = await capture.Server.EndAsync(capture.Database, ct);
            await foreach (var progress in new BinlogStream(capture, plan, end).ReadAsync(ct)) yield return progress.TakeBatch();
            if (plan.IsOutdated) await plan.CheckAsync(ct);
        }

        var awaiting = plan.AwaitingSnapshot.ToList();
        var paused = awaiting.Where(table => !table.HasKey).Select(TableName.Of)
            .Where(name => _spoiled.GetValueOrDefault(name) >= SpoiledMax).ToList();
        await using var view = new SnapshotView(capture);
        if (!await view.TryOpenAsync(awaiting.ConvertAll(TableName.Of), paused, ct))
        {
            awaiting.ForEach(table => plan.Forget(TableName.Of(table)));
            yield break;
        }

        _progress.Gtids ??= view.Before is null ? await capture.Binlog.BeforeAsync(view.Start, ct) : new MySqlGtidSet($"{view.Before}");

        // MariaDB's window begins before the writers were held, and the view has all that they committed.
        var inexact = view.Tables.Where(table => !(capture.Server.IsMariaDb && paused.Contains(table.Name)));
        var window = new SnapshotWindow(_settings, inexact.Where(table => !SkipsRows(plan.Describe(table))), view.Before);
        await foreach (var progress in new BinlogStream(capture, plan, view.Place, window).ReadAsync(ct))
        {
            if (!_isFirstStart) yield return progress.TakeBatch();
        }

        var usable = view.Tables.FindAll(table => IsUsable(table, window));
        var definitions = Define(usable, view);
        var defined = definitions.ConvertAll(definition => definition.ToSource(_settings));
        await capture.Stamps.CheckAsync(defined, ct);
        foreach (var table in defined) await PrepareAsync(table, view, ct);
        _isFirstStart = false;
        yield return _progress.TakeBatch();
        foreach (var (table, definition) in usable.Zip(definitions))
        {
            await foreach (var batch in ReadAsync(table, definition, view, window, ct)) yield return batch;
            await view.ReleaseAsync(table, ct);
        }
    }

    /// <summary>A table that appears or is replaced later may have had changes before it was noticed, so it is always read.</summary>
    private bool SkipsRows(SourceTable table) => !_settings.SnapshotsFirst && table.Id == 0
        && (_isFirstStart || (_progress[table].Shape.Length == 0 && _settings.IsNamed(TableName.Of(table))));

    private bool IsUsable(CatalogTable table, SnapshotWindow window)
    {
        _spoiled[table.Name] = window.IsSpoiled(table.Name) ? _spoiled.GetValueOrDefault(table.Name) + 1 : 0;
        var isValid = table.Columns.All(column => column.Problem is null) && capture.Records.ProblemWith(plan.Describe(table)) is null;
        if (!isValid) plan.Forget(table.Name);
        return isValid && _spoiled[table.Name] == 0;
    }

    /// <summary>From here on, the changes of the tables are published.</summary>
    private List<TableDefinition> Define(List<CatalogTable> tables, SnapshotView view)
    {
        List<SourceTable> replaced = [];
        var definitions = tables.ConvertAll(found =>
        {
            var (known, skipsRows) = (capture.DefinitionOf(found.Name), SkipsRows(plan.Describe(found)));
            var definition = capture.Store(found.Redefine(known ?? capture.Define(found.Name), out var isExpected));
            var table = definition.ToSource(_settings);
            if (known is not null && !isExpected) capture.ReadAgain(table);
            if (known is not null) return definition;

            // After a reset, a table that was found by its topic is stored under its escaped name.
            var (shape, escaped) = (_progress[table].Shape, SnapshotPosition.Prefix + RouteTemplate.Escape($"{table}"));
            if (!skipsRows && (_settings.TruncatesFirst || shape.Length > 0 || _progress[escaped] is not null)) replaced.Add(table);
            if (table.IsOutbox && shape.Length > 0) capture.Alarms.RaiseLostEvents($"{table} was replaced, or not captured for a while");
            _progress[escaped] = null;
            _progress[table] = new(IsDone: skipsRows, Id: table.Id);
            return definition;
        });
        capture.Records.Tables = [.. plan.Tables.Select(table => capture.DefinitionOf(TableName.Of(table))?.ToSource(_settings) ?? table)];
        definitions.ForEach(definition => capture.History.Begin(definition.ToSource(_settings)));
        replaced.ForEach(table => capture.Truncate(table, capture.SnapshotAt(view.Place)));
        return definitions;
    }

    /// <summary>Writes a truncate event if the new records would not replace the earlier ones, and decides where the snapshot
    /// starts.</summary>
    private async Task PrepareAsync(SourceTable table, SnapshotView view, CancellationToken ct)
    {
        var (at, partitions) = (_progress[table], await capture.Records.PartitionsAsync(table, ct));

        // An alteration can rewrite the field of a route, and a snapshot does not know the rows' earlier topics.
        var hasRows = at.Shape.Length > 0;
        if (at.IsStale || !capture.History.KeepsKeys(table) || (at.Layout?.TopicPartitions ?? partitions) != partitions
            || (hasRows && (!table.HasKey || (capture.Moves.CanChangeRoute(table) && at.After is null))))
        {
            capture.Truncate(table, capture.SnapshotAt(view.Place));
            at = at with { IsRepeated = false, IsStale = false, After = null };
        }

        if (at.Shape != table.Shape) at = at with { After = null };
        _progress[table] = at with { Shape = table.Shape, Layout = new("", "", []) { TopicPartitions = partitions } };
    }

    private async IAsyncEnumerable<SourceBatch> ReadAsync(
        CatalogTable found, TableDefinition definition, SnapshotView view, SnapshotWindow window,
        [EnumeratorCancellation] CancellationToken ct)
    {
        var (table, origin, changed) = (definition.ToSource(_settings), capture.SnapshotAt(view.Place), window.RowsOf(found.Name));
        if (_progress[table].IsDone) yield break;
        foreach (var row in changed.Values.OfType<string?[]>()) Add(row);
        await foreach (var row in found.RowsAsync(view.Session, _progress[table].After, ct))
        {
            if (changed.Count == 0 || !changed.ContainsKey(SnapshotWindow.KeyOf(found, row))) Add(row);
            if (!_progress.Batch.IsFull && _progress.Batch.Records.Count < _settings.ChunkRows) continue;
            _progress[table] = _progress[table] with { After = found.ResumeKeyOf(row) };
            yield return _progress.TakeBatch();
        }

        _progress[table] = _progress[table] with { IsDone = true, After = null };
        yield return _progress.TakeBatch();

        void Add(string?[] row)
        {
            if (_settings.NullsZeroDates) definition.NullZeroDates(row);
            capture.Add(new(table, origin, "r", After: row));
        }
    }
}

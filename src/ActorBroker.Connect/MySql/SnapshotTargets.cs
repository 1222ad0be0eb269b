using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>A table whose rows may follow.</summary>
internal sealed record SnapshotTarget(CatalogTable Found, TableDefinition Definition, SourceTable Table, ChangeOrigin Origin);

/// <summary>Gives tables their definitions, and prepares their topics for the rows of a snapshot.</summary>
internal sealed class SnapshotTargets(MySqlCapture capture, TablePlan plan)
{
    private readonly MySqlSettings _settings = capture.Settings;
    private readonly BinlogProgress _progress = capture.Progress;

    /// <summary>By table ID, its <see cref="TableDefinition.Edits"/> when a truncate event last removed its rows from all routes.</summary>
    private readonly Dictionary<uint, int> _emptied = [];

    /// <summary>Stays true until the tables have their definitions, before which no batch may report the connector as running.</summary>
    public bool IsFirstStart { get; private set; } = capture.Progress.Gtids is null;

    /// <summary>A table that appears or is replaced later may have had changes before it was noticed, so it is always read.</summary>
    public bool SkipsRows(SourceTable table) => !_settings.SnapshotsFirst && table.Id == 0
        && (IsFirstStart || (_progress[table].Shape.Length == 0 && _settings.IsNamed(TableName.Of(table))));

    /// <param name="paused">The tables whose writers were held.</param>
    public SnapshotWindow WindowOf(SnapshotView view, List<TableName> paused)
    {
        // MariaDB's window begins before the writers were held, and the view has all that they committed.
        var inexact = view.Tables.Where(table => !(capture.Server.IsMariaDb && paused.Contains(table.Name)));
        return new(_settings, inexact.Where(table => !SkipsRows(plan.Describe(table))), view.Before, view.Place);
    }

    /// <summary>The stream must be at the end of the window. From there on, the changes of the tables are published.</summary>
    /// <returns>The tables that the window has not spoiled.</returns>
    public async Task<List<SnapshotTarget>> BeginAsync(List<CatalogTable> tables, SnapshotWindow window, CancellationToken ct)
    {
        var origin = capture.SnapshotAt(window.End);
        var targets = Define(tables.FindAll(table => IsValid(table) && !window.IsSpoiled(table.Name)), origin);
        await capture.Stamps.CheckAsync(targets.ConvertAll(target => target.Table), ct);
        foreach (var target in targets) await PrepareAsync(target, ct);
        await plan.ObservePartitionsAsync(targets.Select(target => target.Found.Name), ct);
        IsFirstStart = false;
        return targets;
    }

    public void Add(SnapshotTarget target, string?[] row)
    {
        if (_settings.NullsZeroDates) target.Definition.NullZeroDates(row);
        capture.Add(new(target.Table, target.Origin, "r", After: row));
    }

    private bool IsValid(CatalogTable table)
    {
        var isValid = table.Columns.All(column => column.Problem is null) && capture.Records.ProblemWith(plan.Describe(table)) is null;
        if (!isValid) plan.Forget(table.Name);
        return isValid;
    }

    private List<SnapshotTarget> Define(List<CatalogTable> tables, ChangeOrigin origin)
    {
        List<SourceTable> replaced = [];
        var targets = tables.ConvertAll(found =>
        {
            var (known, skipsRows) = (capture.DefinitionOf(found.Name), SkipsRows(plan.Describe(found)));
            var definition = capture.Store(found.Redefine(known ?? capture.Define(found.Name), out var isExpected));
            var table = definition.ToSource(_settings);
            capture.Declarations.Store(found, definition);
            if (known is not null && !isExpected) capture.ReadAgain(table);
            if (known is not null && isExpected) capture.AcceptAddedColumns(known, definition);
            if (known is not null) return new SnapshotTarget(found, definition, table, origin);

            // After a reset, a table that was found by its topic is stored under its escaped name.
            var (shape, escaped) = (_progress[table].Shape, SnapshotPosition.All[RouteTemplate.Escape($"{table}")]);
            var hasEarlierRows = capture.TakeEarlierRows(table, isRead: !skipsRows);
            if (!skipsRows && (hasEarlierRows || shape.Length > 0 || _progress.Has(escaped))) replaced.Add(table);
            if (table.IsOutbox && shape.Length > 0) capture.Alarms.RaiseLostEvents($"{table} was replaced, or not captured for a while");
            _progress.Remove(escaped);
            _progress[table] = new(IsDone: skipsRows, Id: table.Id);
            return new SnapshotTarget(found, definition, table, origin);
        });
        var defined = targets.ToDictionary(target => $"{target.Table}", target => target.Table);
        capture.Records.Tables = Array.ConvertAll(plan.Tables, table => defined.GetValueOrDefault(table.ToString(), table));
        targets.ForEach(target => capture.History.Begin(target.Table));
        replaced.ForEach(table => Truncate(table, origin));
        return targets;
    }

    /// <summary>Writes a truncate event if the new records would not replace the earlier ones, and decides where the snapshot
    /// starts.</summary>
    private async Task PrepareAsync(SnapshotTarget target, CancellationToken ct)
    {
        var table = target.Table;
        var (at, partitions) = (_progress[table], await capture.Records.PartitionsAsync(table, ct));

        // An alteration can rewrite the field of a route, and a snapshot does not know the rows' earlier topics. Tables that share their
        // topics must not keep truncating each other for that.
        var isEmptied = _emptied.Remove(table.Id, out var edits) && edits == target.Definition.Edits;
        var mayHaveMoved = capture.Moves.CanChangeRoute(table) && at.After is null && !isEmptied;
        if (at.IsStale || !capture.History.KeepsKeys(table) || (at.Layout?.TopicPartitions ?? partitions) != partitions
            || (at.Shape.Length > 0 && (!table.HasKey || mayHaveMoved)))
        {
            Truncate(table, target.Origin);
            at = at with { IsRepeated = false, IsStale = false, After = null };
        }

        if (at.Shape != table.Shape) at = at with { After = null };
        _progress[table] = at with { Shape = table.Shape, Layout = new("", "", []) { TopicPartitions = partitions } };
    }

    private void Truncate(SourceTable table, in ChangeOrigin origin)
    {
        capture.Truncate(table, origin);
        foreach (var other in capture.Records.TablesSharingTopic(table))
        {
            if (capture.DefinitionOf(TableName.Of(other)) is { } definition) _emptied[definition.Id] = definition.Edits;
        }
    }
}

using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>A database with a log, and a source that lags behind it. A column is secret once a published row has hidden it.</summary>
internal sealed class HiddenColumnModel(int seed, bool hasIds, string rule, bool isHarmless)
{
    private static readonly string[] TableNames = ["s.a", "s.b", "s.c", "s.out"], ColumnNames = ["pin", "note", "code", "city"];
    private static readonly ConnectOptions Options = new();
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, Table> _tables = [];
    private readonly Dictionary<string, string> _offsets = [];
    private readonly Queue<(string? Altered, Action Apply)> _log = [];
    private readonly HashSet<string> _excluded = ["s.out"], _captured = [];
    private readonly HashSet<int> _secrets = [];
    private readonly List<string> _steps = [];
    private SourceProgress _progress = new(StoredState.Empty);
    private KnownTables _known = null!;
    private HiddenColumns _columns = null!;
    private string _lineage = "first", _confirmation = "checked-columns=";
    private string? _failure;
    private int _counter;

    private IEnumerable<SourceTable> Selected => _tables.Keys.Except(_excluded).Select(Describe);

    /// <returns>The history up to the first failure, or null.</returns>
    public string? Run()
    {
        Create("s.a", "pin", "note");
        Create("s.b", "code");
        Restart();
        Read();
        for (var i = 0; i < 12; i++) Step();
        Note("select all");
        _excluded.Clear();
        Read();
        return _failure;
    }

    private void Step()
    {
        switch (_random.Next(14))
        {
            case 0 or 1 or 2: Read(); break;
            case 3: Restart(); break;
            case 4: Toggle(Any(TableNames)); break;
            case 5 when seed % 3 > 0: Skip(); break;
            case 6 when seed % 3 > 1 && !hasIds && !isHarmless: ChangeUnlogged(); break;
            case 7: Confirm(); break;
            default: Change(); break;
        }
    }

    private void Change()
    {
        var free = isHarmless ? $"s.t{++_counter}" : Any([.. TableNames.Except(_tables.Keys).DefaultIfEmpty($"s.t{++_counter}")]);
        var (name, other) = (Any([.. _tables.Keys]), Any([.. _tables.Keys]));
        string[] columns = [.. _tables[name].Columns.Skip(1).Select(each => each.Name).Where(each => !isHarmless || each != "pin")];
        var (from, to) = (columns is [] ? null : Any(columns), isHarmless ? $"c{++_counter}" : Any(ColumnNames));
        switch (_random.Next(10))
        {
            case 0 or 1: Rename(name, free); break;
            case 2 when !isHarmless && name != other:
                Rename(name, free);
                Rename(other, name);
                Rename(free, other);
                break;
            case 3 when name != other: Rename(name, null); break;
            case 4 or 5: Create(free, Any(["pin", "code"]), "note"); break;
            case 6 when !columns.Contains(to): Alter(name, [], added: to); break;
            case 7 when from is not null: Alter(name, new() { [from] = null }); break;
            case > 7 when from is not null:
                Alter(name, columns.Contains(to) ? new() { [from] = to, [to] = from } : new() { [from] = to });
                break;
        }
    }

    private void Create(string name, params string[] columns)
    {
        Note($"create {name}({string.Join(' ', columns)})");
        _tables[name] = new((uint)++_counter, _counter, [.. columns.Prepend("id").Select(NewColumn)]);
    }

    private void Rename(string from, string? to)
    {
        Note(to is null ? $"drop {from}" : $"{from} to {to}");
        _tables.Remove(from, out var table);
        if (to is not null) _tables[to] = table!;
        _log.Enqueue((null, () => _captured.Remove(from)));
        if (!hasIds) _log.Enqueue((from, () => _known.Rename(from, to)));
    }

    private void Alter(string name, Dictionary<string, string?> edits, string? added = null)
    {
        Note($"alter {name} {string.Concat(edits)}{added}");
        var columns = _tables[name].Columns.Where(each => edits.GetValueOrDefault(each.Name, "") is not null)
            .Select(each => new SourceColumn(edits.GetValueOrDefault(each.Name) ?? each.Name, 0, -1, false, each.Number, 0));
        _tables[name] = new(_tables[name].Id, ++_counter, added is null ? [.. columns] : [.. columns, NewColumn(added)]);
        if (!hasIds) _log.Enqueue((name, () => _known.Follow(name, edits)));
        var row = Describe(name);
        _log.Enqueue((null, () => _ = _captured.Contains(name) && Publish(row) is not null && _captured.Remove(name)));
    }

    private void Toggle(string name)
    {
        Note($"toggle {name}");
        if (!_excluded.Remove(name)) _excluded.Add(name);
        _captured.Remove(name);
    }

    /// <summary>Loses the unread part of the log, by a reset, a restore from a dump, or a gap.</summary>
    private void Skip()
    {
        for (var i = 0; i < 4; i++) Change();
        if (isHarmless) Read();
        _log.Clear();
        var kind = _random.Next(2) == 0 || (hasIds && isHarmless) ? "reset" : hasIds ? "restore" : "gap";
        Note(kind);
        if (kind == "gap") _known.Miss(_ => true, $"gap {++_counter}");
        else Reset(renewsIds: kind == "restore");
        if (isHarmless) Read();
    }

    private void Reset(bool renewsIds)
    {
        foreach (var name in _tables.Keys.Where(_ => renewsIds).ToList()) _tables[name] = _tables[name] with { Id = (uint)++_counter };
        _lineage = $"reset {++_counter}";
        _captured.Clear();
        Restart();
    }

    /// <summary>The source reads before and after, because a logged statement about the same table would explain the new stamp.</summary>
    private void ChangeUnlogged()
    {
        Read();
        for (var i = 0; i < 3; i++) Change();
        Note("unlogged");
        _log.Clear();
        Read();
    }

    private void Confirm()
    {
        if (Read().Find(AsksForCode) is not { } alarm) return;
        Note("confirm");
        _confirmation = HiddenColumnScenarios.ConfirmationIn(alarm);
        _secrets.Clear();
        Restart();
        if (Read().Find(AsksForCode) is { } again) Fail($"the code has not ended: {again}");

        static bool AsksForCode(string problem) => problem.Contains("checked-columns", StringComparison.Ordinal);
    }

    private void Restart()
    {
        foreach (var (name, value) in _progress.TakeBatch().Positions)
        {
            if (value is null) _offsets.Remove(name);
            else _offsets[name] = value;
        }

        var given = new ConnectorSettings(ConnectHarness.Settings("tables=*", rule, _confirmation), Options);
        var (settings, rules) = (new CaptureSettings(given, ""), new FieldRules(given));
        _progress = new(new(_offsets));
        _known = new(_lineage, _progress, hasIds);
        _columns = new(rules, settings, _progress, _known, new(rules));
    }

    /// <summary>Catches up with the log, and then publishes a row of each selected table.</summary>
    /// <returns>The problems of those that are left out.</returns>
    private List<string> Read()
    {
        Note("read");
        Heartbeat();
        while (_log.TryDequeue(out var next)) next.Apply();
        Heartbeat();
        _captured.Clear();
        List<string> problems = [.. Selected.Select(Publish).OfType<string>()];
        Heartbeat();
        return problems;
    }

    private void Heartbeat()
    {
        if (hasIds)
        {
            _known.Locate(_tables.ToDictionary(each => each.Value.Id, each => each.Key));
        }
        else
        {
            foreach (var name in _known.Names.Union(_tables.Keys)) _known.Stamps[name] = _tables.GetValueOrDefault(name)?.Stamp;
            _known.Observe(unlogged: [.. _known.Changed.Where(name => _log.All(each => each.Altered != name))]);
            if (_log.Count == 0) _known.Prove(_ => true);
        }

        _columns.Begin([.. Selected], _ => null);
    }

    private string? Publish(SourceTable table)
    {
        if (_columns.ProblemWith(table) is { } problem)
        {
            if (isHarmless) Fail(problem);
            return problem;
        }

        _columns.Check(table);
        _captured.Add($"{table}");
        foreach (var column in table.Columns)
        {
            var isHidden = rule[5..].Split(',').Contains(column.Name) == rule.StartsWith("mask", StringComparison.Ordinal);
            if (isHidden) _secrets.Add(column.Number);
            else if (_secrets.Contains(column.Number)) Fail($"{table}.{column.Name} is published");
        }

        return null;
    }

    private SourceTable Describe(string name) => new(hasIds ? _tables[name].Id : 0, "s", name[2..]) { Columns = _tables[name].Columns };

    private SourceColumn NewColumn(string name) => new(name, 0, -1, false, ++_counter, 0);

    private string Any(string[] names) => names[_random.Next(names.Length)];

    private void Note(string step) => _steps.Add(step);

    private void Fail(string why) => _failure ??= $"seed {seed}: {string.Join("; ", _steps)}: {why}";

    private sealed record Table(uint Id, int AlteredAt, SourceColumn[] Columns)
    {
        public string Stamp => $"altered {AlteredAt}";
    }
}

using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a column that <c>mask</c> or <c>pick</c> hides from being published under another name.</summary>
/// <remarks>A table with such a column has an offset with the columns that last passed the check. It stays while the table is left out
/// and through a reset, and only columns that pass replace it. Once the connector has skipped a part of the log, that offset is in doubt
/// until the table's stamp proves to be the same, or the user confirms the settings. A renamed table brings its columns to
/// the offset of its new name, and must pass against those as well as against the columns that the name had before.</remarks>
internal sealed partial class HiddenColumns(
    ConnectorContext context, CaptureSettings settings, SourceProgress progress, ColumnHistory history, MaskEntries masks,
    Func<SourceTable, string?> stampOf)
{
    private const string Prefix = $"{SourceResources.LastingPrefix}columns ";
    private readonly FieldRules _rules = new(context.Settings);
    private Dictionary<string, SourceTable> _selected = [];
    private Func<string, bool> _hadTopic = _ => false;

    /// <summary>The tables that have hidden columns.</summary>
    public List<string> Tables => progress.NamesAfter(Prefix);

    /// <summary>Follows the tables that have kept their ID under a new name, and brings the offsets up to date.</summary>
    /// <param name="tables">All selected ones, from the catalog, which can be ahead of the published records.</param>
    /// <param name="hadTopic">Whether a table was published before a reset.</param>
    public void Begin(IReadOnlyList<SourceTable> tables, Func<string, bool> hadTopic)
    {
        (_selected, _hadTopic) = (tables.DistinctBy(table => $"{table}").ToDictionary(table => $"{table}"), hadTopic);
        var names = tables.Where(table => table.Id != 0).ToLookup(table => table.Id, table => $"{table}");
        var renames = from name in Tables
                      from before in Read(name)
                      from now in names[before.Table]
                      where now != name && !before.IsFollowed
                      select (name, now);
        Rename([.. renames.Distinct()]);
        foreach (var table in tables) Begin(table);
        GuessRenames();
    }

    /// <summary>Applies renames that happen at once. An old name keeps its own columns, for the table that may take it.</summary>
    /// <param name="renames">A dropped table has no new name.</param>
    public void Rename(params (string From, string? To)[] renames)
    {
        var moved = Array.ConvertAll(renames, each => Read(each.From));
        foreach (var (from, _) in renames)
        {
            Write(from, Read(from).Where(old => old.From is null)
                .Select(old => old with { Stamp = null, IsGone = true, IsFollowed = true }));
        }

        foreach (var ((from, to), all) in renames.Zip(moved).Where(each => each.First.To is not null))
        {
            Write(to!, [.. all.Select(old => old with { From = old.From ?? from, Stamp = null, IsGone = false }), .. Read(to!)]);
        }
    }

    /// <summary>After a gap, a table that is gone or in doubt may be any new table, or have replaced one that now looks like it.</summary>
    public void GuessRenames()
    {
        foreach (var name in Tables)
        {
            var isGone = !_selected.TryGetValue(name, out var present);
            present ??= new(0, name.Split('.', 2)[0], name.Split('.', 2)[1]);
            var missed = Array.FindAll(Read(name), old => !old.IsGone && (isGone || !old.IsGuess) && IsInDoubt(old, present));
            if (missed is []) continue;
            foreach (var (other, table) in _selected.Where(each => each.Key != name))
            {
                var isNew = progress[table].Shape.Length == 0 && !_hadTopic(other);
                var guesses = missed.Where(old => isNew || (isGone && Read(other) is [] && Resembles(table, old)))
                    .Select(old => old with { Table = 0, Stamp = null, From = old.From ?? name, IsGuess = true });
                Write(other, [.. Read(other), .. guesses]);
            }

            if (isGone) Update(name, old => old with { IsGone = true });
        }

        bool Resembles(SourceTable table, CheckedTable old) =>
            table.Columns.Length == old.Columns.Length && old.Columns.All(column => Hides(column) || table.IndexOf(column.Name) >= 0);
    }

    /// <summary>Call it before rows with these columns are published.</summary>
    /// <exception cref="TableProblemException">They would reveal a hidden column.</exception>
    public void Check(SourceTable table)
    {
        if (ProblemWith(table) is { } problem) throw new TableProblemException($"{table}", new(problem));
        Store(table);
    }

    /// <summary>Applies a statement of a database whose columns have no numbers of their own.</summary>
    /// <param name="rename">Gives a column's name after the statement, or null if it is dropped.</param>
    public void Follow(string table, Func<string, string?> rename) => Update(table, before => before with
    {
        Columns = Array.ConvertAll(before.Columns, old => old with { LatestName = old.LatestName is { } name ? rename(name) : null }),
        Stamp = null,
    });

    /// <summary>Records that the log may lack statements about a table.</summary>
    /// <param name="gap">Tells this gap from others.</param>
    public void Miss(string table, string gap) =>
        Update(table, before => before.Stretch == context.Lineage ? before with { Stretch = gap } : before);

    public bool HasMissed(string table) => Read(table).Any(before => before.Stretch != context.Lineage);

    /// <summary>Records a table's present stamp. Call it once the log is read up to where the table got it.</summary>
    public void Stamp(string table, string stamp) => Update(table, before =>
        before.Stretch == context.Lineage || before.Stamp == stamp ? before with { Stretch = context.Lineage, Stamp = stamp } : before);

    public string? ProblemWith(SourceTable table) => masks.ProblemWith(table)
        ?? Read($"{table}").Select(before => ProblemWith(table, before)).FirstOrDefault(problem => problem is not null);

    [GeneratedRegex(@"(.+?):\d+(?:\(\d+\))?(?: |$)")]
    private static partial Regex NameInShape();

    /// <summary>Applies changed settings to a table's offset, or creates it for a new table or one of an earlier release.</summary>
    private void Begin(SourceTable table)
    {
        if (Read($"{table}") is [var before, .. var others])
        {
            var isSame = others is [] && table.Id != 0 && before.Table == table.Id
                && before.Columns.Select(old => (old.Number, old.Name)).SequenceEqual(table.Columns.Select(now => (now.Number, now.Name)));
            if (isSame && !IsInDoubt(before, table)) Store(table);
        }
        else if (_rules.Masked.Count + _rules.Picked.Count > 0)
        {
            var (shape, published) = (progress[table].Shape, history.Of(table));
            var columns = published?.Columns.Select(old => new Column(old.Name, old.Number, old.Name))
                ?? NameInShape().Matches(shape).Select(match => match.Groups[1].Value).Select(name => new Column(name, 0, name));
            if (shape.Length == 0 || shape == table.Shape) Store(table);
            else Write($"{table}", [new(published?.Table ?? 0, context.Lineage, [.. columns])]);
        }
    }

    private string? ProblemWith(SourceTable table, CheckedTable before)
    {
        if (IsInDoubt(before, table) && before.Columns.Any(old => table.Columns.Any(now => Reveals(old, now)))
            && CodeOf(before, table) is var code && !settings.CheckedColumns.Contains(code))
        {
            var origin = before.IsGuess ? $" may be {before.From} under a new name, and" : "";
            return $"{table}{origin} may have been altered in a part of the log that the connector has not read, so the values of "
                + $"{string.Join(", ", before.Columns.Where(Hides).Select(old => old.Name))} may be in another column now: "
                + $"look at its rows, hide any such column too with mask or pick, and add {code} to the setting checked-columns";
        }

        if (before.IsGuess) return null;
        var hasNumbers = table.Id != 0 && before.Table == table.Id;
        var successors = Array.ConvertAll(before.Columns, old =>
            Array.Find(table.Columns, now => hasNumbers ? now.Number == old.Number : now.Name == old.LatestName));
        foreach (var (old, successor) in before.Columns.Zip(successors))
        {
            if (successor is not null && Reveals(old, successor)) return Describe(table, [old], [successor]);
        }

        // Any new column can have the values of a masked one that is gone.
        Column[] gone = [.. before.Columns.Where((old, at) => successors[at] is null && IsMasked(old.Name) && table.IndexOf(old.Name) < 0)];
        SourceColumn[] added = [.. table.Columns.Except(successors.OfType<SourceColumn>())
            .ExceptBy(before.Columns.Select(old => old.Name), now => now.Name)];
        return added.Count(IsHidden) < Math.Min(gone.Length, added.Length) ? Describe(table, gone, added) : null;

        bool IsHidden(SourceColumn now) => IsMasked(now.Name) || IsExcluded(table, now);

        bool Reveals(Column old, SourceColumn now) => !IsHidden(now)
            && (IsMasked(old.Name) || (old.IsExcluded && !_rules.IsPicked(old.Name))
                || (IsFlattened(now) && MaskedMembersOf(old.Name).Except(MaskedMembersOf(now.Name)).Any()));
    }

    /// <summary>The settings apply to all tables, so the remedy must neither reveal another's column nor leave its copy stale.</summary>
    private string Describe(SourceTable table, Column[] lost, SourceColumn[] found)
    {
        var (from, to) = (string.Join(", ", lost.Select(old => old.Name)), string.Join(", ", found.Select(now => now.Name)));
        var (kind, hide, harmless, publish) = lost[0].IsExcluded && !IsMasked(lost[0].Name)
            ? ("excluded", $"take {to} out of the setting pick", $"the values of {from} may be published", "add it there")
            : ("masked", $"add {to} to the setting mask", table.IndexOf(from) < 0 ? $"{from} was dropped" : "they may be published",
                "take it out there");
        var other = _selected.Values.FirstOrDefault(each => $"{each}" != $"{table}" && lost.Any(old => each.IndexOf(old.Name) >= 0));
        var change = table.IndexOf(from) < 0 ? $"column {from}, and has {to} now" : $"values of {from} to the column {to} by a rename";
        return $"{table} has lost the {kind} {change}: {hide}, and run `connect snapshot` for each table with "
            + $"{to}; if {harmless}, "
            + (other is null ? $"{publish} instead" : $"undo that afterwards and repeat the snapshots ({other} must still hide {from})");
    }

    private bool IsInDoubt(CheckedTable before, SourceTable table) =>
        before.Stretch != context.Lineage && stampOf(table) != (before.Stamp ?? $"{before.Table}");

    /// <summary>It holds for no later gap or alteration. It does not depend on the new offsets, as a refused reset is undone.</summary>
    private string CodeOf(CheckedTable before, SourceTable table) => Convert.ToHexStringLower(
        XxHash32.Hash(Encoding.UTF8.GetBytes($"{table} {before.Stretch} {(before.IsGuess ? table.Shape : stampOf(table))}")));

    private bool Hides(Column column) => column.IsExcluded || IsMasked(column.Name) || MaskedMembersOf(column.Name).Any();

    private bool IsMasked(string name) => _rules.Masked.Contains(name);

    /// <summary>In an outbox, <c>pick</c> names fields of the payload.</summary>
    private bool IsExcluded(SourceTable table, SourceColumn column) =>
        !table.IsOutbox && !_rules.IsPicked(column.Field) && !(IsFlattened(column) && MembersOf(column.Name, _rules.Picked).Any());

    private bool IsFlattened(SourceColumn column) => _rules.Flattens && column.Type.Data.Kind is DataKind.Row or DataKind.Json;

    private IEnumerable<string> MaskedMembersOf(string column) => MembersOf(column, _rules.Masked);

    private IEnumerable<string> MembersOf(string column, IEnumerable<string> fields) => fields
        .Where(name => _rules.Flattens && name.StartsWith($"{column}_", StringComparison.Ordinal)).Select(name => name[column.Length..]);

    private CheckedTable[] Read(string table) => progress[Prefix + table] switch
    {
        null => [],
        ['[', ..] and var text => JsonSerializer.Deserialize<CheckedTable[]>(text, JsonText.Options)!,
        var text => [JsonSerializer.Deserialize<CheckedTable>(text, JsonText.Options)!],
    };

    private void Store(SourceTable table)
    {
        var columns = Array.ConvertAll(table.Columns, now => new Column(now.Name, now.Number, now.Name, IsExcluded(table, now)));
        var stamp = Read($"{table}").Select(before => before.Stamp).FirstOrDefault(each => each == stampOf(table));
        Write($"{table}", [new(table.Id, context.Lineage, columns, stamp)]);
    }

    private void Update(string name, Func<CheckedTable, CheckedTable> change) => Write(name, Read(name).Select(change));

    private void Write(string name, IEnumerable<CheckedTable> tables)
    {
        string[] texts = [.. tables.Where(old => old.Columns.Any(Hides)).Select(old => JsonSerializer.Serialize(old, JsonText.Options))];
        progress[Prefix + name] = texts.Length <= 1 ? texts.FirstOrDefault() : $"[{string.Join(',', texts.Distinct())}]";
    }

    /// <param name="Table">The ID to which the numbers of the columns belong, or 0.</param>
    /// <param name="Stretch">The ID of the offsets under which all statements were followed, or else the gap that has ended that.</param>
    /// <param name="Stamp">Null if it is unknown, or is the table's ID.</param>
    private sealed record CheckedTable(
        uint Table, [property: JsonPropertyName("lineage")] string Stretch, Column[] Columns, string? Stamp = null)
    {
        /// <summary>The name under which the columns passed the check, if it was another.</summary>
        public string? From { get; init; }

        /// <summary>Whether the table only may be <see cref="From"/>.</summary>
        public bool IsGuess { get; init; }

        /// <summary>Whether the table has left this name, and the tables that it may have become have its columns.</summary>
        public bool IsGone { get; init; }

        /// <summary>Whether its rename was applied. It keeps its ID, because the stream may use the old name for a while.</summary>
        public bool IsFollowed { get; init; }
    }

    /// <param name="LatestName">See <see cref="Follow"/>.</param>
    /// <param name="IsExcluded">The settings cannot tell, because <c>pick</c> also lacks the earlier name of a published column.</param>
    private sealed record Column(string Name, int Number, string? LatestName, bool IsExcluded = false);
}

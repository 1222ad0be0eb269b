using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a column that <c>mask</c> or <c>pick</c> hides from being published under another name.</summary>
/// <remarks>A table with such a column has an offset with the columns that last passed the check. It stays while the table is left out
/// and through a reset, and only columns that pass replace it. Once the connector has skipped a part of the log, that offset is in doubt
/// until the table's stamp proves to be the same, or the user confirms the settings.</remarks>
internal sealed partial class HiddenColumns(
    ConnectorContext context, CaptureSettings settings, SourceProgress progress, ColumnHistory history, Func<SourceTable, string?> stampOf)
{
    private const string Prefix = $"{SourceResources.LastingPrefix}columns ";
    private readonly FieldRules _rules = new(context.Settings);

    /// <summary>The tables that have hidden columns.</summary>
    public List<string> Tables => progress.NamesAfter(Prefix);

    /// <summary>Applies changed settings to a table's offset, or creates it for a new table or one of an earlier release.</summary>
    /// <param name="table">From the catalog, which can be ahead of the published records.</param>
    public void Begin(SourceTable table)
    {
        if (Read($"{table}") is { } before)
        {
            var isSame = table.Id != 0 && before.Table == table.Id
                && before.Columns.Select(old => (old.Number, old.Name)).SequenceEqual(table.Columns.Select(now => (now.Number, now.Name)));
            if (isSame && !IsInDoubt(before, table)) Store(table);
        }
        else if (_rules.Masked.Count + _rules.Picked.Count > 0)
        {
            var (shape, published) = (progress[table].Shape, history.Of(table));
            var columns = published?.Columns.Select(old => new Column(old.Name, old.Number, old.Name))
                ?? NameInShape().Matches(shape).Select(match => match.Groups[1].Value).Select(name => new Column(name, 0, name));
            if (shape.Length == 0 || shape == table.Shape) Store(table);
            else Write($"{table}", new(published?.Table ?? 0, context.Lineage, [.. columns]));
        }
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
    public void Follow(string table, Func<string, string?> rename)
    {
        if (Read(table) is not { } before) return;
        var columns = Array.ConvertAll(before.Columns, old => old with { LatestName = old.LatestName is { } name ? rename(name) : null });
        Write(table, before with { Columns = columns, Stamp = null });
    }

    /// <summary>Records that the log may lack statements about a table.</summary>
    /// <param name="gap">Tells this gap from others.</param>
    public void Miss(string table, string gap)
    {
        if (Read(table) is { } before && before.Stretch == context.Lineage) Write(table, before with { Stretch = gap });
    }

    public bool HasMissed(string table) => Read(table) is { } before && before.Stretch != context.Lineage;

    /// <summary>Records a table's present stamp. Call it once the log is read up to where the table got it.</summary>
    public void Stamp(string table, string stamp)
    {
        if (Read(table) is { } before && (before.Stretch == context.Lineage || before.Stamp == stamp))
        {
            Write(table, before with { Stretch = context.Lineage, Stamp = stamp });
        }
    }

    public string? ProblemWith(SourceTable table)
    {
        if (Read($"{table}") is not { } before) return null;
        if (IsInDoubt(before, table) && before.Columns.Any(old => table.Columns.Any(now => Reveals(old, now)))
            && CodeOf(before, table) is var code && !settings.CheckedColumns.Contains(code))
        {
            return $"{table} may have been altered in a part of the log that the connector has not read, so the values of "
                + $"{string.Join(", ", before.Columns.Where(Hides).Select(old => old.Name))} may be in another column now: "
                + $"look at its rows, hide any such column too with mask or pick, and add {code} to the setting checked-columns";
        }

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

    [GeneratedRegex(@"(.+?):\d+(?:\(\d+\))?(?: |$)")]
    private static partial Regex NameInShape();

    /// <summary>The settings apply to all tables, so the remedy must neither reveal another's column nor leave its copy stale.</summary>
    private string Describe(SourceTable table, Column[] lost, SourceColumn[] found)
    {
        var (from, to) = (string.Join(", ", lost.Select(old => old.Name)), string.Join(", ", found.Select(now => now.Name)));
        var (kind, hide, harmless, publish) = lost[0].IsExcluded && !IsMasked(lost[0].Name)
            ? ("excluded", $"take {to} out of the setting pick", $"the values of {from} may be published", "add it there")
            : ("masked", $"add {to} to the setting mask", $"{from} was dropped", "take it out there");
        var other = Tables.Find(
            name => name != $"{table}" && Read(name)!.Columns.IntersectBy(lost.Select(old => old.Name), each => each.Name).Any());
        return $"{table} has lost the {kind} column {from}, and has {to} now: {hide}, and run `connect snapshot` for each table with "
            + $"{to}; if {harmless}, "
            + (other is null ? $"{publish} instead" : $"undo that afterwards and repeat the snapshots ({other} must still hide {from})");
    }

    private bool IsInDoubt(CheckedTable before, SourceTable table) =>
        before.Stretch != context.Lineage && stampOf(table) != (before.Stamp ?? $"{before.Table}");

    /// <summary>It holds for no later gap or alteration. It does not depend on the new offsets, as a refused reset is undone.</summary>
    private string CodeOf(CheckedTable before, SourceTable table) =>
        Convert.ToHexStringLower(XxHash32.Hash(Encoding.UTF8.GetBytes($"{table} {before.Stretch} {stampOf(table)}")));

    private bool Hides(Column column) => column.IsExcluded || IsMasked(column.Name) || MaskedMembersOf(column.Name).Any();

    private bool IsMasked(string name) => _rules.Masked.Contains(name);

    /// <summary>In an outbox, <c>pick</c> names fields of the payload.</summary>
    private bool IsExcluded(SourceTable table, SourceColumn column) =>
        !table.IsOutbox && !_rules.IsPicked(column.Field) && !(IsFlattened(column) && MembersOf(column.Name, _rules.Picked).Any());

    private bool IsFlattened(SourceColumn column) => _rules.Flattens && column.Type.Data.Kind is DataKind.Row or DataKind.Json;

    private IEnumerable<string> MaskedMembersOf(string column) => MembersOf(column, _rules.Masked);

    private IEnumerable<string> MembersOf(string column, IEnumerable<string> fields) => fields
        .Where(name => _rules.Flattens && name.StartsWith($"{column}_", StringComparison.Ordinal)).Select(name => name[column.Length..]);

    private CheckedTable? Read(string table) =>
        progress[Prefix + table] is { } text ? JsonSerializer.Deserialize<CheckedTable>(text, JsonText.Options) : null;

    private void Store(SourceTable table)
    {
        var columns = Array.ConvertAll(table.Columns, now => new Column(now.Name, now.Number, now.Name, IsExcluded(table, now)));
        var stamp = Read($"{table}")?.Stamp;
        Write($"{table}", new(table.Id, context.Lineage, columns, stamp == stampOf(table) ? stamp : null));
    }

    private void Write(string name, CheckedTable table) =>
        progress[Prefix + name] = table.Columns.Any(Hides) ? JsonSerializer.Serialize(table, JsonText.Options) : null;

    /// <param name="Table">The ID to which the numbers of the columns belong, or 0.</param>
    /// <param name="Stretch">The ID of the offsets under which all statements were followed, or else the gap that has ended that.</param>
    /// <param name="Stamp">Null if it is unknown, or is the table's ID.</param>
    private sealed record CheckedTable(uint Table, string Stretch, Column[] Columns, string? Stamp = null);

    /// <param name="LatestName">See <see cref="Follow"/>.</param>
    /// <param name="IsExcluded">The settings cannot tell, because <c>pick</c> also lacks the earlier name of a published column.</param>
    private sealed record Column(string Name, int Number, string? LatestName, bool IsExcluded = false);
}

using System.Globalization;
using Arguments = System.Collections.Generic.List<(ActorBroker.Connect.Scan.ScanColumn Column, string Text)>;

namespace ActorBroker.Connect.Scan;

/// <param name="Arguments">In the order of their markers, each with the column that it is compared with.</param>
/// <param name="Results">The columns that it returns.</param>
internal sealed record ScanStatement(string Sql, IReadOnlyList<(ScanColumn Column, string Text)> Arguments, ScanColumn[] Results)
{
    /// <summary>Null unless the results are this table's rows, whose columns must still have their described types.</summary>
    public ScannedTable? Table { get; init; }
}

/// <summary>All the SQL with which a table is read. It is standard SQL, apart from what the engine says.</summary>
internal sealed class ScanStatements(ScanEngine engine, ScannedTable table)
{
    /// <summary>Is below the limits on the length of a list in every database that we know, and on parameters even with three for
    /// each value.</summary>
    private const int ValuesMax = 500;
    private readonly string _from = FromOf(engine.Driver, table.Relation);

    public int KeysPerLookup => Math.Max(1, ValuesMax / table.KeyIndexes.Length);

    public static string Quote(ScanDriver driver, string name) => driver.OpeningQuote
        + name.Replace($"{driver.ClosingQuote}", new string(driver.ClosingQuote, 2), StringComparison.Ordinal) + driver.ClosingQuote;

    /// <summary>The line break ends a comment at the end of a query.</summary>
    public static string FromOf(ScanDriver driver, Relation relation) => relation.Query is { } query
        ? $"({query.TrimEnd().TrimEnd(';')}\n) q"
        : string.Join('.', relation.Parts.Select(part => Quote(driver, part)));

    /// <summary>Returns no rows, only their columns.</summary>
    /// <param name="columns">Empty for those of <c>SELECT *</c>.</param>
    public static ScanStatement Describe(ScanDriver driver, Relation relation, string[] columns)
    {
        var names = columns is [] ? "*" : string.Join(", ", columns.Select(name => Quote(driver, name)));
        return new($"SELECT {names} FROM {FromOf(driver, relation)} WHERE 1 = 0", [], []);
    }

    /// <summary>Returns the value at which the range after <paramref name="start"/> ends, or no row if that range is the last.</summary>
    public ScanStatement RangeEnd(string? start, int rows)
    {
        var (column, arguments) = (table.Range!, new Arguments());
        var skip = string.Format(CultureInfo.InvariantCulture, engine.Driver.SkipClause, rows - 1);
        var condition = start is null ? $"{Name(column)} IS NOT NULL" : Compare(column, ">", start, arguments);
        return new($"SELECT {Selected(column)} FROM {_from} WHERE {condition} ORDER BY {Name(column)} {skip}", arguments, [column]);
    }

    /// <param name="start">Inclusive; null for the first range.</param>
    /// <param name="end">Exclusive; null for the last range.</param>
    public ScanStatement Range(string? start, string? end)
    {
        var (conditions, arguments) = (new List<string>(), new Arguments());
        if (start is not null) conditions.Add(Compare(table.Range!, ">=", start, arguments));
        if (end is not null) conditions.Add(Compare(table.Range!, "<", end, arguments));
        return Rows(conditions is [] ? "" : $" WHERE {string.Join(" AND ", conditions)}", arguments);
    }

    public ScanStatement OutsideRanges() => Rows($" WHERE {Name(table.Range!)} {engine.IsNull}", []);

    /// <param name="keys">At most <see cref="KeysPerLookup"/>.</param>
    public ScanStatement Lookup(IReadOnlyList<string[]> keys)
    {
        var (columns, arguments) = (Array.ConvertAll(table.KeyIndexes, place => table.Columns[place]), new Arguments());
        var conditions = columns is [var only] ? AnyOf(only, keys.Select(key => key[0]), arguments) : keys.Select(ConditionOf);
        return Rows($" WHERE {string.Join(" OR ", conditions)}", arguments);

        string ConditionOf(string[] key) =>
            $"({string.Join(" AND ", columns.Zip(key, (column, text) => Compare(column, "=", text, arguments)))})";
    }

    public ScanStatement CursorMax() =>
        new($"SELECT {engine.Selected(table.Cursor!, $"MAX({Name(table.Cursor!)})")} FROM {_from}", [], [table.Cursor!]);

    /// <param name="bound">Null if no row had a value.</param>
    public ScanStatement Poll(string? bound)
    {
        var (column, arguments) = (table.Cursor!, new Arguments());
        var condition = bound is null ? $"{Name(column)} IS NOT NULL" : Compare(column, ">", bound, arguments);
        return Rows($" WHERE {condition} ORDER BY {Name(column)}", arguments);
    }

    private ScanStatement Rows(string clauses, Arguments arguments) =>
        new($"SELECT {string.Join(", ", table.Columns.Select(Selected))} FROM {_from}{clauses}", arguments, table.Columns)
        {
            Table = table,
        };

    /// <summary>Conditions of which one holds if the column has one of the values.</summary>
    private IEnumerable<string> AnyOf(ScanColumn column, IEnumerable<string> values, Arguments arguments)
    {
        List<string> plain = [];
        foreach (var text in values)
        {
            if (SpecialCondition(column, "=", text, arguments) is { } condition) yield return condition;
            else plain.Add(text);
        }

        if (plain is not []) yield return $"{Name(column)} IN ({string.Join(", ", plain.Select(text => Add(column, text, arguments)))})";
    }

    private string Compare(ScanColumn column, string sign, string text, Arguments arguments) =>
        SpecialCondition(column, sign, text, arguments) ?? $"{Name(column)} {sign} {Add(column, text, arguments)}";

    private string? SpecialCondition(ScanColumn column, string sign, string text, Arguments arguments) =>
        engine.SpecialCondition(new(column, Name(column), sign, text), value => Add(column, value, arguments));

    /// <returns>The new argument's marker.</returns>
    private string Add(ScanColumn column, string text, Arguments arguments)
    {
        arguments.Add((column, text));
        return engine.Driver.ParameterMarker switch
        {
            '?' => "?",
            '$' => $"${arguments.Count}",
            var named => $"{named}p{arguments.Count - 1}",
        };
    }

    private string Selected(ScanColumn column) => engine.Selected(column, Name(column));

    private string Name(ScanColumn column) => Quote(engine.Driver, column.Name);
}

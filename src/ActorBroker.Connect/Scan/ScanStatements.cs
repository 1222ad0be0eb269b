using System.Globalization;

namespace ActorBroker.Connect.Scan;

/// <param name="Arguments">In the order of their markers, each with the column that it is compared with.</param>
/// <param name="Results">The columns that it returns.</param>
internal sealed record ScanStatement(string Sql, IReadOnlyList<(ScanColumn Column, string Text)> Arguments, ScanColumn[] Results)
{
    /// <summary>Whether the results are a table's columns, and so must still have their described types.</summary>
    public bool ChecksTypes { get; init; }
}

/// <summary>All the SQL with which a table is read. It is standard SQL, apart from what the driver says.</summary>
internal sealed class ScanStatements(ScanDriver driver, ScannedTable table)
{
    /// <summary>Is below the limits on parameters and on the length of a list in every database that we know.</summary>
    private const int ArgumentsMax = 500;
    private readonly string _from = FromOf(driver, table.Relation);

    public int KeysPerLookup => Math.Max(1, ArgumentsMax / table.KeyIndexes.Length);

    public static string Quote(ScanDriver driver, string name) => driver.OpeningQuote
        + name.Replace($"{driver.ClosingQuote}", new string(driver.ClosingQuote, 2), StringComparison.Ordinal) + driver.ClosingQuote;

    /// <summary>The line break ends a comment at the end of a query.</summary>
    public static string FromOf(ScanDriver driver, Relation relation) => relation.Query is { } query
        ? $"({query.TrimEnd().TrimEnd(';')}\n) q"
        : string.Join('.', relation.Parts.Select(part => Quote(driver, part)));

    /// <summary>Returns no rows, only their columns.</summary>
    public static ScanStatement Describe(ScanDriver driver, Relation relation) =>
        new($"SELECT * FROM {FromOf(driver, relation)} WHERE 1 = 0", [], []);

    public static string MarkerOf(ScanDriver driver, int index) => driver.ParameterMarker switch
    {
        '?' => "?",
        '$' => $"${index + 1}",
        var named => $"{named}p{index}",
    };

    /// <summary>Returns the value at which the range after <paramref name="start"/> ends, or no row if that range is the last.</summary>
    public ScanStatement RangeEnd(string? start, int rows)
    {
        var (column, skip) = (table.Range!, string.Format(CultureInfo.InvariantCulture, driver.SkipClause, rows - 1));
        var condition = start is null ? "IS NOT NULL" : $"> {Marker(0)}";
        return new(
            $"SELECT {Name(column)} FROM {_from} WHERE {Name(column)} {condition} ORDER BY {Name(column)} {skip}",
            start is null ? [] : [(column, start)], [column]);
    }

    /// <param name="start">Inclusive; null for the first range.</param>
    /// <param name="end">Exclusive; null for the last range.</param>
    public ScanStatement Range(string? start, string? end)
    {
        if (table.Range is not { } column || (start ?? end) is null) return Rows("");
        if (start is null) return Rows($" WHERE {Name(column)} < {Marker(0)}", (column, end!));
        var from = $" WHERE {Name(column)} >= {Marker(0)}";
        return end is null ? Rows(from, (column, start)) : Rows($"{from} AND {Name(column)} < {Marker(1)}", (column, start), (column, end));
    }

    public ScanStatement OutsideRanges() => Rows($" WHERE {Name(table.Range!)} IS NULL");

    /// <param name="keys">At most <see cref="KeysPerLookup"/>.</param>
    public ScanStatement Lookup(IReadOnlyList<string[]> keys)
    {
        var columns = Array.ConvertAll(table.KeyIndexes, place => table.Columns[place]);
        var numbers = Enumerable.Range(0, keys.Count);
        var condition = columns is [var only]
            ? $"{Name(only)} IN ({string.Join(", ", numbers.Select(Marker))})"
            : string.Join(" OR ", numbers.Select(ConditionOf));
        return Rows($" WHERE {condition}", [.. keys.SelectMany(key => columns.Zip(key))]);

        string ConditionOf(int key) =>
            $"({string.Join(" AND ", columns.Select((column, part) => $"{Name(column)} = {Marker((key * columns.Length) + part)}"))})";
    }

    public ScanStatement CursorMax() => new($"SELECT MAX({Name(table.Cursor!)}) FROM {_from}", [], [table.Cursor!]);

    /// <param name="bound">Null if no row had a value.</param>
    public ScanStatement Poll(string? bound)
    {
        var name = Name(table.Cursor!);
        return bound is null ? Rows($" WHERE {name} IS NOT NULL ORDER BY {name}")
            : Rows($" WHERE {name} > {Marker(0)} ORDER BY {name}", (table.Cursor!, bound));
    }

    private ScanStatement Rows(string clauses, params (ScanColumn, string)[] arguments)
    {
        var names = string.Join(", ", table.Columns.Select(column => Name(column) + column.Conversion));
        return new($"SELECT {names} FROM {_from}{clauses}", arguments, table.Columns) { ChecksTypes = true };
    }

    private string Name(ScanColumn column) => Quote(driver, column.Name);

    private string Marker(int index) => MarkerOf(driver, index);
}

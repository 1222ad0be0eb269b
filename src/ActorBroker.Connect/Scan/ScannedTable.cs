using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>A table, a view or a query that the settings select.</summary>
/// <param name="Name">Follows the connector's name in its topic.</param>
/// <param name="Parts">The exact name in the database, with its schema if that was given. Empty for a query.</param>
/// <param name="IsNamed">Whether the settings select it without a wildcard.</param>
internal sealed record Relation(string Name, string[] Parts, bool IsNamed, string? Query = null);

/// <param name="TypeName">The driver's name of the type in which it is selected.</param>
/// <param name="Type">Null if its values cannot be published.</param>
internal sealed record ScanColumn(string Name, string TypeName, ColumnType? Type)
{
    /// <summary>Describes an argument or a result of a query of the catalog.</summary>
    public static readonly ScanColumn Text = new("", "", ColumnType.Text);
}

/// <summary>A relation with the columns that it had when its scan began.</summary>
/// <param name="Columns">The columns that are read, in the order of those of <paramref name="Source"/>.</param>
/// <param name="Range">The column by which a scan is divided into short statements, or null.</param>
internal sealed record ScannedTable(Relation Relation, SourceTable Source, ScanColumn[] Columns, ScanColumn? Cursor, ScanColumn? Range)
{
    /// <summary>The places of the key's columns in a row.</summary>
    public int[] KeyIndexes { get; } = [.. Enumerable.Range(0, Columns.Length).Where(place => Source.Columns[place].IsKey)];

    /// <summary>The place of the cursor in a row, or -1.</summary>
    public int CursorIndex { get; } = Array.IndexOf(Columns, Cursor);

    /// <summary>Is equal for two descriptions of an unchanged table.</summary>
    public string Definition { get; } = $"{Cursor?.Name}|{Range?.Name}:{Range?.TypeName}|"
        + string.Join('|', Source.Columns.Zip(Columns, (each, read) => $"{each.Number} {each.Shape} {read.TypeName} {each.IsKey}"));

    public string KeyNames => string.Join(", ", KeyIndexes.Select(place => Columns[place].Name));

    public override string ToString() => Relation.Name;
}

/// <summary>One table cannot be read, which need not stop the others.</summary>
internal sealed class TableReadException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the statement works, but has returned a value that does not fit its column.</summary>
    public bool IsAboutValue { get; init; }
}

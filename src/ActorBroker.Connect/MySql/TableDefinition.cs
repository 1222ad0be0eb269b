using System.Globalization;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.MySql;

/// <summary>A column as rows have it.</summary>
internal sealed record RowColumn(string Name, ColumnFormat Format, bool IsKey, int Number = 0);

/// <summary>The number of the column that has a name now.</summary>
/// <param name="Type">The first word of its declared type.</param>
internal sealed record NumberedName(string Name, int Number, string? Type);

/// <summary>A captured table at the connector's position in the binlog, stored in its offsets.</summary>
/// <remarks>The server has no lasting IDs for tables and columns, so the connector assigns them, and follows the renames.</remarks>
/// <param name="Columns">As of the last rows or snapshot.</param>
/// <param name="Names">As of the last statement, which may be later.</param>
/// <param name="Edits">Counts the statements that have altered it.</param>
internal sealed record TableDefinition(
    string Database, string Table, uint Id, RowColumn[] Columns, NumberedName[] Names, int LastNumber = 0, int Edits = 0,
    bool HasPrimaryKey = false)
{
    /// <summary>By table.</summary>
    public static readonly StateFamily<TableDefinition?> All = new("definition ", StateJson.Of<TableDefinition>());

    public NumberedName? Find(string? name) => Array.Find(Names, each => IsSame(each.Name, name));

    public bool IsKey(string? name) => Find(name) is { } found && Array.Exists(Columns, each => each.Number == found.Number && each.IsKey);

    /// <summary>Applies the edits of one statement. They all refer to the names before it, so they can swap names.</summary>
    public TableDefinition After(List<ColumnEdit> edits)
    {
        var names = Names.Select(each => edits.Find(edit => IsSame(edit.From, each.Name)) is not { } edit ? each
            : edit.To is null ? null : new(edit.To, each.Number, edit.Type ?? each.Type));
        var altered = this with { Names = [.. names.OfType<NumberedName>()], Edits = Edits + 1 };
        return edits.Where(edit => edit.From is null).Aggregate(altered, (table, edit) => table.WithName(edit.To!, edit.Type));
    }

    /// <summary>Numbers the columns of a table map or of the catalog.</summary>
    /// <param name="isExpected">False if the statements in the binlog do not explain the columns.</param>
    public TableDefinition With(IReadOnlyList<RowColumn> columns, out bool isExpected)
    {
        var table = columns.Aggregate(this, (table, column) => table.WithName(column.Name, null));
        isExpected = Names.Length == columns.Count && table.Names.Length == columns.Count;
        return table with
        {
            Columns = [.. columns.Select(column => column with { Number = table.Find(column.Name)!.Number })],
            Names = [.. columns.Select(column => table.Find(column.Name)! with { Name = column.Name })],
        };
    }

    public SourceTable ToSource(MySqlSettings settings)
    {
        var table = new SourceTable(Id, Database, Table) { IsOutbox = settings.IsOutbox(new(Database, Table)) };
        return table with
        {
            Columns = Array.ConvertAll(Columns, column =>
                new SourceColumn(column.Name, (uint)column.Format.Kind, ModifierOf(column.Format), column.IsKey, column.Number, Rank: 0)
                {
                    Type = settings.IsText(table, column.Name) ? ColumnType.Text : column.Format.ToType(),
                }),
            Key = [.. Columns.Where(column => column.IsKey).Select(column => (column.Name, ""))],
        };

        static int ModifierOf(ColumnFormat format) => format.Kind == ValueKind.Decimal ? (format.Precision * 100) + format.Scale : -1;
    }

    /// <summary>Replaces the dates that the calendar lacks, such as 0000-00-00 and 2026-02-30. A key keeps them.</summary>
    public void NullZeroDates(string?[]? row)
    {
        for (var i = 0; i < row?.Length; i++)
        {
            if (Columns[i] is not { Format.HasDate: true, IsKey: false } || row[i] is not { } text) continue;
            if (!DateOnly.TryParseExact(text.AsSpan(0, 10), "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out _)) row[i] = null;
        }
    }

    private static bool IsSame(string? name, string? other) => string.Equals(name, other, StringComparison.OrdinalIgnoreCase);

    private TableDefinition WithName(string name, string? type)
    {
        if (Find(name) is not null) return this;
        var number = LastNumber + (LastNumber + 1 == TableSchema.UnchangedNumber ? 2 : 1);
        return this with { Names = [.. Names, new(name, number, type)], LastNumber = number };
    }
}

using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>Numbers the columns of a table as they appear. A SELECT cannot tell a renamed column from a new one.</summary>
/// <param name="Parts">The table's exact name in the database.</param>
/// <param name="Columns">By name.</param>
internal sealed record ScanLayout(string[] Parts, Dictionary<string, NumberedColumn> Columns, int LastNumber)
{
    /// <summary>By table.</summary>
    public static readonly StateFamily<ScanLayout> All = new("layout ", StateJson.Of(() => new ScanLayout([], [], 0)));

    /// <summary>The layout of a table that now has these columns.</summary>
    public ScanLayout With(string[] parts, IEnumerable<ScanColumn> columns)
    {
        var (numbered, last) = (new Dictionary<string, NumberedColumn>(), LastNumber);
        foreach (var column in columns)
        {
            if (last + 1 == TableSchema.UnchangedNumber) last++;
            numbered[column.Name] = new(Columns.GetValueOrDefault(column.Name)?.Number ?? ++last, $"{column.Type?.Data.Kind}");
        }

        return new(parts, numbered, last);
    }

    /// <returns>Null for a new column.</returns>
    public DataKind? KindOf(string column) => Enum.TryParse<DataKind>(Columns.GetValueOrDefault(column)?.Kind, out var kind) ? kind : null;
}

/// <param name="Kind">The name of its <see cref="DataKind"/>.</param>
internal sealed record NumberedColumn(int Number, string Kind);

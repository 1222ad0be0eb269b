using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Rows;
using ActorBroker.Tables;
using static ActorBroker.Query.SqlEngine;

namespace ActorBroker.Query;

/// <summary>Writes the SELECT that reads an Iceberg table from its Parquet files.</summary>
/// <remarks>Columns are matched by name, which is right because the writer never renames or drops one.</remarks>
internal static class TableView
{
    /// <param name="files">Data and position delete files, with local paths.</param>
    public static string Of(IReadOnlyList<Column> columns, IReadOnlyList<TableFile> files, DateTimeOffset? since)
    {
        // The first, empty part gives the view the table's current columns and types, whichever of them the files have.
        var typed = columns.Select(column => $"NULL::{TypeOf(column)} AS {Identifier(column.Name)}");
        List<string> parts = [$"SELECT {string.Join(", ", typed)} WHERE false"];
        var deletes = files.Where(file => file.Target is not null).ToList();
        var targets = deletes.Select(file => Path.GetFileName(file.Target)).ToHashSet();
        foreach (var data in files.Where(file => file.Target is null).GroupBy(file => targets.Contains(Path.GetFileName(file.Path))))
        {
            parts.Add(data.Key ? WithoutDeleted(columns, data, deletes) : $"FROM {Scan(data)}");
        }

        var rows = string.Join(" UNION ALL BY NAME ", parts);
        return since is { } first ? $"FROM ({rows}) WHERE _timestamp >= TIMESTAMPTZ '{first.UtcDateTime:O}'" : rows;
    }

    /// <summary>A delete names its data file by URL; the local copy has the same unique file name.</summary>
    private static string WithoutDeleted(IReadOnlyList<Column> columns, IEnumerable<TableFile> data, IEnumerable<TableFile> deletes)
    {
        var file = "_file";
        while (columns.Any(column => column.Name.Equals(file, StringComparison.OrdinalIgnoreCase))) file += "_";
        return $"""
            SELECT stored.* EXCLUDE ({file}, file_row_number) FROM {Scan(data, $", filename = '{file}', file_row_number = true")} AS stored
            ANTI JOIN {Scan(deletes)} AS deleted
            ON parse_filename(stored.{file}) = parse_filename(deleted.file_path) AND stored.file_row_number = deleted.pos
            """;
    }

    private static string Scan(IEnumerable<TableFile> files, string options = "")
    {
        var paths = files.Select(file => Literal(string.Concat(file.Path.Select(EscapeGlob))));
        return $"read_parquet([{string.Join(", ", paths)}], union_by_name = true, hive_partitioning = false{options})";

        static string EscapeGlob(char letter) => letter is '*' or '?' or '[' ? $"[{letter}]" : $"{letter}";
    }

    /// <summary>DuckDB accepts Iceberg's names for all scalar types.</summary>
    private static string TypeOf(Column column) => column.Type.Kind switch
    {
        DataKind.Row => $"STRUCT({string.Join(", ", column.Children.Select(field => $"{Identifier(field.Name)} {TypeOf(field)}"))})",
        DataKind.Array => $"{TypeOf(column.Children[0])}[]",
        _ => IcebergSchema.NameOf(column.Type),
    };
}

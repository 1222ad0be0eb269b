using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;
using Parquet;
using static ActorBroker.Query.SqlEngine;

namespace ActorBroker.Query;

/// <summary>Writes the SELECT that reads an Iceberg table from its Parquet files.</summary>
/// <remarks>Columns are matched by field ID, because a file has the names and types that its columns had when it was written.</remarks>
internal static class TableView
{
    /// <param name="files">Data and position delete files, with local paths.</param>
    public static async Task<string> OfAsync(
        IReadOnlyList<Column> columns, IReadOnlyList<TableFile> files, DateTimeOffset? since, CancellationToken ct)
    {
        // The first, empty part gives the view its columns, even if the table has no files.
        var typed = columns.Select(column => $"NULL::{TypeOf(column)} AS {Identifier(column.Name)}");
        List<string> parts = [$"SELECT {string.Join(", ", typed)} WHERE false"];
        var deletes = files.Where(file => file.ReferencedDataFile is not null).ToList();
        var targets = deletes.Select(file => Path.GetFileName(file.ReferencedDataFile)).ToHashSet();
        List<(TableFile File, FileSchema Schema)> data = [];
        Dictionary<string, FileSchema> schemas = [];
        foreach (var file in files.Where(file => file.ReferencedDataFile is null))
        {
            var schema = await FileSchema.ReadAsync(file.Path, ct);
            data.Add((file, schemas.TryAdd(schema.Signature, schema) ? schema : schemas[schema.Signature]));
        }

        foreach (var same in data.GroupBy(each => (each.Schema, HasDeletes: targets.Contains(Path.GetFileName(each.File.Path)))))
        {
            var (names, group) = (same.Key.Schema.Names, same.Select(each => each.File));
            var values = string.Join(", ", columns.Select(column => ValueOf(column, "stored", names)));
            parts.Add($"SELECT {values} FROM {(same.Key.HasDeletes ? WithoutDeleted(names, group, deletes) : $"{Scan(group)} AS stored")}");
        }

        var rows = string.Join(" UNION ALL ", parts);
        var timestamp = Identifier(columns.First(column => column.Id == IcebergSchema.TimestampId).Name);
        return since is { } first ? $"FROM ({rows}) WHERE {timestamp} >= TIMESTAMPTZ '{first.UtcDateTime:O}'" : rows;
    }

    /// <summary>The expression for a field of a row or struct.</summary>
    /// <param name="names">The names that the files have for their field IDs.</param>
    private static string ValueOf(Column column, string parent, Dictionary<int, string> names) => names.TryGetValue(column.Id, out var name)
        ? Converted(column, parent == "stored" ? $"stored.{Identifier(name)}" : $"struct_extract({parent}, {Literal(name)})", names)
        : $"NULL::{TypeOf(column)}";

    private static string Converted(Column column, string value, Dictionary<int, string> names)
    {
        var item = $"item{column.Id}";
        var fields = column.Children.Select(field => $"{Identifier(field.Name)} := {ValueOf(field, value, names)}");
        return column.Type.Kind switch
        {
            DataKind.Row => $"CASE WHEN {value} IS NOT NULL THEN struct_pack({string.Join(", ", fields)}) END",
            DataKind.Array => $"list_transform({value}, lambda {item}: {Converted(column.Children[0], item, names)})",
            _ => $"{value}::{TypeOf(column)}",
        };
    }

    /// <summary>A delete names its data file by URL; the local copy has the same unique file name.</summary>
    private static string WithoutDeleted(Dictionary<int, string> names, IEnumerable<TableFile> data, IEnumerable<TableFile> deletes)
    {
        var (file, position) = (FreeName("_file"), FreeName("file_row_number"));
        var withFile = $", filename = '{file}'";

        // DuckDB cannot number the rows of a file that has a column of that name. An empty window keeps the order of a scan.
        var numbered = position == "file_row_number" ? Scan(data, $"{withFile}, file_row_number = true")
            : $"({string.Join(" UNION ALL ", data.Select(Numbered))})";
        return $"""
            {numbered} AS stored
            ANTI JOIN {Scan(deletes)} AS deleted
            ON parse_filename(stored.{file}) = parse_filename(deleted.file_path) AND stored.{position} = deleted.pos
            """;

        string Numbered(TableFile one) => $"SELECT *, row_number() OVER () - 1 AS {position} FROM {Scan([one], withFile)}";

        string FreeName(string name) => names.Values.Contains(name, StringComparer.OrdinalIgnoreCase) ? FreeName($"{name}_") : name;
    }

    private static string Scan(IEnumerable<TableFile> files, string options = "")
    {
        var paths = files.Select(file => Literal(string.Concat(file.Path.Select(EscapeGlob))));
        return $"read_parquet([{string.Join(", ", paths)}], hive_partitioning = false{options})";

        static string EscapeGlob(char letter) => letter is '*' or '?' or '[' ? $"[{letter}]" : $"{letter}";
    }

    /// <summary>DuckDB accepts Iceberg's names for all scalar types.</summary>
    private static string TypeOf(Column column) => column.Type.Kind switch
    {
        DataKind.Row => $"STRUCT({string.Join(", ", column.Children.Select(field => $"{Identifier(field.Name)} {TypeOf(field)}"))})",
        DataKind.Array => $"{TypeOf(column.Children[0])}[]",
        _ => IcebergSchema.NameOf(column.Type),
    };

    /// <param name="Signature">Equal for files whose columns have the same IDs, names and types.</param>
    private sealed record FileSchema(string Signature, Dictionary<int, string> Names)
    {
        public static async Task<FileSchema> ReadAsync(string path, CancellationToken ct)
        {
            await using var reader = await ParquetReader.CreateAsync(File.OpenRead(path), DataFileWriter.Options, false, ct);
            var fields = reader.Metadata!.Schema.FindAll(field => field.FieldId is not null);
            return new(
                string.Join(',', fields.Select(field => $"{field.FieldId}:{Identifier(field.Name)}:{field.Type}:{field.Precision}")),
                fields.ToDictionary(field => field.FieldId!.Value, field => field.Name));
        }
    }
}

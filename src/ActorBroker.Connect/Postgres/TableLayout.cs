using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Postgres;

/// <summary>The parts of a table's definition that can change its records without any row change.</summary>
/// <param name="Columns">With their numbers, so that a column that is dropped and added again differs.</param>
/// <param name="Key">Numbers and types of its columns. Integers of all sizes are one type, because their JSON is the same.</param>
/// <param name="Labels">The labels of the enums that the table uses, with their OIDs.</param>
/// <param name="Filter">The publication's row filter.</param>
/// <param name="Composites">The attributes of composite columns, in a typed encoding.</param>
/// <param name="KeySchema">With the registry, a key's bytes hold its schema ID, so any change of the schema changes every key.</param>
internal sealed record TableLayout(
    string Columns, string Key, string[] Labels, string? Filter = null, string Composites = "", string KeySchema = "")
{
    public static async Task<TableLayout> ReadAsync(Database database, SourceTable table, SourceSettings settings, CancellationToken ct)
    {
        var labels = await database.QueryAsync("""
            SELECT DISTINCT format('%s:%s', e.oid, enumlabel) FROM pg_type t JOIN pg_enum e ON enumtypid IN (t.oid, typelem, typbasetype)
            WHERE t.oid = ANY ($1) ORDER BY 1
            """, ct, Database.ArrayOf(table.Columns.Select(column => column.TypeId)));
        var key = Array.FindAll(table.Columns, column => column.IsKey);
        return new(
            string.Join(' ', table.Columns.Select(column => $"{column.Number}:{column.Name}:{column.TypeId}:{column.Modifier}")),
            string.Join(' ', key.Select(column => $"{column.Number}:{Widened(column.TypeId)}")),
            [.. labels.Select(row => row[0]!)],
            table.Filter,
            string.Join(' ', table.Columns.Where(column => column.Type.HasComposite).Select(column => column.Type.Data)),
            settings.Format is null ? "" : string.Join(' ', key.Select(column => $"{column.Name}:{column.Type.Data}")));

        static uint Widened(uint type) => type is ColumnType.Int2 or ColumnType.Int4 ? ColumnType.Int8 : type;
    }

    /// <summary>Whether rows read with the earlier layout would be read identically now. An added enum label changes no row.</summary>
    public bool Keeps(TableLayout before) =>
        KeepsKeys(before) && (Columns, Composites) == (before.Columns, before.Composites) && !before.Labels.Except(Labels).Any();

    /// <summary>Whether a new snapshot overwrites every row that was read with the earlier layout.</summary>
    public bool KeepsKeys(TableLayout before) => (Key, Filter, KeySchema) == (before.Key, before.Filter, before.KeySchema);

    public int? NumberOf(string column) => Regex.Match($" {Columns}", $" ([0-9]{{1,4}}):{Regex.Escape(column)}:") is { Success: true } found
        ? Database.NumberOf(found.Groups[1].Value)
        : null;
}

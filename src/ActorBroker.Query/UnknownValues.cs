using System.Text.Json;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry;
using ActorBroker.Tables;
using static ActorBroker.Query.SqlEngine;

namespace ActorBroker.Query;

/// <summary>Fails a query that reads a cell which is null although its field has a value: one that a database's update has omitted, or
/// that a column of a type which the user has not declared cannot hold. Other columns and other rows can still be read.</summary>
internal static class UnknownValues
{
    /// <param name="columns">With the names that they have in the view.</param>
    public static string Guard(SqlEngine engine, string view, IReadOnlyList<Column> columns, TableWriter table)
    {
        if (columns.FirstOrDefault(column => column.Source == CellErrors.Source) is not { } errors) return view;
        var declared = (TableNames.ParseColumns(table.Metadata.Layout.Columns) ?? []).Select(column => column.Name).ToHashSet();

        // DuckDB applies a filter on a guarded column only after the guards, so the other columns get none.
        var tests = string.Join(", ", columns.Select(column => $"bool_or({IsUnknown(column)})::VARCHAR"));
        var found = engine.Read($"SELECT {tests} FROM ({view}) WHERE {Identifier(errors.Name)} IS NOT NULL").Last();
        var guards = string.Join(", ", columns.Where((_, at) => found[at] == "true").Select(Guarded));
        return guards is "" ? view : $"SELECT * REPLACE ({guards}) FROM ({view})";

        string IsUnknown(Column column) => column.Id <= IcebergSchema.LastRecordColumnId ? "false"
            : declared.Contains(column.Source) ? IsOmitted(column)
            : $"({IsOmitted(column)} OR {HasValue(column)} OR {Lists($"{StartOfError(column)}.")})";

        // The error of an unreadable record has no value, and is not that of a field which has the same name.
        string HasValue(Column column) => Lists($"{StartOfError(column)}\",\"value\":\"");

        string IsOmitted(Column column) => Lists(JsonSerializer.Serialize(KeyChanges.UnknownValue(column.Source), JsonText.Options));

        string Lists(string error) => $"contains({Identifier(errors.Name)}, {Literal(error)})";

        string Guarded(Column column)
        {
            var name = Identifier(column.Name);
            var omitted = Fail($"an update has omitted an unchanged value of {column.Source}, and no earlier event has it. "
                + "Take a snapshot at the source");
            var unfit = Fail($"a value of {column.Source} does not fit its column. Read it from {errors.Name}");
            return $"CASE WHEN {IsOmitted(column)} THEN {omitted} WHEN {IsUnknown(column)} THEN {unfit} ELSE {name} END AS {name}";
        }

        string Fail(string why) =>
            $"error({Literal($"topic {table.Metadata.Topic} cannot be queried exactly: {why}, or add WHERE {errors.Name} IS NULL")})";
    }

    /// <summary>The JSON of a <see cref="CellError"/>, up to the end of the top-level field's name.</summary>
    private static string StartOfError(Column column) => $"{{\"field\":{JsonSerializer.Serialize(column.Source, JsonText.Options)[..^1]}";
}

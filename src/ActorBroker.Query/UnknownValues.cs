using System.Text.Json;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry;
using ActorBroker.Tables;
using static ActorBroker.Query.SqlEngine;

namespace ActorBroker.Query;

/// <summary>Fails a query that reads a value which a database's update has omitted and the table does not have. Its cell is null, so a
/// result would be wrong. Other columns and other rows can still be read.</summary>
internal static class UnknownValues
{
    /// <param name="columns">With the names that they have in the view.</param>
    public static string Guard(SqlEngine engine, string view, IReadOnlyList<Column> columns, TableWriter table)
    {
        if (table.State is not { Latest: not null, Alarms.Cells: not null }
            || columns.FirstOrDefault(column => column.Source == CellErrors.Source) is not { } errors)
        {
            return view;
        }

        // DuckDB applies a filter on a guarded column only after the guards, so the other columns get none.
        var tests = string.Join(", ", columns.Select(column => $"bool_or({IsUnknown(column)})::VARCHAR"));
        var found = engine.Read($"SELECT {tests} FROM ({view}) WHERE {Identifier(errors.Name)} IS NOT NULL").Last();
        var guards = string.Join(", ", columns.Where((_, at) => found[at] == "true").Select(Guarded));
        return guards is "" ? view : $"SELECT * REPLACE ({guards}) FROM ({view})";

        string IsUnknown(Column column)
        {
            var error = JsonSerializer.Serialize(KeyChanges.UnknownValue(column.Source), JsonText.Options);
            return $"contains({Identifier(errors.Name)}, {Literal(error)})";
        }

        string Guarded(Column column)
        {
            var name = Identifier(column.Name);
            var failure = $"topic {table.Metadata.Topic} cannot be queried exactly: an update has omitted an unchanged value of "
                + $"{column.Source}, and no earlier event has it. Take a snapshot at the source, or add WHERE {errors.Name} IS NULL";
            return $"CASE WHEN {IsUnknown(column)} THEN error({Literal(failure)}) ELSE {name} END AS {name}";
        }
    }
}

using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Postgres;

/// <summary>The SQL with which the server does the work of <see cref="CompoundText"/>, so that a comparison does not repeat a mistake of
/// those parsers. Each method takes an expression.</summary>
internal static class ConversionSql
{
    public static string Money(string value) => $"({value})::money::numeric";

    public static string TimeTz(string value) => $"regexp_replace(({value})::text, '(?<=[+-][0-9][0-9])$', ':00')";

    public static string Hstore(string value) => $"to_json({value})";

    public static string Composite(string value, IEnumerable<(DataField Field, ColumnType Type)> parts)
    {
        var members = from part in parts
                      let name = Database.Quote(part.Field.Name)
                      select $"{Json($"({value}).{name}", part.Type)} AS {name}";
        return UnlessNull(value, $"(SELECT to_json(r.*) FROM (SELECT {string.Join(", ", members)}) r)");
    }

    public static string Array(string value, ColumnType item, int dimensions)
    {
        // Subscripts would take quadratic time in a long list.
        var items = dimensions == 1 ? $"SELECT {Json("u.v", item)} FROM (SELECT unnest({value}) AS v) u" : Level($"({value})", 1);
        return UnlessNull(value, $"to_json(ARRAY({items}))");

        string Level(string outer, int depth)
        {
            // The length differs from those of the expressions inside this one.
            var subscript = $"\"subscript {outer.Length}\"";
            var inner = $"{outer}[{subscript}]";
            return $"SELECT {(depth == dimensions ? Json(inner, item) : $"to_json(ARRAY({Level(inner, depth + 1)}))")} "
                + $"FROM generate_subscripts({value}, {depth}) {subscript}";
        }
    }

    /// <summary>Unlike a cast, <c>format</c> gives the text that a client receives.</summary>
    private static string Json(string value, ColumnType type) => $"to_json({type.Conversion?.Invoke(value)
        ?? (type.Data.Kind is DataKind.Boolean or DataKind.Json ? value : UnlessNull(value, $"format('%s', {value})"))})";

    /// <summary>IS NULL would also hold for a composite value whose attributes are all null.</summary>
    private static string UnlessNull(string value, string result) => $"CASE WHEN num_nulls({value}) = 0 THEN {result} END";
}

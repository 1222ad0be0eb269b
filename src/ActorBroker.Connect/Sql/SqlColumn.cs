using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>The type and the values that a set of rows has for one column.</summary>
internal sealed class SqlColumn
{
    /// <summary>A type that is wide enough for all values; null if there is neither a schema nor a value.</summary>
    public DataType? Type { get; private set; }

    /// <summary>Whether every value came with a schema.</summary>
    public bool IsDeclared { get; private set; } = true;

    /// <summary>Whether it comes from a row that <see cref="RowChange.HasFixedFields"/>.</summary>
    public bool IsFixed { get; private init; }

    /// <summary>Whether a row has an infinite date. The key of a delete does not count, because it is not stored.</summary>
    public bool HasInfinity { get; private set; }

    /// <summary>The values that are not null.</summary>
    public List<JsonNode> Values { get; } = [];

    /// <summary>Returns the columns of the rows, in the order of their first appearance.</summary>
    public static OrderedDictionary<string, SqlColumn> Of(IEnumerable<RowChange> rows)
    {
        OrderedDictionary<string, SqlColumn> columns = [];
        foreach (var row in rows)
        {
            foreach (var (name, value) in row.Key.Concat(row.Fields))
            {
                var column = columns.GetValueOrDefault(name) ?? (columns[name] = new() { IsFixed = row.HasFixedFields });
                var declared = row.Types.GetValueOrDefault(name);
                column.Add(value, declared);
                column.HasInfinity |= row.Action == RowAction.Upsert && declared?.HasDate() == true && Infinities.IsInfinite(value);
            }
        }

        return columns;
    }

    public SqlColumn Add(JsonNode? value, DataType? declared)
    {
        Type = TypeWidening.Wider(Type, declared ?? TypeWidening.Infer(value));
        IsDeclared &= declared is not null || value is null;
        if (value is not null) Values.Add(value);
        return this;
    }
}

using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>Gives change events without a schema the types in their <see cref="ChangeColumns"/>, where a column needs them. JSON has
/// bytes as text, which a binary column would store as it is, and the string of a JSON column would lose its quotes.</summary>
/// <param name="sizesDecimals">Whether new decimal columns get the source's digits.</param>
internal sealed class SourceTypes(SqlRows names, bool sizesDecimals)
{
    private static readonly string[] ScalarTypes = ["int", "numeric", "decimal", "double", "real", "float", "bool"];

    public void Declare(RowChange[] rows, TableShape? shape, TableHistory history)
    {
        var scalars = shape?.Types.Where(column => IsScalar(column.Value)).Select(column => column.Key).ToHashSet(shape.Columns.Comparer);
        var header = history.Header is { } stored ? ChangeColumns.FromBytes(Encoding.UTF8.GetBytes(stored)) : null;
        var topic = rows[0].Record.Topic;
        var needed = NeededOf(header, topic, shape);
        for (var i = 0; i < rows.Length; i++)
        {
            // A tombstone has no header, and its key has the types of the events before it.
            var own = rows[i].Record.Value is null ? header : HeaderOf(rows[i], header);
            if (own is null) continue;
            if (!ReferenceEquals(own, header))
            {
                (header, needed) = (own, NeededOf(own, topic, shape));
                if (needed is not [] || history.Header is not null) history.Header = Encoding.UTF8.GetString(own.ToHeader().Value!);
            }

            foreach (var (name, type) in needed)
            {
                if (type.Kind == DataKind.Json && StaysPlain(rows[i], name, scalars?.Contains(name) == true)) continue;
                rows[i] = Declare(rows[i], name, type, own.HasServerText);
            }
        }
    }

    public static ChangeColumns? HeaderOf(RowChange row, ChangeColumns? previous)
    {
        try
        {
            return ChangeColumns.Read(row.Record.Headers, previous);
        }
        catch (FormatException)
        {
            return null;    // no source has written it, so the record is plain JSON
        }
    }

    /// <summary>Before 1.5.0, a JSON column got the type of its first values. Such a table must keep its keys, and a column of numbers or
    /// booleans keeps its type until another value arrives.</summary>
    private static bool StaysPlain(RowChange row, string name, bool isScalarColumn) => row.Key.ContainsKey(name)
        || (isScalarColumn
            && row.Fields[name]?.GetValueKind() is null or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False);

    private static bool IsScalar(string typeName) =>
        ScalarTypes.Any(part => typeName.Split(' ')[0].Contains(part, StringComparison.OrdinalIgnoreCase));

    private static RowChange Declare(RowChange row, string name, DataType type, bool hasServerText)
    {
        if (row.Types.ContainsKey(name)) return row;
        ReadOnlySpan<JsonObject?> parts = [row.Key, row.Fields, row.Before];
        foreach (var part in parts)
        {
            if (!Fits(part?[name], type, hasServerText)) return row;
        }

        foreach (var part in hasServerText && type.Kind == DataKind.Bytes ? parts : [])
        {
            if (part?[name] is { } text) part[name] = Convert.ToBase64String(ValueText.Bytes((string)text!));
        }

        return row with { Types = row.Types.Add(name, type) };
    }

    /// <summary>False for a mask, for NaN, and for a nested value in the server's text, which stay text.</summary>
    private static bool Fits(JsonNode? value, DataType type, bool hasServerText) => value is null || type.Kind switch
    {
        DataKind.Decimal => value.GetValueKind() == JsonValueKind.Number,
        DataKind.Bytes => value.GetValueKind() == JsonValueKind.String && (string)value! is var text && (hasServerText
            ? text is ['\\', 'x', .. var digits] && digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit)
            : Base64.IsValid(text)),
        DataKind.Array => value is JsonArray items && items.All(item => Fits(item, type.Item!, hasServerText: false)),
        DataKind.Row => value is JsonObject fields
            && type.Fields.All(field => !HasBytes(field.Type) || Fits(fields[field.Name], field.Type, hasServerText: false)),
        _ => true,
    };

    private static bool HasBytes(DataType type) =>
        type.Kind == DataKind.Bytes || (type.Item is { } item ? HasBytes(item) : type.Fields.Any(field => HasBytes(field.Type)));

    private (string Name, DataType Type)[] NeededOf(ChangeColumns? header, string topic, TableShape? shape) =>
    [
        .. from column in names.ListedIn(header, topic)
           where column.Type switch
           {
               { Kind: DataKind.Json } => true,
               { Kind: DataKind.Decimal, Precision: > 0 } =>
                   sizesDecimals && (shape?.Columns.Contains(column.Name) != true || shape.Decimals.Contains(column.Name)),
               var type => shape?.Binary.Contains(column.Name) == true && HasBytes(type),
           }
           select (column.Name, column.Type.AsColumn()),
    ];
}

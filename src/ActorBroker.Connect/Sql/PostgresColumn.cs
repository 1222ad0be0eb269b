using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>A column of a PostgreSQL table, and how types and values of the row model map to it.</summary>
/// <param name="TypeName">As <c>format_type</c> prints it.</param>
/// <param name="BaseName">The same, but looking through a domain.</param>
internal sealed record PostgresColumn(string TypeName, string BaseName, string? Comment, bool TakesEmptyText, bool IsGenerated)
{
    /// <summary>The SQL comment of a column that has had only nulls. Such a column is text until its first value decides its
    /// type.</summary>
    public const string OnlyNulls = "no value so far";
    private const int PrecisionMax = 1000;
    private static readonly Dictionary<string, DataType> Scalars = Enum.GetValues<DataKind>()
        .Where(kind => kind is not (DataKind.Array or DataKind.Row)).Select(DataType.Of).ToDictionary(NameOf);

    /// <summary>Null if the sink creates no such type.</summary>
    public DataType? Type { get; } = TypeOf(BaseName);

    /// <summary>Whether different texts can be equal, as in <c>citext</c> or a nondeterministic collation.</summary>
    public bool IgnoresSpelling { get; init; }

    public bool IsJson => BaseName is "json" or "jsonb";

    public bool IsUndecided => Comment == OnlyNulls && TypeName == "text";

    /// <summary>Whether the sink created the column, and the user has not retyped it since.</summary>
    public bool IsManagedBySink => IsUndecided || Comment == MarkOf(TypeName);

    public bool HasFloats => (Type?.Item ?? Type)?.Kind is DataKind.Float32 or DataKind.Float64;

    public bool IsText => BaseName == "text" || BaseName.StartsWith("character", StringComparison.Ordinal);

    public static string MarkOf(string typeName) => $"actorbroker: {typeName}";

    public static string NameOf(DataType type) => type.Kind switch
    {
        DataKind.Boolean => "boolean",
        DataKind.Int16 => "smallint",
        DataKind.Int32 => "integer",
        DataKind.Int64 => "bigint",
        DataKind.Float32 => "real",
        DataKind.Float64 => "double precision",
        DataKind.Decimal => type.Precision is > 0 and <= PrecisionMax ? $"numeric({type.Precision},{type.Scale})" : "numeric",
        DataKind.String => "text",
        DataKind.Bytes => "bytea",
        DataKind.Date => "date",
        DataKind.Time => "time without time zone",
        DataKind.Timestamp => "timestamp without time zone",
        DataKind.TimestampTz => "timestamp with time zone",
        DataKind.Uuid => "uuid",

        // PostgreSQL's arrays must be rectangular, and nested values need not be.
        DataKind.Array when type.Item!.Kind is not (DataKind.Array or DataKind.Row or DataKind.Json) => $"{NameOf(type.Item)}[]",
        DataKind.Json or DataKind.Array or DataKind.Row => "jsonb",
    };

    /// <summary>The JSON from which the server reads the value for this column.</summary>
    public JsonNode? InputOf(JsonNode? value, DataType? declared)
    {
        if (IsJson) return value;

        // The server reads a JSON number as a decimal.
        if (HasFloats && NegativeZero.Is(value)) return NegativeZero.Text;
        if (JsonNulls.IsMark(value)) return IsText || IsManagedBySink ? JsonNulls.Text : (JsonNode?)null;
        switch (value, declared?.Kind)
        {
            case (JsonValue, DataKind.Json) when IsText:
                return value.ToJsonString(JsonText.Options);
            case (JsonArray items, DataKind.Array):
                return new JsonArray([.. items.Select(item => declared!.Item!.Kind is DataKind.String or DataKind.Json
                    ? item?.DeepClone()
                    : InputOf(item, declared.Item)?.DeepClone())]);
            case (JsonObject fields, DataKind.Row):
                return new JsonObject(declared!.Fields.Select(field => KeyValuePair.Create(field.Name, (field.Type.Kind is DataKind.String
                    or DataKind.Json ? fields[field.Name] : InputOf(fields[field.Name], field.Type))?.DeepClone())));
            case (JsonValue, _) when value.GetValueKind() == JsonValueKind.String && (declared?.Kind == DataKind.Bytes || !TakesEmptyText):
                return (declared?.Kind, (string)value!) switch
                {
                    (DataKind.Bytes, var text) => (JsonNode)$"\\x{Convert.ToHexStringLower(Convert.FromBase64String(text))}",
                    (_, "") => null,
                    _ => value,
                };
            default:
                return value;
        }
    }

    private static DataType? TypeOf(string name) => name switch
    {
        [.. var item, '[', ']'] => TypeOf(item) is { } type ? DataType.Array(type) : null,
        _ when name.Split('(', ',', ')') is ["numeric", var precision, var scale, ""] =>
            DataType.Decimal(int.Parse(precision, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture)),
        _ => Scalars.GetValueOrDefault(name),
    };
}

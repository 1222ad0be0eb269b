using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>A record's key and value as plain JSON, with the types that their schemas declare.</summary>
internal sealed record DecodedRecord(byte[]? Key, byte[]? Value, DataType? KeyType = null, DataType? ValueType = null)
{
    private static readonly ConditionalWeakTable<DataType, ImmutableDictionary<string, DataType>> Columns = [];

    /// <summary>Why the record could not be decoded: a <see cref="FormatException"/> if the record itself is invalid.</summary>
    /// <remarks>Reported only if the sink reads the decoded content, because some sinks need only the bytes.</remarks>
    public Exception? Failure { get; init; }

    /// <summary>Set if the record is an event of a built-in sink; see <see cref="EventRows"/>.</summary>
    public TopicMode? Mode { get; init; }

    /// <summary>The event's key repeats a value that the transforms have removed.</summary>
    public bool HidesKey { get; init; }

    /// <summary>The <see cref="JsonNulls"/> of a value with a schema.</summary>
    private string[] TypedJsonNulls { get; init; } = [];

    /// <exception cref="FormatException">The value is too large.</exception>
    public static DecodedRecord Of(byte[]? key, TypedValue? typedKey, byte[]? value, TypedValue? typedValue)
    {
        if (typedKey is var (keyType, keyContent))
        {
            key = RowJson.ToText(keyType, keyContent) is { } text ? Encoding.UTF8.GetBytes(text) : null;
        }

        if (typedValue is var (type, content)) value = content is null ? null : RowJson.ToBytes(type, content);
        return new(key, value, typedKey?.Type, typedValue?.Type)
        {
            TypedJsonNulls = typedValue is { Type.Kind: DataKind.Row } row ? JsonNulls.In(row.Type, row.Value) : [],
        };
    }

    /// <summary>The <see cref="JsonNulls"/> of the value, from its schema or from the record's headers.</summary>
    public string[] JsonNullsWith(IReadOnlyList<RecordHeader>? headers) => TypedJsonNulls is [] ? JsonNulls.Read(headers) : TypedJsonNulls;

    /// <summary>The declared column types of the key and the row. Empty for plain JSON.</summary>
    public ImmutableDictionary<string, DataType> ColumnTypes(bool isEnvelope)
    {
        var types = ColumnsOf(isEnvelope ? ValueType?.Fields.FirstOrDefault(field => field.Name == "after")?.Type : ValueType);
        return KeyType is null ? types : types.SetItems(ColumnsOf(KeyType));
    }

    public ImmutableDictionary<string, DataType> ColumnTypesOfKey() => ColumnsOf(KeyType);

    public ImmutableDictionary<string, DataType> ColumnTypesOfValue() => ColumnsOf(ValueType);

    /// <summary>Omits properties that the schema leaves untyped: they are treated as schemaless JSON, not as JSON columns.</summary>
    private static ImmutableDictionary<string, DataType> ColumnsOf(DataType? row) => row is null ? [] : Columns.GetValue(row, type => type
        .Fields.Where(field => !ReferenceEquals(field.Type, JsonShape.Any.Type)).DistinctBy(field => field.Name)
        .ToImmutableDictionary(field => field.Name, field => field.Type.AsColumn()));
}

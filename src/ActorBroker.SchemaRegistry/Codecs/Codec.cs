using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Reads and writes the values of one schema type. Both throw <see cref="FormatException"/> for a value that does not
/// fit.</summary>
/// <remarks>The formats' libraries are not used for data: Avro's trusts claimed lengths, and Protobuf's needs generated classes.</remarks>
internal sealed record Codec(DataType Type, Func<WireBytes, Budget, object?> Read, Action<WireOutput, object> Write)
{
    /// <summary>Null if the format has no encoding of null for this type.</summary>
    public Action<WireOutput>? WriteNull { get; init; }

    public static Codec Scalar<T>(DataKind kind, Func<WireBytes, T> read, Action<WireOutput, T> write) =>
        new(DataType.Of(kind), (bytes, _) => read(bytes), (output, value) => write(output, (T)value));

    /// <summary>Represents a type that the row model lacks as JSON. The inner codec is resolved lazily, so it may be recursive.</summary>
    public static Codec AsJson(Func<Codec> inner) => new(
        DataType.Of(DataKind.Json),
        (bytes, budget) => budget.CountText(RowJson.ToJson(inner().Type, inner().Read(bytes, budget))),
        (output, value) => inner().Put(output, RowJson.Read(inner().Type, RowJson.ElementOf((string)value), isInput: true)));

    public void Put(WireOutput output, object? value)
    {
        if (value is not null && value != RowJson.Missing) Write(output, value);
        else (WriteNull ?? throw TypeMismatch.Null(Type))(output);
    }

    public Codec As(LogicalType? logical) => logical is null ? this : new(
        logical.Type,
        (bytes, budget) => Read(bytes, budget) is { } raw ? budget.CountText(logical.FromRaw(raw)) : null,
        (output, value) => Write(output, logical.ToRaw(value)));
}

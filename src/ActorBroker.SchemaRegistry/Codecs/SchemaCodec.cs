using System.Text.Json;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Decodes and encodes with one registered schema.</summary>
/// <remarks>Not thread-safe. Methods throw <see cref="FormatException"/>.</remarks>
internal sealed class SchemaCodec(int id, SchemaText text, IReadOnlyList<Import> imports)
{
    public const int PrefixBytes = 5;
    private readonly IParsedSchema _schema = CandidateSchema.ParseWith(text, imports);

    /// <summary>Keyed by Protobuf message name. An Avro schema has one entry.</summary>
    private readonly Dictionary<string, Codec> _codecs = [];
    private JsonShape? _shape;

    public bool IsJson => _schema is JsonSchema;

    /// <param name="record">A key or value, with its prefix.</param>
    public TypedValue Decode(ReadOnlyMemory<byte> record)
    {
        var budget = Budget.ForRecord(record.Length);
        if (_schema is JsonSchema json) return (_shape ??= ShapeOf(json)).Decode(RowJson.ElementOf(record.Span[PrefixBytes..]), budget);
        var bytes = new WireBytes(record[PrefixBytes..]);
        var codec = CodecOf((_schema as ProtobufSchema)?.Indexes.ReadName(bytes) ?? "");
        var value = codec.Read(bytes, budget);
        return bytes.IsEmpty ? new(codec.Type, value) : throw new FormatException($"{bytes.Length} bytes are left after the value");
    }

    /// <summary>An encoder for the row type that this schema was written from.</summary>
    public RecordEncoder EncoderOf(DataType type)
    {
        if (!IsJson) return new(id, type, BinaryWriter(null).Write);
        var written = JsonSchemaWriter.Written(type);
        return new(id, type, (output, value) =>
        {
            RequireValues(written, value);
            using var json = new Utf8JsonWriter(output, RowJson.WriterOptions);
            RowJson.Write(json, written, value);
        });
    }

    /// <summary>An encoder for <see cref="RecordEncoder.EncodeJson"/>.</summary>
    /// <param name="message">The Protobuf message; null for the schema's first.</param>
    public RecordEncoder Encoder(string? message = null)
    {
        if (_schema is not JsonSchema schema)
        {
            var (type, write) = BinaryWriter(message);
            return new(id, type, write);
        }

        return new(id, DataType.Of(DataKind.Json), (output, value) =>
        {
            var json = (string?)value ?? "null";
            var problem = new JsonValidator(schema, Budget.ForRecord(json.Length)).FindProblem(schema.Root, RowJson.ElementOf(json), "$");
            output.Text(problem is null ? json : throw new FormatException(problem));
        });
    }

    /// <summary>The type of the values that <see cref="Encoder"/> takes.</summary>
    public DataType TypeOf(string? message) => _schema is JsonSchema json ? (_shape ??= ShapeOf(json)).Type : BinaryWriter(message).Type;

    /// <summary>A key or value in the form that <see cref="RecordEncoder.EncodeJson"/> takes.</summary>
    public byte[] ToJson(byte[] record)
    {
        if (IsJson) return record[PrefixBytes..];
        var (type, value) = Decode(record);
        return RowJson.ToBytes(type, value);
    }

    private static JsonShape ShapeOf(JsonSchema schema)
    {
        var shape = new JsonSchemaCompiler(schema).Compile(schema.Root);
        Budget.ForSchema().Count(shape.Type);
        return shape;
    }

    private static void RequireValues(DataType type, object? value, string field = "")
    {
        if (value is null && !type.IsNullable) throw TypeMismatch.InField(field, TypeMismatch.Null(type));
        if (type.Kind is not (DataKind.Row or DataKind.Array) || value is not object?[] parts) return;
        for (var i = 0; i < parts.Length; i++)
        {
            RequireValues(type.Item ?? type.Fields[i].Type, parts[i], type.Item is null ? type.Fields[i].Name : field);
        }
    }

    private (DataType Type, Action<WireOutput, object?> Write) BinaryWriter(string? message)
    {
        if (_schema is not ProtobufSchema protobuf) return (CodecOf("").Type, CodecOf("").Put);
        var (name, path) = protobuf.Indexes.Find(message);
        var codec = CodecOf(name);
        int[] indexes = path is [0] ? path : [path.Length, .. path];
        return (codec.Type, Write);

        void Write(WireOutput output, object? value)
        {
            foreach (var index in indexes) output.ZigZag(index);
            codec.Put(output, value);
        }
    }

    private Codec CodecOf(string message)
    {
        if (_codecs.TryGetValue(message, out var codec)) return codec;
        codec = _schema is ProtobufSchema file ? new ProtobufCompiler(file).Compile(message) : AvroCompiler.Compile(text.Schema, imports);
        Budget.ForSchema().Count(codec.Type);
        return _codecs[message] = codec;
    }
}

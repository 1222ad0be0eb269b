using System.Buffers;
using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace ActorBroker.Client.Schemas;

/// <summary>Avro's binary encoding, by Apache's library.</summary>
internal sealed class AvroSerde<T> : SchemaSerde<T>
{
    public const string SchemaType = "AVRO";

    private static readonly bool IsSpecific = typeof(T).IsAssignableTo(typeof(ISpecificRecord));

    /// <summary>Null for generic records that are only read.</summary>
    private readonly Schema? _schema;
    private readonly DatumWriter<T>? _writer;

    public AvroSerde(RegistryApi api, Schema? schema)
        : base(api, SchemaType)
    {
        _schema = IsSpecific ? ((ISpecificRecord)Activator.CreateInstance<T>()!).Schema
            : typeof(T) == typeof(GenericRecord) ? schema
            : schema ?? PrimitiveSchema.NewInstance(PrimitiveName());
        if (schema is not null && !schema.Equals(_schema))
        {
            throw new ArgumentException($"{typeof(T)} has its own Avro schema: pass none.", nameof(schema));
        }

        _writer = _schema is null ? null : IsSpecific ? new SpecificWriter<T>(_schema) : new GenericWriter<T>(_schema);
    }

    private protected override string RecordName => Written.Fullname;

    private Schema Written => _schema ?? throw new InvalidOperationException("To write generic records, pass their schema to Avro<T>.");

    private protected override Task<RegisteredSchema> SchemaAsync() => Task.FromResult(new RegisteredSchema(Written.ToString()));

    private protected override void Write(T value, IBufferWriter<byte> to)
    {
        using var bytes = new MemoryStream();
        _writer!.Write(value, new BinaryEncoder(bytes));
        to.Write(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }

    private protected override async Task<PayloadReader<T>> ReaderAsync(RegisteredSchema writer)
    {
        var written = await ParseAsync(writer, new SchemaNames(), []).ConfigureAwait(false);
        DatumReader<T> reader = IsSpecific ? new SpecificReader<T>(written, _schema) : new GenericReader<T>(written, _schema ?? written);
        return payload =>
        {
            using var bytes = new MemoryStream(payload.ToArray(), writable: false);

            // Given an instance, the library need not find the class by the schema's name.
            var value = reader.Read(IsSpecific ? Activator.CreateInstance<T>() : default!, new BinaryDecoder(bytes));
            return bytes.Position == bytes.Length
                ? value
                : throw new AvroException($"{bytes.Length - bytes.Position} bytes follow the value.");
        };
    }

    private static string PrimitiveName() => Type.GetTypeCode(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T)) switch
    {
        TypeCode.String => "string",
        TypeCode.Boolean => "boolean",
        TypeCode.Int32 when !typeof(T).IsEnum => "int",
        TypeCode.Int64 when !typeof(T).IsEnum => "long",
        TypeCode.Single => "float",
        TypeCode.Double => "double",
        _ when typeof(T) == typeof(byte[]) => "bytes",
        _ => throw new ArgumentException(
            $"{typeof(T)} has no Avro schema. Generate the class from an .avsc file, or use GenericRecord or a primitive type."),
    };

    /// <summary>Parses the references first, because they define names that the schema uses.</summary>
    private async Task<Schema> ParseAsync(RegisteredSchema schema, SchemaNames names, HashSet<string> loaded)
    {
        foreach (var reference in schema.References ?? [])
        {
            if (loaded.Add(reference.Name))
            {
                await ParseAsync(await Api.GetAsync(reference).ConfigureAwait(false), names, loaded).ConfigureAwait(false);
            }
        }

        return Schema.Parse(AvroDialect.ForParser(schema.Schema), names);
    }
}

using ActorBroker.Client;
using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Schemas;
using ActorBroker.Connect.Schemas.Formats;

namespace ActorBroker.Connect.Codecs;

internal enum SchemaFormat
{
    Avro,
    Protobuf,
    JsonSchema,
}

/// <summary>Encodes and decodes keys and values through a schema registry.</summary>
/// <remarks>Not thread-safe. A registry failure throws <see cref="ConnectorException"/>; a bad record throws
/// <see cref="FormatException"/>.</remarks>
internal sealed class RecordCodecs(RegistryClient registry)
{
    private const int CachedSchemasMax = 2000;
    private readonly Dictionary<int, SchemaCodec> _schemas = [];
    private readonly ConnectJson _connectJson = new();

    /// <summary>Uses the built-in registry of the client's cluster, which is not read before a schema is needed.</summary>
    public RecordCodecs(BrokerClient client)
        : this(new RegistryClient(new SchemaRegistry(client).AnswerAsync))
    {
    }

    /// <summary>Registers the schema of a row type, unless the subject has it.</summary>
    public async Task<RecordEncoder> RegisterAsync(string subject, SchemaFormat format, DataType type, CancellationToken ct)
    {
        try
        {
            var latest = (await registry.FindAsync(["subjects", subject, "versions", "latest"], withDeleted: false, ct))?.Text;
            SchemaText text = format switch
            {
                SchemaFormat.Avro => new(AvroSchema.Type, AvroSchemaWriter.Write(type), []),
                SchemaFormat.Protobuf => new(ProtobufSchema.Type, ProtobufSchemaWriter.Write(type, Previous(ProtobufSchema.Type)), []),
                SchemaFormat.JsonSchema => new(JsonSchema.Type, JsonSchemaWriter.Write(type, Previous(JsonSchema.Type)), []),
            };
            return new SchemaCodec(await registry.RegisterAsync(subject, text, ct), text, []).EncoderOf(type);

            string? Previous(string schemaType) => latest is { References: [] } && latest.Type == schemaType ? latest.Schema : null;
        }
        catch (RegistryException cause)
        {
            throw new ConnectorException($"the schema of subject {subject} cannot be registered: {cause.Message}", cause);
        }
    }

    /// <returns>Null if the bytes are neither in Confluent's wire format nor Kafka Connect's JSON with a schema.</returns>
    /// <exception cref="UnknownSchemaException">The registry does not have the schema that the bytes name.</exception>
    public async ValueTask<TypedValue?> DecodeAsync(byte[]? bytes, CancellationToken ct)
    {
        if (PayloadDecoder.SchemaIdOf(bytes) is not { } id) return _connectJson.Decode(bytes);
        var codec = await CodecAsync(id, ct);
        try
        {
            return codec.Decode(bytes);
        }
        catch (FormatException cause)
        {
            throw new FormatException($"the data cannot be read with schema {id}: {cause.Message}", cause);
        }
    }

    /// <exception cref="UnknownSchemaException">The registry does not have the schema.</exception>
    public async ValueTask<SchemaCodec> CodecAsync(int id, CancellationToken ct)
    {
        if (_schemas.TryGetValue(id, out var known)) return known;
        if (_schemas.Count == CachedSchemasMax) _schemas.Clear();
        try
        {
            var found = await registry.FindAsync(["schemas", "ids", $"{id}"], withDeleted: false, ct);
            var text = found?.Text ?? throw new UnknownSchemaException(id);
            return _schemas[id] = new(id, text, await registry.ImportsAsync(text, ct));
        }
        catch (RegistryException cause)
        {
            throw new ConnectorException($"schema {id} cannot be read from the registry: {cause.Message}", cause);
        }
    }
}

/// <summary>A key or value names a schema that the registry does not have.</summary>
internal sealed class UnknownSchemaException(int schemaId) : FormatException(
    $"the data names schema {schemaId}, which is not in the schema registry. If another registry has it, import it with its ID")
{
    public int SchemaId => schemaId;
}

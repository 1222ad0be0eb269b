using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Connect;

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

    /// <summary>The ID of each GUID, or 0 if the registry does not have it.</summary>
    private readonly Dictionary<Guid, int> _ids = [];
    private readonly ConnectJson _connectJson = new();

    /// <summary>Uses the built-in registry of the client's cluster. The registry is first read when a schema is needed.</summary>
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
        if (PayloadDecoder.SchemaIdOf(bytes) is { } id) await CodecAsync(id, ct);
        return Decode(bytes);
    }

    /// <summary>Moves the schema that a header names into the prefix, where <see cref="Decode"/> expects it.</summary>
    /// <returns>The same bytes if the record has no such header, or if they are JSON, which can be read without its schema.</returns>
    /// <exception cref="UnknownSchemaException">The registry does not have the schema that the header names.</exception>
    public async ValueTask<byte[]?> WithPrefixAsync(byte[]? bytes, IReadOnlyList<RecordHeader>? headers, bool isKey, CancellationToken ct)
    {
        if (bytes is null || SchemaTag.Of(bytes, headers, isKey) is not { IsInHeader: true, NamesSchema: true } tag) return bytes;
        var (id, guid) = (tag.Id, tag.Guid);
        id = id > 0 ? id : await IdOfAsync(guid, ct);
        return id > 0 ? SchemaTag.Of(bytes, headers, isKey).WithPrefix(id)
            : bytes is [(byte)'{', .., (byte)'}'] ? bytes : throw new UnknownSchemaException(guid);
    }

    /// <returns>0 if the registry does not have the schema, which is cached until <see cref="ForgetUnknown"/>.</returns>
    public async ValueTask<int> IdOfAsync(Guid guid, CancellationToken ct)
    {
        if (_ids.TryGetValue(guid, out var id)) return id;
        if (_ids.Count == CachedSchemasMax) _ids.Clear();
        try
        {
            return _ids[guid] = await registry.FindIdAsync(guid, ct);
        }
        catch (RegistryException cause)
        {
            throw new ConnectorException($"schema {guid} cannot be read from the registry: {cause.Message}", cause);
        }
    }

    /// <summary>Call it between batches, so that a schema is found once it is imported.</summary>
    public void ForgetUnknown()
    {
        foreach (var (guid, id) in _ids)
        {
            if (id == 0) _ids.Remove(guid);
        }
    }

    /// <summary>Whether <see cref="Decode"/> can use this schema. The next call of <see cref="CodecAsync"/> may evict it.</summary>
    public bool IsLoaded(int id) => _schemas.ContainsKey(id);

    /// <summary>Like <see cref="DecodeAsync"/>, for bytes whose schema <see cref="IsLoaded"/>.</summary>
    public TypedValue? Decode(byte[]? bytes)
    {
        if (PayloadDecoder.SchemaIdOf(bytes) is not { } id) return _connectJson.Decode(bytes);
        try
        {
            return _schemas[id].Decode(bytes);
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
internal sealed class UnknownSchemaException : FormatException
{
    public UnknownSchemaException(int schemaId)
        : base(Describe($"{schemaId}")) => SchemaId = schemaId;

    public UnknownSchemaException(Guid guid)
        : base(Describe($"{guid}"))
    {
    }

    /// <summary>0 for a schema that is named by its GUID.</summary>
    public int SchemaId { get; }

    private static string Describe(string schema) =>
        $"the data names schema {schema}, which is not in the schema registry. If another registry has it, import it with its ID";
}

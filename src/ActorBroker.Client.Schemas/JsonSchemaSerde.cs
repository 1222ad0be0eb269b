using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Client.Schemas;

/// <summary>JSON by System.Text.Json, validated by NJsonSchema when it is written.</summary>
internal sealed class JsonSchemaSerde<T> : SchemaSerde<T>
{
    private const string SchemaType = "JSON";

    private readonly ISerializer<T> _serializer;
    private readonly IDeserializer<T> _deserializer;
    private readonly string _schema;
    private volatile JsonValidator? _validator;

    public JsonSchemaSerde(RegistryApi api, string? schema, JsonSerializerOptions? options)
        : base(api, SchemaType)
    {
        var writing = new JsonSerializerOptions(options ?? JsonDefaults.Writing);

        // Numbers in strings are only read, and would make the derived schema allow strings for them.
        writing.NumberHandling &= ~JsonNumberHandling.AllowReadingFromString;
        writing.MakeReadOnly(populateMissingResolver: true);
        options?.MakeReadOnly(populateMissingResolver: true);
        (_serializer, _deserializer) = (Serializers.Json<T>(writing), Deserializers.Json<T>(options));
        _schema = schema ?? Derive(writing);
        try
        {
            RecordName = (JsonNode.Parse(_schema) as JsonObject)?["title"]?.ToString() ?? typeof(T).Name;
        }
        catch (JsonException cause)
        {
            throw new ArgumentException($"The JSON Schema of {typeof(T).Name} is not JSON: {cause.Message}", nameof(schema), cause);
        }
    }

    private protected override string RecordName { get; }

    private protected override async Task<RegisteredSchema> SchemaAsync()
    {
        _validator ??= await JsonValidator.CreateAsync(_schema).ConfigureAwait(false);
        return new RegisteredSchema(_schema, SchemaType);
    }

    private protected override void Write(T value, IBufferWriter<byte> to)
    {
        var json = new ArrayBufferWriter<byte>();
        _serializer.Serialize(value, json);
        if (_validator!.Validate(json.WrittenMemory) is { Count: > 0 } errors)
        {
            throw new FormatException(string.Join(", ", errors.Select(error => $"{error.Kind} at {error.Path}")));
        }

        to.Write(json.WrittenSpan);
    }

    private protected override Task<PayloadReader<T>> ReaderAsync(RegisteredSchema writer) =>
        Task.FromResult<PayloadReader<T>>(_deserializer.Deserialize);

    /// <summary>Forbids other properties, because only then is adding one a compatible change.</summary>
    private static string Derive(JsonSerializerOptions options)
    {
        var schema = options.GetJsonSchemaAsNode(typeof(T), new JsonSchemaExporterOptions
        {
            TransformSchemaNode = (context, node) =>
            {
                if (node is JsonObject described && described.ContainsKey("properties")
                    && context.TypeInfo.Kind == JsonTypeInfoKind.Object && !context.TypeInfo.Properties.Any(each => each.IsExtensionData)
                    && !described.ContainsKey("anyOf"))
                {
                    described["additionalProperties"] = false;
                }

                return node is JsonObject ? node : new JsonObject();    // NJsonSchema cannot parse the schema "true"
            },
        }).AsObject();

        // A null value is a tombstone, and never reaches the serializer.
        if (schema["type"] is JsonArray { Count: 2 } types && types[1]!.ToString() == "null")
        {
            schema["type"] = types[0]!.ToString();
        }

        schema.Insert(0, "title", typeof(T).Name);
        schema.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
        return schema.ToJsonString();
    }
}

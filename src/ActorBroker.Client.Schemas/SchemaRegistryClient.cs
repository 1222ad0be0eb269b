using System.Text.Json;
using Avro.Specific;
using Google.Protobuf;

namespace ActorBroker.Client.Schemas;

/// <summary>Creates serializers that keep their schemas in a registry with Confluent's REST API, and write Confluent's wire
/// format.</summary>
/// <remarks>Thread-safe. Share one instance, and reuse its serializers: they cache schemas and IDs.</remarks>
public sealed class SchemaRegistryClient : ISerializerProvider, IDisposable
{
    /// <param name="url">The registry's URL, or several separated by commas.</param>
    /// <exception cref="ArgumentException">A URL is invalid.</exception>
    public SchemaRegistryClient(string url)
        : this(new SchemaRegistryOptions { Url = url })
    {
    }

    /// <param name="handler">Sends the requests, for example with a private CA. The caller disposes it.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public SchemaRegistryClient(SchemaRegistryOptions options, HttpMessageHandler? handler = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        Api = new RegistryApi(options, handler);
    }

    internal RegistryApi Api { get; }

    /// <summary>Avro, for a generated class (<see cref="ISpecificRecord"/>), a <c>GenericRecord</c>, or a primitive such as a string.
    /// Records of other schema versions are read by Avro's schema resolution.</summary>
    /// <param name="schema">Needed to write a <c>GenericRecord</c>. Without it, each is read with the schema that it was written
    /// with.</param>
    /// <exception cref="ArgumentException">Avro does not support the type.</exception>
    public SchemaSerde<T> Avro<T>(Avro.Schema? schema = null) => new AvroSerde<T>(Api, schema);

    /// <summary>Protobuf, for a class that protoc has generated. Imported files are registered as references.</summary>
    public SchemaSerde<T> Protobuf<T>()
        where T : IMessage<T>, new() => new ProtobufSerde<T>(Api, new T().Descriptor);

    /// <summary>JSON, which is validated against a JSON Schema when it is written.</summary>
    /// <param name="schema">Null derives a schema from the type, which allows no other properties.</param>
    /// <param name="options">Null writes the names as they are declared, and reads them in any case.</param>
    public SchemaSerde<T> Json<T>(string? schema = null, JsonSerializerOptions? options = null) =>
        new JsonSchemaSerde<T>(Api, schema, options);

    /// <summary>Returns the serializer of a generated Avro or Protobuf class, and null for other types.</summary>
    public ISerializer<T>? FindSerializer<T>() => Find<T>();

    /// <summary>Returns the deserializer of a generated Avro or Protobuf class, and null for other types.</summary>
    public IDeserializer<T>? FindDeserializer<T>() => Find<T>();

    public void Dispose() => Api.Dispose();

    private SchemaSerde<T>? Find<T>() =>
        typeof(T).IsAssignableTo(typeof(ISpecificRecord)) ? Avro<T>()
        : typeof(T).IsAssignableTo(typeof(IMessage)) ? new ProtobufSerde<T>(Api, ((IMessage)Activator.CreateInstance<T>()!).Descriptor)
        : null;
}

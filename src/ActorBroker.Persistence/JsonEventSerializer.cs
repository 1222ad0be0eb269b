using System.Runtime.Serialization;
using System.Text.Json;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Persistence;

/// <summary>Writes plain JSON, which other programs can read: Akka's own has .NET type names, and wraps numbers in objects.</summary>
/// <param name="types">By manifest. No other type is ever created from a record.</param>
internal sealed class JsonEventSerializer(ExtendedActorSystem system, IReadOnlyDictionary<string, Type> types)
    : SerializerWithStringManifest(system)
{
    private readonly JsonEventWriter _writer = new();

    /// <summary>Stored in every record, so it never changes.</summary>
    public override int Identifier => 909_201;

    public override string Manifest(object o) => types.GetValueOrDefault(o.GetType().Name) == o.GetType()
        ? o.GetType().Name
        : throw new SerializationException($"{o.GetType()} could not be read again. Add it to WithJsonEvents, like its base type.");

    public override byte[] ToBinary(object obj) => _writer.Write(obj);

    public override object FromBinary(byte[] bytes, string manifest) =>
        (types.TryGetValue(manifest, out var type) ? JsonSerializer.Deserialize(bytes, type, Deserializers.JsonOptions) : null)
        ?? throw new SerializationException(
            type is null ? $"No type named '{manifest}' is known. Add it to WithJsonEvents." : $"A {manifest} cannot be null.");
}

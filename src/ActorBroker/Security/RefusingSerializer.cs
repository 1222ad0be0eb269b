using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Security;

/// <summary>Stands where Akka.NET has a serializer that makes a type by the name that came from the network: whoever reaches the Akka port could have
/// any type made. It reads and writes nothing.</summary>
/// <param name="settings"><c>identifier</c>: the number of the serializer in whose place it stands.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RefusingSerializer(ExtendedActorSystem system, Config settings) : Serializer(system)
{
    public override int Identifier { get; } = settings.GetInt("identifier");

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj.GetType()} has no serializer of its own (akka.actor.serialization-bindings): it does not leave the node");

    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"a message of serializer {Identifier}, which chooses types by name, was refused");
}

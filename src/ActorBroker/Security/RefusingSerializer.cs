using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Security;

/// <summary>Replaces Akka.NET's serializers that instantiate types by a name from the network, which would let any host create any type. It
/// rejects every message.</summary>
/// <param name="settings"><c>identifier</c> is the ID of the replaced serializer.</param>
internal sealed class RefusingSerializer(ExtendedActorSystem system, Config settings) : Serializer(system)
{
    public override int Identifier { get; } = settings.GetInt("identifier");

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException(
            $"{obj.GetType()} has no serializer of its own (akka.actor.serialization-bindings): it does not leave the node");

    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"a message of serializer {Identifier}, which chooses types by name, was refused");
}

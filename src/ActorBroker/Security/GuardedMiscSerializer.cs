using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace ActorBroker.Security;

/// <summary>Akka.NET's serializer for miscellaneous messages, restricted to actor identification and heartbeats. The other messages can
/// instantiate exceptions by name or stop actors.</summary>
internal sealed class GuardedMiscSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string Identify = "ID", ActorIdentity = "AID", ActorRef = "AR", Heartbeat = "RWHB", HeartbeatResponse = "RWHR";
    private readonly MiscMessageSerializer _akka = new(system);

    public override int Identifier => 16;

    public override string Manifest(object o) => Allowed(_akka.Manifest(o));

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) => _akka.FromBinary(bytes, Allowed(manifest));

    private static string Allowed(string manifest) => manifest is Identify or ActorIdentity or ActorRef or Heartbeat or HeartbeatResponse
        ? manifest
        : throw new SerializationException($"a message [{manifest}] of Akka.Remote was refused: nodes do not accept it");
}

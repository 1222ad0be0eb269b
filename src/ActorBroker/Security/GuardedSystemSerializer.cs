using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace ActorBroker.Security;

/// <summary>Akka.NET's serializer of system messages, restricted to DeathWatch messages. The other system messages create, restart and stop
/// actors.</summary>
internal sealed class GuardedSystemSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private readonly SystemMessageSerializer _akka = new(system);

    public override int Identifier => 22;

    public override bool IncludeManifest => true;

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type) =>
        type == typeof(Watch) || type == typeof(Unwatch) || type == typeof(DeathWatchNotification)
        ? _akka.FromBinary(bytes, type)
        : throw new SerializationException($"a system message [{type}] was refused: other systems may send only DeathWatch messages");
}

using System.Reflection;
using Akka.Actor;
using Akka.Remote;

namespace ActorBroker.Membership;

/// <summary>Lets a terminated actor system be collected.</summary>
/// <remarks>Akka.Remote keeps resolved references in a <see cref="ThreadLocal{T}"/> that it never disposes, and whose values refer to the
/// system. Pool threads would therefore keep every system of a node that restarts in place. Akka offers no public way to the
/// cache.</remarks>
internal static class RemoteCaches
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    public static void ReleaseWhenTerminated(ActorSystem system)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var cache = typeof(RemoteActorRefProvider).GetField("_actorRefResolveThreadLocalCache", Private)?.GetValue(provider);
        if (cache?.GetType().GetField("_current", Private)?.GetValue(cache) is IDisposable perThread)
        {
            system.RegisterOnTermination(perThread.Dispose);
        }
    }
}

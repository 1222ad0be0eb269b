using ActorBroker.Log;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Membership.SlowDisks;

/// <summary>Command to <see cref="DiskProbeActor"/>, which sends it back when the disk has responded.</summary>
internal sealed record DiskProbe : IDeadLetterSuppression;

/// <summary>Writes and flushes the node's next <see cref="DiskStamp"/>. It has its own thread, so it waits only for the disk.</summary>
internal sealed class DiskProbeActor : ReceiveActor
{
    public DiskProbeActor(NodeStorage storage) => Receive<DiskProbe>(probe =>
    {
        try
        {
            storage.Stamps.Write();
        }
        catch (LogIOException)
        {
            // An error is a response too. A replica that gets one goes offline by itself.
        }
        finally
        {
            Sender.Tell(probe);
        }
    });

    public static Props Props(NodeStorage storage) =>
        Akka.Actor.Props.Create(() => new DiskProbeActor(storage)).WithDispatcher("broker.disk-probe-dispatcher");
}

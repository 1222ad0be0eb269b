using ActorBroker.Log;
using Akka.Actor;

namespace ActorBroker.Partitions.Disk;

/// <summary>Decides where a partition's flushes run. Those that acknowledgements wait for go to a <see cref="FlushActor"/> of the
/// partition's own, which any free thread of the flush dispatcher runs. They never queue behind the work of the shared flusher.</summary>
/// <remarks>Owner: <see cref="PartitionActor"/>. Its flusher is a child, so the partition stops or restarts only after a running flush,
/// and so does its shard.</remarks>
/// <param name="shared">The partition's flusher among the <see cref="DiskWorkers"/>.</param>
internal sealed class PartitionFlushes(IActorContext partition, IActorRef shared)
{
    private static readonly Props OwnFlusher = Props.Create(() => new FlushActor()).WithDispatcher("broker.flush-dispatcher");

    private IActorRef? _own;

    /// <summary>The partition receives <see cref="Flushed"/> or <see cref="FlushFailed"/>.</summary>
    /// <param name="isAwaited">Acknowledgements wait for this flush.</param>
    public void Run(FlushTicket ticket, bool isAwaited) =>
        (isAwaited ? _own ??= partition.ActorOf(OwnFlusher, "flush") : shared).Tell(new RunFlush(ticket), partition.Self);

    /// <summary>The partition receives an <see cref="ActorIdentity"/> with this ID after the results of all its disk work so far.</summary>
    public void NotifyWhenIdle(object id)
    {
        if (_own is null)
        {
            shared.Tell(new Identify(id), partition.Self);
        }
        else
        {
            _own.Tell(new PassOn(new Identify(id), shared), partition.Self);
        }
    }
}

using System.Collections.Concurrent;
using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Storage.Sharing;

/// <summary>Reply: the shared log has made a replica's records durable, or has declined; see <see cref="SharedFlush.IsDone"/>.</summary>
/// <param name="StartedAt">A timestamp of the node's clock.</param>
internal sealed record SharedFlushEnded(SharedFlush Flush, long StartedAt) : IDeadLetterSuppression;

/// <summary>The flushes that wait for the <see cref="SharedLogActor"/>. One message wakes it for all of them.</summary>
/// <remarks>Any thread. Each replica limits how many of its flushes wait.</remarks>
internal sealed class SharedFlushQueue
{
    private readonly ConcurrentQueue<(SharedFlushEnded Reply, IActorRef Replica)> _waiting = new();
    private bool _isWriterActive;

    /// <summary>Set before the shared log takes any flush.</summary>
    public IActorRef Writer { get; set; } = ActorRefs.Nobody;

    public int Count => _waiting.Count;

    public void Add(SharedFlushEnded reply, IActorRef replica)
    {
        _waiting.Enqueue((reply, replica));
        if (!Interlocked.Exchange(ref _isWriterActive, true)) Writer.Tell(FlushesWait.Instance, ActorRefs.NoSender);
    }

    public void TakeAll(List<(SharedFlushEnded Reply, IActorRef Replica)> taken)
    {
        Interlocked.Exchange(ref _isWriterActive, false);
        while (_waiting.TryDequeue(out var next)) taken.Add(next);
    }
}

/// <summary>Event: the <see cref="SharedFlushQueue"/> is not empty.</summary>
internal sealed record FlushesWait : IDeadLetterSuppression
{
    public static readonly FlushesWait Instance = new();
}

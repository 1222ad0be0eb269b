using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>Command to <see cref="RemoteEndsActor"/>: refresh these partitions' end offsets and drop all others. It has no reply.</summary>
internal sealed record FindEnds(IReadOnlyDictionary<(Guid TopicId, int Partition), TopicPartition> Partitions);

/// <summary>Queries partition leaders for end offsets through this node's gateway, a few at a time.</summary>
internal sealed class RemoteEndsActor : ReceiveActor, IWithTimers
{
    /// <summary>A fraction of the gateway's request limit (broker.gateway.requests-max).</summary>
    private const int AskedMax = 50;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private readonly RemoteEnds _ends;
    private readonly IActorRef _door;
    private readonly Dictionary<long, (Guid TopicId, int Partition)> _asked = [];
    private readonly Queue<((Guid TopicId, int Partition) Key, TopicPartition Name)> _waiting = [];
    private long _questions;

    public RemoteEndsActor(RemoteEnds ends, IActorRef door)
    {
        (_ends, _door) = (ends, door);
        Receive<FindEnds>(OnFind);
        Receive<Records>(answer => OnAnswer(answer.Correlation, answer.End));
        Receive<ReadFailed>(answer => OnAnswer(answer.Correlation, null));
        Receive<GiveUpTick>(_ =>
        {
            _asked.Clear();
            _waiting.Clear();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnFind(FindEnds command)
    {
        if (_asked.Count > 0)
        {
            return;    // the previous round is still running
        }

        _ends.Keep(command.Partitions.Keys.ToHashSet());
        foreach (var (key, name) in command.Partitions)
        {
            _waiting.Enqueue((key, name));
        }

        Timers.StartSingleTimer(nameof(GiveUpTick), new GiveUpTick(), Patience);
        AskMore();
    }

    private void OnAnswer(long question, long? end)
    {
        if (_asked.Remove(question, out var partition))
        {
            if (end is { } known)
            {
                _ends.Set(partition, known);
            }

            AskMore();
        }
    }

    private void AskMore()
    {
        while (_asked.Count < AskedMax && _waiting.TryDequeue(out var next))
        {
            _asked.Add(++_questions, next.Key);
            _door.Tell(new Read(next.Name.Topic, next.Name.Partition, Read.Latest, BytesMax: 0) { Correlation = _questions }, Self);
        }
    }

    private sealed record GiveUpTick;
}

using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Looks up high watermarks on this node and on others, for the lag of share groups. It activates no partition.</summary>
internal sealed class LogEndsActor : ReceiveActor, IWithTimers
{
    private const int CallsMax = 10_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ShareServices _node;
    private readonly Dictionary<Guid, (IActorRef Client, RequestId Id)> _calls = [];

    public LogEndsActor(ShareServices node)
    {
        _node = node;
        Receive<LookUpEnds>(OnLookUp);
        Receive<FindShareEnds>(find => Sender.Tell(new ShareEndsFound(find.Call, EndsOf(find.TopicId, find.Partitions))));
        Receive<ShareEndsFound>(OnFound);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnLookUp(LookUpEnds command)
    {
        var find = new FindShareEnds(_node.Settings.NewId(), command.TopicId, command.Partitions);
        if (command.Leader != _node.Node && _calls.Count < CallsMax && _node.TrySend(command.Leader, find))
        {
            _calls[find.Call] = (Sender, command.Id);
            Timers.StartSingleTimer(find.Call, new ShareEndsFound(find.Call, []), Timeout);
        }
        else
        {
            Sender.Tell(new EndsLookedUp(command.Id, EndsOf(command.TopicId, command.Partitions)));
        }
    }

    private void OnFound(ShareEndsFound found)
    {
        if (_calls.Remove(found.Call, out var call))
        {
            Timers.Cancel(found.Call);
            call.Client.Tell(new EndsLookedUp(call.Id, found.Ends));
        }
    }

    private long[] EndsOf(Guid topic, int[] partitions) =>
        Array.ConvertAll(partitions, partition => _node.FindLeader(topic, partition)?.Metrics?.HighWatermark ?? -1);
}

using ActorBroker.Cluster;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Replaces a failed controller. The node still replicates, but its image no longer changes, so this actor refuses commands and
/// keeps partitions from depending on that image.</summary>
internal sealed class StoppedControllerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WakeInterval = TimeSpan.FromSeconds(10);

    private readonly ControllerSettings _settings;
    private readonly LocalNode _node;
    private readonly PeerLinks _links;
    private readonly TransferBackoff _backoff = new();
    private (IActorRef Link, long HeardAt)? _metadataLeader;

    public StoppedControllerActor(ControllerSettings settings, LocalNode node, string reason)
    {
        (_settings, _node) = (settings, node);
        _links = new PeerLinks(Context.System, Self, node.Transport, new ClusterPeers(Address.Parse(settings.Node.AkkaAddress)));

        Receive<IControllerCommand>(Refuse);
        Receive<RetriedCommand>(retried => Refuse(retried.Command));
        Receive<PeersChanged>(_links.Update);
        Receive<ControllerDetached>(_ => _links.Reattach());
        Receive<RegisterNode>(_ => Sender.Tell(new AskElsewhere(HasMetadata: true)));
        Receive<RaftEnvelope>(OnRaft);
        Receive<LeaderElected>(TransferLeadership);
        Receive<CheckLeaderships>(_ => OnCheck());

        // This node can be appointed the first leader of a partition that it never learns of. The other replicas wait for it, quiesced,
        // until their session with this node ends.
        Receive<EndSessions>(node.PeerWatch.Forward);
        ReceiveAny(_ => { });    // everything else needs the metadata log, and its sender retries or times out

        void Refuse(IControllerCommand command) => Sender.Tell(new ControllerRefused(command.Id, ControllerError.StorageFailed, reason));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ClusterImage Image => _node.Published.Current;

    /// <summary>Null while there is none. The images of the other nodes do not change then either.</summary>
    private IActorRef? MetadataLeader =>
        _metadataLeader is var (link, heardAt) && _node.Storage.Clock.GetElapsedTime(heardAt) < _settings.Timing.MetadataLeaderSilence
            ? link
            : null;

    protected override void PreStart()
    {
        _links.Attach(Image);
        Timers.StartPeriodicTimer(nameof(CheckLeaderships), new CheckLeaderships(), CheckInterval);
        Timers.StartPeriodicTimer(nameof(EndSessions), new EndSessions(), initialDelay: 2 * CheckInterval, WakeInterval);
    }

    private void OnRaft(RaftEnvelope envelope)
    {
        if (envelope.Message is AppendRequest or InstallRequest)
        {
            _metadataLeader = (Sender, _node.Storage.Clock.GetTimestamp());
        }
    }

    /// <summary>A partition that no other replica takes over is reported, so that clients find its leader.</summary>
    private void OnCheck()
    {
        var reports = new LeaderReports(_settings.Node.Id);
        foreach (var topic in Image.Topics.Values)
        {
            foreach (var name in topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number)))
            {
                if (_node.Directory.FindLeader(name) is { Fenced: null } route)
                {
                    var led = new LeaderElected(name, topic.Id, _settings.Node.Id, route.Epoch);
                    reports.Add(led, Image);
                    TransferLeadership(led);
                }
            }
        }

        if (reports.TakeAll() is { } leaders)
        {
            MetadataLeader?.Tell(new ReportLeaders(leaders));
        }
    }

    /// <summary>A leader here would miss changes of topic settings, ACLs and reassignments.</summary>
    private void TransferLeadership(LeaderElected led)
    {
        var (name, topicId) = (led.Partition, led.TopicId);
        var others = Image.Partition(name)?.Replicas.Where(replica => _links.IsReachable(replica.Value)).ToArray() ?? [];
        if (others.Length > 0 && MetadataLeader is not null && _backoff.TryAttempt(name, led.Epoch, _node.Storage.Clock.GetElapsedTime(0)))
        {
            // At random, so that a retry can choose another replica than one that lags or has failed.
            _node.Partitions.Tell(new HandOverPartition(topicId, name.Partition, others[_settings.Random.Next(others.Length)]));
        }
    }

    private sealed record CheckLeaderships;
}

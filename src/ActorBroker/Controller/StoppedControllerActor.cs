using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Leaders;
using ActorBroker.Controller.Replication;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Replaces a failed controller. It follows the metadata without storing it, forwards commands to the metadata leader, and
/// lowers the node's rank, so that other nodes lead its partitions.</summary>
internal sealed class StoppedControllerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ControllerSettings _settings;
    private readonly LocalNode _node;
    private readonly PeerLinks _links;
    private readonly PartitionAssignmentPublisher _hosting;
    private readonly MetadataObserver _observer;
    private readonly CommandRouter _router;
    private (IActorRef Link, long LastContactAt)? _metadataLeader;
    private int _leaderEpoch;

    public StoppedControllerActor(ControllerSettings settings, LocalNode node, string reason)
    {
        (_settings, _node) = (settings, node);
        _links = new PeerLinks(Context.System, Self, node.Transport, new ClusterPeers(Address.Parse(settings.Node.AkkaAddress)));
        _hosting = new PartitionAssignmentPublisher(node.Partitions, Self);
        _observer = new MetadataObserver(node.Published, SendToLeader, () => Now, OnApplied);
        _router = new CommandRouter(settings.NewId(), Self, FindLeader, (client, reply) => _hosting.Deliver(Image, client, reply));

        Receive<IControllerCommand>(command => Route(command, timeout: null));
        Receive<RetriedCommand>(retried => Route(retried.Command, retried.Timeout));
        Receive<CommandResponded>(_router.Responded);
        Receive<ElectPreferred>(elect => Refuse(elect.Id));
        Receive<PeersChanged>(_links.Update);
        Receive<ControllerDetached>(_ => _links.Reattach());
        Receive<RegisterNode>(_ => Sender.Tell(new RegistrationRedirected(HasMetadata: true)));
        Receive<RaftEnvelope>(OnRaft);
        Receive<CheckLeaderships>(_ => OnCheck());
        Receive<ControllerTick>(_ => _router.OnTick(Now));
        Receive<MetadataFetched>(_observer.OnFetched);
        Receive<SnapshotPart>(_observer.OnSnapshotPart);
        Receive<TopicDropped>(dropped => _hosting.Dropped(dropped.TopicId));
        Receive<GroupChanged>(done => SendToLeader(
            new ReportReassignmentReady(new MoveFinished(done.TopicId, done.Partition, done.Move, done.Epoch, settings.Node.Id.Value))));
        ReceiveAny(_ => { });    // everything else needs the metadata log, and its sender retries or times out

        void Refuse(RequestId id) => Sender.Tell(new ControllerRefused(id, ControllerError.StorageFailed, reason));

        void Route(IControllerCommand command, TimeSpan? timeout)
        {
            if (FindLeader() is null) Refuse(command.Id);
            else _router.Send(command, Sender, Now, timeout);
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ClusterImage Image => _node.Published.Current;

    private TimeSpan Now => _node.Storage.Clock.GetElapsedTime(0);

    /// <summary>Null while no metadata leader is known. The other nodes' images do not change then either.</summary>
    private IActorRef? MetadataLeader =>
        _metadataLeader is var (link, lastContact)
            && _node.Storage.Clock.GetElapsedTime(lastContact) < _settings.Timing.MetadataLeaderSilence
            ? link
            : null;

    /// <summary>A node that has published no image is not registered, and fails to start.</summary>
    private bool CanObserve => Image.Version > 0;

    protected override void PreStart()
    {
        _hosting.KeepAll(_node.Storage.Disposal.IsSuspended, Image);
        _hosting.Resume();
        _router.OnImagePublished(Image.Version);
        _links.Attach(Image);
        Timers.StartPeriodicTimer(nameof(ControllerTick), new ControllerTick(), ControllerSettings.Tick);
        Timers.StartPeriodicTimer(nameof(CheckLeaderships), new CheckLeaderships(), CheckInterval);
    }

    protected override void PostStop() => _router.Abandon();

    /// <summary>Only a leader that this node can observe, because a reply waits until the node's image shows its effect.</summary>
    private IActorRef? FindLeader() => MetadataLeader is not null && CanObserve ? _links.Find(_node.Published.Leader.Value)?.Actor : null;

    private void OnRaft(RaftEnvelope envelope)
    {
        if (envelope.Message is AppendRequest or InstallRequest)
        {
            _metadataLeader = (Sender, _node.Storage.Clock.GetTimestamp());
            _node.Published.Leader = new NodeId(envelope.Message.From.Node);
            _node.Storage.Ranks.OnStoppedController();    // only while a metadata leader can publish the new leaders
            if (envelope.Message.Epoch != _leaderEpoch)
            {
                _leaderEpoch = envelope.Message.Epoch;
                _router.LeaderChanged(Now);
            }

            if (CanObserve)
            {
                _observer.Poll();
            }
        }
    }

    private void SendToLeader(IPeerMessage message) => MetadataLeader?.Tell(message);

    private void OnApplied(ClusterImage before, IReadOnlyList<IMetadataEvent>? events)
    {
        _links.Attach(Image);
        _hosting.OnApplied(before, Image, events);
        _router.OnImagePublished(Image.Version);
        _node.Broker.Tell(new ImagePublished(Image));
    }

    /// <summary>Reports this node's leaderships, so that clients find a partition that no other replica takes over.</summary>
    private void OnCheck()
    {
        var reports = new LeaderReports(_settings.Node.Id);
        foreach (var topic in Image.Topics.Values)
        {
            foreach (var name in topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number)))
            {
                if (_node.Directory.FindAnyLeader(name) is { IsOffline: false } route)
                {
                    reports.Add(new LeaderElected(name, topic.Id, _settings.Node.Id, route.Epoch), Image);
                }
            }
        }

        if (reports.TakeAll() is { } leaders)
        {
            MetadataLeader?.Tell(new ReportLeaders(leaders, _settings.Process));
        }
    }

    private sealed record CheckLeaderships;
}

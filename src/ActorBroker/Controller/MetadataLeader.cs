using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Leaders;
using ActorBroker.Controller.Nodes;
using ActorBroker.Controller.Replication;
using ActorBroker.Controller.Voters;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller;

/// <summary>The metadata leader's duties: executes commands, tracks node liveness, plans reassignments and chooses voters.</summary>
/// <remarks>Owner: the controller, which creates one for each term that its node leads.</remarks>
internal sealed class MetadataLeader : IMetadataLeader
{
    /// <summary>In Raft ticks: two and a half heartbeat intervals.</summary>
    private const int ResponsiveTicks = 5;

    private readonly MetadataLog _metadata;
    private readonly Func<TimeSpan> _now;
    private readonly TopicCommands _topics;
    private readonly KeyPlacementChecks _keyPlacements;
    private readonly NodeRegistry _registry;
    private readonly UpgradeManager _upgrades;
    private readonly TrashManager _trash;
    private readonly HiddenTopicManager _hidden;
    private readonly TrashExpiry _trashExpiry;
    private readonly IsrManager _isr;
    private readonly ReassignmentManager _reassignments;
    private readonly UncleanElectionManager _uncleanElections;
    private readonly QuorumManager _voters;
    private readonly QuotaCommands _quotas;
    private readonly SecurityCommands _access;
    private readonly CommandExecutor _commands;
    private readonly QuorumProgress _progress;
    private TransferTimer _transfers;

    public MetadataLeader(
        MetadataLog metadata, ControllerSettings settings, ClusterPeers peers, ILoggingAdapter log, Func<TimeSpan> now, IActorRef self)
    {
        (_metadata, Settings, Peers, Log, _now) = (metadata, settings, peers, log, now);
        _commands = new CommandExecutor(metadata, now, self, Execute);
        _progress = new QuorumProgress(metadata.Replica);
        _reassignments = new ReassignmentManager(this);
        _topics = new TopicCommands(this, _reassignments.Reports);
        _keyPlacements = new KeyPlacementChecks(this);
        _registry = new NodeRegistry(this, () => StoredMembership.Of(new MembershipAt(-1, -1, metadata.Replica.Membership)));
        _upgrades = new UpgradeManager(this);
        _trash = new TrashManager(this);
        _hidden = new HiddenTopicManager(this);
        _trashExpiry = new TrashExpiry(this, _hidden);
        _isr = new IsrManager(this, AwaitsVote);
        _uncleanElections = new UncleanElectionManager(this);
        _voters = new QuorumManager(this);
        _quotas = new QuotaCommands(this);
        _access = new SecurityCommands(this);
    }

    public ControllerSettings Settings { get; }

    public MetadataState ProposedState => _metadata.ProposedState;

    public ClusterImage Committed => _metadata.State.Image;

    public ClusterPeers Peers { get; }

    public ILoggingAdapter Log { get; }

    public TimeSpan Now => _now();

    /// <inheritdoc cref="IClusterMetadata.SpaceWait"/>
    public string? SpaceWait => _reassignments.SpaceWait;

    public bool IsResponsive(NodeId node)
    {
        foreach (var follower in _metadata.Replica.Followers)
        {
            if (follower.Id.Node == node.Value)
            {
                return follower.SilentTicks <= ResponsiveTicks;
            }
        }

        return true;    // this node itself, or one that is not a replica yet
    }

    public bool IsReplicating(NodeId node) => _metadata.Replica.Followers.Any(
        follower => follower.Id.Node == node.Value && follower is { State: ProgressState.Replicate, SilentTicks: <= ResponsiveTicks });

    public long AcknowledgedBy(NodeImage node) =>
        _metadata.Replica.Followers.FirstOrDefault(follower => follower.Id == new ReplicaId(node.Id.Value, node.Incarnation)).DurableEnd;

    /// <summary>Starts the term. In a new cluster, writes the first record of the metadata log.</summary>
    public void Begin(Guid clusterId)
    {
        if (ProposedState.Image.ClusterId == Guid.Empty)
        {
            Propose([new ClusterCreated(clusterId), new ClusterUpgraded(Settings.Release.Version)]);
        }
        else
        {
            _upgrades.Advance();
        }
    }

    public void Propose(IReadOnlyList<IMetadataEvent> events, Action<bool>? done = null) => Propose(events, null, done);

    public void Propose(IReadOnlyList<IMetadataEvent> events, IReply? outcome, Action<bool>? done) => _commands.Propose(
        _trash.WithEntries(events),
        outcome,
        Settings.Events is { } recorder
            ? new MetadataHistory(ProposedState.Image, Settings.Node.Id).WhenCommitted(events, recorder, done)
            : done);

    public void Reply(in CommandSender sender, IReply reply) => _commands.Reply(sender, reply);

    /// <summary>Takes a command, which its node may have sent before.</summary>
    public void Handle(ForwardedCommand forwarded, IActorRef link) => _commands.Handle(forwarded, link);

    private void Execute(IControllerCommand command, CommandSender sender)
    {
        switch (command)
        {
            case CreateTopic create:
                _topics.Create(create, sender);
                break;
            case DeleteTopic delete:
                _topics.Delete(delete, sender);
                break;
            case CreatePartitions create:
                _topics.CreatePartitions(create, sender);
                break;
            case ConfigureTopic configure:
                _topics.Configure(configure, sender);
                break;
            case ReportKeyPlacement report:
                _keyPlacements.Take(report, sender);
                break;
            case ReserveProducerId reserve:
                _topics.ReserveProducerId(reserve, sender);
                break;
            case UndeleteTopic undelete:
                _hidden.Undelete(undelete, sender);
                break;
            case PurgeTopics purge:
                _hidden.Purge(purge, sender);
                break;
            case ChangeTrash change:
                _trash.Execute(change, sender);
                break;
            default:
                ExecuteOnCluster(command, sender);
                break;
        }
    }

    private void ExecuteOnCluster(IControllerCommand command, CommandSender sender)
    {
        switch (command)
        {
            case MovePartitions move:
                _reassignments.Reassign(move, sender, _topics.ValidateReplicas);
                break;
            case RebalanceCluster rebalance:
                _reassignments.Load.Execute(rebalance, sender);
                break;
            case DrainNode drain:
                _registry.Drain(drain, sender);
                break;
            case ThrottleNode throttle:
                _registry.Throttle(throttle, sender);
                break;
            case ElectRemaining elect:
                _uncleanElections.Elect(elect, sender);
                break;
            case RemoveNode remove:
                _uncleanElections.Remove(remove, sender);
                break;
            case ChangeQuota change:
                _quotas.Change(change, sender);
                break;
            case ConfigureGroup configure:
                GroupConfigCommands.Execute(this, configure, sender);
                break;
            case ChangeUsers change:
                _access.Change(change, sender);
                break;
            case ChangeAccess change:
                _access.Change(change, sender);
                break;
            case LogOutSession end:
                SessionCommands.Execute(this, end, sender);
                break;
            case MetadataBarrier barrier:
                RestoreCommands.Execute(this, barrier, sender);
                break;
            case RestoreMetadata restore:
                _topics.DropProducerIds();
                RestoreCommands.Execute(this, restore, sender);
                break;
            case FinalizeUpgrade finalize:
                _upgrades.Execute(finalize, sender);
                break;
            case DescribeQuorum describe:
                Reply(sender, _progress.Describe(describe.Id, Now));
                break;
            default:
                throw new InvariantException($"controller command {command.GetType().Name} is known");
        }
    }

    public void Register(RegisterNode command, IActorRef client) => _registry.Register(command, client);

    public void Leave(LeaveNode command, IActorRef client) => _registry.Leave(command, client);

    public void OnLeaders(ReportLeaders report) => _isr.OnLeaders(report);

    public void OnInSync(ReportInSync report) => _isr.OnInSync(report);

    public void OnReplicaLogLost(ReportLogLoss report) => _isr.OnLogLost(report);

    public void OnReassignmentReady(ReportReassignmentReady ready) => _reassignments.OnReady(ready);

    public void OnReplicaLost(ReportReplicaLost lost) => _reassignments.OnLost(lost);

    public void OnLoad(ReportLoad report)
    {
        _reassignments.Reports.Add(report);
        _uncleanElections.OnDamage(new NodeId(report.Node), report.Damaged ?? []);
    }

    /// <summary>Transfers metadata leadership to another voter, if possible.</summary>
    /// <param name="mayLead">Excludes voters; null excludes none.</param>
    public void TransferLeadership(Func<FollowerStatus, bool>? mayLead = null)
    {
        if (_voters.Successor(_metadata.Replica, mayLead) is { } successor)
        {
            Log.Info("Node {0} transfers metadata leadership to node {1}", Settings.Node.Id, successor.Node);
            _metadata.RunOrQueue(replica => replica.Transfer(successor));
        }
    }

    public void OnTick()
    {
        _commands.OnTick();
        _progress.OnTick(Now);
        _registry.OnTick();
        _upgrades.Advance();
        _trashExpiry.OnTick();
        _isr.OnTick();
        _reassignments.OnTick();
        _uncleanElections.OnTick();
        _metadata.RunOrQueue(replica =>
        {
            if (replica.IsLeader && _voters.Next(replica) is { } change && replica.Change(change) == ChangeOutcome.Accepted)
            {
                Log.Info("Metadata quorum: {0} {1}; membership is now {2}", Text(change.Kind), change.Replica, replica.Membership);
            }
        });

        // Only the reported rank counts: nodes that share no partition do not know each other's disk space.
        var rank = Settings.Ranks.Reported;
        if (_transfers.DueAt(rank == NodeRank.Healthy ? TransferReason.None : TransferReason.BetterRank, Now) <= Now)
        {
            _transfers.OnAttempt(Now);
            TransferLeadership(voter => voter.SilentTicks < ResponsiveTicks && Settings.Ranks.Of(new NodeId(voter.Id.Node)) < rank);
        }
    }

    public void Abandon()
    {
        _commands.Abandon();
        _topics.Abandon();
        _reassignments.Abandon();
    }

    private bool AwaitsVote(NodeId node) =>
        !_metadata.Replica.IsMembershipCommitted || QuorumManager.AwaitsVote(node, _metadata.Replica.Membership, ProposedState.Image);

    private static string Text(ChangeKind kind) => kind switch
    {
        ChangeKind.AddLearner => "added learner",
        ChangeKind.Promote => "promoted to voter: node",
        ChangeKind.Demote => "demoted to learner: node",
        ChangeKind.Remove => "removed node",
    };
}

using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Membership;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Versions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller.Nodes;

/// <summary>Registers this node with its cluster or bootstraps a new one, and responds to the registrations of other nodes.</summary>
/// <param name="onComplete">Called once, with the first image that is recent enough to serve.</param>
internal sealed class NodeRegistration(
    ControllerContext context, MetadataReplica replica, LeaderTracker leader, Action<ClusterImage> onComplete)
{
    private static readonly TimeSpan VerifyInterval = TimeSpan.FromSeconds(1);

    private readonly NodeAdmission _admission = new(context.Peers, () => context.Now);
    private readonly HashSet<Messages.NodeId> _refusedBy = [];
    private TimeSpan _nextVerification;
    private bool _hasRefused;

    public bool IsComplete { get; private set; }

    private Address[] OlderPeers => [.. context.Peers.OlderThan(context.Settings.PeerVersionMin)];

    public void Advance()
    {
        if (IsComplete || _hasRefused || replica.IsRepairing)
        {
            return;
        }

        // A node with data first waits, because the older peer may be one that the metadata leader is about to refuse.
        var isReminderDue = _admission.IsReminderDue();
        if ((isReminderDue || replica.Log is null) && OlderPeers is [_, ..] older)
        {
            Refuse(UpgradeRule.OlderPeers(older, isMigrated: context.Settings.PeerVersionMin == context.Settings.Release.Version));
            return;
        }

        if (_admission.IsDue())
        {
            SendToAll(Request());
        }

        if (isReminderDue)
        {
            context.Log.Warning("Node {0} is not ready: {1}", context.Id, WhyWaiting());
        }

        if (replica.Log is null && _admission.MayBootstrap)
        {
            Bootstrap();
        }

        CompleteIfCaughtUp();
    }

    public void OnLeaderChanged()
    {
        if (!IsComplete)
        {
            SendToLeader();
        }
    }

    /// <summary>Registers again if the departure or the registration of this node's previous process was committed after the current
    /// process had registered. Nothing else corrects the metadata, so call this on each tick until a shutdown begins.</summary>
    public void RenewIfDeparted()
    {
        var (node, self) = (replica.Image.Nodes.GetValueOrDefault(context.Id), context.Settings.Node);
        var showsPreviousProcess = node is not null && node.Process != context.Settings.Process
            && node.FolderId == self.FolderId && node.AkkaAddress == self.AkkaAddress;
        if (IsComplete && (node is { IsOnline: false, IsLeaving: true, IsDecommissioned: false } || showsPreviousProcess)
            && _admission.IsDue())
        {
            SendToLeader();
        }
    }

    /// <summary>A process that was removed or replaced during a network partition receives no more metadata, so it must verify its
    /// registration. Call this on each tick until a shutdown begins.</summary>
    public void VerifyIfUnconfirmed()
    {
        var (image, self) = (replica.Image, context.Settings.Node);
        var seemsRegistered = image.Nodes.GetValueOrDefault(self.Id) is { } node
            && node.FolderId == self.FolderId && node.AkkaAddress == self.AkkaAddress;
        var mayHaveFoundedByMistake = image.Nodes.Count == 1 && context.Peers.OtherMembers.Any();
        if (!IsComplete || (leader.IsKnown && seemsRegistered && !mayHaveFoundedByMistake))
        {
            _nextVerification = context.Now + VerifyInterval;
        }
        else if (context.Now >= _nextVerification)
        {
            _nextVerification = context.Now + VerifyInterval;
            SendToAll(Request() with { IsRunning = true });
        }
    }

    public void OnRequest(RegisterNode request, IActorRef sender)
    {
        // The leader has no link to a node that is not a member, and would mark it offline at its next tick.
        // A local sender is this node, or the link of a member whose Akka port is out of reach.
        var isNotMember = context.Peers.HasJoined
            && sender.Path.Address is { HasGlobalScope: true } from && context.Peers.At(from) is null;
        if (leader.Local is { } local && (request.IsRunning || !isNotMember))
        {
            local.Register(request, sender);
        }
        else if (request.IsRunning)
        {
            return;    // only the leader's image is authoritative
        }
        else if (IsComplete && request.ClusterId != Guid.Empty && request.ClusterId != replica.ClusterId)
        {
            var reason = NodeRegistry.OtherCluster(request.ClusterId, context.Node.Published.Current);
            sender.Tell(new NodeRejected(reason, request.FolderId), context.Self);
        }
        else
        {
            sender.Tell(new RegistrationRedirected(replica.HasCluster) { IsNotMember = isNotMember }, context.Self);
        }
    }

    public void OnRedirected(RegistrationRedirected response, Address from, EventStream events)
    {
        _admission.Responded(from, response.HasMetadata);
        if (!IsComplete && _admission.ConfirmsSplit(from, response.IsNotMember))
        {
            events.Publish(new ClusterSplit(from));
        }
    }

    public void OnAccepted(NodeAccepted accepted, Address from)
    {
        if (accepted.FolderId != context.Settings.Node.FolderId)
        {
            return;    // for the previous process at this address: an empty node must not take over its vote
        }

        if (replica.IsRepairing || (replica.HasLostState && accepted.LostStateProcess != context.Settings.Process))
        {
            return;    // with its old incarnation, the node could vote twice in a term
        }

        if (replica.Log is not null && (accepted.ClusterId != replica.ClusterId || accepted.Incarnation != replica.Incarnation))
        {
            Fail($"its data folder {context.Node.Storage.DataFolder} holds metadata of cluster {ClusterImage.TextOf(replica.ClusterId)}, "
                + $"incarnation {replica.Incarnation}, and the cluster expects {ClusterImage.TextOf(accepted.ClusterId)}, incarnation "
                + $"{accepted.Incarnation}. If the node has run with another data folder since, use that one. "
                + "Otherwise start it with an empty data folder, while the other nodes run");
            return;
        }

        _admission.Accepted(from.HasLocalScope ? context.Peers.Self : from, accepted.Version);
        if (replica.Log is null)
        {
            context.Log.Info("Node {0} follows the metadata of cluster {1}", context.Id, ClusterImage.TextOf(accepted.ClusterId));
            replica.Join(accepted.ClusterId, accepted.Incarnation, HardState.New(accepted.Membership.ToMembership().Membership));
        }

        CompleteIfCaughtUp();
    }

    public void OnRejected(NodeRejected rejected, Address from, ActorSystem system)
    {
        if (rejected.FolderId != context.Settings.Node.FolderId || rejected.IsRunning != IsComplete)
        {
            return;    // for the previous process at this address, or for a request that no longer matters
        }

        if (IsComplete)
        {
            if (replica.Image.Nodes.Count == 1 && NodeRegistry.IsOtherCluster(rejected.Reason) && context.Peers.At(from) is { } member)
            {
                replica.StorePeers([(member.Node, member.Text)]);    // without another seed, it would restart alone and serve again
            }

            context.Log.Warning("This process is no longer node {0}: {1}; restarting to register again", context.Id, rejected.Reason);
            _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
        else if (rejected.ReplacedIncarnation is { } replaced)
        {
            RenewIncarnation(replaced);
        }
        else if (NodeRegistry.IsOtherCluster(rejected.Reason) && IsFromMinorityWithoutData(from))
        {
            _admission.Responded(from, hasMetadata: true);
        }
        else
        {
            Fail(rejected.Reason);
        }
    }

    public void CompleteIfCaughtUp()
    {
        var image = replica.Image;
        if (IsComplete || _hasRefused || !_admission.IsAccepted || image.Version < _admission.Version)
        {
            return;
        }

        if (image.ClusterVersion < context.Settings.Release.OldestPeer.Version)
        {
            Refuse(UpgradeRule.NotFinalized);
        }
        else if (_admission.MayServe && image.Nodes.ContainsKey(context.Id) && replica.ContinuesPublishedHistory())
        {
            IsComplete = true;
            onComplete(image);
        }
    }

    private void RenewIncarnation(int replaced)
    {
        if (replica.Log is not null && replica.Incarnation == replaced && leader.Local is null)
        {
            context.Log.Info("Node {0} has run with another data folder since this one: copying the metadata again", context.Id);
            replica.GiveUpState();
            SendToAll(Request());
        }
    }

    /// <summary>Whether a refusal comes from a member of this node's cluster that has started with another data directory, while a majority
    /// may still have its data. That member has founded a second cluster, and is the one that has to leave.</summary>
    private bool IsFromMinorityWithoutData(Address from)
    {
        if (replica.Log?.ReadUncommitted().Nodes is not { } nodes || context.Peers.At(from) is not { } member
            || nodes.GetValueOrDefault(member.Node) is not { } known || known.AkkaAddress != member.Text || member.Is(known))
        {
            return false;
        }

        _refusedBy.Add(member.Node);
        return 2 * _refusedBy.Count < nodes.Count;
    }

    private string WhyWaiting()
    {
        var peers = context.Peers;
        var reached = string.Join(", ", peers.OtherMembers.Append(peers.Self).Select(peers.At).OfType<ClusterMember>()
            .Where(member => member.IsLive).Select(member => member.Node.Value).Order());
        var voters = replica.Log is { } log ? $" ({string.Join(", ", log.Replica.Membership.Voters.Select(voter => voter.Node))})" : "";
        return !peers.IsUp ? $"the Akka cluster has yet to admit it. Reachable nodes: {reached}"
            : _admission.IsAccepted ? $"it has metadata up to offset {replica.Image.Version} of {_admission.Version}. "
                + "Check that the nodes reach each other's Kafka ports"
            : $"no metadata leader has responded yet. Reachable nodes: {reached}. A majority of the voters{voters} must be running, with "
                + "their data: start them. If they or their data are lost for good, see `actorbroker-node force-new-quorum --help`";
    }

    private void Fail(string reason) => context.Node.Broker.Tell(new NodeRejected(reason));

    /// <summary>Ends the start because of the cluster's release.</summary>
    private void Refuse(string reason)
    {
        _hasRefused = true;
        Fail(reason);
    }

    private void SendToAll(RegisterNode request)
    {
        foreach (var other in context.Peers.OtherMembers.Except(OlderPeers))
        {
            context.Links.At(other).Tell(request, context.Self);
        }

        leader.Local?.Register(request, context.Self);
    }

    private void SendToLeader()
    {
        var target = leader.Local is not null ? context.Self : leader.Remote is { } link ? context.Links.At(link.Address) : null;
        target?.Tell(Request(), context.Self);
    }

    private void Bootstrap()
    {
        var storage = context.Node.Storage;
        if (replica.HasCluster)
        {
            Fail($"the Raft state of its metadata is damaged in both copies of {HardStates.PathIn(storage)}, and no other node has the "
                + $"metadata: start the other nodes, or restore {storage.MetadataFolder} from a backup");
            return;
        }

        if (storage.Files.ListFolders(storage.PartitionsFolder) is { Count: > 0 and var count })
        {
            // In a new cluster they would belong to no topic.
            Fail($"its data folder has {count} partitions and no metadata, and no other node knows of a cluster: restore "
                + $"{storage.MetadataFolder}, start the other nodes, or move {storage.PartitionsFolder} away to start empty");
            return;
        }

        if (replica.HasLostState)
        {
            Fail($"its metadata log has no {HardStates.FileName}, and no other node knows of a cluster: restore {storage.MetadataFolder}, "
                + "start the other nodes, or move that folder away to start empty");
            return;
        }

        context.Log.Info("No existing cluster found: node {0} bootstraps a new one", context.Id);
        replica.Join(context.Settings.NewId(), 0, HardState.New(new Raft.Membership([new ReplicaId(context.Id.Value)])));
    }

    private RegisterNode Request()
    {
        var node = context.Settings.Node;
        return new RegisterNode(
            node.Id.Value, node.FolderId, replica.ClusterId, replica.Incarnation, node.Host, node.Port, node.Rack, node.AkkaAddress,
            node.Listeners, context.Settings.Release.Version)
        {
            Process = context.Settings.Process,
            HasLostState = replica.HasLostState,
            Settings = context.Settings.Declared,
            MetadataEnd = IsComplete ? 0 : replica.EndAtStart,
            ProducerIdsEnd = replica.History.ProducerIdsEnd,
        };
    }
}

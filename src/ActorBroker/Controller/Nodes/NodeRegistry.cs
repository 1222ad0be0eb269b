using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Leaders;
using ActorBroker.Controller.Voters;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller.Nodes;

/// <summary>Tracks node registration and liveness on the metadata leader.</summary>
internal sealed class NodeRegistry(IMetadataLeader leadership, Func<StoredMembership> membership)
{
    /// <summary>Every release begins that refusal with these words.</summary>
    private const string OtherClusterPrefix = "its data folder belongs to cluster";

    private readonly HashSet<NodeId> _proposed = [];

    /// <summary>The nodes that have registered, and have not been reachable since.</summary>
    private readonly HashSet<NodeId> _joining = [];
    private readonly Dictionary<NodeId, TimeSpan> _leaving = [];
    private readonly NodeIdConflicts _conflicts = new(leadership);
    private readonly CloneDetector _clones = new(leadership);

    /// <summary>A shutdown request expires if the node does not repeat it within this time.</summary>
    private static readonly TimeSpan LeaveRequestTimeout = TimeSpan.FromSeconds(10);

    public void Register(RegisterNode command, IActorRef client)
    {
        var id = new NodeId(command.Node);
        var known = leadership.ProposedState.Image.Nodes.GetValueOrDefault(id);
        if (command.IsRunning)
        {
            Verify(command, known, client);
            return;
        }

        if (WhyNotJoin(command, known) is { } reason)
        {
            Reject(command, client, reason);
            return;
        }

        if (known is not null && _conflicts.Exists(command, known))
        {
            if (_conflicts.IsConfirmed(command, known))
            {
                Reject(command, client,
                    $"node id {id} is in use by the node at {known.AkkaAddress}: choose another id (--node-id, broker.node-id)");
            }

            return;
        }

        if (known is not null && IsSuperseded(command, known) && !command.HasLostState)
        {
            // Its metadata replica has left the quorum, and the current incarnation may have voted.
            client.Tell(new NodeRejected("it needs a new incarnation", command.FolderId) { ReplacedIncarnation = command.Incarnation });
        }
        else if (!_proposed.Contains(id))    // a retry is ignored while the first request is pending
        {
            Admit(command, known, client);
        }
    }

    private void Admit(RegisterNode command, NodeImage? known, IActorRef client)
    {
        var id = new NodeId(command.Node);
        var isSameFolder = known is not null && known.FolderId == command.FolderId;
        var keepsState = isSameFolder && (!command.HasLostState || known!.Process == command.Process);    // same process: a retry
        var incarnation = known is null ? IncarnationOfUnknownNode(command) : keepsState ? known.Incarnation : known.Incarnation + 1;
        if (known is not null && !isSameFolder && command.ClusterId != Guid.Empty)
        {
            leadership.Log.Info("Node {0} is back with a data folder that it has had before", id);
        }
        else if (known is not null && !isSameFolder)
        {
            LogNewFolder(id);
        }

        // Propose even if nothing changes: the commit proves that this leader's image is current.
        List<IMetadataEvent> events = [new NodeRegistered(
            command.Node, incarnation, command.FolderId, command.Host, command.Port, command.Rack, command.AkkaAddress, command.Listeners)];
        if (known is not null && (!known.IsOnline || known.IsLeaving))
        {
            events.Add(new NodeStatusChanged(command.Node, IsAlive: true, known.IsDrained, IsLeaving: false));
        }

        events.AddRange(IsrManager.OnRegistration(leadership.ProposedState.Image, command).Concat(DeclarationsOf(command)));
        _leaving.Remove(id);
        _joining.Add(id);
        _proposed.Add(id);
        leadership.Propose(events, isCommitted =>
        {
            _proposed.Remove(id);

            // No response if the node is being removed by now: its next process could take the response for its own.
            if (isCommitted && leadership.ProposedState.Image.Nodes.ContainsKey(id))
            {
                // A node repeats its request until it gets the response, so log only changes.
                if (known is not { IsOnline: true } || known.AkkaAddress != command.AkkaAddress)
                {
                    leadership.Log.Info(
                        "Node {0} {1} at {2}, Kafka clients at {3}:{4}", id, known is null ? "joined" : "is back", command.AkkaAddress,
                        command.Host, command.Port);
                }

                Accept(client, incarnation, command);
            }
        });
    }

    public void Drain(DrainNode command, CommandSender sender)
    {
        var image = leadership.ProposedState.Image;
        if (!image.Nodes.TryGetValue(command.Node, out var node))
        {
            leadership.Reply(sender, new ControllerRefused(command.Id, ControllerError.UnknownNode, $"There is no node {command.Node}."));
            return;
        }

        if (command.IsDraining && !image.Nodes.Values.Any(other => other.Id != node.Id && other.Status == NodeStatus.Online))
        {
            leadership.Reply(sender, new ControllerRefused(
                command.Id, ControllerError.NoOtherNode,
                $"Node {node.Id} cannot be drained: no other node is online to take its replicas."));
            return;
        }

        if (node.IsDrained == command.IsDraining)
        {
            leadership.Reply(sender, new NodeChanged(command.Id, node.Id, node.Status));
            return;
        }

        leadership.Propose(
            [new NodeStatusChanged(node.Id.Value, node.IsOnline, command.IsDraining, node.IsLeaving, node.IsDecommissioned)], isCommitted =>
        {
            if (isCommitted && leadership.Committed.Nodes.TryGetValue(command.Node, out var changed))
            {
                leadership.Log.Info(
                    "Node {0} {1}", node.Id, command.IsDraining ? "is drained: its partitions are being reassigned" : "is back in service");
                leadership.Reply(sender, new NodeChanged(command.Id, node.Id, changed.Status));
            }
            else
            {
                leadership.Reply(
                    sender, new ControllerRefused(command.Id, ControllerError.NotAvailable, "The metadata leader has changed; try again."));
            }
        });
    }

    public void Throttle(ThrottleNode command, CommandSender sender)
    {
        if (!leadership.ProposedState.Image.Nodes.TryGetValue(command.Node, out var node))
        {
            leadership.Reply(sender, new ControllerRefused(command.Id, ControllerError.UnknownNode, $"There is no node {command.Node}."));
            return;
        }

        var before = node.Throttle ?? NodeThrottle.None;
        var throttle = command.Changes.Aggregate(before, (throttle, change) => throttle.With(change));
        if (throttle == before)
        {
            leadership.Reply(sender, new NodeChanged(command.Id, node.Id, node.Status));
            return;
        }

        leadership.Propose([new NodeThrottled(node.Id.Value, throttle)], isCommitted => leadership.Reply(sender, isCommitted
            ? new NodeChanged(command.Id, node.Id, node.Status)
            : new ControllerRefused(command.Id, ControllerError.NotAvailable, "The metadata leader has changed; try again.")));
    }

    /// <summary>Handles a controlled shutdown. A metadata voter that should be removed or replaced first leaves the voter set.</summary>
    public void Leave(LeaveNode command, IActorRef client)
    {
        var image = leadership.ProposedState.Image;
        var id = new NodeId(command.Node);
        if (!image.Nodes.TryGetValue(id, out var node) || node.IsDecommissioned)
        {
            client.Tell(new LeaveProgress(0, MayGo: true));
            return;
        }

        if (command.IsGone)
        {
            OnDeparted(node);
            return;
        }

        _leaving[id] = leadership.Now;
        if (!node.IsLeaving)
        {
            leadership.Propose([new NodeStatusChanged(node.Id.Value, node.IsOnline, node.IsDrained, IsLeaving: true)], isCommitted =>
            {
                if (isCommitted)
                {
                    leadership.Log.Info("Node {0} is shutting down", id);
                }
            });
        }

        // Nodes that are shutting down too cannot replace it as a voter.
        var group = membership().ToMembership().Membership;
        var mustGiveVote = image.Nodes.Values.Any(other => other.Id != id && other.Status == NodeStatus.Online)
            && group.Voters.Any(voter => voter.Node == command.Node) && QuorumManager.ShouldRemoveVoter(group, image);
        client.Tell(new LeaveProgress(CountPartitions(image, id).Alone, node.IsLeaving && !mustGiveVote));
    }

    /// <summary>Compares the members that Akka.Cluster sees with the image.</summary>
    public void OnTick()
    {
        _conflicts.OnTick();
        _clones.OnTick();
        List<IMetadataEvent> events = [];
        foreach (var node in leadership.ProposedState.Image.Nodes.Values)
        {
            var isAlive = leadership.Peers.IsReachable(node) || node.Id == leadership.Settings.Node.Id;
            if (isAlive)
            {
                _joining.Remove(node.Id);
            }

            if (!isAlive && node is { IsOnline: true, IsLeaving: true, IsDrained: true })
            {
                OnDeparted(node);    // its process can end before its last message is sent
            }
            else if (!isAlive && node.IsOnline && !IsFalselySuspected(node))
            {
                LogUnreachable(node);
                events.Add(new NodeStatusChanged(node.Id.Value, IsAlive: false, node.IsDrained, node.IsLeaving));
            }
            else if (isAlive && !node.IsOnline && !node.IsLeaving)
            {
                leadership.Log.Info("Node {0} at {1} is reachable again", node.Id, node.AkkaAddress);
                events.Add(new NodeStatusChanged(node.Id.Value, IsAlive: true, node.IsDrained, IsLeaving: false));
            }
            else if (isAlive && node.IsLeaving && node.IsOnline && HasLeaveExpired(node.Id))
            {
                events.Add(new NodeStatusChanged(node.Id.Value, IsAlive: true, node.IsDrained, IsLeaving: false));
            }
        }

        if (events.Count > 0)
        {
            leadership.Propose(events);
        }
    }

    /// <summary>A replaced disk needs the operator only if it held a partition's only replica.</summary>
    private void LogNewFolder(NodeId node)
    {
        if (CountPartitions(leadership.ProposedState.Image, node).Alone is > 0 and var alone)
        {
            leadership.Log.Warning(
                "Node {0} is back with another data folder, and the old one has the only replica of {1}. See docs/data-is-missing.md",
                node, MessageFormat.Count(alone, "partition"));
        }
        else
        {
            leadership.Log.Info("Node {0} is back with another data folder, and copies its replicas from the other nodes", node);
        }
    }

    private void LogUnreachable(NodeImage node)
    {
        if (node.IsLeaving)
        {
            // A metadata leader that shuts down may know no successor to which it could report its departure.
            LogDeparture(node.Id);
            return;
        }

        if (_joining.Contains(node.Id) && !leadership.Peers.IsMember(node))
        {
            leadership.Log.Info("Node {0} waits until Akka.Cluster has removed its previous process", node.Id);
            return;
        }

        var (stopped, held) = CountOfflineWithout(node.Id);
        leadership.Log.Warning(
            "Node {0} at {1} cannot be reached: {2} partitions are offline until a majority of their replicas is back, {3} are "
                + "under-replicated", node.Id, node.AkkaAddress, stopped, held - stopped);
    }

    private void LogDeparture(NodeId node) => leadership.Log.Info(
        "Node {0} has left{1}", node,
        CountPartitions(leadership.ProposedState.Image, node).Alone > 0 ? "; its partitions are offline until it is back" : "");

    /// <summary>Akka.Cluster reports a member as unreachable if any other member misses it. A node that can send but not receive misses
    /// all others, and would take them offline.</summary>
    private bool IsFalselySuspected(NodeImage node) => leadership.Peers.IsMember(node) && leadership.IsReplicating(node.Id);

    /// <summary>How many of the node's partitions lose their majority without it, and how many it holds.</summary>
    private (int Stopped, int Held) CountOfflineWithout(NodeId node)
    {
        var image = leadership.ProposedState.Image;
        var held = image.Topics.Values.SelectMany(topic => topic.Partitions).Where(partition => partition.Replicas.Contains(node))
            .ToArray();
        return (held.Count(partition => partition.Replicas.Count(IsAvailable) * 2 <= partition.Replicas.Length), held.Length);

        bool IsAvailable(NodeId other) => other != node && image.Nodes.TryGetValue(other, out var found)
            && (other == leadership.Settings.Node.Id || leadership.Peers.IsReachable(found));
    }

    /// <summary>Counts the node's single-replica and replicated partitions.</summary>
    private static (int Alone, int Shared) CountPartitions(ClusterImage image, NodeId node)
    {
        var (alone, shared) = (0, 0);
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.Replicas.Contains(node))
                {
                    _ = partition.Replicas.Length == 1 ? alone++ : shared++;
                }
            }
        }

        return (alone, shared);
    }

    private bool HasLeaveExpired(NodeId node)
    {
        if (_leaving.TryAdd(node, leadership.Now))
        {
            return false;    // the previous leader got the request; restart the timeout
        }

        return leadership.Now - _leaving[node] > LeaveRequestTimeout;
    }

    private void OnDeparted(NodeImage node)
    {
        _leaving.Remove(node.Id);
        var (alone, shared) = CountPartitions(leadership.ProposedState.Image, node.Id);
        LogDeparture(node.Id);
        leadership.Propose([alone + shared == 0
            ? new NodeRemoved(node.Id.Value)
            : new NodeStatusChanged(node.Id.Value, IsAlive: false, node.IsDrained, IsLeaving: true)]);
    }

    /// <summary>The incarnation of a node that is not in the image. With an empty data directory it has lost its Raft state, so it must not
    /// reuse an incarnation that is still in the metadata quorum.</summary>
    private int IncarnationOfUnknownNode(RegisterNode command)
    {
        if (command.ClusterId != Guid.Empty)
        {
            return command.Incarnation;
        }

        var group = membership();
        var known = group.Voters.Concat(group.Learners).Where(replica => replica.Node == command.Node);
        return known.Select(replica => replica.Incarnation + 1).Append(command.Incarnation).Max();
    }

    private IEnumerable<IMetadataEvent> DeclarationsOf(RegisterNode command)
    {
        var state = leadership.ProposedState;
        if (command.Settings is { } settings && !state.Image.Agreed.Has(new NodeId(command.Node), settings))
        {
            yield return new NodeSettingsDeclared(command.Node, settings);
        }

        if (command.ProducerIdsEnd > state.ProducerIdsEnd)
        {
            yield return new ProducerIdsReserved(command.ProducerIdsEnd);
        }
    }

    private void Accept(IActorRef client, int incarnation, RegisterNode command) => client.Tell(
        new NodeAccepted(leadership.Committed.ClusterId, incarnation, membership(), leadership.Committed.Version, command.FolderId)
        {
            LostStateProcess = command.HasLostState ? command.Process : 0,
        });

    private string? WhyNotJoin(RegisterNode command, NodeImage? known)
    {
        var (image, id) = (leadership.ProposedState.Image, command.Node);

        // GivenUpFolders lists the data directories of the nodes that an unsafe recovery of the metadata quorum dropped.
        return command.ClusterId != Guid.Empty && command.ClusterId != image.ClusterId ? OtherCluster(command.ClusterId, image)
            : leadership.ProposedState.GivenUpFolders.Contains(command.FolderId)
                ? $"node {id} was removed with its data, and its replicas were reassigned: start it with an empty data folder"
            : command.EventsVersion < image.ClusterVersion
                ? $"node {id} is too old for a cluster with metadata version {image.ClusterVersion}: upgrade it to "
                    + $"{leadership.Settings.Release.RequiredBy(image.ClusterVersion).Name} or later. "
                    + "A finalized upgrade cannot be rolled back"
            : known is null ? TieredStorageRules.ValidateNodeJoin(leadership.Settings, image)
            : IsSuperseded(command, known) ? WhyNotReturn(command, known)
            : _clones.WhyRefused(command, known);
    }

    /// <summary>Whether the node has run with another data directory, or as a later incarnation, since it last used this one.</summary>
    private static bool IsSuperseded(RegisterNode command, NodeImage known) => command.ClusterId != Guid.Empty
        && (command.Incarnation < known.Incarnation || (command.Incarnation == known.Incarnation && command.FolderId != known.FolderId));

    /// <summary>A superseded directory may return at the node's address, as after a late mount. Anywhere else it is a machine that was
    /// replaced, which would take the node ID whenever its replacement restarts.</summary>
    private static string? WhyNotReturn(RegisterNode command, NodeImage known)
    {
        var obstacle = command.Incarnation == known.Incarnation
                ? $"If this is that folder, and its node.properties was deleted, set folder.id={known.FolderId} in that file"
            : command.AkkaAddress != known.AkkaAddress ? "To return to this one, start it at that address"
            : null;
        return obstacle is null ? null
            : $"node {known.Id} has run with another data folder since this one, last at {known.AkkaAddress}: use that one. "
                + $"If it is lost, start the node with an empty data folder, while the other nodes run. {obstacle}";
    }

    /// <summary>Tells a running process that it was removed or replaced while it could not be reached.</summary>
    private void Verify(RegisterNode command, NodeImage? known, IActorRef client)
    {
        var isCurrent = known?.FolderId == command.FolderId && known.AkkaAddress == command.AkkaAddress;
        if (command.ClusterId != leadership.ProposedState.Image.ClusterId)
        {
            // A member has started without its data, and has founded a cluster of its own.
            if (!isCurrent && known?.AkkaAddress == command.AkkaAddress)
            {
                Reject(command, client, OtherCluster(command.ClusterId, leadership.ProposedState.Image));
            }
        }
        else if (!isCurrent)
        {
            Reject(command, client, known is null
                ? $"node {command.Node} was removed from the cluster"
                : $"another process has registered as node {command.Node}, at {known.AkkaAddress}");
        }
    }

    private void Reject(RegisterNode command, IActorRef client, string reason)
    {
        leadership.Log.Warning("Node {0} at {1} is refused: {2}", command.Node, command.AkkaAddress, reason);
        client.Tell(new NodeRejected(reason, command.FolderId, command.IsRunning));
    }

    public static bool IsOtherCluster(string reason) => reason.StartsWith(OtherClusterPrefix, StringComparison.Ordinal);

    /// <summary>Why a node with another cluster's data folder is refused.</summary>
    public static string OtherCluster(Guid folder, ClusterImage image) =>
        $"{OtherClusterPrefix} {ClusterImage.TextOf(folder)}, and this is cluster {image.ClusterIdText}: "
        + "start it with the seeds of its own cluster. If an empty seed has formed one of them by mistake, mount that seed's volume or "
        + "move its new data folder away, and start it after the others. Only to discard this node's data, start it with an "
        + "empty data folder";
}

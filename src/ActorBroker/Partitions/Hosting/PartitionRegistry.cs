using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>The partitions that this node holds, active or passivated. Adds, updates and deletes them to match the metadata.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class PartitionRegistry(
    IActorContext host, HostedNode node, PartitionActivator activator, ActiveReplicaTicker groups, StartupLogSummaries known,
    RoutePublisher routes,
    PassivatedReplicaScheduler passivated, SummaryJournal journal)
{
    private readonly Dictionary<TopicPartition, HostedPartition> _partitions = [];
    private readonly Dictionary<Guid, TopicImage> _topics = [];
    private readonly DroppedTopics _dropping = new();
    private IReadOnlySet<NodeId> _drained = ImmutableHashSet<NodeId>.Empty;
    private long _routeUid;

    public IReadOnlyCollection<HostedPartition> All => _partitions.Values;

    public HostedPartition? Find(TopicPartition name) => _partitions.GetValueOrDefault(name);

    public HostedPartition? Find(Guid topicId, int number) =>
        _topics.TryGetValue(topicId, out var topic) ? Find(new TopicPartition(topic.Name, number)) : null;

    public void OnTopic(HostPartitions command)
    {
        if (activator.IsClosing)
        {
            return;
        }

        var topic = command.Topic;
        var settings = Assignments.SettingsOf(topic, node.Defaults);
        var before = _topics.GetValueOrDefault(topic.Id);
        for (var i = 0; i < topic.Partitions.Length; i++)
        {
            // Every change brings the whole topic, but usually affects few of its partitions.
            var isUnchanged = before is not null && i < before.Partitions.Length
                && ReferenceEquals(before.Configs, topic.Configs) && ReferenceEquals(before.Partitions[i], topic.Partitions[i]);
            if (!isUnchanged)
            {
                Reconcile(topic, topic.Partitions[i], settings);
            }
        }

        _topics[topic.Id] = topic;
        command.WhenDone?.Client.Tell(command.WhenDone.Reply);
    }

    public void OnNodesDrained(NodesDrained drained)
    {
        _drained = drained.Nodes;
        foreach (var partition in _partitions.Values.Where(partition => partition is { IsGroup: true, IsLeaving: false }))
        {
            if (_topics.TryGetValue(partition.TopicId, out var topic)
                && Assignments.Of(topic, topic.Partitions[partition.Name.Partition], node.Id, _drained) is { } wanted)
            {
                Update(partition, wanted, partition.Settings);
            }
        }
    }

    /// <param name="requester">Receives <see cref="TopicDropped"/> when the data is deleted.</param>
    public void Drop(TopicImage topic, IActorRef requester)
    {
        _topics.Remove(topic.Id);
        var remaining = 0;
        foreach (var image in topic.Partitions)
        {
            if ((Find(new TopicPartition(topic.Name, image.Number)) ?? TakeQueued(topic, image)) is not { } partition)
            {
                continue;
            }

            if (partition.Next?.Id == topic.Id)
            {
                partition.Next = null;
            }

            if (partition.TopicId == topic.Id)
            {
                remaining++;
                if (!partition.IsLeaving)
                {
                    Delete(partition);
                }
            }
        }

        _dropping.Begin(topic.Id, remaining, requester);
    }

    /// <summary>Forgets a deleted or stopped partition, and adds the one that waited for its name.</summary>
    public void Remove(HostedPartition partition)
    {
        _partitions.Remove(partition.Name);
        groups.MayHaveFewerPeers = true;
        _dropping.OnGone(partition.TopicId);
        if (!partition.IsLeaving)
        {
            journal.RequireActor(partition.Name, partition.TopicId);
        }

        if (partition.Next is { } topic && !activator.IsClosing)
        {
            Reconcile(topic, partition.Name.Partition);
        }
    }

    /// <summary>An actor has finished opening or deleting its log, so queued partitions can start.</summary>
    public void ReleaseDiskTurn(IActorRef actor)
    {
        activator.Turns.End(actor);
        while (!activator.IsClosing && activator.Turns.TakeWaiting() is { } next)
        {
            if (Find(next.Topic, next.Partition) is { IsPassivated: true } partition && partition.TopicId == next.Topic)
            {
                activator.Activate(partition);
            }
            else if (_topics.TryGetValue(next.Topic, out var topic))
            {
                Reconcile(topic, next.Partition);
            }
        }
    }

    private void Reconcile(TopicImage topic, int number) =>
        Reconcile(topic, topic.Partitions[number], Assignments.SettingsOf(topic, node.Defaults));

    private void Reconcile(TopicImage topic, PartitionImage image, TopicSettings settings)
    {
        var name = new TopicPartition(topic.Name, image.Number);
        var wanted = Assignments.Of(topic, image, node.Id, _drained);
        if (!_partitions.TryGetValue(name, out var partition))
        {
            if (wanted is not null)
            {
                Add(name, topic.Id, settings, wanted);
            }
            else if (TakeQueued(topic, image) is { } queued)
            {
                Delete(queued);
            }
            else if (node.Directory.Find(name)?.TopicId == topic.Id)
            {
                node.Directory.Remove(name);
            }
        }
        else if (partition.IsLeaving || partition.TopicId != topic.Id)
        {
            partition.Next = wanted is null ? null : topic;
        }
        else if (wanted is null || (wanted.Move?.To == node.Id && !partition.HasReassignment(wanted.Move)))
        {
            // A new replica starts empty: the data here belongs to a removed replica or an earlier reassignment.
            Delete(partition);
            partition.Next = wanted is null ? null : topic;
        }
        else
        {
            Update(partition, wanted, settings);
        }
    }

    /// <summary>A partition starts passivated if its log's state is known without opening it.</summary>
    private void Add(TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned)
    {
        if (assigned.IsGroup)
        {
            assigned = assigned with { IsFirstEpoch = known.IsFirstTerm(name, topicId, assigned) };
            if (TryAddPassivated(name, topicId, settings, assigned))
            {
                return;
            }
        }

        var log = known.Find(name, topicId, assigned);
        if (log is { IsNew: true } && (assigned.IsLeftAlone || journal.HasState(name, topicId)))
        {
            log = null;    // it has lost its peers, and an actor must replace any membership that is still in the journal
        }

        if (log is not null && log.AwaitsRestore(settings))
        {
            log = null;
        }

        if (log is null && !activator.Turns.HasRoom)
        {
            activator.Turns.Wait(topicId, name.Partition, isUrgent: TopicNames.IsInternal(name.Topic));
            return;
        }

        var partition = Register(name, topicId, settings, assigned);
        partition.Closed = log;
        if (log is not null)
        {
            Check.That(partition.Route.TryPassivate(log));
            routes.SetLeader(partition, log.Epoch);
            host.Parent.Tell(new LeaderElected(name, topicId, node.Id, log.Epoch));
        }

        if (log is null || assigned.Move is not null || log.MayAwaitCompaction(settings))
        {
            activator.Activate(partition);
        }
    }

    /// <summary>A replica with peers needs no actor if it is new, or was passivated when the node stopped.</summary>
    private bool TryAddPassivated(TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned)
    {
        var isNew = !journal.TryTake(name, topicId, out var stored) && assigned is { IsFirstEpoch: true, Move: null };
        if (stored is null && !isNew)
        {
            return false;
        }

        var summary = stored is null ? ReplicaSummary.OfNew(assigned) : ReplicaSummary.Decode(stored);
        if (node.Settings.IdleTimeout is null || TopicNames.IsInternal(name.Topic) || !summary.IsSettled(assigned)
            || summary.MissedCompaction(settings) || summary.Log.AwaitsRestore(settings) || !(summary.IsEmpty || known.HadFolder(name)))
        {
            if (!isNew)
            {
                journal.RequireActor(name, topicId);
            }

            return false;
        }

        var (partition, encoded) = (Register(name, topicId, settings, assigned), stored ?? summary.Encode());
        if (isNew)
        {
            journal.Write(partition, encoded);    // nothing waits for it: without it, a restarted replica is rebuilt from its peers
        }

        passivated.Add(partition, summary, encoded, isNew, groups.IsSessionFresh);
        groups.OnAssigned(partition);
        return true;
    }

    private HostedPartition Register(TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned)
    {
        var route = new PartitionRef(name, host.Self, ++_routeUid, node.Settings.AppendsPendingMax)
        {
            Metrics = new PartitionMetrics(node.Directory.Traffic.Of(topicId)),
        };
        var partition = new HostedPartition(name, topicId, settings, assigned, route);
        _partitions.Add(name, partition);
        return partition;
    }

    private void Update(HostedPartition partition, ReplicaAssignment wanted, TopicSettings settings)
    {
        var before = partition.Assigned;
        partition.Assigned = wanted with
        {
            Passivated = before.Passivated,
            Suspended = before.Suspended,
            IsFirstEpoch = wanted.IsFirstEpoch && before.IsFirstEpoch,
        };
        var isReassigned = before.Move != wanted.Move || !before.Replicas.AsSpan().SequenceEqual(wanted.Replicas.AsSpan());
        var startsCompaction = settings.IsCompacted && !partition.Settings.IsCompacted && partition.Closed is { Bytes: > 0 };
        var changesTiering = settings.Tiering != partition.Settings.Tiering && partition.Closed is { } log && log.Epoch != LeaderEpoch.None
            && TierLeader.IsNeeded(settings, log.Remote) && (log.End > Offset.Zero || log.AwaitsRestore(settings));
        groups.MayHaveFewerPeers |= isReassigned;
        if (partition.Settings != settings)
        {
            partition.Settings = settings;
            partition.Actor?.Tell(new Reconfigure(settings));
            routes.SetSettings(partition, settings);
        }

        if (partition.Actor is null)
        {
            if (startsCompaction || changesTiering || (isReassigned && partition.NeedsActor))
            {
                activator.Activate(partition);
            }
            else if (partition.Replica is { } replica)
            {
                passivated.Schedule(replica);
            }
        }
        else if (isReassigned || before.PreferredLeader != wanted.PreferredLeader || before.IsDrained != wanted.IsDrained
            || before.IsEmptied != wanted.IsEmptied || before.MayHaveLostRecords != wanted.MayHaveLostRecords)
        {
            groups.OnAssigned(partition);
            partition.SendAssignment();
        }
    }

    /// <summary>Makes the partition unreachable at once, and deletes its data in the background.</summary>
    private void Delete(HostedPartition partition)
    {
        node.Directory.Remove(partition.Name);
        partition.Route.End();
        partition.IsLeaving = true;
        partition.DropReplica();
        journal.Write(partition, summary: null);
        if (partition.Actor is null)
        {
            node.Workers.DeleteFolder(partition.Name);
        }
        else
        {
            activator.Turns.Delete(partition);
        }
    }

    /// <summary>Registers a partition that was still queued for its first start, so that its data can be deleted.</summary>
    private HostedPartition? TakeQueued(TopicImage topic, PartitionImage image)
    {
        if (!activator.Turns.Forget(topic.Id, image.Number))
        {
            return null;
        }

        var name = new TopicPartition(topic.Name, image.Number);
        var route = new PartitionRef(name, host.Self, ++_routeUid, node.Settings.AppendsPendingMax);
        return _partitions[name] = new HostedPartition(
            name, topic.Id, node.Defaults, new ReplicaAssignment(image.Epoch, Move: null), route);
    }
}

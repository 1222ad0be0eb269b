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

/// <summary>The partitions that a shard holds, active or passivated. Adds, updates and deletes them to match the metadata.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
/// <param name="generation">How many times the shard has failed and been replaced.</param>
internal sealed class PartitionRegistry(
    IActorContext host, HostedNode node, ShardId shard, int generation, PartitionActivator activator, WatchedPeers peers,
    StartupLogSummaries known, RoutePublisher routes, PassivatedReplicaScheduler passivated, SummaryJournal journal)
{
    /// <summary>By <see cref="HostedPartition.StoredName"/>, which is what "name" means in this class.</summary>
    private readonly Dictionary<TopicPartition, HostedPartition> _partitions = [];
    private readonly Dictionary<Guid, TopicImage> _topics = [];
    private readonly DroppedTopics _dropping = new();
    private IReadOnlySet<NodeId> _drained = ImmutableHashSet<NodeId>.Empty;

    /// <summary>The last ID of a route (<c>PartitionRef</c>). Each generation has its own range, so that a new route never equals one of a
    /// failed shard in the same term.</summary>
    private long _routeUid = (long)generation << 40;

    public IReadOnlyCollection<HostedPartition> All => _partitions.Values;

    public HostedPartition? Find(TopicPartition name) => _partitions.GetValueOrDefault(name);

    public HostedPartition? Find(Guid topicId, int number) =>
        _topics.TryGetValue(topicId, out var topic) ? Find(new TopicPartition(topic.StoredName, number)) : null;

    public void OnTopic(HostPartitions command)
    {
        if (activator.IsClosing)
        {
            return;
        }

        var topic = command.Topic;
        var settings = Assignments.SettingsOf(topic, node.Defaults);
        var before = _topics.GetValueOrDefault(topic.Id);
        List<HostedPartition> created = [];
        for (var i = shard.FirstOf(topic); i < topic.Partitions.Length; i += shard.Count)
        {
            // Every change brings the whole topic, but usually affects few of its partitions.
            var isUnchanged = before is not null && i < before.Partitions.Length && before.IsHidden == topic.IsHidden
                && before.LeaderEpochMin == topic.LeaderEpochMin
                && ReferenceEquals(before.Configs, topic.Configs) && ReferenceEquals(before.Partitions[i], topic.Partitions[i]);
            if (!isUnchanged)
            {
                Reconcile(topic, topic.Partitions[i], settings, created);
            }
        }

        _topics[topic.Id] = topic;

        // After the loop, so that their initial states share one write to the journal.
        created.ForEach(partition => activator.Prepare(partition, topic.Partitions.Length));
    }

    public void OnNodesDrained(NodesDrained drained)
    {
        _drained = drained.Nodes;

        foreach (var partition in _partitions.Values.Where(partition => partition is { HasPeers: true, IsDeleting: false }))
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
        for (var i = shard.FirstOf(topic); i < topic.Partitions.Length; i += shard.Count)
        {
            var image = topic.Partitions[i];
            if ((Find(new TopicPartition(topic.StoredName, image.Number)) ?? TakeUnopened(topic, image)) is not { } partition)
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
                if (!partition.IsDeleting)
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
        _partitions.Remove(partition.StoredName);
        peers.MayHaveFewerPeers = true;
        _dropping.OnGone(partition.TopicId);
        if (partition.Next is { } topic && !activator.IsClosing)
        {
            Reconcile(topic, partition.Name.Partition);
        }
    }

    /// <summary>Deletes a directory that no partition uses. A placeholder holds its name meanwhile, so that a new replica waits.</summary>
    /// <returns>False if the name is in use.</returns>
    public bool TryDeleteUnhosted(TopicPartition name)
    {
        if (activator.IsClosing || _partitions.ContainsKey(name))
        {
            return false;
        }

        Register(name, Guid.Empty, node.Defaults, new ReplicaAssignment(LeaderEpoch.None, Move: null)).Enter(HostedState.Deleting);
        node.Workers.DeleteFolder(name);
        return true;
    }

    /// <summary>Starts another actor for a partition whose last one stopped unexpectedly. Clients get errors until it has a role.</summary>
    public void Retry(HostedPartition partition)
    {
        if (partition is { State: HostedState.Failed, Actor: null } && !activator.IsClosing)
        {
            partition.Retry?.OnAttempt();
            partition.Route = NewRoute(partition.StoredName, partition.TopicId);
            activator.Activate(partition);
        }
    }

    /// <summary>An actor has finished opening or deleting its log, so queued partitions can start.</summary>
    public void ReleaseOpenSlot(IActorRef actor)
    {
        activator.OpenLimiter.End(actor);
        while (!activator.IsClosing && activator.OpenLimiter.TakeWaiting() is { } next)
        {
            if (Find(next.Topic, next.Partition) is { MayActivate: true } partition && partition.TopicId == next.Topic)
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

    /// <param name="created">Receives the partition if it is new.</param>
    private void Reconcile(TopicImage topic, PartitionImage image, TopicSettings settings, List<HostedPartition>? created = null)
    {
        var name = new TopicPartition(topic.StoredName, image.Number);
        var wanted = Assignments.Of(topic, image, node.Id, _drained);
        if (!_partitions.TryGetValue(name, out var partition))
        {
            if (wanted is not null)
            {
                Add(name, topic.Id, settings, wanted);
                if (Find(name) is { State: HostedState.Passivated, Assigned.IsFirstEpoch: true } added)
                {
                    created?.Add(added);
                }
            }
            else if (TakeUnopened(topic, image) is { } unopened)
            {
                Delete(unopened);
            }
            else
            {
                routes.Remove(new TopicPartition(topic.Name, image.Number), topic.Id);
            }
        }
        else if (partition.IsDeleting || partition.TopicId != topic.Id)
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
        // Also for a single replica, because a reassignment can give it peers before its actor starts.
        assigned = assigned with { IsFirstEpoch = known.IsFirstTerm(name, topicId, assigned) };
        if (assigned.HasPeers)
        {
            assigned = assigned with { LedEpoch = assigned.IsFirstEpoch ? null : known.LedEpoch(name) };
            if (TryAddPassivated(name, topicId, settings, assigned))
            {
                return;
            }
        }

        var log = known.Find(name, topicId, assigned, out var isStored);
        if (log is not null && (log.AwaitsRestore(settings) || settings.Keys.IsChecking || assigned.IsBelowEpochMinOf(settings)))
        {
            log = null;
        }

        if (log is null && isStored)
        {
            journal.RequireActor(name, topicId);
        }

        if (log is null && !activator.OpenLimiter.HasRoom)
        {
            activator.OpenLimiter.Enqueue(
                topicId, name.Partition, isUrgent: assigned.LedEpoch is not null || TopicNames.IsInternal(name.Topic));
            return;
        }

        var partition = Register(name, topicId, settings, assigned);
        (partition.Closed, partition.IsSizeUnchecked) = (log, log is { IsNew: false } && known.HadFolder(name));
        if (log is not null)
        {
            Check.That(partition.Route.TryPassivate(log));
            if (!assigned.IsFirstEpoch) node.Storage.Restore.OnSingleReplicaStarted(partition.Name, log.End);
            routes.SetLeader(partition, log.Epoch);
            node.Broker.Tell(new LeaderElected(partition.Name, topicId, node.Id, log.Epoch));
        }

        if (log is null || assigned.Move is not null || log.MayAwaitCompaction(settings) || log.AwaitsDelivery(settings))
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

        if (stored is not null && SingleReplicaSummary.Is(stored))
        {
            journal.RequireActor(name, topicId);    // the partition has gained peers since the summary was stored
            return false;
        }

        var summary = stored is null ? ReplicaSummary.OfNew(assigned) : ReplicaSummary.Decode(stored);
        if (node.Settings.IdleTimeout is null || TopicNames.IsInternal(name.Topic) || !summary.IsStable(assigned) || assigned.HasLostLog
            || settings.Keys.IsChecking || assigned.IsBelowEpochMinOf(settings) || summary.Log.AwaitsDelivery(settings)
            || summary.MissedCompaction(settings) || summary.Log.AwaitsRestore(settings) || !(summary.IsEmpty || known.HadFolder(name)))
        {
            if (!isNew)
            {
                journal.RequireActor(name, topicId);
            }

            return false;
        }

        var (partition, encoded) = (Register(name, topicId, settings, assigned), stored ?? summary.Encode());
        partition.IsSizeUnchecked = !isNew && known.HadFolder(name);
        if (isNew)
        {
            journal.Write(partition, encoded);    // not awaited: if this write is lost, a restarted replica is rebuilt from its peers
        }

        passivated.Add(partition, summary, encoded, isNew, peers.IsSessionFresh);
        peers.OnAssigned(partition);
        return true;
    }

    private HostedPartition Register(TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned)
    {
        var ownName = new TopicPartition(TrashNames.OwnNameOf(name.Topic), name.Partition);
        var partition = new HostedPartition(ownName, topicId, settings, assigned, NewRoute(name, topicId));
        _partitions.Add(name, partition);
        known.OnRegistered(name);
        return partition;
    }

    private PartitionRef NewRoute(TopicPartition name, Guid topicId) => new(name, host.Self, ++_routeUid, node.Settings.AppendsPendingMax)
    {
        Metrics = new PartitionMetrics(node.Directory.Traffic.Of(topicId)),
    };

    private void Update(HostedPartition partition, ReplicaAssignment wanted, TopicSettings settings)
    {
        var before = partition.Assigned;
        partition.Assigned = wanted with
        {
            Passivated = before.Passivated,
            Suspended = before.Suspended,
            LedEpoch = before.LedEpoch,
            IsFirstEpoch = wanted.IsFirstEpoch && before.IsFirstEpoch,
        };
        var isReassigned = before.Move != wanted.Move || !before.Replicas.AsSpan().SequenceEqual(wanted.Replicas.AsSpan());
        var startsCompaction = settings.IsCompacted && !partition.Settings.IsCompacted && partition.Closed is { Bytes: > 0 };
        var changesTiering = settings.Tiering != partition.Settings.Tiering && partition.Closed is { } log && log.Epoch != LeaderEpoch.None
            && TieringLeader.IsNeeded(settings, log.Remote) && (log.End > Offset.Zero || log.AwaitsRestore(settings));
        var changesIndex = (settings.Keys.IsIndexed != partition.Settings.Keys.IsIndexed && partition.Closed?.End > Offset.Zero)
            || (settings.Keys.IsChecking && settings.Keys != partition.Settings.Keys);
        peers.MayHaveFewerPeers |= isReassigned;
        if (partition.Settings != settings)
        {
            partition.Actor?.Tell(new Reconfigure(settings));
            routes.SetSettings(partition, settings);
        }

        if (partition is { State: HostedState.Failed, Actor: null })
        {
            if (isReassigned)
            {
                Retry(partition);
            }
        }
        else if (partition.Actor is null)
        {
            if (startsCompaction || changesTiering || changesIndex || wanted.IsBelowEpochMinOf(settings)
                || partition.Closed?.AwaitsDelivery(settings) == true || (isReassigned && partition.NeedsActor))
            {
                activator.Activate(partition);
            }
            else if (partition.Replica is { } replica)
            {
                passivated.Schedule(replica);
            }
        }
        else if (isReassigned || before.PreferredLeader != wanted.PreferredLeader
            || before.HasLostLog != wanted.HasLostLog || before.MayHaveLostRecords != wanted.MayHaveLostRecords)
        {
            peers.OnAssigned(partition);
            partition.SendAssignment();
        }
    }

    /// <summary>Makes the partition unreachable at once, and deletes its data in the background.</summary>
    private void Delete(HostedPartition partition)
    {
        routes.Remove(partition.RouteName, partition.TopicId);
        partition.Route.End();
        partition.Enter(HostedState.Deleting);
        partition.DropReplica();
        journal.Write(partition, summary: null);
        if (partition.Actor is null)
        {
            node.Workers.DeleteFolder(partition.StoredName);
        }
        else
        {
            activator.OpenLimiter.Start(partition);
        }
    }

    /// <summary>Registers a partition that was still queued for its first start, or whose deletion a failed shard did not finish, so that
    /// its data can be deleted.</summary>
    private HostedPartition? TakeUnopened(TopicImage topic, PartitionImage image)
    {
        var name = new TopicPartition(topic.StoredName, image.Number);
        return activator.OpenLimiter.Forget(topic.Id, image.Number) || known.IsLeftover(name, topic.Id)
            ? Register(name, topic.Id, node.Defaults, new ReplicaAssignment(image.Epoch, Move: null))
            : null;
    }
}

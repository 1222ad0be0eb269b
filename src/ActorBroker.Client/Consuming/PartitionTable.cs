using System.Collections.Frozen;
using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>The engine's assigned partitions, with their start offsets and errors.</summary>
/// <remarks>Runs inside the engine, the actor that fetches for a consumer.</remarks>
/// <param name="pause">The backoff after a failed offset lookup.</param>
internal sealed class PartitionTable(
    ConsumerSharedState shared,
    ConsumerSettings settings,
    StartOffsetResolver resolver,
    StreamTable streams,
    ChunkDispatcher dispatcher,
    IActorContext context,
    ITimerScheduler timers,
    TimeSpan pause,
    CancellationToken ended)
{
    private readonly Dictionary<TopicPartition, AssignedPartition> _assigned = [];
    private readonly ILoggingAdapter _logging = context.GetLogger();
    private readonly IActorRef _self = context.Self;
    private readonly WarningThrottle _warnings = new();

    /// <summary>Whether a group assigns the partitions. An unknown partition is then retried, because metadata may be stale.</summary>
    public bool IsGroupManaged { get; set; }

    public IReadOnlyCollection<AssignedPartition> All => _assigned.Values;

    public AssignedPartition? Find(TopicPartition partition) => _assigned.GetValueOrDefault(partition);

    /// <returns>The state to replace; null if the partition is not assigned or is being revoked. If it is being revoked, its position is
    /// also discarded, so that the position is not committed.</returns>
    public AssignedPartition? BeginSeek(TopicPartition partition)
    {
        var found = Find(partition);
        if (found is not { IsRevoked: true })
        {
            return found;
        }

        found.InvalidatePosition();
        return null;
    }

    public void Remove(IEnumerable<AssignedPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            partition.MarkReleased();
            _assigned.Remove(partition.Partition);
        }

        DivideBuffer();
        Publish();
    }

    public void OnOutOfRange(AssignedPartition partition, StreamEnded ended)
    {
        var (wanted, reset) = (partition.NextFetch, settings.ResetOf(partition.Partition));
        if (reset == OffsetReset.Error)
        {
            Fault(partition, new OffsetOutOfRangeException(
                $"{partition.Partition}: offset {wanted} is not in {ended.LogStart}..{ended.HighWatermark}, and OffsetReset is Error.",
                partition.Partition, wanted));
            return;
        }

        _logging.Warning(
            "{0}: offset {1} is not in {2}..{3}; resuming at the {4}", partition.Partition, wanted, ended.LogStart, ended.HighWatermark,
            reset);
        var next = reset == OffsetReset.Earliest ? ended.LogStart : ended.HighWatermark;
        if (next <= wanted)
        {
            Replace(partition, StartOffsetResolver.AfterReset(reset));    // the log was truncated
            Resolve();
            return;
        }

        // Keep the buffered records: they precede the gap.
        partition.NextFetch = next;
        if (partition.Chunks.Count == 0 && !dispatcher.IsBusy)
        {
            partition.MoveTo(next);
        }

        streams.Open(partition);
    }

    /// <summary>Ends the assignments whose fetch has failed because their topic is gone. Their offsets mean nothing in a new one.</summary>
    /// <param name="view">From after that failure.</param>
    public void EndDeletedTopics(ClusterView view, GroupMemberHandle group)
    {
        foreach (var partition in All.Where(partition => partition.NeedsStream).ToArray())
        {
            var topic = partition.Partition.Topic;
            if (view.IsRecreated(topic, partition.TopicId))
            {
                OnRecreated(partition, group);
            }
            else if (view.IsMissing(topic) && !IsGroupManaged)
            {
                partition.IsTopicDeleted = true;
                Fault(partition, new UnknownTopicOrPartitionException(
                    $"{partition.Partition} cannot be read: there is no such topic any more."));
            }
        }

        Resolve();
    }

    private void OnRecreated(AssignedPartition partition, GroupMemberHandle group)
    {
        if (IsGroupManaged)
        {
            // A revocation ends what the application keeps for the partition, and the new topic may have other partitions.
            group.Tell(new TopicRecreated(partition));
            return;
        }

        partition.IsTopicDeleted = true;
        if (!partition.IsTopicConfirmed)
        {
            Replace(partition, partition.Start);    // only the metadata was old
        }
        else if (partition.End is not null || settings.OffsetReset == OffsetReset.Error)
        {
            Fault(partition, new OffsetOutOfRangeException(
                $"{partition.Partition} cannot be read from offset {partition.NextFetch}: its topic was deleted and created again. "
                    + "Seek, or assign it again, to read the new topic.",
                partition.Partition));
        }
        else
        {
            Replace(partition, settings.HasGroup ? Start.Committed : Start.Earliest);
        }
    }

    public void Fault(AssignedPartition partition, BrokerException error)
    {
        partition.IsFaulted = true;
        partition.SeekDone?.TrySetException(error);
        partition.SeekDone = null;
        dispatcher.Fault(partition, error);
    }

    /// <param name="isHeld">Whether the lookup of their start offsets must wait until the OnAssigned callback has completed.</param>
    public AssignedPartition[] Add(IEnumerable<TopicPartitionStart> partitions, bool isHeld)
    {
        AssignedPartition[] added =
            [.. partitions.Select(
                one => new AssignedPartition(
                    one.Partition, one.Start, ConsumerSettings.StreamBufferBytesMin) { End = one.End, AwaitsOnAssigned = isHeld })];
        foreach (var partition in added)
        {
            _assigned.Add(partition.Partition, partition);
        }

        DivideBuffer();
        Publish();
        Resolve();
        return added;
    }

    private void DivideBuffer()
    {
        var share = settings.StreamBufferBytes(_assigned.Count);
        foreach (var partition in _assigned.Values)
        {
            partition.Credit.LimitBytes = share;
        }
    }

    private void Publish() => shared.Assigned = _assigned.ToFrozenDictionary();

    /// <summary>Replaces a partition's state, for a seek.</summary>
    public AssignedPartition Replace(AssignedPartition old, Start start)
    {
        old.MarkReleased();
        streams.Close(old);
        old.SeekDone?.TrySetResult();
        var next = new AssignedPartition(old.Partition, start, settings.StreamBufferBytes(_assigned.Count))
        {
            End = old.End,
            IsPaused = old.IsPaused,
            Committed = old.IsTopicDeleted ? Offset.None : old.Committed,
            FoundCommit = old.FoundCommit,
        };

        // A group has assigned a partition of that very topic, and an offset comes from its records.
        if (IsGroupManaged || (start.Kind == StartKind.At && !old.IsTopicDeleted))
        {
            shared.Topics.Bind(next, old.TopicId);
            next.IsTopicConfirmed = old.IsTopicConfirmed;
        }

        _assigned[old.Partition] = next;
        Publish();
        return next;
    }

    /// <summary>Looks up the start offsets that are still unknown.</summary>
    public void Resolve()
    {
        ImmutableArray<AssignedPartition> open = [.. _assigned.Values.Where(partition =>
            partition is { Position: null, IsRevoked: false, IsFaulted: false, IsBeingResolved: false, AwaitsOnAssigned: false })];
        if (open.IsEmpty)
        {
            return;
        }

        foreach (var partition in open)
        {
            partition.IsBeingResolved = true;
        }

        resolver.Find([.. open.Select(partition => (partition.Partition, partition.Start))], ended).PipeTo(
            _self, _self, found => new PositionsFound(open, found, null), error => new PositionsFound(open, [], error));
    }

    public void OnPositionsFound(PositionsFound found)
    {
        foreach (var partition in found.For)
        {
            partition.IsBeingResolved = false;
        }

        if (found.Error is not null)
        {
            OnPositionsNotFound(found);
            return;
        }

        foreach (var one in found.Found)
        {
            var partition = found.For.First(partition => partition.Partition == one.Partition);
            if (partition.IsRevoked)
            {
                continue;
            }

            if (one.Error is not null)
            {
                Fault(partition, one.Error);
                continue;
            }

            Bind(partition, one);
            var position = one.Position;
            if (partition.FoundCommit is null && settings.OnCommitFound is { } callback)
            {
                partition.FoundCommit = new CommittedOffset(one.Position, LeaderEpoch.None, one.Metadata);
                position = callback(partition);
            }

            partition.MoveTo(position);
            partition.NextFetch = position;
            partition.Committed = one.Committed == Offset.None ? partition.Committed : one.Committed;
            partition.SeekDone?.TrySetResult();
            partition.SeekDone = null;
            streams.Open(partition);
        }
    }

    private void Bind(AssignedPartition partition, FoundStart start)
    {
        if (shared.Topics.Bind(partition, start.TopicId))
        {
            _logging.Warning(
                "{0}: its topic was deleted and created again. Reading continues at offset {1} of the new topic", partition.Partition,
                start.Position);
        }
    }

    private void OnPositionsNotFound(PositionsFound found)
    {
        var error = found.Error as BrokerException ?? new BrokerException(SessionError.None, false, found.Error!.Message, found.Error);
        if (error.IsRetriable && (IsGroupManaged || error is not UnknownTopicOrPartitionException))
        {
            if (error is BrokerUnavailableException { WasNeverAvailable: true } never)
            {
                dispatcher.FailUnavailable(never);
                foreach (var partition in found.For)
                {
                    partition.SeekDone?.TrySetException(never);
                }
            }

            if (_warnings.IsDue(context.System.Scheduler.MonotonicClock))
            {
                _logging.Warning("Could not look up offsets yet: {0}", error.Message);
            }

            timers.StartSingleTimer(new ResolveTick(), new ResolveTick(), pause);
            return;
        }

        foreach (var partition in found.For.Where(partition => !partition.IsRevoked))
        {
            Fault(partition, error);
        }
    }
}

/// <summary>The result of <see cref="StartOffsetResolver"/>, or its failure.</summary>
internal sealed record PositionsFound(ImmutableArray<AssignedPartition> For, ImmutableArray<FoundStart> Found, Exception? Error)
    : IDeadLetterSuppression;

/// <summary>Timer: retry the start offset lookup.</summary>
internal sealed record ResolveTick;

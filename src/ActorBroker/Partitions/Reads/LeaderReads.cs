using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Reads;

/// <summary>Serves fetches and offset lookups on the leader, for one epoch.</summary>
/// <remarks>Owner: <see cref="States.LeaderState"/>.</remarks>
/// <param name="writeStaged">Writes the appends that are buffered in memory to the log, so that a read does not overtake them.</param>
internal sealed class LeaderReads(PartitionActor actor, Replica replica, LeaderEpoch epoch, Action writeStaged)
{
    private readonly Queue<(IActorRef Client, FindOffset Request, long Mark)> _unconfirmedOffsets = [];
    private readonly IActorRef _self = actor.ActorContext.Self;
    private CopiedHistory _history = CopiedHistory.Apply(actor.Topic.Link, actor.PartitionContext, replica.Log);
    private FetchReader? _readers;
    private bool _hasFollowerReaders;
    private long _announced;

    public bool IsIdle => (_readers?.Count ?? 0) + _unconfirmedOffsets.Count == 0;

    /// <summary>Created lazily.</summary>
    private FetchReader Readers => _readers ??= new FetchReader(Raft, Log, Tier, PartitionContext, writeStaged, _self);

    private ReplicatedLog Raft => replica.Raft;

    private PartitionLog Log => replica.Log;

    private TieredLog Tier => replica.Tier;

    private PartitionContext PartitionContext => actor.PartitionContext;

    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case Fetch fetch:
                OnFetch(fetch, sender);
                return true;
            case CompleteFetch complete:
                Readers.OnCompleteFetch(complete, sender);
                return true;
            case AbandonFetch abandon:
                Readers.OnAbandonFetch(abandon, sender);
                return true;
            case MemoryAvailable:
                Readers.OnMemoryAvailable();
                return true;
            case ColdReadEnded { IsForFollower: false }:
                Readers.OnColdReadEnded();
                return true;
            case FindOffset find:
                OnFindOffset(find, sender);
                return true;
            case FindEpochEnd find:
                OnFindEpochEnd(find, sender);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Completes the reads that waited for records, for a new log start, or for a confirmation of the leadership.</summary>
    public void Advance()
    {
        _readers?.CompleteReady();
        AnnounceCommitToFollowers();

        // HasLedSince: a majority has confirmed this leader after the mark, as in Raft's ReadIndex.
        while (_unconfirmedOffsets.TryPeek(out var next) && Raft.HasLedSince(next.Mark))
        {
            _unconfirmedOffsets.Dequeue();
            Respond(next.Request, next.Client);
        }
    }

    public void OnReconfigure()
    {
        _history = CopiedHistory.Apply(actor.Topic.Link, PartitionContext, Log);
        if (actor.Topic.IsHidden) RefuseAll(FetchError.NotLeader);
    }

    /// <summary>Refuses a request with the log's current bounds.</summary>
    public void Refuse(RequestId id, FetchError error, IActorRef client) => Readers.Refuse(id, error, client);

    /// <summary>Completes every waiting fetch with the records that there are.</summary>
    public void RespondAll() => _readers?.RespondAll();

    public void RefuseAll(FetchError error)
    {
        while (_unconfirmedOffsets.TryDequeue(out var next))
        {
            Readers.Refuse(next.Request.Id, error, next.Client);
        }

        _readers?.RefuseAll(error);
    }

    private void OnFetch(Fetch command, IActorRef consumer)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, consumer);
        }
        else if (command.ReadReplica != NodeId.None && HasRecords(command.ReadReplica, command.From))
        {
            _hasFollowerReaders = true;
            consumer.Tell(
                new Fetched(command.Id, null, command.From, Log.Offsets.HighWatermark, Tier.Start) { ReadAt = command.ReadReplica }, _self);
        }
        else if (command.From <= Log.Offsets.End || command.CurrentEpoch != LeaderEpoch.None)
        {
            Readers.Serve(command, consumer);
        }
        else
        {
            // A consumer resets its offset on OFFSET_OUT_OF_RANGE, although a newer leader may have that offset. Clients that
            // send their epoch (KIP-320) detect this themselves.
            Readers.ServeWhenConfirmed(command, consumer);
        }
    }

    private void OnFindOffset(FindOffset command, IActorRef client)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, client);
        }
        else if (command is { ConfirmsLeader: true, Query: OffsetQuery.Latest })
        {
            RespondWhenConfirmed(command, client);
        }
        else
        {
            writeStaged();
            Respond(command, client);
        }
    }

    private void OnFindEpochEnd(FindEpochEnd command, IActorRef client)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, client);
            return;
        }

        writeStaged();
        var copied = _history.Find(command, Tier.Start, Log.Offsets.End);
        if (copied is not null || !Tier.IsRemote(Tier.Start) || !Tier.Requests.TryFind(command, client, _self))
        {
            client.Tell(copied ?? OffsetLookup.Find(command, Log, epoch), _self);
        }
    }

    /// <summary>Waits until a majority confirms that this replica still leads (Raft's read index, dissertation section 6.4).</summary>
    private void RespondWhenConfirmed(FindOffset request, IActorRef client)
    {
        if (_unconfirmedOffsets.Count >= PartitionContext.Settings.ParkedFetchesMax)
        {
            Readers.Refuse(request.Id, FetchError.Overloaded, client);
            return;
        }

        writeStaged();
        _unconfirmedOffsets.Enqueue((client, request, Raft.MarkLeadership()));
        Advance();    // a group of one is confirmed at once
    }

    private void Respond(FindOffset request, IActorRef client)
    {
        var local = OffsetLookup.Find(request, Log, Tier, epoch, out var unreadable);
        if (!Tier.IsRemote(Tier.Start) || !Tier.Requests.TryFind(request, local, client, _self))
        {
            client.Tell(local, _self);
        }

        if (unreadable is { } batch)
        {
            PartitionContext.Unreadable.Report(PartitionContext.Name, batch);
        }
    }

    /// <summary>Whether a follower could serve a consumer at once. An offset before the log start is left to the leader, because
    /// consumers reset it only on the leader's error.</summary>
    private bool HasRecords(NodeId follower, Offset from)
    {
        foreach (var status in Raft.Followers)
        {
            if (status.Id.Node == follower.Value)
            {
                return status.State == ProgressState.Replicate && status.DurableEnd >= from.Value && from >= Tier.Start;
            }
        }

        return false;
    }

    /// <summary>Followers normally learn the commit offset with the next records. If none are in flight, sends it now, so that their
    /// consumers need not wait for a heartbeat.</summary>
    private void AnnounceCommitToFollowers()
    {
        if (_hasFollowerReaders && Raft.Commit > _announced && Raft.Commit == Raft.End && !Raft.IsBusy)
        {
            _announced = Raft.Commit;
            Raft.BroadcastCommit();
        }
    }
}

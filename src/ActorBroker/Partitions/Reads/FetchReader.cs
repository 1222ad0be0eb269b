using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Reads;

/// <summary>Serves fetches from the committed log, and parks those that cannot be answered yet.</summary>
/// <remarks>Owner and only caller: the partition's actor, or its <see cref="LeaderReads"/>.</remarks>
/// <param name="beforeRead">Called before anything is read from the log.</param>
internal sealed class FetchReader(
    ReplicatedLog raft, PartitionLog log, TieredLog tier, PartitionContext context, Action beforeRead, IActorRef self)
{
    private readonly ParkedFetches _parked = new();
    private readonly FetchMemoryQueue _memoryQueue = new(self);
    private List<(Task Load, Fetch Fetch, IActorRef Consumer)>? _cold;

    /// <summary>The error for a fetch offset beyond the log end.</summary>
    public FetchError BeyondEnd { get; init; } = FetchError.OffsetOutOfRange;

    /// <summary>The number of fetches that are parked or wait for the disk.</summary>
    public int Count => _parked.Count + (_cold?.Count ?? 0);

    public void Serve(Fetch command, IActorRef consumer)
    {
        if (command.DelayedRecords == LinkNames.FromPending)
        {
            var pending = Offset.Min(log.DelayedFrom ?? EndFor(command), EndFor(command));
            command = command with { From = Offset.Max(command.From, Offset.Max(pending, tier.Start)) };
        }

        if (command.NeedsRecords)
        {
            beforeRead();
            command = SkipEmptyBatches(command);
        }

        var available = Available(command);
        if (command.BytesMax == 0 || CanComplete(command, available))
        {
            Respond(command, consumer);
        }
        else if (TryPark(command, consumer) is { } parked && (!command.WasParked || parked.HasChanged(available, log, tier.Start)))
        {
            parked.ReportProgress(available, log, tier.Start, self);
        }
    }

    /// <summary>Serves the fetch once a majority has confirmed that this replica still leads.</summary>
    public void ServeWhenConfirmed(Fetch command, IActorRef consumer)
    {
        beforeRead();
        var mark = raft.MarkLeadership();

        // HasLedSince: a majority has confirmed this leader after the mark, as in Raft's ReadIndex.
        if (raft.HasLedSince(mark))
        {
            Serve(command, consumer);
        }
        else if (TryPark(command, consumer) is { } parked)
        {
            parked.UnconfirmedSince = mark;
        }
    }

    public void OnCompleteFetch(CompleteFetch command, IActorRef consumer)
    {
        if (_parked.Find(consumer, command.Id) is { UnconfirmedSince: null, Fetch: var fetch })
        {
            _parked.Remove(consumer, command.Id);
            Respond(fetch with { BytesMax = Math.Min(command.BytesMax, fetch.BytesMax), IsLimitHard = command.IsLimitHard }, consumer);
        }
    }

    public void OnAbandonFetch(AbandonFetch command, IActorRef consumer) => _parked.Remove(consumer, command.Id);

    /// <summary>Resumes the fetches that wait for memory.</summary>
    public void OnMemoryAvailable()
    {
        while (_memoryQueue.TryPeek(out var consumer, out var id))
        {
            if (_parked.Find(consumer, id) is { UnconfirmedSince: null, Fetch: var fetch })
            {
                if (!TryRespond(fetch, consumer, isFirst: true))
                {
                    _memoryQueue.Requeue();
                    return;
                }

                _parked.Remove(consumer, id);
            }

            _memoryQueue.Dequeue();
        }
    }

    /// <summary>Resumes the fetches whose records are in the page cache by now. Each leaves the list only after its reply, so that a disk
    /// error fails it with the others.</summary>
    public void OnColdReadEnded()
    {
        while (_cold is { } cold && cold.FindIndex(static each => each.Load.IsCompleted) is >= 0 and var index)
        {
            Respond(cold[index].Fetch, cold[index].Consumer);
            cold.RemoveAt(index);
        }
    }

    /// <summary>Completes or updates the parked fetches after the high watermark or the log start may have moved.</summary>
    public void CompleteReady()
    {
        if (_parked.Count == 0)
        {
            return;
        }

        beforeRead();    // it may re-enter this method, so call it before the loop
        foreach (var parked in _parked.All())
        {
            if (parked.UnconfirmedSince is { } mark)
            {
                if (raft.HasLedSince(mark))
                {
                    Serve(parked.Fetch, parked.Consumer);    // removes the entry, or replaces it
                }

                continue;
            }

            parked.Fetch = SkipEmptyBatches(parked.Fetch);
            var (consumer, fetch) = (parked.Consumer, parked.Fetch);
            if (_memoryQueue.Contains(consumer, fetch.Id))
            {
                continue;
            }

            var available = Available(fetch);
            if (CanComplete(fetch, available))
            {
                Respond(fetch, consumer);
            }
            else if (parked.HasChanged(available, log, tier.Start))
            {
                parked.ReportProgress(available, log, tier.Start, self);
            }
        }
    }

    /// <summary>Completes all parked fetches with the available data. Those that wait for an explicit completion get an empty reply, and
    /// retry.</summary>
    public void RespondAll()
    {
        foreach (var parked in _parked.All())
        {
            var (consumer, fetch) = (parked.Consumer, parked.Fetch);
            if (fetch.WaitsForCompletion || !TryRespond(fetch, consumer))
            {
                TryRespond(fetch with { BytesMax = 0 }, consumer);
            }
        }

        foreach (var (_, fetch, consumer) in _cold ?? [])
        {
            TryRespond(fetch with { BytesMax = 0 }, consumer);
        }

        Clear();
    }

    /// <summary>Fails all parked fetches.</summary>
    public void RefuseAll(FetchError error)
    {
        foreach (var parked in _parked.All())
        {
            parked.Consumer.Tell(new FetchRefused(parked.Fetch.Id, error, Offset.None, Offset.None), self);
        }

        _cold?.ForEach(each => each.Consumer.Tell(new FetchRefused(each.Fetch.Id, error, Offset.None, Offset.None), self));

        Clear();
    }

    public void Refuse(RequestId id, FetchError error, IActorRef client) =>
        client.Tell(new FetchRefused(id, error, log.Offsets.HighWatermark, tier.Start), self);

    private void Clear()
    {
        _parked.Clear();
        _cold = null;
        _memoryQueue.Clear();
    }

    /// <summary>The readable bytes. Only 0 or 1 for the usual fetch that is satisfied by any data, which avoids measuring the
    /// log.</summary>
    private long Available(Fetch fetch) =>
        fetch.From >= EndFor(fetch) ? 0
        : fetch.BytesMin <= 1 ? 1
        : fetch.From < tier.Start ? 0
        : tier.IsRemote(fetch.From) ? fetch.BytesMin
        : log.BytesFrom(fetch.From);

    private Offset EndFor(Fetch fetch) => fetch.IsCommittedOnly ? log.LastStable : log.Offsets.HighWatermark;

    /// <summary>Advances the fetch offset past empty batches, if the client needs records.</summary>
    private Fetch SkipEmptyBatches(Fetch fetch) =>
        fetch.NeedsRecords && fetch.From >= tier.LocalStart
        && log.SkipEmpty(fetch.From, EndFor(fetch)) is var from && from != fetch.From ? fetch with { From = from } : fetch;

    private bool IsOutOfRange(Offset from) => from < tier.Start || from > log.Offsets.End;

    private bool CanComplete(Fetch fetch, long available) =>
        (available >= fetch.BytesMin && !fetch.WaitsForCompletion) || IsOutOfRange(fetch.From);

    /// <returns>Null if it was refused because too many fetches are parked.</returns>
    private ParkedFetch? TryPark(Fetch fetch, IActorRef consumer)
    {
        if (_parked.Count >= context.Settings.ParkedFetchesMax && _parked.Find(consumer, fetch.Id) is null)
        {
            Refuse(fetch.Id, FetchError.Overloaded, consumer);
            return null;
        }

        return _parked.Add(consumer, fetch);
    }

    /// <summary>Replies, or parks the fetch until memory is available. A parked fetch is removed only after the reply, so that a disk error
    /// fails it with the others.</summary>
    private void Respond(Fetch fetch, IActorRef consumer)
    {
        if (TryRespond(fetch, consumer))
        {
            _parked.Remove(consumer, fetch.Id);
        }
        else if (TryPark(fetch, consumer) is not null)
        {
            consumer.Tell(
                new FetchParked(fetch.Id, 0, log.Offsets.HighWatermark, tier.Start, IsShortOfMemory: true) { LastStable = log.LastStable },
                self);
            _memoryQueue.Add(fetch.Memory!.Limit, consumer, fetch.Id);
        }
    }

    /// <returns>False if no memory is available for the read.</returns>
    private bool TryRespond(Fetch fetch, IActorRef consumer, bool isFirst = false)
    {
        beforeRead();
        fetch = SkipEmptyBatches(fetch);
        if (IsOutOfRange(fetch.From))
        {
            Refuse(fetch.Id, fetch.From < tier.Start ? FetchError.OffsetOutOfRange : BeyondEnd, consumer);
            return true;
        }

        var bytesMax = fetch.From < EndFor(fetch) ? fetch.BytesMax : 0;
        if (bytesMax > 0 && !fetch.WasLoaded && !tier.IsRemote(fetch.From)
            && ColdReads.TryLoad(log, fetch.From, bytesMax, self, ColdReadEnded.ForFetch) is { } load)
        {
            (_cold ??= []).Add((load, fetch with { WasLoaded = true }, consumer));
            return true;
        }

        if (bytesMax > 0 && fetch.Memory is { } memory)
        {
            bytesMax = _memoryQueue.Take(memory, bytesMax, isFirst);
            if (bytesMax == 0)
            {
                return false;
            }
        }

        if (bytesMax > 0 && tier.IsRemote(fetch.From))
        {
            tier.Requests.Fetch(fetch, bytesMax, EndFor(fetch), raft.IsLeader, consumer, self);
            return true;
        }

        try
        {
            Reply(fetch, consumer, bytesMax);
        }
        catch (LogCorruptException cause) when (cause.Range is { } range)
        {
            Refuse(fetch.Id, raft.IsLeader ? DamagedReads.ErrorFor(context, range) : FetchError.NotLeader, consumer);
        }

        return true;
    }

    private void Reply(Fetch fetch, IActorRef consumer, int bytesMax)
    {
        var (batches, next) = bytesMax == 0 ? (null, fetch.From) : Read(fetch, bytesMax);
        var fetched = new Fetched(fetch.Id, batches, next, log.Offsets.HighWatermark, tier.Start)
        {
            BytesTaken = fetch.Memory is null ? 0 : batches?.Length ?? 0,
            LastStable = log.LastStable,
            Aborted = fetch.IsCommittedOnly && batches is not null ? log.AbortedBetween(fetch.From, next) : [],
        };
        consumer.Tell(fetched, self);
    }

    private (BatchLease? Batches, Offset Next) Read(Fetch fetch, int bytesMax)
    {
        var bytes = 0;
        try
        {
            var read = log.Read(fetch.From, EndFor(fetch), bytesMax, firstBatchWhole: !fetch.IsLimitHard);
            // "Own records" are control batches that the broker writes and hides from consumers. A cluster link gets the delayed ones.
            var batches = !read.HasOwnRecords ? read.Batches
                : fetch.DelayedRecords != 0 ? CopiedBatches.WithDelayed(read.Batches!, log)
                : OwnRecords.Without(read.Batches!);
            batches = fetch.NeedsRecords ? EmptyBatches.Remove(batches) : batches;
            bytes = batches?.Length ?? 0;
            context.CountRead(fetch, read.Next - fetch.From, bytes);
            return (batches, read.Next);
        }
        finally
        {
            fetch.Memory?.Adjust(bytesMax, bytes);
        }
    }
}

using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions.Reads;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Answers the requests that need the object store, without holding up the partition's actor.</summary>
/// <remarks>Each request takes what it needs of the log while in the actor, and later replies from the thread pool, exactly once.</remarks>
internal sealed class RemoteRequests(
    TieredLog tier, RemoteObjects objects, LostObjects lost, PartitionLog log, PartitionContext context, ILoggingAdapter logger)
    : IDisposable
{
    /// <summary>Kafka's remote.fetch.max.wait.ms. The download continues, and the consumer's next fetch finds it in the cache.</summary>
    private static readonly TimeSpan FetchWaitMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stopped = new();
    private int _pending;

    public bool IsIdle => Volatile.Read(ref _pending) == 0;

    /// <param name="bytesMax">The most bytes to return. The caller has already reserved them in the fetch's memory budget.</param>
    public void Fetch(Fetch fetch, int bytesMax, Offset end, bool isLeader, IActorRef consumer, IActorRef self)
    {
        var empty = new Fetched(fetch.Id, null, fetch.From, log.Offsets.HighWatermark, tier.Start) { LastStable = log.LastStable };
        var (localStart, localEpoch) = (tier.LocalStart, log.EpochAt(tier.LocalStart));
        var undecodable = isLeader ? tier.Undecodable.FirstFrom(fetch.From) : null;
        end = Offset.Min(Offset.Min(end, localStart), undecodable ?? end);
        _ = ReplyAsync();

        async Task ReplyAsync()
        {
            var reply = await RunAsync(
                fetch.Id, fetch.From, end, ReadAsync, whenSlow: fetch.PrefersEmptyToWaiting ? empty : null, isLeader);
            fetch.Memory?.Adjust(bytesMax, (reply as Fetched)?.BytesTaken ?? 0);
            if (reply is RemoteSkipped skipped)
            {
                self.Tell(skipped.Rest with { BytesMin = 0, WaitsForCompletion = false }, consumer);
            }
            else
            {
                consumer.Tell(reply, self);
            }
        }

        async Task<IReply> ReadAsync(RemoteReader reader)
        {
            if (undecodable == fetch.From)
            {
                return new FetchRefused(fetch.Id, FetchError.Damaged, empty.HighWatermark, empty.LogStart);
            }

            var (read, aborted) = await reader.ReadAsync(fetch.From.Value, bytesMax, !fetch.IsLimitHard);
            while (fetch.NeedsRecords && read.Batches is { } skipped && !HasRecords(skipped))
            {
                skipped.Dispose();
                if (read.Next >= end)
                {
                    return new RemoteSkipped(fetch with { From = read.Next });
                }

                (read, aborted) = await reader.ReadAsync(read.Next.Value, bytesMax, !fetch.IsLimitHard);
            }

            // "Own records" are control batches that the broker writes and hides from consumers. Those that hold delayed records are passed
            // on only to a cluster link.
            var batches = !read.HasOwnRecords ? read.Batches
                : fetch.DelayedRecords == 0 ? OwnRecords.Without(read.Batches!)
                : CopiedBatches.WithDelayed(
                    read.Batches!, empty.HighWatermark, offset => offset < localStart ? reader.Manifest.EpochAt(offset) : localEpoch);
            batches = fetch.NeedsRecords ? EmptyBatches.Remove(batches) : batches;
            context.CountRead(fetch, read.Next - fetch.From, batches?.Length ?? 0);
            return empty with
            {
                Batches = batches,
                Next = read.Next,
                BytesTaken = fetch.Memory is null ? 0 : batches?.Length ?? 0,
                Aborted = fetch.IsCommittedOnly && batches is not null ? aborted : [],
            };
        }
    }

    /// <param name="local">The result from the local log alone.</param>
    /// <returns>False if that result is final.</returns>
    public bool TryFind(FindOffset request, OffsetFound local, IActorRef client, IActorRef self)
    {
        var isLargest = request.Query == OffsetQuery.MaxTimestamp;
        if (!(isLargest || request.Query == OffsetQuery.AtTimestamp)
            || tier.Root!.Summary.MaxTimestamp < (isLargest ? local.Timestamp : request.Timestamp))
        {
            return false;
        }

        _ = RunAsync(request.Id, Offset.None, tier.LocalStart, FindAsync).PipeTo(client, self);
        return true;

        async Task<IReply> FindAsync(RemoteReader reader)
        {
            var hit = await (isLargest
                ? reader.FindLargestAsync(local.Offset == Offset.None ? null : new TimestampHit(local.Offset, local.Timestamp, local.Epoch))
                : reader.FindAsync(request.Timestamp));
            return hit is { } found ? new OffsetFound(request.Id, found.Offset, found.Timestamp, found.Epoch) : local;
        }
    }

    /// <returns>False if the local log knows the epoch.</returns>
    public bool TryFind(FindEpochEnd request, IActorRef client, IActorRef self)
    {
        if (request.Epoch == LeaderEpoch.None || request.Epoch >= log.EpochAt(tier.LocalStart + -1))
        {
            return false;
        }

        var start = tier.Start;
        _ = RunAsync(request.Id, Offset.None, tier.LocalStart, reader =>
        {
            var end = reader.Manifest.EndOf(request.Epoch);
            return Task.FromResult<IReply>(new EpochEndFound(request.Id, end with { EndOffset = Offset.Max(end.EndOffset, start) }));
        }).PipeTo(client, self);
        return true;
    }

    /// <summary>Runs reads of the offsets from <paramref name="from"/> on. Any failure becomes a <see cref="FetchRefused"/>.</summary>
    public Task<IReply> ReadAsync(RequestId id, Offset from, bool isLeader, Func<RemoteReader, Task<IReply>> read) =>
        RunAsync(id, from, tier.LocalStart, read, isLeader: isLeader);

    /// <summary>Refuses the pending requests.</summary>
    public void Dispose()
    {
        if (!_stopped.IsCancellationRequested)
        {
            _stopped.Cancel();
            _stopped.Dispose();
        }
    }

    private static bool HasRecords(BatchLease batches)
    {
        foreach (var batch in new BatchSequence(batches.Bytes.Span, int.MaxValue))
        {
            if (batch.RecordCount > 0 && !OwnRecords.IsOwn(batch))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="from">The offset that must not be deleted meanwhile, if any.</param>
    private async Task<IReply> RunAsync(
        RequestId id, Offset from, Offset end, Func<RemoteReader, Task<IReply>> read, IReply? whenSlow = null, bool isLeader = true)
    {
        var refused = new FetchRefused(id, FetchError.NotLeader, log.Offsets.HighWatermark, tier.Start);
        using var timeout = new CancellationTokenSource(whenSlow is null ? WaitMax : FetchWaitMax, context.Storage.Clock);
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopped.Token);
        try
        {
            if (Interlocked.Increment(ref _pending) > context.Settings.ParkedFetchesMax)
            {
                return refused with { Error = FetchError.Overloaded };
            }

            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            while (true)
            {
                var root = tier.Root!;
                if (from != Offset.None && from.Value < root.Start)
                {
                    return refused with { Error = FetchError.OffsetOutOfRange, LogStart = new Offset(root.Start) };
                }

                try
                {
                    // A suspended leader cannot write the manifest that would bring its root up to date.
                    var manifest = context.Storage.Disposal.IsSuspended
                        ? (await objects.ManifestOrLaterAsync(root.Manifest, cancel.Token)).Manifest
                        : await objects.ManifestAsync(root.Manifest, cancel.Token);
                    return await read(new RemoteReader(objects, manifest, root.Start, end.Value, cancel.Token));
                }
                catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause) && tier.Root!.Manifest != root.Manifest)
                {
                    // The object was replaced or has expired during the read.
                }
                catch (ObjectStoreException cause) when (cause.Error == ObjectStoreError.NotFound
                    && context.Storage.Bucket.Ownership is { } ownership)
                {
                    await ownership.RequireClaimedAsync(cancel.Token);
                    throw;
                }
            }
        }
        catch (OperationCanceledException)
        {
            return _stopped.IsCancellationRequested ? refused : whenSlow ?? refused with { Error = FetchError.DiskFailed };
        }
        catch (Exception cause)
        {
            // A follower's pointer to the manifest may be out of date, so only the leader can tell that an object is lost.
            return !isLeader && RemoteObjects.IsLoss(cause) ? refused : refused with { Error = Report(cause, from, IsResolvedAsync) };
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }

        // Reads as a follower does, so that the same loss is not logged again.
        async Task<bool> IsResolvedAsync()
        {
            var reply = await RunAsync(id, from, end, read, isLeader: false);
            (reply as Fetched)?.Batches?.Dispose();
            return reply is not FetchRefused { Error: not FetchError.OffsetOutOfRange };
        }
    }

    private FetchError Report(Exception cause, Offset from, Func<Task<bool>> isResolvedAsync)
    {
        var isLoss = RemoteObjects.IsLoss(cause);
        var remedy = cause is ObjectStoreException { EndOffset: { } end }
            ? $". Restore the object, or skip or delete the records before offset {end}"
            : isLoss ? ". Restore the object" : "";
        if (isLoss)
        {
            lost.Add(cause.Message.TrimEnd('.') + remedy, isResolvedAsync);
        }

        if ((isLoss ? context.Tiering.Losses : context.Tiering.Warnings).TryPass(out var suppressed))
        {
            logger.Log(isLoss ? LogLevel.ErrorLevel : LogLevel.WarningLevel, cause is IOException ? null : cause,
                "{0}: cannot read {1} from the object store: {2}{3}{4}",
                context.Name, from == Offset.None ? "records" : $"offset {from}", cause.Message.TrimEnd('.'),
                remedy, LogRateLimiter.SuppressedSuffix(suppressed));
        }

        return isLoss ? FetchError.RemoteDataLost : FetchError.DiskFailed;
    }

    /// <summary>The remote tier has no record for a client that cannot skip empty batches, so the local log must answer.</summary>
    private sealed record RemoteSkipped(Fetch Rest) : IReply
    {
        public RequestId Id => Rest.Id;
    }
}

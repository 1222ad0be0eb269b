using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Repair;

/// <summary>Uploads a leader's missing or damaged objects again, from its local log.</summary>
/// <remarks>An object is rebuilt under its own name and with its own length, so no manifest changes and every replica's root (its pointer
/// to the manifest) stays valid. The work runs on the thread pool, and asks the partition's actor only for slices of the log. Owner:
/// <see cref="ReplicaRepair"/>.
/// </remarks>
internal sealed class ObjectRepair(IReplicaView actor, Replica replica) : IDisposable
{
    private const int RequestsMax = 64;

    private readonly CancellationTokenSource _stopped = new();
    private readonly IActorRef _self = actor.ActorContext.Self;
    private readonly ILoggingAdapter _logger = actor.Logger;
    private readonly PartitionContext _context = actor.PartitionContext;
    private readonly RemoteObjects _objects = replica.Tier.Objects;
    private readonly LostObjects _lost = replica.Tier.Lost;
    private int _running;

    public bool IsRunning => Volatile.Read(ref _running) > 0;

    public void Handle(object message, IActorRef sender)
    {
        if (message is LocalCopyWanted wanted)
        {
            wanted.Slices.TrySetResult(SlicesOf(wanted.Segment));
        }
        else if (message is RepairObjects command)
        {
            if (actor.Leader is null || Volatile.Read(ref _running) >= RequestsMax)
            {
                var error = actor.Leader is not null ? FetchError.Overloaded : FetchError.NotLeader;
                sender.Tell(new FetchRefused(command.Id, error, Offset.None, Offset.None), _self);
                return;
            }

            Interlocked.Increment(ref _running);
            _ = RunAsync(command, _stopped.Token).PipeTo(sender, _self);
        }
    }

    /// <summary>Gives up the known undecodable batches if the command allows it, and then passes it on to the local log.</summary>
    public void RepairUndecodable(RepairDamage command, TieringLeader tiering, IActorRef client)
    {
        var known = replica.Tier.Undecodable.Ranges;
        DamagedRange[] ranges = [.. known.Select(each => UndecodableRangeOf(each.From, each.End))];
        if (command.Loss == LossPolicy.Keep)
        {
            PassOn(ranges.Select(range => new DamageEvent(DamageEventKind.Unrepairable, _context.Name, range, range.Reason)));
        }
        else if (!tiering.TryAccept(new AcceptedLoss(known, OnEnded)))
        {
            PassOn(ranges.Select(range => new DamageEvent(
                DamageEventKind.Unrepairable, _context.Name, range, "an earlier repair is still writing to the object store")));
        }

        void PassOn(IEnumerable<DamageEvent> outcomes) => _self.Tell(command with { ObjectOutcomes = [.. outcomes] }, client);

        void OnEnded(bool isCommitted)
        {
            if (!isCommitted)
            {
                client.Tell(new FetchRefused(command.Id, FetchError.NotLeader, Offset.None, Offset.None), _self);
                return;
            }

            Array.ForEach(ranges, range => replica.Tier.Undecodable.Remove(range.From, range.End));
            PassOn(ranges.Select(range => Report(DamageEventKind.LossAccepted, range, range.Reason)));
        }
    }

    public void Dispose()
    {
        if (!_stopped.IsCancellationRequested)
        {
            _stopped.Cancel();
            _stopped.Dispose();
        }
    }

    /// <returns>Empty if the local log does not hold all of the segment's records.</returns>
    private List<LogSlice> SlicesOf(RemoteExtent segment)
    {
        var (log, from, end) = (replica.Log, new Offset(segment.Base), new Offset(segment.End));
        List<LogSlice> slices = [];
        for (; from >= replica.Tier.LocalStart && from < end && end <= log.LastStable; from = slices[^1].End)
        {
            slices.Add(new LogSlice(log, from, end));
        }

        return slices;
    }

    private async Task<IReply> RunAsync(RepairObjects command, CancellationToken cancel)
    {
        List<DamageEvent> outcomes = [];
        try
        {
            return await TierResources.RunAsync<IReply>(_context.Tiering.Uploads, async () =>
            {
                await RepairAsync(command.From.Value, command.End.Value, outcomes, cancel);
                return DamageRepaired.Of(command.Id, outcomes);
            }, cancel);
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            var error = cancel.IsCancellationRequested ? FetchError.NotLeader : FetchError.DiskFailed;
            return new FetchRefused(command.Id, error, Offset.None, Offset.None);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task RepairAsync(long from, long end, List<DamageEvent> outcomes, CancellationToken cancel)
    {
        if (replica.Tier.Active is not { Manifest.Length: > 0 } root)
        {
            return;
        }

        from = Math.Max(from, root.Start);
        try
        {
            var manifest = await _objects.ManifestAsync(root.Manifest, cancel);
            await RepairManifestAsync(root, manifest, outcomes, cancel);
            await foreach (var segment in _objects.SegmentsAsync(manifest, each => each.End > from && each.Base < end, cancel))
            {
                if (await FindDamageAsync(segment, cancel) is not { } problem)
                {
                    outcomes.AddRange(await FindUndecodableAsync(segment, from, cancel));
                }
                else if (await IsListedAsync(segment, cancel))
                {
                    outcomes.Add(await RepairSegmentAsync(segment, problem, cancel));
                }
            }
        }
        catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause) && replica.Tier.Root?.Manifest == root.Manifest)
        {
            var range = RangeOf(from, Math.Min(end, root.Summary.End), _objects.Folder, cause.Message);
            Report(DamageEventKind.Found, range, cause.Message);
            outcomes.Add(Report(DamageEventKind.Unrepairable, range, "no node has a copy of this list of segments"));
        }
    }

    /// <summary>Uploads a missing or damaged manifest again, from the copy that the leader has in memory.</summary>
    private async Task RepairManifestAsync(RemoteRoot root, RemoteManifest manifest, List<DamageEvent> outcomes, CancellationToken cancel)
    {
        var (name, bytes) = (_objects.ManifestName(root.Manifest.Id), manifest.Encode());
        var stored = await _objects.Store.TryReadAllAsync(name, int.MaxValue, cancel);
        if ((stored is null || RemoteCoding.Decode(stored, RemoteManifest.Read) is null) && bytes.Length == root.Manifest.Length
            && replica.Tier.Root?.Manifest == root.Manifest)
        {
            var range = RangeOf(root.Start, root.Summary.End, name, stored is null ? "it is missing" : "its checksum does not match");
            Report(DamageEventKind.Found, range, range.Reason);
            await _objects.Store.PutAsync(name, bytes, cancel);
            outcomes.Add(Report(DamageEventKind.Repaired, range, "from the leader's memory"));
        }
    }

    /// <summary>Reads the object itself, because the cache may have an intact copy.</summary>
    private async Task<string?> FindDamageAsync(RemoteExtent segment, CancellationToken cancel) =>
        await _objects.Store.TryReadAllAsync(_objects.SegmentName(segment.Id), int.MaxValue, cancel) is not { } bytes ? "it is missing"
        : bytes.Length != segment.Length ? $"it has {bytes.Length} bytes instead of {segment.Length}"
        : RemoteCoding.Decode(bytes[..segment.IndexLength], SegmentIndex.Read) is { } index
            && index.Blocks.All(block => Crc32C.Of(bytes.AsSpan(segment.IndexLength + block.Position, block.Length)) == block.Crc) ? null
        : "its checksum does not match";

    private async Task<DamageEvent[]> FindUndecodableAsync(RemoteExtent segment, long from, CancellationToken cancel)
    {
        using var batches = await _objects.DownloadAsync(segment, cancel);
        var found = UndecodableObjects.In(batches.Bytes.Span).RemoveAll(each => each.End.Value <= from);
        replica.Tier.Undecodable.Add(found);
        _self.Tell(TierTick.Instance, ActorRefs.NoSender);    // raises the alarm
        return [.. found.Select(each => UndecodableRangeOf(each.From, each.End))
            .Select(range => Report(DamageEventKind.Unrepairable, range, range.Reason))];
    }

    /// <summary>Whether the current manifest still lists the segment. Retention or compaction may have removed it meanwhile.</summary>
    private async Task<bool> IsListedAsync(RemoteExtent segment, CancellationToken cancel) =>
        replica.Tier.Active is { } root && segment.End > root.Start
        && await _objects.SegmentsAsync(
            await _objects.ManifestAsync(root.Manifest, cancel), each => each.End > segment.Base && each.Base < segment.End, cancel)
            .AnyAsync(each => each.Id == segment.Id, cancel);

    private async Task<DamageEvent> RepairSegmentAsync(RemoteExtent segment, string problem, CancellationToken cancel)
    {
        var name = _objects.SegmentName(segment.Id);
        var range = RangeOf(segment.Base, segment.End, name, problem);
        Report(DamageEventKind.Found, range, problem);
        var (content, whyNot) = await RebuildAsync(segment, cancel);
        if (content is null)
        {
            _lost.Add(
                $"{range.File}: {problem}, and {whyNot}. Restore the object, or skip or delete the records before offset {segment.End}",
                () => IsResolvedAsync(segment));
            return Report(DamageEventKind.Unrepairable, range, whyNot);
        }

        await _objects.Store.PutAsync(name, content, cancel);
        _context.Storage.Bucket.Cache.Forget(name);
        return Report(DamageEventKind.Repaired, range, "from the local log");
    }

    private async Task<(byte[]? Content, string WhyNot)> RebuildAsync(RemoteExtent segment, CancellationToken cancel)
    {
        var wanted = new LocalCopyWanted(segment, new TaskCompletionSource<List<LogSlice>>());
        _self.Tell(wanted, ActorRefs.NoSender);
        var slices = await wanted.Slices.Task.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            if (slices.Sum(slice => (long)slice.Length) != segment.Bytes)
            {
                return (null, slices.Count == 0 ? "the local log no longer has its records" : "the local log is compacted differently");
            }

            var (content, at) = (new byte[segment.Length], segment.IndexLength);
            foreach (var slice in slices)
            {
                for (var position = 0; position < slice.Length;)
                {
                    position += slice.ReadBatches(position, content.AsSpan(at + position, slice.Length - position));
                }

                at += slice.Length;
            }

            var aborted = slices.SelectMany(slice => slice.Aborted).Distinct();
            var head = SegmentIndex.Of(content.AsSpan(segment.IndexLength), segment.Base, aborted).Encode();
            head.AsSpan(0, Math.Min(head.Length, content.Length)).CopyTo(content);
            return head.Length == segment.IndexLength ? (content, "") : (null, "the local log is compacted differently");
        }
        catch (LogCorruptException cause)
        {
            _self.Tell(new ReadFailedVerification(cause), ActorRefs.NoSender);
            return (null, "the local log is damaged too, until its own repair");
        }
        finally
        {
            slices.ForEach(slice => slice.Dispose());
        }
    }

    private async Task<bool> IsResolvedAsync(RemoteExtent segment)
    {
        try
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return !await IsListedAsync(segment, CancellationToken.None) || await FindDamageAsync(segment, CancellationToken.None) is null;
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private DamagedRange UndecodableRangeOf(Offset from, Offset end) =>
        RangeOf(from.Value, end.Value, _objects.Folder, UndecodableObjects.Reason);

    private DamagedRange RangeOf(long from, long end, string name, string reason) =>
        new(new Offset(from), new Offset(end), $"{_objects.Store.Location}/{name}", 0, 0, reason);

    private DamageEvent Report(DamageEventKind kind, DamagedRange range, string detail)
    {
        var (level, what) = kind switch
        {
            DamageEventKind.Found => (LogLevel.WarningLevel, "is damaged:"),
            DamageEventKind.Repaired => (LogLevel.InfoLevel, "is repaired"),
            DamageEventKind.LossAccepted => (LogLevel.ErrorLevel, "is given up, as an operator has accepted:"),
            _ => (LogLevel.ErrorLevel, "cannot be repaired:"),
        };
        _logger.Log(
            level, null, "{0}: {1}, with offsets {2}..{3}, {4} {5}", _context.Name, range.File, range.From, range.End + -1, what, detail);
        var change = new DamageEvent(kind, _context.Name, range, detail);
        _context.Storage.Damage.Report(change);
        return change;
    }
}

/// <summary>Request of an <see cref="ObjectRepair"/> to its partition's actor.</summary>
/// <param name="Slices">The requester disposes them.</param>
internal sealed record LocalCopyWanted(RemoteExtent Segment, TaskCompletionSource<List<LogSlice>> Slices) : IRepairSignal;

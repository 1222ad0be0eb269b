using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Tiering;
using Akka.Actor;

namespace ActorBroker.Scrubbing;

/// <summary>The scrub of one replica: its segments one by one, and then, on a leader, its objects in the object store. The replica verifies
/// each finding again before it repairs it, so a race with truncation, compaction or activation can only cause a needless
/// request.</summary>
/// <remarks>Owner: <see cref="ScrubberActor"/>.</remarks>
internal sealed class ReplicaScrub(ScrubContext node, TopicPartition name, Offset from, bool decodesRecords, bool compares) : IDisposable
{
    /// <summary>Small enough that a flush behind it on the same disk or thread hardly waits.</summary>
    public const int SliceBytes = 256 * ByteSizes.KiB;
    private const int FailuresMax = 10;

    /// <summary>All replicas have the same undecodable batches, so reporting too many at once would take the partition offline.</summary>
    private const int UndecodableRangesMax = 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10), WorkTimeout = TimeSpan.FromMinutes(5);

    private readonly HashSet<ObjectId> _suspects = [];
    private readonly HashSet<Offset> _counted = [];
    private readonly List<RemoteExtent> _unreadable = [];
    private long _objectsDecodedTo;
    private int _undecodableRanges;
    private Offset? _reindexFrom;
    private bool _hasLed;
    private Queue<(Offset From, Offset End)>? _lostObjects;
    private ClosedSegments? _files;

    /// <summary>The segment that was checked last, until it is compared with another replica.</summary>
    private SegmentCheck? _uncompared;
    private NodeId _peer;
    private SegmentCheck? _check;
    private RunCheck? _keyIndex;

    /// <summary>What awaits its repair, and where the check continues afterwards.</summary>
    private (ImmutableArray<DamagedRange> Ranges, Offset End)? _damaged;
    private Guid _topicId;
    private int _failures;
    private bool _isManifestLost;

    /// <summary>The offset at which the scrub stops. Later records were checked when they arrived. Without this limit, a busy partition
    /// would never be done.</summary>
    private Offset? _end;

    /// <summary>All local records before it are checked.</summary>
    public Offset Checked { get; private set; } = from;

    private bool IsIndexed => node.Partitions.FindAny(name) is { Settings.Keys.IsIndexed: true };

    public ScrubStep Next()
    {
        try
        {
            return CheckKeyIndex() is { } step ? step
                : _check is { } check ? Advance(check)
                : _uncompared is { } segment && node.PeerToCompare(name) is { } peer ? Compare(segment, peer)
                : _damaged is { } damaged ? Ask(id => new RepairDamage(id, damaged.Ranges), WorkTimeout)
                : _reindexFrom is { } offset ? Ask(id => new RepairDamage(id, []) { ReindexFrom = offset }, WorkTimeout)
                : _undecodableRanges >= UndecodableRangesMax
                    ? new ScrubStep.Done($"it has {UndecodableRangesMax} undecodable ranges or more; repair them, and scrub again")
                : _lostObjects is null ? Ask(id => new FindScrubTarget(id, Checked), RequestTimeout)
                : _lostObjects.TryPeek(out var lost) ? Ask(id => RepairOf(id, lost.From, lost.End), WorkTimeout)
                : new ScrubStep.Done();
        }
        catch (LogIOException cause)
        {
            return Failed(cause.Message);
        }
    }

    /// <param name="reply">Null after a timeout.</param>
    public ScrubStep OnReply(IReply? reply)
    {
        try
        {
            return reply switch
            {
                ScrubTarget target => OnTarget(target),
                DigestResponse response => OnCompared(response),
                DamageRepaired repaired => OnRepaired(repaired),
                ObjectsAudited { Failure: { } failure } => new ScrubStep.Done($"its objects cannot be listed: {failure}"),
                ObjectsAudited audited => OnAudited([.. audited.Lost.UnionBy(_unreadable, each => each.Id).OrderBy(each => each.Base)]),
                ObjectDecoded { Failure: { } failure } => Failed($"its objects cannot be read: {failure}"),
                ObjectDecoded decoded => OnDecoded(decoded),
                FetchRefused { Error: FetchError.NotLeader } when _lostObjects is not null => Failed("its leader has changed"),
                FetchRefused refused => Failed($"the replica refused the request ({refused.Error})"),
                _ => Failed("the replica or the object store did not respond in time", weight: FailuresMax / 2),
            };
        }
        catch (LogIOException cause)
        {
            return Failed(cause.Message);
        }
    }

    /// <summary>Adds the reply to the current repair request to a pass. Call it before <see cref="OnReply"/>.</summary>
    /// <remarks>A reply covers all known damage of the replica, so a range that stays damaged appears in several.</remarks>
    public ScrubPass Count(ScrubPass pass, DamageRepaired reply)
    {
        if (_lostObjects is null)
        {
            var found = reply.Outcomes.Count(each => _counted.Add(each.Range.From));
            return pass with { Found = pass.Found + found, Repaired = pass.Repaired + reply.Repaired };
        }

        // A lost manifest page that the leader still has in its cache is not among the outcomes.
        var (lost, (first, end)) = (reply.Repaired == 0 ? Math.Max(1, reply.Unrepairable) : reply.Unrepairable, _lostObjects.Peek());
        var problem = reply.Outcomes.FirstOrDefault(each => each.Range.Reason == UndecodableObjects.Reason) is { Range: var range }
            ? $"offsets {range.From}..{range.End + -1}: {range.Reason}"
            : $"offsets {first}..{end + -1}: objects are missing in the store";
        return pass with
        {
            Found = pass.Found + reply.Repaired + lost,
            Repaired = pass.Repaired + reply.Repaired,
            Lost = pass.Lost + lost,
            FirstLost = pass.FirstLost ?? (lost == 0 ? null : $"{name}, {problem}"),
        };
    }

    public void Dispose()
    {
        _check?.Dispose();
        _check = null;
    }

    /// <summary>The replica rebuilds a damaged part of its key index from its log.</summary>
    /// <returns>Null if there is no index, or all of it is checked.</returns>
    private ScrubStep.Continue? CheckKeyIndex()
    {
        if (_keyIndex is { IsDone: true } || node.Partitions.FindAny(name) is not { Settings.Keys.IsIndexed: true, IsOffline: false } route)
        {
            return null;
        }

        try
        {
            return new((_keyIndex ??= new RunCheck(node.Storage.Files, node.FolderOf(name))).Advance(SliceBytes));
        }
        catch (RunDamagedException damage)
        {
            route.Actor.Tell(new RunDamaged(damage), ActorRefs.NoSender);
            return new() { Rebuilt = 1 };
        }
    }

    private ScrubStep Ask(Func<RequestId, object> request, TimeSpan timeout)
    {
        var route = node.Partitions.FindAny(name);
        _topicId = route?.TopicId ?? _topicId;
        return route is null ? Failed("the replica has not started")
            : route.OfflineReason is { } why ? new ScrubStep.Done($"the replica is offline: {why}")
            : new ScrubStep.Ask(route.Actor, request, timeout);
    }

    /// <summary>A repair request is repeated. Anything else begins again at <see cref="Checked"/>.</summary>
    private ScrubStep Failed(string reason, int weight = 1)
    {
        Dispose();
        (_files, _lostObjects, _failures) = (null, null, _failures + weight);
        return !node.Holds(name) ? new ScrubStep.Done() : _failures >= FailuresMax ? new ScrubStep.Done(reason) : new ScrubStep.Retry();
    }

    private ScrubStep OnTarget(ScrubTarget target)
    {
        (_end, Checked) = (Offset.Min(_end ?? target.End, target.End), Offset.Max(Checked, target.Start));
        if (Checked < _end.Value)
        {
            _check = target.Check ?? (_files ??= new(node, name)).Open(target, Checked);
            _check?.DigestRange = (Offset.Max(Checked, target.ServedFrom), Offset.Min(_check.End, target.Committed));
            return _check is null ? RequestRepairOfMissingSegments(target) : new ScrubStep.Continue();
        }

        target.Check?.Dispose();
        if (target.Root is not { Manifest.Length: > 0 } root)
        {
            return new ScrubStep.Done();
        }

        // A follower decodes objects only for the sake of its own key index.
        var next = Math.Max(_objectsDecodedTo, root.Start);
        _hasLed |= target.IsLeader;
        return decodesRecords && (target.IsLeader || IsIndexed) && next < Math.Min(root.Summary.End, _end.Value.Value)
                ? new ScrubStep.Await((id, cancel) => DecodeAsync(id, root, next, cancel), WorkTimeout)
            : target.IsLeader ? new ScrubStep.Await((id, cancel) => AuditAsync(id, root, cancel), WorkTimeout)
            : decodesRecords && _hasLed ? Failed("its leader has changed")
            : new ScrubStep.Done();
    }

    /// <summary>Opening the log finds and lists the gap. The check then continues in the open log.</summary>
    private ScrubStep RequestRepairOfMissingSegments(ScrubTarget log)
    {
        var missing = new DamagedRange(Checked, log.End, node.FolderOf(name), 0, 0, "the segment is missing");
        (_files, _damaged) = (null, ([missing], Checked));
        return ++_failures >= FailuresMax ? new ScrubStep.Done($"no segment has offset {Checked}") : new ScrubStep.Continue();
    }

    private ScrubStep.Continue Advance(SegmentCheck check)
    {
        var before = check.BytesChecked;

        // The leader of an indexed topic rewrites each batch, so there a valid CRC does not vouch for what the producer sent.
        var hasMore = check.Advance(SliceBytes, decodesRecords || IsIndexed);
        if (!hasMore || check.Damaged.Count(range => range.IsUndecodable) >= UndecodableRangesMax)
        {
            ImmutableArray<DamagedRange> found =
                [.. check.Damaged.Where(range => !range.IsUndecodable || ++_undecodableRanges <= UndecodableRangesMax)];
            var isComparable = compares && found.IsEmpty && check.DigestRange.From < check.DigestRange.End && node.IsComparable(name);
            _uncompared = isComparable ? check : null;
            _damaged = found.Length > 0 ? (found, check.End) : null;
            (Checked, _failures) = _damaged is null ? (check.End, 0) : (Checked, _failures);
            Dispose();
        }

        return new(check.BytesChecked - before);
    }

    private ScrubStep.AskPeer Compare(SegmentCheck segment, NodeId peer) => new(
        _peer = peer, new DigestRequest(
            _topicId, name.Partition, node.Node.Value, 0, segment.DigestRange.From.Value, segment.DigestRange.End.Value),
        RequestTimeout + TimeSpan.FromSeconds(segment.BytesChecked / ByteSizes.MiB));

    private ScrubStep.Continue OnCompared(DigestResponse response)
    {
        var ((first, end), isEqual) = (_uncompared!.DigestRange, (response.Digest ?? _uncompared.Digest) == _uncompared.Digest);
        _uncompared = null;
        return new() { Difference = isEqual ? null : $"{name}, offsets {first}..{end + -1}: node {_peer} has other records" };
    }

    private ScrubStep.Continue OnRepaired(DamageRepaired reply)
    {
        (Checked, _damaged, _reindexFrom) = (_damaged?.End ?? Checked, null, null);
        _lostObjects?.Dequeue();
        if (_isManifestLost && reply.Repaired > 0 && ++_failures < FailuresMax)
        {
            _lostObjects = null;    // its segments can be listed now
        }

        return new();
    }

    /// <summary>The leader downloads the objects of the range. For a lost manifest that would be every object, so the request then has an
    /// empty range.</summary>
    private RepairObjects RepairOf(RequestId id, Offset first, Offset end) => new(id, first, _isManifestLost ? first : end);

    private RemoteObjects NewObjects() => new(node.Storage.Bucket.Store, node.Storage.Bucket.Cache, _topicId, name.Partition);

    private async Task<IReply> DecodeAsync(RequestId id, RemoteRoot root, long next, CancellationToken cancel)
    {
        try
        {
            var (segment, content) = await ObjectAudit.DecodeAsync(NewObjects(), root, next, cancel);
            return new ObjectDecoded(id, segment, content, null);
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            return new ObjectDecoded(id, default, default, cause.Message);
        }
    }

    /// <summary>A segment has to be lost twice, because compaction may have replaced it during the first download.</summary>
    private ScrubStep.Continue OnDecoded(ObjectDecoded decoded)
    {
        if (decoded.Content != ObjectContent.Lost || !_suspects.Add(decoded.Segment.Id))
        {
            _unreadable.AddRange(decoded.Content == ObjectContent.Intact ? [] : [decoded.Segment]);
            _reindexFrom = decoded.Content == ObjectContent.Undecodable && !_hasLed ? new Offset(decoded.Segment.Base) : null;
            (_objectsDecodedTo, _failures) = (decoded.Segment.End, 0);
        }

        return new(decoded.Segment.Bytes);
    }

    private async Task<IReply> AuditAsync(RequestId id, RemoteRoot root, CancellationToken cancel)
    {
        try
        {
            return new ObjectsAudited(id, await ObjectAudit.FindLostAsync(NewObjects(), node.Storage.Bucket.Ownership, root, cancel), null);
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            return new ObjectsAudited(id, [], cause.Message);
        }
    }

    /// <summary>The leader deletes an object once a newer manifest is committed, so a missing object counts as lost only if a second audit
    /// finds it listed too.</summary>
    private ScrubStep OnAudited(IReadOnlyList<RemoteExtent> lost)
    {
        if (!_suspects.IsSupersetOf(lost.Select(each => each.Id)))
        {
            _suspects.UnionWith(lost.Select(each => each.Id));
            return ++_failures >= FailuresMax
                ? new ScrubStep.Done("its objects change faster than they are listed")
                : new ScrubStep.Continue();
        }

        List<(Offset From, Offset End)> ranges = [];
        foreach (var extent in lost)
        {
            if (ranges is [.., var last] && last.End.Value == extent.Base)
            {
                ranges[^1] = (last.From, new Offset(extent.End));
            }
            else
            {
                ranges.Add((new Offset(extent.Base), new Offset(extent.End)));
            }
        }

        (_lostObjects, _isManifestLost) = (new(ranges), lost is [{ Bytes: 0 }]);
        return new ScrubStep.Continue();
    }

    private sealed record ObjectDecoded(RequestId Id, RemoteExtent Segment, ObjectContent Content, string? Failure) : IReply;

    private sealed record ObjectsAudited(RequestId Id, IReadOnlyList<RemoteExtent> Lost, string? Failure) : IReply;
}

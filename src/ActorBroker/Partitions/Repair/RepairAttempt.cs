using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Repair;

/// <summary>One attempt to repair one range: asks the other replicas and then the object store for each part of it, and has the disk work
/// done on the partition's flusher.</summary>
/// <remarks>Owner: <see cref="ReplicaRepair"/>. It has one request or one step under way at a time.</remarks>
/// <param name="timeout">For one replica's response.</param>
internal sealed class RepairAttempt(IReplicaView actor, Replica replica, RangeRepair repair, LossPolicy loss, TimeSpan timeout)
{
    /// <summary>Stands for the object store among the nodes.</summary>
    private const int ObjectStore = -1;

    private readonly SortedSet<string> _sources = new(StringComparer.Ordinal);
    private readonly List<(Offset From, Offset End)> _lost = [];

    /// <summary>The sources that have failed to supply the next offset.</summary>
    private readonly Dictionary<int, Refusal> _refusals = [];
    private (int Source, long CorrelationId, long SentAt)? _requested;
    private RepairStep? _step;
    private int? _preferred;
    private Offset _anchor;

    public DamagedRange Range => repair.Range;

    public LossPolicy Loss => loss;

    /// <summary>The attempt has ended, by <see cref="IsRepaired"/>, <see cref="IsObsolete"/> or a <see cref="Problem"/>.</summary>
    public bool HasEnded => IsRepaired || IsObsolete || Problem is not null;

    public bool IsRepaired => repair.IsDone;

    /// <summary>A range that is larger than a segment is repaired in parts.</summary>
    public Offset RepairedEnd => repair.Next;

    public bool IsObsolete => _step is null && repair.IsVoid;

    public string? Problem { get; private set; }

    /// <summary>Every possible source has answered that it has no copy.</summary>
    public bool IsUnrepairable { get; private set; }

    /// <summary>The other replicas that never received the range.</summary>
    public IEnumerable<int> NodesBehind => _refusals.Where(each => each.Value.IsBehind).Select(each => each.Key);

    /// <summary>Some replica let its request time out.</summary>
    public bool HasTimedOut { get; private set; }

    public string Sources => _sources.Count == 0 ? "its records were already deleted" : $"from {string.Join(" and ", _sources)}";

    public IReadOnlyList<(Offset From, Offset End)> LostRanges => _lost;

    /// <summary>The time left for the replica that was asked; null if none was.</summary>
    public TimeSpan? TimeLeft =>
        _requested is { Source: not ObjectStore } asked ? timeout - PartitionContext.Storage.Clock.GetElapsedTime(asked.SentAt) : null;

    private PartitionContext PartitionContext => actor.PartitionContext;

    private PartitionLog Log => replica.Log;

    /// <summary>Records before the log start need no copy.</summary>
    private Offset NextNeededOffset => Offset.Max(repair.Next, Log.Offsets.Start);

    /// <summary>Below this offset the local log has only placeholders for uploaded records, after a restore or an unclean
    /// election.</summary>
    private Offset PlaceholdersEnd => new(replica.Tier.Active?.PlaceholdersEnd ?? 0);

    /// <summary>The offset up to which a damaged range needs no copy. Consumers do not read this log before the local start, and
    /// placeholders hold no records. Pending delayed records are the exception: they are always read from the local log.</summary>
    /// <param name="delayedFrom">See <see cref="WaitingRecords.Kept"/>; null without delayed records.</param>
    public static Offset UnusedEnd(DamagedRange range, Offset localStart, Offset placeholdersEnd, Offset? delayedFrom) =>
        delayedFrom < range.End ? range.From : range.End <= localStart ? range.End : placeholdersEnd;

    /// <summary>Runs the repair until it has to wait for a source or the disk, or has ended.</summary>
    public void Advance()
    {
        if (TimeLeft <= TimeSpan.Zero)
        {
            HasTimedOut = true;
            Refuse(_requested!.Value.Source, new Refusal("does not answer", Resumes: null));
        }

        while (_requested is null && _step is null && !HasEnded)
        {
            if ((_step = repair.NextStep()) is not null)
            {
                PartitionContext.Flusher.Tell(new RunRepairStep(_step), actor.ActorContext.Self);
            }
            else if (!repair.IsComplete)
            {
                RequestCopy();
            }
        }
    }

    public void OnResponse(CopyResponse response)
    {
        if (_requested is { Source: not ObjectStore and var node } asked && asked.CorrelationId == response.CorrelationId
            && !TryTake(node, response.Bytes, new Offset(response.CleanedTo)))
        {
            // A lagging replica may have only the range's earlier epochs. This is the last resort before a loss, because recovery may have
            // guessed where they end.
            if (response.Status == CopyStatus.NotReplicated && loss != LossPolicy.Keep
                && Log.EndOfEpoch(Log.EpochAt(NextNeededOffset)).EndOffset is var end && NextNeededOffset < end && end <= _anchor)
            {
                SendToPeer(node, anchor: end + -1);
                return;
            }

            Refuse(node, response.Status switch
            {
                CopyStatus.Damaged => new Refusal("has it damaged too", response.Resumes),
                CopyStatus.Deleted => new Refusal("has deleted it", response.Resumes),
                CopyStatus.NotReplicated => new Refusal("has not replicated it", response.Resumes) { IsBehind = true },
                _ when UndecodableObjects.In(response.Bytes).Length > 0 =>
                    new Refusal("has it damaged too, and cannot give it up: upgrade that node first", Resumes: null),
                _ => new Refusal("sent batches that do not fit", Resumes: null),
            });
        }
    }

    public void OnRemoteRead(RemoteCopyRead read)
    {
        if (_requested?.CorrelationId != read.CorrelationId)
        {
            return;
        }

        // The object store may hold the batches as they were before any compaction.
        if (!TryTake(ObjectStore, read.Batches, cleanedTo: Offset.Zero))
        {
            Refuse(ObjectStore, new Refusal(read.Problem, read.Resumes));
        }
    }

    /// <exception cref="LogIOException">The log's own file could not be flushed.</exception>
    public void OnStepEnded(RepairStepEnded ended)
    {
        if (ended.Step == _step)
        {
            _step = null;
            if (ended.Failure is { } failure)
            {
                Problem = ended.Step.FlushesLog ? throw failure : $"the new segment could not be written: {failure.Message}";
            }
        }
    }

    /// <summary>Call once the attempt has ended.</summary>
    public void CleanUp() => repair.Abandon();

    /// <summary>Call if the log is closed before the attempt has ended. A step may be running, so the flusher closes the files.</summary>
    public void Cancel() => PartitionContext.Flusher.Tell(new ReleaseRepair(repair), ActorRefs.NoSender);

    private static string NameOf(int source) => source == ObjectStore ? "the object store" : $"node {source}";

    private bool TryTake(int source, byte[] batches, Offset cleanedTo)
    {
        var from = repair.Next;
        if (repair.IsVoid || !repair.TryAdd(batches, cleanedTo, isReplica: source != ObjectStore))
        {
            return false;
        }

        if (Range.IsUndecodable && SegmentIndex.HeaderAt(batches, 0).RecordCount == 0)
        {
            _lost.Add((from, repair.Next));    // the source has given them up, and this is its gap
        }

        (_requested, _preferred) = (null, source);
        _sources.Add(NameOf(source));
        ForgetRefusals();
        return true;
    }

    /// <summary>Lets sources that may have the next part be asked again. Those that did not respond stay excluded, because each part would
    /// wait for their timeout.</summary>
    private void ForgetRefusals()
    {
        foreach (var source in _refusals.Where(each => each.Value.Resumes <= repair.Next.Value).Select(each => each.Key).ToArray())
        {
            _refusals.Remove(source);
        }
    }

    private void Refuse(int source, Refusal refusal) => (_refusals[source], _requested) = (refusal, null);

    private void RequestCopy()
    {
        var unused = UnusedEnd(Range, replica.Tier.LocalStart, PlaceholdersEnd, Log.DelayedFrom);
        if (repair.Next < unused)
        {
            repair.AddLoss(Offset.Min(unused, Range.End));
            return;
        }

        if ((Range.Reason == LossLedger.Reason ? Range.End : replica.Repair.Losses.CommittedEndAt(NextNeededOffset)) is { } lostEnd)
        {
            Lose(Offset.Min(lostEnd, Range.End));
            return;
        }

        var leader = replica.Raft.Leader?.Node;
        var sources = Peers().OrderBy(node => node != leader).Concat(HasRemoteCopy() ? [ObjectStore] : []);
        foreach (var source in sources.Where(source => !_refusals.ContainsKey(source)).OrderBy(source => source != _preferred).ToArray())
        {
            if (WhyUnreachable(source) is { } why)
            {
                Refuse(source, new Refusal(why, Resumes: null));
                continue;
            }

            Send(source);
            return;
        }

        GiveUp();
    }

    private IEnumerable<int> Peers() => replica.Raft.Membership.Voters.Concat(replica.Raft.Membership.Learners).Select(each => each.Node)
        .Concat(replica.Assignment.Replicas.Select(node => node.Value)).Where(node => node != PartitionContext.Node.Value).Distinct()
        .Order();

    /// <summary>Whether the object store has the next needed batches. It cannot supply placeholders, which differ from the batches that
    /// were uploaded.</summary>
    private bool HasRemoteCopy() =>
        replica.Tier.Active is { } root && NextNeededOffset.Value < root.Summary.End && NextNeededOffset >= PlaceholdersEnd;

    /// <summary>Why a source cannot be asked; null if it can. The object store is used only for committed ranges, because uncommitted
    /// records may differ from the uploaded ones.</summary>
    private string? WhyUnreachable(int node) =>
        node == ObjectStore ? Range.End <= Log.Offsets.HighWatermark ? null : "cannot be used until the partition has a leader"
        : actor.Peers.Sessions.GetValueOrDefault(node) == PeerSession.None ? "is offline"
        : null;

    private void Send(int source)
    {
        if (source == ObjectStore)
        {
            var (tier, clock, id) = (replica.Tier, PartitionContext.Storage.Clock, BeginRequest(source));
            _ = RemoteCopy.ReadAsync(tier.Objects, tier.Undecodable, tier.Active!, NextNeededOffset.Value, id, clock)
                .PipeTo(actor.ActorContext.Self);
            return;
        }

        // The peer compares its log with this one by the epoch at the anchor offset. If a new epoch begins in the range, recovery may have
        // guessed where, so the anchor is then the intact batch after the range.
        var isCertain = Range.End == Log.Offsets.End || Log.EpochAt(Range.From + -1) == Log.EpochAt(Range.End);
        SendToPeer(source, anchor: isCertain ? Range.End + -1 : Range.End);
    }

    /// <returns>The request's correlation ID.</returns>
    private long BeginRequest(int source)
    {
        var id = replica.Repair.NextCorrelationId();
        _requested = (source, id, PartitionContext.Storage.Clock.GetTimestamp());
        return id;
    }

    private void SendToPeer(int node, Offset anchor)
    {
        _anchor = anchor;
        PartitionContext.Peers.Send(node, new CopyRequest(
            PartitionContext.TopicId, PartitionContext.Name.Partition, PartitionContext.Node.Value, BeginRequest(node),
            NextNeededOffset.Value, Range.End.Value, anchor.Value,
            Log.EpochAt(anchor).Value, Range.End <= Log.Offsets.HighWatermark ? replica.Raft.Epoch : -1));
    }

    private void Lose(Offset end)
    {
        _lost.Add((NextNeededOffset, end));
        repair.AddLoss(end);
        ForgetRefusals();
    }

    private void GiveUp()
    {
        var isUnrepairable = _refusals.Values.All(refusal => refusal.Resumes is not null);
        var from = NextNeededOffset;
        var resumes = _refusals.Values.Select(refusal => refusal.Resumes ?? long.MaxValue).Where(offset => offset > from.Value);
        var end = new Offset(resumes.Append(Range.End.Value).Min());
        var risksMarker = loss == LossPolicy.Accept && isUnrepairable && repair.MayLoseMarker(end);
        if (loss == LossPolicy.Force || (loss == LossPolicy.Accept && isUnrepairable && !risksMarker))
        {
            Lose(end);
            return;
        }

        IsUnrepairable = isUnrepairable;
        Problem = _refusals.Count == 0
            ? "there is no other replica"
            : string.Join(", ", _refusals.OrderBy(each => (uint)each.Key).Select(each => $"{NameOf(each.Key)} {each.Value.Why}"));
        if (_sources.Count > 0)
        {
            Problem += $"; the offsets before {from} have a copy, which accepting the loss keeps";
        }

        if (Range.IsUndecodable && isUnrepairable)
        {
            Problem += "; they were stored undecodable, so no backup has them either";
        }

        if (risksMarker)
        {
            Problem += "; a transaction marker may be among them, and its transaction would take the outcome of its producer's next one";
        }
    }

    /// <param name="Resumes">The next offset that the source may have; null if it has not answered.</param>
    private sealed record Refusal(string Why, long? Resumes)
    {
        public bool IsBehind { get; init; }
    }
}

using System.Collections.Immutable;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>One replica of a log: carries out on a <see cref="PartitionLog"/> and between nodes what its <see cref="RaftCore"/> says.
/// A Raft term is the leader epoch of a batch, and the high watermark is what is committed. Produce path 6/7.</summary>
/// <remarks>Owner: an actor, which owns the <see cref="PartitionLog"/>, too, and reads it as it likes; not thread-safe. A failure of the disk is an
/// exception, and the end of this replica until its owner makes a new one from what is durable.</remarks>
internal sealed class ReplicatedLog
{
    /// <summary>Up to this size, copying proposed batches is cheaper than the system call that would read them back.</summary>
    private const int CopiedBytesMax = 64 * ByteSizes.KiB;

    private readonly RaftCore _core;
    private readonly PartitionLog _log;
    private readonly IReplicatedLogHost _host;
    private readonly TimeProvider _clock;
    private Dictionary<long, BatchLease?>? _read;
    private (long Id, (long From, long EndMax, int BytesMax) Range, Offset Next) _lastRead;
    private (long From, long End, BatchLease? Batches) _proposed;
    private ReadOnlyMemory<byte> _received;
    private bool _isPersisting;
    private bool _isFlushing;
    private bool _isActing;
    private bool _wasQuiet;
    private long _flushGeneration;
    private long _flushedGeneration;

    /// <param name="log">Just opened, all of it durable.</param>
    /// <param name="epochs">Of the log's records, and of the one before them.</param>
    /// <param name="mayLackTail">See <see cref="LogState.MayLackTail"/>.</param>
    public ReplicatedLog(
        ReplicaId self, RaftOptions options, HardState stored, PartitionLog log, ImmutableArray<EpochStart> epochs,
        IReplicatedLogHost host, TimeProvider clock, Random random, bool mayLackTail = false)
    {
        (_log, _host, _clock) = (log, host, clock);
        _core = new RaftCore(self, options, stored, new LogState(log.FirstBatch.Value, log.Offsets.End.Value, epochs, mayLackTail), random);
        NoteCommit(_core.Commit);
    }

    public ReplicaId Self => _core.Self;

    public RaftRole Role => _core.Role;

    public bool IsLeader => _core.Role == RaftRole.Leader;

    public int Epoch => _core.Epoch;

    public ReplicaId? Leader => _core.Leader;

    /// <summary>Whether the message brings what the present leader has.</summary>
    public bool IsOfLeader(RaftMessage message) => message is AppendRequest && Leader == message.From && Epoch == message.Epoch;

    public Raft.Membership Membership => _core.Membership.Membership;

    /// <summary>The change that brought the present members cannot be lost any more.</summary>
    public bool IsMembershipCommitted => _core.IsMembershipCommitted;

    public long Commit => _core.Commit;

    public long Start => _core.LogStart;

    public long End => _core.LogEnd;

    public HardState HardState => _core.HardState;

    public IReadOnlyList<FollowerStatus> Followers => _core.Followers;

    /// <summary>Its group has no traffic: it sends nothing and needs no ticks, until <see cref="IReplicatedLogHost.Woke"/>.</summary>
    public bool IsQuiet => _core.IsQuiet;

    /// <summary>Nothing may be told to the replica while its state is on its way to the disk.</summary>
    public bool IsBusy => _isPersisting;

    /// <summary>It leads, and is not about to hand over: what is staged now will be written.</summary>
    public bool TakesProposals => _core.TakesProposals;

    /// <summary>A record counts for a majority only once it is flushed here. Otherwise as soon as it is written: then the owner sees to it, by
    /// <see cref="Flush"/>, that it does not stay unflushed for longer than it may.</summary>
    public bool CountsOnlyFlushed { get; set; } = true;

    /// <summary>Leader: so many replicas hold everything before it, and it is committed.</summary>
    public long EndHeldBy(int replicas) => replicas <= 1 ? _core.Commit : Math.Min(_core.Commit, _core.EndHeldBy(replicas));

    /// <summary>See <see cref="RaftCore.MarkLeadership"/>.</summary>
    public long MarkLeadership()
    {
        var mark = _core.MarkLeadership();    // has no effects, so it also works after a failed append has left some behind
        CarryOut();
        return mark;
    }

    /// <summary>See <see cref="RaftCore.HasLedSince"/>.</summary>
    public bool HasLedSince(long mark) => _core.HasLedSince(mark);

    /// <summary>A flush is under way.</summary>
    public bool IsFlushing => _isFlushing;

    /// <summary>Everything before it counts for a majority as far as this replica is concerned.</summary>
    public long DurableEnd => _core.DurableEnd;

    /// <inheritdoc cref="RaftCore.DefersTimeouts"/>
    public bool DefersTimeouts
    {
        get => _core.DefersTimeouts;
        set => _core.DefersTimeouts = value;
    }

    public void Tick() => Act(core => core.Tick());

    /// <summary>Takes a message of another replica. One whose records are damaged is dropped: its sender repeats it.</summary>
    /// <param name="records">Batches of an <see cref="AppendRequest"/>. Untouched for as long as this replica <see cref="IsBusy"/>.</param>
    public void Step(RaftMessage message, ReadOnlyMemory<byte> records)
    {
        if (message is AppendRequest { HasRecords: true } append
            && !AreBatches(records.Span, append.RecordsFrom, append.RecordsEnd, append.EntriesEpoch, records.Length))
        {
            return;
        }

        _received = records;
        Act(message, static (core, message) => core.Step(message));
        if (!_isPersisting)
        {
            _received = default;
        }
    }

    /// <summary>Leads in the epoch of its hard state without asking anybody, see <see cref="RaftCore.LeadOn"/>. Before anything else.</summary>
    public void LeadOn() => Act(static core => core.LeadOn());

    /// <summary>See <see cref="RaftCore.AwaitLeader"/>. Before anything else.</summary>
    public void AwaitLeader() => Act(static core => core.AwaitLeader());

    /// <summary>See <see cref="RaftCore.Ticks"/>.</summary>
    public long Ticks => _core.Ticks;

    /// <summary>The log as a new <see cref="RaftCore"/> would be given it.</summary>
    public LogState LogState => new(_log.FirstBatch.Value, _log.Offsets.End.Value, LogEpochs.Of(_log));

    /// <summary>Lets a replica that was passivated resume its role. Before anything else.</summary>
    public void Resume(Action<RaftCore> resume) => Act(resume);

    /// <summary>Puts a batch at the log's end, stamped with its offsets and epoch.</summary>
    /// <param name="batch">One whole batch of no idempotent producer, up to a segment large.</param>
    /// <returns>The offset of its first record; −1 when this replica does not lead, or is about to hand over.</returns>
    public long Propose(Memory<byte> batch)
    {
        if (!TakesProposals)
        {
            return -1;
        }

        var result = _log.Stage(batch, new LeaderEpoch(Epoch));
        Check.That(result.Verdict == AppendVerdict.Appended);
        ProposeStaged();
        return result.BaseOffset.Value;
    }

    /// <summary>Writes what the owner has staged in the log, in this epoch and while the replica <see cref="TakesProposals"/>, and sends it on its way.
    /// Nothing else may be told to the replica in between.</summary>
    public void ProposeStaged()
    {
        Check.That(!_isPersisting && !_isActing);
        var result = _core.Propose(checked((int)(_log.StagedEnd.Value - _log.Offsets.End.Value)));
        Check.That(result.Outcome == ProposeOutcome.Accepted);
        var hasFollowers = Membership.Voters.Length + Membership.Learners.Length > 1;
        using var batches = hasFollowers ? _log.CopyStaged(CopiedBytesMax) : null;
        _proposed = (_log.Offsets.End.Value, _log.StagedEnd.Value, batches);
        try
        {
            CarryOut();
        }
        finally
        {
            _proposed = default;
        }
    }

    /// <inheritdoc cref="RaftCore.ProposeNoOp"/>
    public long ProposeNoOp()
    {
        long index = -1;
        Act(core => index = core.ProposeNoOp());
        return index;
    }

    public bool HasCommitted(long index) => _core.HasCommitted(index);

    public ChangeOutcome Change(MembershipChange change)
    {
        var outcome = ChangeOutcome.NotLeader;
        Act(core => outcome = core.Change(change));
        return outcome;
    }

    public TransferOutcome Transfer(ReplicaId target)
    {
        var outcome = TransferOutcome.NotLeader;
        Act(core => outcome = core.TransferLeadership(target));
        return outcome;
    }

    /// <summary>See <see cref="RaftCore.RaiseEpoch"/>.</summary>
    public void RaiseEpoch(int epochMin) => Act(core => core.RaiseEpoch(epochMin));

    public void Stand() => Act(core => core.Stand());

    /// <summary>See <see cref="RaftCore.PeerLost"/>.</summary>
    public void PeerLost(int node) => Act(core => core.PeerLost(node));

    public void PeerBack(int node) => Act(core => core.PeerBack(node));

    /// <summary>See <see cref="RaftCore.Wake"/>.</summary>
    public void Wake() => Act(static core => core.Wake());

    /// <summary>Lets the others hear at once how far the log is committed.</summary>
    public void Announce() => Act(core => core.Announce());

    /// <summary>The state is durable: goes on with what waited for it.</summary>
    public void Persisted()
    {
        Check.That(_isPersisting);
        _isPersisting = false;
        CarryOut();
        if (!_isPersisting)
        {
            _received = default;
        }
    }

    /// <summary>Begins to flush what is written, unless that is under way or needless.</summary>
    public void Flush()
    {
        if (!_isFlushing && _log.Offsets.Flushed < _log.Offsets.End)
        {
            BeginFlush();
        }
    }

    public void Flushed(FlushTicket ticket)
    {
        _isFlushing = false;
        _log.CompleteFlush(ticket);
        if (_flushedGeneration == _flushGeneration)
        {
            _core.Durable(Math.Min(ticket.End.Value, _core.LogEnd));
        }

        CarryOut();
    }

    /// <summary>Flushes all that is written, and blocks until it is.</summary>
    public void FlushAtOnce()
    {
        _log.Flush();
        _core.Durable(_core.LogEnd);
        CarryOut();
    }

    /// <summary>The log has begun anew, as <see cref="IReplicatedLogHost.StartOver"/> asked.</summary>
    public void StartedOver()
    {
        _flushGeneration++;
        _core.StartedOver(_log.Offsets.Start.Value);
        CarryOut();
    }

    /// <param name="startOffset">Where it was to begin.</param>
    public void StartOverFailed(long startOffset)
    {
        _core.StartOverFailed(startOffset);
        CarryOut();
    }

    /// <summary>Deletes the first records. What is left of their last batch is on the disk before: otherwise a power cut could leave a log that begins in the middle of
    /// a batch that is gone, and no leader could go on from there.</summary>
    /// <param name="start">At most what is committed.</param>
    public void DeleteBefore(Offset start)
    {
        if (_log.Offsets.Flushed < start)
        {
            _log.Flush();
        }

        _log.DeleteBefore(start);
        StartMoved();
    }

    /// <summary>The owner has deleted records at the log's start.</summary>
    public void StartMoved()
    {
        _core.LogStartMoved(_log.FirstBatch.Value);
        CarryOut();
    }

    /// <summary>Whether these are whole, undamaged batches of one epoch for exactly the offsets [from, end).</summary>
    internal static bool AreBatches(ReadOnlySpan<byte> bytes, long from, long end, int epoch, int batchBytesMax)
    {
        var batches = new BatchSequence(bytes, batchBytesMax);
        while (batches.MoveNext())
        {
            if (batches.Current.BaseOffset.Value != from || batches.Current.Epoch.Value != epoch)
            {
                return false;
            }

            from = batches.Current.NextOffset.Value;
        }

        return batches.BytesRead == bytes.Length && from == end;
    }

    private void Act(Action<RaftCore> act) => Act(act, static (core, act) => act(core));

    private void Act<T>(T argument, Action<RaftCore, T> act)
    {
        Check.That(!_isPersisting && !_isActing);
        _core.StoresControlInHardState = _host.StoresControlInHardState;
        act(_core, argument);
        CarryOut();
    }

    /// <summary>In order, one by one. Stops at a state that must be durable first; <see cref="Persisted"/> goes on.</summary>
    private void CarryOut()
    {
        if (_isPersisting || _isActing)
        {
            return;
        }

        _isActing = true;
        do
        {
            while (!_isPersisting && _core.Effects.TryTake(out var effect))
            {
                CarryOut(effect);
            }
        }
        while (!_isPersisting && CountWritten());

        _isActing = false;
        if (CountsOnlyFlushed && !_isFlushing && IsAhead)
        {
            BeginFlush();
        }

        if (_wasQuiet && !_core.IsQuiet)
        {
            _host.Woke();
        }

        _wasQuiet = _core.IsQuiet;
    }

    /// <summary>The log has records that do not count yet.</summary>
    private bool IsAhead => _core.DurableEnd < _core.LogEnd && _log.Offsets.End.Value > _core.DurableEnd && _core.Role != RaftRole.Stopped;

    /// <returns>Whether there may be something to carry out.</returns>
    private bool CountWritten()
    {
        if (CountsOnlyFlushed || !IsAhead)
        {
            return false;
        }

        _core.Durable(_log.Offsets.End.Value);
        return true;
    }

    /// <summary>Who counts must not be lost in a power cut, whatever the topic thinks of its records. Seldom enough to wait for the disk.</summary>
    private void FlushMembership(bool isOne)
    {
        if (isOne && !CountsOnlyFlushed)
        {
            _log.Flush();
        }
    }

    private void CarryOut(RaftEffect effect)
    {
        switch (effect)
        {
            case PersistHardState persist:
                _isPersisting = true;
                _host.Persist(persist.State);
                break;
            case Send send:
                _host.Send(send.Message, null);
                break;
            case SendEntries send:
                _read!.Remove(send.ReadId, out var records);
                _host.Send(send.Message, records);
                break;
            case ReadEntries read:
                Read(read);
                break;
            case AppendProposed append:
                _log.WriteStaged();
                Check.That(_log.Offsets.End.Value == append.EndOffset);
                break;
            case AppendControl control:
                Append(ControlBatch(control.Membership), control.Offset, control.Epoch);
                FlushMembership(control.Membership is not null);
                break;
            case AppendReceived append:
                AppendReceived(append.FromOffset);
                Check.That(_log.Offsets.End.Value == append.EndOffset);
                FlushMembership(append.BringsMembership);
                break;
            case FlushLog:
                FlushMembership(true);
                break;
            case TruncateLog truncate:
                _flushGeneration++;
                _log.TruncateTo(new Offset(truncate.EndOffset));
                break;
            case StartOver over:
                _host.StartOver(over.Leader, over.StartOffset, over.Epochs[^1].Epoch);
                break;
            case CommitMoved moved:
                NoteCommit(moved.Commit);
                _host.Committed(moved.Commit);
                break;
            case CommitForgotten:
                _log.Offsets.ForgetCommitted();
                break;
            case RoleChanged changed:
                ForgetReads();
                _host.RoleChanged(changed.Role, changed.Epoch, changed.Leader);
                break;
            case SafetyViolated violated:
                _host.SafetyViolated(violated.What);
                break;
            default:
                break;    // a membership in force, the leader's log start, a hand-over that did not happen: nobody here waits for them
        }
    }

    /// <summary>What is committed may end before the log's start: where records were deleted up to the middle of a batch.</summary>
    private void NoteCommit(long commit) => _log.Offsets.Committed(Offset.Max(new Offset(commit), _log.Offsets.HighWatermark));

    private void Append(Memory<byte> batch, long offset, int epoch)
    {
        Check.That(_log.Offsets.End.Value == offset);
        Check.That(_log.Append(batch, new LeaderEpoch(epoch)).Verdict == AppendVerdict.Appended);
    }

    /// <summary>Appends the leader's batches from an offset on, which is this log's end; what is before it is here already.</summary>
    private void AppendReceived(long from)
    {
        for (var rest = _received; !rest.IsEmpty;)
        {
            Check.That(BatchView.ReadHeader(rest.Span, rest.Length, out var batch) == BatchError.None);
            var size = batch.SizeInBytes;
            if (batch.BaseOffset.Value >= from)
            {
                Check.That(_log.StageReplicated(rest[..size]).Verdict == AppendVerdict.Appended);
            }

            rest = rest[size..];
        }

        _log.WriteStaged();
    }

    /// <summary>A control entry that takes an offset: in the metadata log, and until all nodes are upgraded.</summary>
    private byte[] ControlBatch(Raft.Membership? membership) => ControlRecord.Batch(
        membership is null ? ControlType.LeaderChange : ControlType.RaftVoters,
        Encoding.UTF8.GetBytes(membership?.ToString() ?? ""),
        _clock.GetUtcNow().ToUnixTimeMilliseconds());

    private void Read(ReadEntries read)
    {
        var bytesMax = _host.LimitRecords(read.To, read.BytesMax);
        if (bytesMax == 0)
        {
            _core.EntriesRead(read.ReadId, read.FromOffset, 0);
            return;
        }

        var (batches, next) = ReadOrShare(read, bytesMax);
        (_read ??= [])[read.ReadId] = batches;
        if (!_core.EntriesRead(read.ReadId, batches is null ? read.FromOffset : next.Value, batches?.Length ?? 0))
        {
            _read.Remove(read.ReadId);
            batches?.Dispose();
        }
    }

    /// <summary>Followers in sync ask for the same range before any of it is sent: usually what was just proposed.</summary>
    private (BatchLease? Batches, Offset Next) ReadOrShare(ReadEntries read, int bytesMax)
    {
        if (_proposed.Batches is { } proposed && (read.FromOffset, read.EndMax) == (_proposed.From, _proposed.End)
            && proposed.Length <= bytesMax)
        {
            return (proposed.Share(), new Offset(_proposed.End));
        }

        var range = (read.FromOffset, read.EndMax, bytesMax);
        if (range == _lastRead.Range && _read?.GetValueOrDefault(_lastRead.Id) is { } unsent)
        {
            return (unsent.Share(), _lastRead.Next);
        }

        // Records may be deleted up to the middle of the first batch, which followers get whole.
        var from = Offset.Max(new Offset(read.FromOffset), _log.Offsets.Start);
        var (_, batches, next) = _log.Read(from, new Offset(read.EndMax), bytesMax, firstBatchWhole: true);
        _lastRead = (read.ReadId, range, next);
        return (batches is null ? null : CompactedBatch.From(batches, new Offset(read.FromOffset)), next);
    }

    private void ForgetReads()
    {
        if (_read is null)
        {
            return;
        }

        foreach (var batches in _read.Values)
        {
            batches?.Dispose();
        }

        _read.Clear();
    }

    private void BeginFlush()
    {
        _isFlushing = true;
        _flushedGeneration = _flushGeneration;
        _host.Flush(_log.BeginFlush());
    }
}

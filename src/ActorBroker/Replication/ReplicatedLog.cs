using System.Collections.Immutable;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Replication;

/// <summary>One replica of a log: executes the effects of its <see cref="RaftCore"/> on a <see cref="PartitionLog"/> and the network. The
/// Raft term is the batches' leader epoch, and the commit offset is the high watermark.</summary>
/// <remarks>Owner: an actor, which also owns the <see cref="PartitionLog"/> and may read it freely; not thread-safe. A disk error throws
/// and leaves this instance unusable; the owner then recovers a new one from the durable state.</remarks>
internal sealed class ReplicatedLog
{
    /// <summary>Up to this size, copying proposed batches is cheaper than the system call that would read them back.</summary>
    private const int CopiedBytesMax = 64 * ByteSizes.KiB;

    private readonly RaftCore _core;
    private readonly PartitionLog _log;
    private readonly IReplicatedLogHost _host;
    private readonly TimeProvider _clock;
    private readonly Removal _recoveredTail;
    private Dictionary<long, BatchLease?>? _read;
    private (long Id, (long From, long EndMax, int BytesMax) Range, Offset Next) _lastRead;
    private (long From, long End, BatchLease? Batches) _proposed;
    private ReadOnlyMemory<byte> _received;
    private bool _isPersisting;
    private bool _isFlushing;
    private bool _isCallingCore;
    private bool _wasQuiesced;
    private Offset _recoveredEnd;
    private Offset _forgottenCommit;
    private long _flushGeneration;
    private long _flushedGeneration;
    private long _flushStartedAt;

    /// <summary>The end of the last record that counts only once it is durable, and the end that the running flushes reach.</summary>
    private Offset _awaitedEnd, _flushingEnd;

    private bool _writesUnawaited;
    private bool _buffersProposed;

    /// <param name="log">Just opened, and entirely durable.</param>
    /// <param name="epochs">The epochs of the log's records, and of the record before them.</param>
    /// <param name="mayLackTail">See <see cref="LogState.MayLackTail"/>.</param>
    public ReplicatedLog(
        ReplicaId self, RaftOptions options, HardState stored, PartitionLog log, ImmutableArray<EpochStart> epochs,
        IReplicatedLogHost host, TimeProvider clock, Random random, bool mayLackTail = false)
    {
        (_log, _host, _clock, _recoveredEnd, _awaitedEnd) = (log, host, clock, log.Offsets.End, log.Offsets.End);
        _core = new RaftCore(self, options, stored, new LogState(log.FirstBatch.Value, log.Offsets.End.Value, epochs, mayLackTail), random);

        // A damaged tail may have guessed epochs, and is then replaced although it was committed.
        (_forgottenCommit, _recoveredTail) = log.Recovery switch
        {
            { MayLackTail: true } => (Offset.Zero, Removal.RecoveredTail),
            { HasUntrackedCommit: true } => (Offset.Zero, Removal.UntrackedTail),
            var recovery => (Offset.Min(recovery.Committed, _recoveredEnd), Removal.RecoveredTail),
        };
        UpdateHighWatermark(_core.Commit);
    }

    /// <summary>Receives the duration of each write, and of each flush that an acknowledgement waits for. Null for a log without peers,
    /// because no other node does the same writes to compare them with.</summary>
    public DiskSpeed? Speed { get; init; }

    public ReplicaId Self => _core.Self;

    public RaftRole Role => _core.Role;

    public bool IsLeader => _core.Role == RaftRole.Leader;

    public int Epoch => _core.Epoch;

    public ReplicaId? Leader => _core.Leader;

    /// <summary>Whether the message is an append request from the current leader.</summary>
    public bool IsFromLeader(RaftMessage message) => message is AppendRequest && Leader == message.From && Epoch == message.Epoch;

    public Raft.Membership Membership => _core.Membership.Membership;

    /// <summary>The latest membership change is committed.</summary>
    public bool IsMembershipCommitted => _core.IsMembershipCommitted;

    public long Commit => _core.Commit;

    public long Start => _core.LogStart;

    public long End => _core.LogEnd;

    public HardState HardState => _core.HardState;

    public IReadOnlyList<FollowerStatus> Followers => _core.Followers;

    /// <summary>The group is quiesced: it sends nothing and needs no ticks until <see cref="IReplicatedLogHost.Unquiesced"/>.</summary>
    public bool IsQuiesced => _core.IsQuiesced;

    /// <summary>The hard state is being persisted, and the replica accepts no input.</summary>
    public bool IsBusy => _isPersisting;

    /// <summary>It leads and is not transferring leadership, so staged batches will be written.</summary>
    public bool CanPropose => _core.TakesProposals;

    /// <summary>If true, a local record counts toward the majority only once it is flushed. Otherwise it counts once written, and the owner
    /// calls <see cref="Flush"/> according to the flush policy.</summary>
    public bool CountsOnlyFlushed { get; set; } = true;

    /// <summary>On the leader, the end of the committed records that this many replicas hold.</summary>
    public long EndReplicatedTo(int replicas) => replicas <= 1 ? _core.Commit : Math.Min(_core.Commit, _core.EndHeldBy(replicas));

    /// <summary>See <see cref="RaftCore.MarkLeadership"/>.</summary>
    public long MarkLeadership()
    {
        var mark = _core.MarkLeadership();    // has no effects, so it also works after a failed append has left some behind
        ExecuteEffects();
        return mark;
    }

    /// <summary>See <see cref="RaftCore.HasLedSince"/>.</summary>
    public bool HasLedSince(long mark) => _core.HasLedSince(mark);

    /// <summary>A flush of the log's own files is in progress.</summary>
    public bool IsFlushing => _isFlushing;

    /// <summary>The end of the local records that count toward the majority.</summary>
    public long DurableEnd => _core.DurableEnd;

    /// <inheritdoc cref="RaftCore.DefersTimeouts"/>
    public bool DefersTimeouts
    {
        get => _core.DefersTimeouts;
        set => _core.DefersTimeouts = value;
    }

    /// <inheritdoc cref="RaftCore.MayBeRestored"/>
    public bool MayBeRestored
    {
        get => _core.MayBeRestored;
        set => _core.MayBeRestored = value;
    }

    public void Tick() => CallCore(core => core.Tick());

    /// <summary>Processes a message from another replica.</summary>
    /// <param name="records">The batches of an <see cref="AppendRequest"/>. They must stay unchanged while this replica
    /// <see cref="IsBusy"/>.</param>
    /// <returns>False if the message was dropped because its records are damaged. Its sender retries.</returns>
    public bool Step(RaftMessage message, ReadOnlyMemory<byte> records)
    {
        if (message is AppendRequest { HasRecords: true } append
            && !AreBatches(records.Span, append.RecordsFrom, append.RecordsEnd, append.EntriesEpoch, records.Length))
        {
            return false;
        }

        _received = records;
        CallCore(message, static (core, message) => core.Step(message));
        if (!_isPersisting)
        {
            _received = default;
        }

        return true;
    }

    /// <summary>Leads in the stored epoch without an election; see <see cref="RaftCore.LeadOn"/>. Must be the first input.</summary>
    public void ResumeLeadership() => CallCore(static core => core.LeadOn());

    /// <summary>See <see cref="RaftCore.AwaitLeader"/>. Must be the first input.</summary>
    public void AwaitLeader() => CallCore(static core => core.AwaitLeader());

    /// <summary>See <see cref="RaftCore.Ticks"/>.</summary>
    public long Ticks => _core.Ticks;

    /// <summary>The log as a new <see cref="RaftCore"/> would be given it.</summary>
    public LogState LogState => new(_log.FirstBatch.Value, _log.Offsets.End.Value, LogEpochs.Of(_log));

    /// <summary>Resumes the role of a passivated replica. Must be the first input.</summary>
    public void Resume(Action<RaftCore> resume) => CallCore(resume);

    /// <summary>Puts a batch at the log's end, stamped with its offsets and epoch.</summary>
    /// <param name="batch">One whole batch without a producer id, no larger than a segment.</param>
    /// <returns>The offset of its first record; −1 if this replica does not lead, or is transferring leadership.</returns>
    public long Propose(Memory<byte> batch)
    {
        if (!CanPropose)
        {
            return -1;
        }

        var result = _log.Stage(batch, new LeaderEpoch(Epoch));
        Check.That(result.Verdict == AppendVerdict.Appended);
        ProposeStaged();
        return result.BaseOffset.Value;
    }

    /// <summary>Produce path 5/8 (a): proposes the staged batches to <see cref="RaftCore"/> and executes its effects: the local write, and
    /// an <see cref="AppendRequest"/> with the same bytes for each follower, which <see cref="Partitions.Replicas.Replica"/> sends. Next:
    /// <c>Segment.Append</c>, through <see cref="PartitionLog.WriteStaged"/>.</summary>
    /// <remarks>Requires <see cref="CanPropose"/>. The replica must get no other input between staging and this call.</remarks>
    /// <param name="isAwaited">False lets the batches count without a flush, as soon as all before them count. Only a replica without
    /// peers may pass that, because recovery takes a log with <see cref="CountsOnlyFlushed"/> to have all that it has voted for.</param>
    /// <param name="mayBuffer">No batch is acknowledged before it is committed.</param>
    public void ProposeStaged(bool isAwaited = true, bool mayBuffer = false)
    {
        Check.That(!_isPersisting && !_isCallingCore);
        var result = _core.Propose(checked((int)(_log.StagedEnd.Value - _log.Offsets.End.Value)));
        Check.That(result.Outcome == ProposeOutcome.Accepted);
        var hasFollowers = Membership.Voters.Length + Membership.Learners.Length > 1;
        using var batches = hasFollowers ? _log.CopyStaged(CopiedBytesMax) : null;
        _proposed = (_log.Offsets.End.Value, _log.StagedEnd.Value, batches);
        (_writesUnawaited, _buffersProposed) = (!isAwaited, mayBuffer);
        try
        {
            ExecuteEffects();
        }
        finally
        {
            (_proposed, _writesUnawaited, _buffersProposed) = (default, false, false);
        }
    }

    /// <inheritdoc cref="RaftCore.ProposeNoOp"/>
    public long ProposeNoOp()
    {
        long index = -1;
        CallCore(core => index = core.ProposeNoOp());
        return index;
    }

    public bool HasCommitted(long index) => _core.HasCommitted(index);

    public ChangeOutcome Change(MembershipChange change)
    {
        var outcome = ChangeOutcome.NotLeader;
        CallCore(core => outcome = core.Change(change));
        return outcome;
    }

    public TransferOutcome Transfer(ReplicaId target)
    {
        var outcome = TransferOutcome.NotLeader;
        CallCore(core => outcome = core.TransferLeadership(target));
        return outcome;
    }

    /// <summary>See <see cref="RaftCore.RaiseEpoch"/>.</summary>
    public void RaiseEpoch(int epochMin) => CallCore(core => core.RaiseEpoch(epochMin));

    public void Campaign() => CallCore(core => core.Stand());

    /// <summary>See <see cref="RaftCore.PeerLost"/>.</summary>
    public void PeerLost(int node) => CallCore(core => core.PeerLost(node));

    public void PeerBack(int node) => CallCore(core => core.PeerBack(node));

    /// <summary>See <see cref="RaftCore.PeerDown"/>.</summary>
    public void PeerDown(int node, int tieBreaker) => CallCore(core => core.PeerDown(node, tieBreaker));

    /// <summary>See <see cref="RaftCore.Wake"/>.</summary>
    public void Unquiesce() => CallCore(static core => core.Wake());

    /// <summary>Sends the commit offset to the followers at once.</summary>
    public void BroadcastCommit() => CallCore(core => core.Announce());

    /// <summary>The hard state is durable: executes the effects that waited for it.</summary>
    public void Persisted()
    {
        Check.That(_isPersisting);
        _isPersisting = false;
        ExecuteEffects();
        if (!_isPersisting)
        {
            _received = default;
        }
    }

    /// <summary>Starts a background flush, unless one is running or no record is unflushed.</summary>
    public void Flush(bool evenIfFlushed = false)
    {
        if (!_isFlushing && (evenIfFlushed || _log.Offsets.Flushed < _log.Offsets.End))
        {
            BeginFlush();
        }
    }

    public void Flushed(FlushTicket ticket)
    {
        _isFlushing = false;
        if (CountsOnlyFlushed)
        {
            Speed?.OnFlush(_clock.GetElapsedTime(_flushStartedAt));
        }

        _log.CompleteFlush(ticket);
        if (_flushedGeneration == _flushGeneration)
        {
            _core.Durable(Math.Min(ticket.End.Value, _core.LogEnd));
        }

        ExecuteEffects();
    }

    /// <summary>The shared log has run or declined a flush, which may also be from before the log was reopened.</summary>
    public void Flushed(SharedFlush flush, long startedAt)
    {
        if (_log.CompleteSharedFlush(flush))
        {
            Speed?.OnFlush(_clock.GetElapsedTime(startedAt));
            _core.Durable(Math.Min(flush.End.Value, _core.LogEnd));
        }
        else
        {
            _flushingEnd = Offset.Zero;
        }

        ExecuteEffects();
    }

    /// <summary>Flushes synchronously.</summary>
    public void FlushAtOnce()
    {
        _log.Flush();
        _core.Durable(_core.LogEnd);
        ExecuteEffects();
    }

    /// <summary>The log has been reset, as <see cref="IReplicatedLogHost.ResetLog"/> requested.</summary>
    public void WasReset()
    {
        OnShortened();
        _core.StartedOver(_log.Offsets.Start.Value);
        ExecuteEffects();
    }

    /// <param name="startOffset">The requested log start.</param>
    public void ResetFailed(long startOffset)
    {
        _core.StartOverFailed(startOffset);
        ExecuteEffects();
    }

    /// <summary>Deletes the records before an offset. It flushes first, because a power failure could otherwise leave the log start inside
    /// a lost batch, from where no leader could replicate.</summary>
    /// <param name="start">At most the commit offset.</param>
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
        ExecuteEffects();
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

    private void CallCore(Action<RaftCore> act) => CallCore(act, static (core, act) => act(core));

    private void CallCore<T>(T argument, Action<RaftCore, T> act)
    {
        Check.That(!_isPersisting && !_isCallingCore);
        _core.StoresControlInHardState = _host.StoresControlInHardState;
        act(_core, argument);
        ExecuteEffects();
    }

    /// <summary>Executes the core's effects in order. Pauses at a hard state that must be durable first; <see cref="Persisted"/>
    /// resumes.</summary>
    private void ExecuteEffects()
    {
        if (_isPersisting || _isCallingCore)
        {
            return;
        }

        _isCallingCore = true;
        do
        {
            while (!_isPersisting && _core.Effects.TryTake(out var effect))
            {
                ExecuteEffects(effect);
            }
        }
        while (!_isPersisting && CountWritten());

        _isCallingCore = false;
        if (AwaitsFlush && IsAhead)
        {
            MakeDurable();
        }

        if (_wasQuiesced && !_core.IsQuiesced)
        {
            _host.Unquiesced();
        }

        _wasQuiesced = _core.IsQuiesced;
    }

    /// <summary>The log has records that do not count toward the majority yet.</summary>
    private bool IsAhead => _core.DurableEnd < _core.LogEnd && _log.Offsets.End.Value > _core.DurableEnd && _core.Role != RaftRole.Stopped;

    private bool AwaitsFlush => CountsOnlyFlushed && _awaitedEnd.Value > _core.DurableEnd;

    /// <summary>Hands the log's end to the shared log if that takes it, and otherwise flushes the log's own files.</summary>
    private void MakeDurable()
    {
        var isUnderWay = _isFlushing || _log.PendingSharedFlushes > 0;
        if (isUnderWay && _flushingEnd >= _awaitedEnd)
        {
            return;
        }

        if (_log.TryBeginSharedFlush() is { } flush)
        {
            _flushingEnd = flush.End;
            _host.Flush(flush);
        }
        else if (!isUnderWay)
        {
            BeginFlush();
        }
    }

    /// <summary>The running flushes say nothing about the records that follow now.</summary>
    private void OnShortened()
    {
        _flushGeneration++;
        (_awaitedEnd, _flushingEnd) = (_log.Offsets.End, Offset.Zero);
    }

    /// <summary>Produce path 6/8 (f): reports written records to Raft as durable; with <see cref="CountsOnlyFlushed"/>,
    /// <c>Flushed</c> does that instead. The leader counts its own copy. A follower sends an <see cref="AppendResponse"/>, which
    /// takes steps 5 (c) to 6 (b) in the other direction. Next, on the leader:
    /// <see cref="Partitions.States.LeaderState.OnPeerMessage"/>. The leader's own count continues at step 7 (b).</summary>
    /// <returns>Whether the core may have new effects.</returns>
    private bool CountWritten()
    {
        if (AwaitsFlush || !IsAhead)
        {
            return false;
        }

        _core.Durable(_log.Offsets.End.Value);
        return true;
    }

    /// <summary>A membership change must survive a power failure under any flush policy. It is rare enough to flush
    /// synchronously.</summary>
    private void FlushMembership(bool isMembershipChange)
    {
        if (isMembershipChange && !CountsOnlyFlushed)
        {
            _log.Flush();
        }
    }

    private void ExecuteEffects(RaftEffect effect)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (effect)
        {
            case PersistHardState persist:
                _log.WriteBuffered();    // without a reboot, recovery expects the records that the state refers to
                _isPersisting = true;
                _host.Persist(persist.State);
                return;
            case Send send:
                _host.Send(send.Message, null);
                return;
            case SendEntries send:
                _read!.Remove(send.ReadId, out var records);
                _host.Send(send.Message, records);
                return;
            case ReadEntries read:
                Read(read);
                return;
            case AppendProposed append:
                WriteStaged(_buffersProposed);
                Check.That(_log.Offsets.End.Value == append.EndOffset);
                return;
            case AppendControl control:
                Append(ControlBatch(control.Membership), control.Offset, control.Epoch);
                FlushMembership(control.Membership is not null);
                return;
            case AppendReceived append:
                AppendReceived(append.FromOffset);
                Check.That(_log.Offsets.End.Value == append.EndOffset);
                FlushMembership(append.BringsMembership);
                return;
            case FlushLog:
                FlushMembership(true);
                return;
            case TruncateLog truncate:
                Truncate(new Offset(truncate.EndOffset));
                OnShortened();
                return;
            case StartOver over:
                _host.ResetLog(over.Leader, over.StartOffset, over.Epochs[^1].Epoch);
                return;
            case CommitMoved moved:
                UpdateHighWatermark(moved.Commit);
                _host.Committed(moved.Commit);
                return;
            case CommitForgotten:
                _forgottenCommit = Offset.Max(_forgottenCommit, _log.Offsets.HighWatermark);
                _log.Offsets.ForgetCommitted();
                return;
            case RoleChanged changed:
                ForgetReads();
                _host.RoleChanged(changed.Role, changed.Epoch, changed.Leader);
                return;
            case SafetyViolated violated:
                _host.SafetyViolated(violated.What);
                return;
            case MembershipChanged or LeaderStartMoved or TransferAborted:
                return;    // no host needs these
            case null:
                missingCase = new ArgumentNullException(nameof(effect));
                break;
        }

        throw missingCase;
    }

    private void Truncate(Offset end)
    {
        var reason = end < _forgottenCommit ? Removal.CommittedTail : end < _recoveredEnd ? _recoveredTail : Removal.UncommittedTail;
        _host.Truncate(_log, end, reason);
        (_forgottenCommit, _recoveredEnd) = (Offset.Min(_forgottenCommit, end), Offset.Min(_recoveredEnd, end));
    }

    /// <summary>The commit offset can be below the log start, if records were deleted up to the middle of a batch.</summary>
    private void UpdateHighWatermark(long commit) => _log.Offsets.Committed(Offset.Max(new Offset(commit), _log.Offsets.HighWatermark));

    private void Append(Memory<byte> batch, long offset, int epoch)
    {
        Check.That(_log.Offsets.End.Value == offset);
        Check.That(_log.Append(batch, new LeaderEpoch(epoch)).Verdict == AppendVerdict.Appended);
        _awaitedEnd = _log.Offsets.End;
    }

    /// <summary>Produce path 6/8 (e): appends the leader's batches that this log lacks. Next: <see cref="CountWritten"/>.</summary>
    private void AppendReceived(long from)
    {
        for (var rest = _received; !rest.IsEmpty;)
        {
            Check.That(BatchView.ReadHeader(rest.Span, rest.Length, out var batch) == BatchError.None);
            var size = batch.SizeInBytes;
            if (batch.BaseOffset.Value >= from)
            {
                Check.That(_log.StageReplicated(rest[..size]).Verdict == AppendVerdict.Appended);
                if (batch is { IsControl: true, IsTransactional: false })
                {
                    _host.ControlReceived(batch);
                }
            }

            rest = rest[size..];
        }

        WriteStaged(mayBuffer: true);
    }

    private void WriteStaged(bool mayBuffer)
    {
        var startedAt = Speed is null ? 0 : _clock.GetTimestamp();
        if (mayBuffer && CountsOnlyFlushed) _log.BufferStaged();
        else _log.WriteStaged();
        _awaitedEnd = _writesUnawaited ? _awaitedEnd : _log.Offsets.End;
        Speed?.OnWrite(_clock.GetElapsedTime(startedAt));
    }

    /// <summary>A control entry that takes an offset: in the metadata log, and until all nodes are upgraded.</summary>
    private byte[] ControlBatch(Raft.Membership? membership) => ControlRecord.Batch(
        membership is null ? ControlType.LeaderChange : ControlType.RaftVoters,
        Encoding.UTF8.GetBytes(membership?.ToString() ?? ""),
        _clock.GetUtcNow().ToUnixTimeMilliseconds());

    private void Read(ReadEntries read)
    {
        var bytesMax = _host.LimitRecords(read.To, read.BytesMax);
        if (bytesMax == 0 || _host.DefersRead(read.To, read.FromOffset, bytesMax))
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

    /// <summary>Shares one buffer among the followers that need the same range. For followers in sync, Raft requests that range before any
    /// of it is sent, and it is usually what was just proposed.</summary>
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
        try
        {
            var (_, batches, next) = _log.Read(from, new Offset(read.EndMax), bytesMax, firstBatchWhole: true);
            if (batches is not null && IsSplit(batches, read.FromOffset))
            {
                batches.Dispose();    // the follower's indexes are wrong, which must not stop its leader
                return (null, from);
            }

            _lastRead = (read.ReadId, range, next);
            return (batches is null ? null : CompactedBatch.From(batches, new Offset(read.FromOffset)), next);
        }
        catch (LogCorruptException cause) when (cause.Range is not null)
        {
            return (null, from);    // the owner repairs the range, and the follower's next heartbeat response repeats the read
        }
    }

    /// <summary>Whether the first batch begins before an offset, and may have records from there on.</summary>
    private static bool IsSplit(BatchLease batches, long offset)
    {
        Check.That(BatchView.ReadHeader(batches.Bytes.Span, batches.Length, out var first) == BatchError.None);
        if (first.BaseOffset.Value >= offset) return false;
        using var records = new RecordReader(first);
        return records.MoveTo(new Offset(offset)) || records.Error != BatchError.None;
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
        (_isFlushing, _flushStartedAt) = (true, _clock.GetTimestamp());
        (_flushedGeneration, _flushingEnd) = (_flushGeneration, _log.Offsets.End);
        _host.Flush(_log.BeginFlush(isAwaited: AwaitsFlush));
    }
}

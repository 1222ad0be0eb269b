namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>One replica with its disk. It executes its core's effects, and can crash between any two of them.</summary>
internal sealed class SimNode
{
    private readonly World _world;
    private HardState _stored;
    private RaftCore? _core;
    private readonly Dictionary<long, SimEntry[]> _read = [];
    private SimEntry[] _received = [];
    private long _receivedFrom;
    private int _proposedEpoch;
    private bool _resumesLeading;
    private bool _awaitsLeader;
    private bool _mayLackTail;
    private bool _isClosed;

    public SimNode(World world, ReplicaId id, Membership membership)
    {
        (_world, Id, _stored) = (world, id, HardState.New(membership));
    }

    /// <summary>Initializes a replica of a group with an appointed leader, which leads without an election on its very first
    /// start.</summary>
    public void Appoint(HardState appointed) =>
        (_stored, _resumesLeading, _awaitsLeader) = (appointed, appointed.Vote == Id, appointed.Vote != Id);

    /// <summary>Initializes a replica with an existing state and log.</summary>
    public void Preset(HardState stored, IEnumerable<int> epochs)
    {
        _stored = stored;
        foreach (var epoch in epochs)
        {
            Log.Append(epoch, (epoch * 1_000_000L) + Log.End);    // the same on every node
            _world.Checker.Appended(this, Log.End - 1);
        }

        Log.MarkWrittenTo(Log.End);
        Log.FsyncTo(Log.End);
    }

    public ReplicaId Id { get; }

    public Membership KnownMembership => _stored.Memberships[^1].Membership;

    public SimLog Log { get; } = new();

    /// <summary>Incremented at each start and stop, to recognize operations that began before a restart.</summary>
    public int Generation { get; private set; }

    public bool IsAlive => _core is not null;

    public RaftCore Core => _core ?? throw new InvalidOperationException($"node {Id} is down");

    /// <summary>The commit offset announced since the last start.</summary>
    public long CommitSeen { get; set; }

    /// <summary>The role announced since the last start. The core may be ahead of it while effects are pending.</summary>
    public RaftRole RoleSeen { get; private set; }

    /// <summary>Whether the disk is lost, which ends this replica permanently.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Lost power, and has not caught up since.</summary>
    public bool MayLackTail => _mayLackTail || _stored.Power.MayLackTail;

    /// <summary>Whether this replica has ever lost records that it had reported as durable.</summary>
    public bool HasLostTail { get; private set; }

    public bool Leads => IsAlive && Core.Role == RaftRole.Leader;

    public void Start()
    {
        Generation++;
        _isClosed = false;
        _core = new RaftCore(Id, _world.Options, _stored, Log.Recovered with { MayLackTail = _mayLackTail }, _world.RandomFor(Id));
        CommitSeen = _core.Commit;
        RoleSeen = _core.Role;
        _world.Checker.AfterStep(this, _world.HasSteadyClocks);
        if (_resumesLeading)
        {
            _resumesLeading = false;
            _world.Count("LeadOn");
            _world.Checker.ResumesLeading(this);

            // LeadOn resumes leadership in the stored term, without an election.
            Act(core => core.LeadOn());
        }
        else if (_awaitsLeader)
        {
            _awaitsLeader = false;
            Act(core => core.AwaitLeader());
        }
    }

    /// <summary>A clean shutdown: everything is flushed, and a leader that is the sole voter will resume leading.</summary>
    public void Close(bool storesState)
    {
        if (_core is not { } core)
        {
            return;
        }

        _world.Trace($"{Id} is closed, log {Log.Start}..{Log.End}");
        Log.MarkWrittenTo(Log.End);
        Log.FsyncTo(Log.End);
        _isClosed = true;
        _resumesLeading = Leads && core.Membership.Membership is { Voters: [var only] } && only == Id;
        if (storesState)
        {
            _stored = core.HardState;
        }

        _core = null;
        _read.Clear();
        Generation++;
    }

    /// <summary>Kills the process. A random suffix of the unflushed records is lost.</summary>
    public void Crash()
    {
        if (!IsAlive)
        {
            return;
        }

        _world.Count("Crash");
        _world.Trace($"{Id} crashes, log {Log.Start}..{Log.DurableEnd}..{Log.End}");
        _core = null;
        _read.Clear();
        Generation++;
        var durable = _world.HarnessFault == HarnessFault.FlushesNothing ? Math.Max(Log.Start, Log.DurableEnd - 3) : Log.DurableEnd;
        var end = _world.Random.NextInt64(durable, Log.End + 1);
        if (end < Log.End)
        {
            Log.TruncateTo(end);
        }

        Log.MarkWrittenTo(end);
        if (_world.HarnessFault == HarnessFault.ForgetsVote)
        {
            _stored = _stored with { Vote = null };
        }
        else if (_world.HarnessFault == HarnessFault.ForgetsControlEntries)
        {
            _stored = _stored with { Controls = ControlEntries.None };
        }
    }

    /// <summary>Cuts the machine's power, whether or not the process is running. Records that had not reached the disk are lost.</summary>
    /// <param name="end">The offset before which the records had reached the disk.</param>
    public void LosePower(long end)
    {
        Crash();
        _world.Count("PowerCut");
        _world.Trace($"{Id} loses power, and its log from {end} on");
        _mayLackTail |= !_isClosed;
        if (end < Log.End)
        {
            _world.Count("LostTail");
            HasLostTail = true;
            Log.TruncateTo(end);
        }

        Log.FsyncTo(end);
    }

    /// <summary>Erases the log and the hard state. The node returns as the same replica of a group that still has its initial
    /// members.</summary>
    public void LoseLogAndHardState(int powerLossCount)
    {
        Crash();
        _world.Count("ForgotAll");
        _world.Trace($"{Id} forgets all");
        HasLostTail |= Log.End > 0;
        (_mayLackTail, _resumesLeading) = (false, false);

        // WithoutPast is the state of a replica that either never ran or has lost its log and votes.
        _stored = HardState.WithoutPast(KnownMembership, Math.Max(1, _world.Checker.LastElectedEpoch), cuts: powerLossCount);
        Log.ResetTo(0, 0, []);
    }

    /// <summary>An operator accepts the log of this stopped node as it is.</summary>
    public void AcceptLoss()
    {
        (_stored, _mayLackTail) = (_stored.AcceptLoss(), false);
        _world.Checker.AcceptsLoss = true;
    }

    public void LoseDisk()
    {
        Crash();
        IsLost = true;
    }

    public void Tick()
    {
        if (!IsAlive || Core.IsQuiesced)
        {
            return;
        }

        Act(core => core.Tick());
    }

    public void PeerLost(int node)
    {
        _world.Trace($"{Id} loses sight of {node}");
        Act(core => core.PeerLost(node));
    }

    public void PeerDown(int node, int tieBreaker)
    {
        _world.Trace($"{Id} takes {node} for down");
        Act(core => core.PeerDown(node, tieBreaker));
    }

    public void PeerBack(int node)
    {
        _world.Trace($"{Id} sees {node} again");
        Act(core => core.PeerBack(node));
    }

    public void Receive(RaftMessage message, SimEntry[] entries)
    {
        _received = entries;
        _receivedFrom = message is AppendRequest append ? append.RecordsFrom : 0;
        Act(core => core.Step(message));
        _received = [];
    }

    public void Propose(int recordCount) => Act(core =>
    {
        var result = core.Propose(recordCount);
        _proposedEpoch = result.Epoch;
        _world.Trace($"{Id} proposes {recordCount}: {result.Outcome} at {result.BaseOffset}");
    });

    public void Change(MembershipChange change) => Act(core =>
    {
        var outcome = core.Change(change);
        _world.Count($"Change{outcome}");
        _world.Trace($"{Id} changes {change.Kind} {change.Replica}: {outcome}");
    });

    public void Transfer(ReplicaId target) => Act(core =>
    {
        var outcome = core.TransferLeadership(target);
        _world.Count($"Transfer{outcome}");
        _world.Trace($"{Id} hands over to {target}: {outcome}");
    });

    public void RaiseEpoch(int epochMin) => Act(core => core.RaiseEpoch(epochMin));

    public void Campaign() => Act(core => core.Stand());

    public void MoveLogStart(long start) => Act(core =>
    {
        if (start > Log.Start && start <= core.Commit && _world.MayDeleteBefore(this, start))
        {
            _world.Trace($"{Id} deletes before {start}");
            _world.Deletes(start);
            Log.DeleteBefore(start);
            core.LogStartMoved(start);
        }
    });

    /// <summary>One step: passes an input to the core, and executes all resulting effects.</summary>
    private void Act(Action<RaftCore> input)
    {
        if (_core is not { } core)
        {
            return;
        }

        _world.CountStep();
        var wasQuiescedBefore = core.IsQuiesced;
        core.StoresControlInHardState = _world.StoresControlInHardState(Id);
        input(core);
        while (IsAlive && core.Effects.TryTake(out var effect))
        {
            if (_world.DiesNow())
            {
                Crash();
                break;
            }

            _world.Count(effect.GetType().Name);
            Execute(core, effect);
            if (effect is TruncateLog or PersistHardState && _world.DiesBetweenStores())
            {
                Crash();
            }
        }

        if (IsAlive)
        {
            _world.Checker.AfterStep(this, _world.HasSteadyClocks);
            if (core.IsQuiesced != wasQuiescedBefore) _world.Trace($"{Id} {(wasQuiescedBefore ? "is awake" : "is quiet")}");
        }
    }

    private void Execute(RaftCore core, RaftEffect effect)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (effect)
        {
            case PersistHardState persist:
                Persist(persist.State);
                return;
            case Send send:
                _world.Send(send.Message, []);
                return;
            case SendEntries send:
                SendRead(send);
                return;
            case ReadEntries read:
                Read(core, read);
                return;
            case AppendProposed append:
                Checker.Require(append.Epoch == _proposedEpoch, this, $"proposal of epoch {_proposedEpoch} appended as {append.Epoch}");
                AppendOwn(core, append.BaseOffset, append.EndOffset, append.Epoch, sign: 1);
                return;
            case FlushLog when _world.AcknowledgesUnflushed:
                Log.FsyncTo(Log.End);
                return;
            case AppendControl control:
                AppendControl(core, control);
                return;
            case AppendReceived received:
                AppendReceived(core, received);
                return;
            case TruncateLog truncate:
                Truncate(truncate.EndOffset);
                return;
            case StartOver over:
                _world.Trace($"{Id} starts over at {over.StartOffset}");
                _world.Checker.ResetsLog(this, over.StartOffset);
                _world.After(_world.Random.Next(1, _world.HaveFaultsEnded ? 600 : 4000), this, node => node.FinishLogReset(over));
                return;
            case CommitForgotten forgotten:
                _world.Trace($"{Id} forgets what was committed from {forgotten.Commit} on");
                CommitSeen = forgotten.Commit;
                return;
            case CommitMoved moved:
                OnCommitMoved(moved);
                return;
            case RoleChanged changed:
                OnRoleChanged(changed);
                return;
            case LeaderStartMoved moved when _world.FollowsLogStart:
                Log.DeleteBefore(moved.StartOffset);
                core.LogStartMoved(moved.StartOffset);
                return;
            case SafetyViolated violated:
                throw new GuaranteeViolatedException(violated.What);
            case TransferAborted aborted:
                _world.Trace($"{Id} gives up handing over to {aborted.Target}");
                return;
            case MembershipChanged changed:
                _world.Trace($"{Id} is in group {changed.InForce.Membership}, from record {changed.InForce.Offset}");
                return;
            case FlushLog or LeaderStartMoved:
                return;
            case null:
                missingCase = new ArgumentNullException(nameof(effect));
                break;
        }

        throw missingCase;
    }

    private void Persist(HardState state)
    {
        if (_world.HarnessFault != HarnessFault.PersistsNothing || _world.Random.Next(2) == 0)
        {
            _stored = state;
            _mayLackTail = false;
        }
    }

    private void Truncate(long endOffset)
    {
        _world.Trace($"{Id} cuts off at {endOffset}");
        Checker.Truncated(this, endOffset);
        Log.TruncateTo(endOffset);
    }

    private void SendRead(SendEntries send)
    {
        _read.Remove(send.ReadId, out var entries);
        Checker.Require(
            entries!.Length == send.Message.RecordsEnd - send.Message.RecordsFrom, this,
            $"sends {send.Message.FromOffset}..{send.Message.EndOffset}, read {entries.Length}");
        _world.Send(send.Message, entries);
    }

    private static string TextOf(RoleChanged changed) => changed.Role switch
    {
        RaftRole.Leader => $"leads in epoch {changed.Epoch}",
        RaftRole.Follower or RaftRole.Learner when changed.Leader is { } leader =>
            $"is a {changed.Role} of {leader} in epoch {changed.Epoch}",
        _ => $"is a {changed.Role} in epoch {changed.Epoch}",
    };

    private void OnRoleChanged(RoleChanged changed)
    {
        _world.Trace($"{Id} {TextOf(changed)}");
        RoleSeen = changed.Role;
        _world.Count($"Role{changed.Role}");
        var committed = _world.Checker.CommittedEnd;
        _world.Checker.RoleChanged(this, changed.Role, changed.Epoch, _world.Nodes);
        if (_world.Checker.CommittedEnd < committed) _world.Count("LostCommit");
    }

    private void OnCommitMoved(CommitMoved moved)
    {
        _world.Trace($"{Id} commits to {moved.Commit}");
        if (moved.Commit > Log.Start)
        {
            _world.Checker.Committed(this, moved.Commit, _world.Nodes);
        }
        else
        {
            CommitSeen = moved.Commit;    // the log was reset to this offset
        }
    }

    /// <summary>Reads the entries now, even if the result is delivered later.</summary>
    private void Read(RaftCore core, ReadEntries read)
    {
        var end = Math.Min(read.EndMax, read.FromOffset + _world.ReadMax);
        var entries = end <= Log.End && read.FromOffset >= Log.Start ? Log.Slice(read.FromOffset, end) : [];
        if (_world.ReadsLater)
        {
            _world.After(_world.Random.Next(1, 100), this, node => node.Act(later => node.FinishRead(later, read, entries)));
        }
        else
        {
            FinishRead(core, read, entries);
        }
    }

    private void FinishRead(RaftCore core, ReadEntries read, SimEntry[] entries)
    {
        _read[read.ReadId] = entries;
        if (!core.EntriesRead(read.ReadId, read.FromOffset + entries.Length, entries.Length * 100))
        {
            _read.Remove(read.ReadId);
        }
    }

    private void AppendControl(RaftCore core, AppendControl control)
    {
        Checker.Require(!core.StoresControlInHardState, this, $"a control entry takes offset {control.Offset}");
        _world.Trace($"{Id} appends its own record {control.Offset} of epoch {control.Epoch}");
        AppendOwn(core, control.Offset, control.Offset + 1, control.Epoch, sign: -1, control.Membership is not null);
    }

    private void AppendOwn(RaftCore core, long from, long end, int epoch, int sign, bool isMembership = false)
    {
        Checker.Require(from == Log.End, this, $"appends at {from}, its log ends at {Log.End}");
        for (var offset = from; offset < end; offset++)
        {
            Log.Append(epoch, sign * _world.NextValue());
            _world.Checker.Appended(this, offset);
        }

        Flush(core, isMembership);
    }

    private void AppendReceived(RaftCore core, AppendReceived append)
    {
        Checker.Require(append.FromOffset == Log.End, this, $"appends at {append.FromOffset}, its log ends at {Log.End}");
        foreach (var entry in _received.AsSpan((int)(append.FromOffset - _receivedFrom)))
        {
            Checker.Require(entry.Epoch == append.Epoch, this, $"appends epoch {entry.Epoch} as {append.Epoch}");
            Log.Append(entry.Epoch, entry.Value);
            _world.Checker.Appended(this, Log.End - 1);
        }

        Checker.Require(append.EndOffset == Log.End, this, $"appended to {Log.End}, meant {append.EndOffset}");
        Flush(core, append.BringsMembership);
    }

    private void Flush(RaftCore core, bool isMembership)
    {
        if (_world.AcknowledgesUnflushed)
        {
            Log.MarkWrittenTo(Log.End);
            Log.FsyncTo(isMembership ? Log.End : Math.Min(_world.DeletedEnd, Log.End));
            core.Durable(Log.End);
            SyncLater();
            return;
        }

        if (_world.FlushesAtOnce)
        {
            Log.MarkWrittenTo(Log.End);
            core.Durable(Log.End);
            return;
        }

        var (generation, end) = (Log.Generation, Log.End);
        _world.After(_world.Random.Next(1, 120), this, node => node.Act(later =>
        {
            if (generation == Log.Generation)
            {
                Log.MarkWrittenTo(end);
                later.Durable(end);
            }
        }));
    }

    private void SyncLater()
    {
        var (generation, end) = (Log.Generation, Log.End);
        _world.After(_world.Random.Next(1, 3000), this, _ =>
        {
            if (generation == Log.Generation)
            {
                Log.FsyncTo(end);
            }
        });
    }

    private void FinishLogReset(StartOver over) => Act(core =>
    {
        if (_world.FailsToReset)
        {
            core.StartOverFailed(over.StartOffset);
            return;
        }

        Log.ResetTo(over.StartOffset, _world.Checker.CommittedPrefixHashBefore(over.StartOffset), over.Epochs);
        CommitSeen = over.StartOffset;
        if (_world.DiesNow())
        {
            Crash();
            return;
        }

        core.StartedOver(over.StartOffset);
    });
}

namespace ActorBroker.Raft;

/// <summary>Handles the leader's requests on a follower or learner: appends entries, truncates a conflicting suffix, or resets the
/// log.</summary>
/// <remarks>Source: Raft §5.3. Epoch histories replace backtracking by single entries (KIP-595).</remarks>
internal sealed class FollowerReplication(RaftState state, Election election)
{
    private InstallRequest? _pendingInstall;
    private long _latestSentAt;
    private long _leaderStart;
    private long _acknowledged;

    /// <summary>Handles entries or a heartbeat of the current epoch (AppendEntries in the paper). It checks the entries, and emits
    /// <see cref="AppendReceived"/> so that the caller writes the new records to its log. The broker's produce path reaches this method in
    /// step 6/8 (d).</summary>
    public void OnAppend(AppendRequest request)
    {
        Check.That(request.FromOffset >= 0 && request.EndOffset >= request.FromOffset);
        if (!Accept(request, request.SentAt, request.LossEpoch))
        {
            return;
        }

        // The leader confirms that this replica again has every entry that it acknowledged before its latest power loss.
        if (request.RegainedAfter == state.Power.Cuts)
        {
            state.MarkTailRecovered();
        }
        else if (-request.RegainedAfter > state.Power.Cuts)
        {
            state.MarkTailLost(-request.RegainedAfter);
        }

        if (_pendingInstall is not null)
        {
            Respond(AppendOutcome.StartingOver, request.FromOffset, _pendingInstall.StartOffset);
            return;
        }

        DropShiftedEntries(request);
        var from = request.FromOffset;
        if (from > state.Log.End || (from > state.Log.Commit && !MatchesPreviousEpoch(from, request.PrevEpoch)))
        {
            RespondDiverged(request);
            return;
        }

        if ((FindCommitConflict(request) ?? FindShiftedOffsets(request)) is { } violation)
        {
            state.StopOnViolation(violation);
            return;
        }

        var hasAppended = AppendEntries(request);
        state.MatchedTo(request.EndOffset);
        state.CommitTo(Math.Min(request.Commit, state.Matched));
        state.MayBeRestored &= state.Matched < request.Commit;
        FollowLogStart(request.LogStart);
        state.IsQuiesced = (state.IsQuiesced && !hasAppended) || (request.IsLast && CanQuiesce(request));
        if (!hasAppended || state.Log.Durable >= state.Matched)
        {
            RespondMatched(from);
        }
    }

    /// <summary>Handles the leader's request to reset the log, sent when it has deleted the entries that this replica needs next.</summary>
    public void OnInstall(InstallRequest request)
    {
        Check.That(request.StartOffset > 0 && request.Epochs.Length > 0);
        Check.That(request.Membership.Offset < request.StartOffset);
        if (!Accept(request, request.SentAt, request.LossEpoch))
        {
            return;
        }

        var start = request.StartOffset;
        if (_pendingInstall is not null)
        {
            Respond(AppendOutcome.StartingOver, start, _pendingInstall.StartOffset);
            return;
        }

        if (FindConflictBefore(start, request.Epochs[^1].Epoch, request.From, leaderStart: start) is { } violation)
        {
            state.StopOnViolation(violation);
            return;
        }

        if (start <= state.Log.Commit || (start <= state.Log.End && MatchesPreviousEpoch(start, request.Epochs[^1].Epoch)))
        {
            // This log has every entry before the start. Later entries may have been counted toward a commit, so they must be kept.
            state.MatchedTo(start);
            state.CommitTo(start);
            RespondMatched(start);
            return;
        }

        _pendingInstall = request;
        var point = new StartOverPoint(start, request.Membership) { ControlsBefore = request.ControlsBefore };
        state.BeginLogReset(point);

        // Control entries take an index but no offset. If any precede the start, the leader's epoch history (in indexes) cannot be
        // converted to offsets, so only the epoch of the entry just before the start is passed on. That entry is always a record.
        var epochs = point.ControlsBefore == 0 ? request.Epochs : [new EpochStart(request.Epochs[^1].Epoch, point.FirstRecord - 1)];

        state.Emit(new StartOver(request.From, point.FirstRecord, epochs));
        Respond(AppendOutcome.StartingOver, start, start);
    }

    /// <summary>Completes a log reset.</summary>
    public void OnLogReset(long startOffset)
    {
        Check.That(_pendingInstall is not null && state.PendingLogReset?.FirstRecord == startOffset);
        var epochs = _pendingInstall.Epochs;
        _pendingInstall = null;
        state.FinishLogReset(epochs);
        _acknowledged = 0;
        if (state.Leader is not null && state.Role != RaftRole.Leader)
        {
            RespondMatched(state.Log.Start);
        }
    }

    public void OnLogResetFailed(long startOffset)
    {
        Check.That(_pendingInstall is not null && state.PendingLogReset?.FirstRecord == startOffset);
        _pendingInstall = null;
        state.AbortLogReset();
    }

    /// <summary>Acknowledges newly durable entries to the leader.</summary>
    public void OnDurable()
    {
        if (state.Leader is not null && _pendingInstall is null && Acknowledgeable > _acknowledged)
        {
            RespondMatched(Acknowledgeable);
        }
    }

    /// <summary>Rejects a request from a stale epoch, so that its sender learns the current one.</summary>
    public void RejectStale(RaftMessage message)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (message)
        {
            case AppendRequest append:
                Reject(append, append.FromOffset);
                return;
            case InstallRequest install:
                Reject(install, install.StartOffset);
                return;
            case AppendResponse or VoteResponse or TimeoutNow:
                return;    // these need no reply
            case VoteRequest:
                throw new InvariantException("a vote request is answered by the election, whatever its epoch");
            case null:
                missingCase = new ArgumentNullException(nameof(message));
                break;
        }

        throw missingCase;
    }

    /// <summary>Whether this replica has committed the leader's whole log, and can rely on the caller to report the loss of the leader. An
    /// uncommitted suffix that the leader never had may remain until new entries arrive.</summary>
    private bool CanQuiesce(AppendRequest request) =>
        request.Commit == request.EndOffset && state.Log.Commit == request.EndOffset && !state.Power.MayLackTail
            && !state.IsLost(request.From);

    private long Acknowledgeable => Math.Min(state.Matched, state.Log.Durable);

    private bool Accept(RaftMessage request, long sentAt, int lossEpoch)
    {
        Check.That(request.Epoch == state.Epoch);
        if (state.Role == RaftRole.Leader || (state.Leader is { } leader && leader != request.From))
        {
            state.StopOnViolation($"{request.From} leads in epoch {request.Epoch}, and so does {state.Leader}");
            return false;
        }

        if (state.Leader is null)
        {
            (_latestSentAt, _leaderStart, _acknowledged) = (sentAt, 0, 0);
        }

        state.BecomeFollower(request.From);
        state.IsQuiesced &= sentAt < _latestSentAt;    // a request that the final heartbeat overtook does not end quiescence
        _latestSentAt = Math.Max(_latestSentAt, sentAt);
        election.OnLeaderContact();
        state.FollowAfterDataLoss(lossEpoch);
        return true;
    }

    /// <summary>A hard state that is older than its log lacks control entries, so the later records have wrong indexes. A probe shows that
    /// before the leader relies on them, and the replica fetches them again, as after a power loss.</summary>
    private void DropShiftedEntries(AppendRequest request)
    {
        var (log, from) = (state.Log, request.FromOffset);
        if (request is { HasEntries: false, ControlsBefore: > 0 } && state.Matched <= log.Commit && log.Commit < from && from <= log.End
            && MatchesPreviousEpoch(from, request.PrevEpoch) && log.OffsetAt(from) != request.RecordsFrom)
        {
            state.MarkTailLost(state.Power.Cuts + 1);
            state.TruncateTo(log.Commit);
        }
    }

    private bool MatchesPreviousEpoch(long offset, int epoch) =>
        state.Log.Epochs.EpochBefore(offset) == epoch;

    /// <summary>Truncates any conflicting suffix, then appends the entries that this log lacks.</summary>
    private bool AppendEntries(AppendRequest request)
    {
        var from = MatchingEnd(request);
        if (from == request.EndOffset)
        {
            return false;
        }

        if (from < state.Log.End)
        {
            state.TruncateTo(from);
        }

        var hasMembership = false;
        foreach (var entry in request.Memberships)
        {
            if (entry.Offset >= from)
            {
                hasMembership = true;
                Check.That(entry.Offset < request.EndOffset && entry.Epoch == request.EntriesEpoch);
                if (request.Controls.Contains(entry.Offset))
                {
                    state.Emit(new FlushLog());
                }

                state.ChangeMembership(entry);
            }
        }

        state.Log.Append(request.EntriesEpoch, request.EndOffset);
        foreach (var index in request.Controls)
        {
            if (index >= from)
            {
                state.MarkControl(index);
            }
        }

        if (state.Log.OffsetAt(from) < request.RecordsEnd)
        {
            state.Emit(new AppendReceived(state.Log.OffsetAt(from), request.RecordsEnd, request.EntriesEpoch, hasMembership));
        }

        return true;
    }

    /// <summary>The index up to which this log already has the request's entries. A reordered request must not truncate later
    /// entries.</summary>
    private long MatchingEnd(AppendRequest request)
    {
        var known = Math.Min(Math.Max(request.FromOffset, state.Log.Commit), request.EndOffset);
        if (known >= state.Log.End || known == request.EndOffset || state.Log.Epochs.EpochAt(known) != request.EntriesEpoch)
        {
            return known;
        }

        var same = state.Log.Epochs.EndOf(request.EntriesEpoch, state.Log.End);
        return Math.Min(same.EndOffset, request.EndOffset);
    }

    /// <summary>Describes how the request conflicts with committed entries, or returns null. By leader completeness, the leader has every
    /// committed entry, so a conflict is a safety violation.</summary>
    private string? FindCommitConflict(AppendRequest request)
    {
        if (FindConflictBefore(request.FromOffset, request.PrevEpoch, request.From, request.LogStart) is { } conflict)
        {
            return conflict;
        }

        var (log, from) = (state.Log, request.FromOffset);
        var (first, end) = (Math.Max(from, FirstComparable(log.Start)), Math.Min(request.EndOffset, log.Commit));
        return first < end && (log.Epochs.EpochAt(first) != request.EntriesEpoch || log.Epochs.EpochAt(end - 1) != request.EntriesEpoch)
            ? $"leader {request.From} sends offsets {from}..{request.EndOffset} of epoch {request.EntriesEpoch}, "
                + $"committed here are epochs {log.Epochs.EpochAt(first)} to {log.Epochs.EpochAt(end - 1)}"
            : null;
    }

    private string? FindConflictBefore(long offset, int epoch, ReplicaId leader, long leaderStart) =>
        offset > FirstComparable(Math.Max(state.Log.Start, leaderStart)) && offset <= state.Log.Commit
        && !MatchesPreviousEpoch(offset, epoch)
            ? $"leader {leader} has epoch {epoch} before offset {offset}, committed here is epoch {state.Log.Epochs.EpochBefore(offset)}"
            : null;

    /// <summary>The epoch before a log's start may be a guess, because no batch is left to rebuild it from.</summary>
    private long FirstComparable(long logStart) => state.Options.KnowsEpochBeforeStart ? Math.Max(0, logStart - 1) : logStart;

    /// <summary>Describes how the leader and this replica map the same index to different offsets, or returns null. Logs that agree up to
    /// an index have the same number of records before it, so a difference is a safety violation.</summary>
    private string? FindShiftedOffsets(AppendRequest request)
    {
        var from = MatchingEnd(request);
        var offset = from - request.ControlsBefore;
        foreach (var index in request.Controls)
        {
            offset -= index < from ? 1 : 0;
        }

        return from < request.EndOffset && offset != state.Log.OffsetAt(from)
            ? $"leader {request.From} has offset {offset} at index {from}, this replica has offset {state.Log.OffsetAt(from)}"
            : null;
    }

    private void FollowLogStart(long leaderStart)
    {
        if (leaderStart > state.Log.Start && leaderStart > _leaderStart && leaderStart <= state.Log.Commit)
        {
            _leaderStart = leaderStart;
            state.Emit(new LeaderStartMoved(state.Log.OffsetAt(leaderStart)));
        }
    }

    private void RespondMatched(long requestOffset)
    {
        _acknowledged = Acknowledgeable;
        Respond(AppendOutcome.Matched, requestOffset, _acknowledged);
    }

    /// <summary>Responds with the highest index up to which the logs may match. It is at least the commit index, because the leader has
    /// every committed entry.</summary>
    private void RespondDiverged(AppendRequest request)
    {
        var log = state.Log;
        var before = Math.Min(request.FromOffset, log.End);
        var candidate = Math.Max(log.Epochs.EndOf(request.PrevEpoch, before).EndOffset, log.Commit);
        Check.AtMost(candidate, request.FromOffset);
        Respond(AppendOutcome.Diverged, request.FromOffset, candidate);
    }

    private void Respond(AppendOutcome outcome, long requestOffset, long endOffset)
    {
        Check.That(state.Leader is not null);
        var hint = outcome == AppendOutcome.Diverged ? state.Log.Epochs.EpochBefore(endOffset) : EpochHistory.None;
        state.Send(
            new AppendResponse(
                state.Self, state.Leader.Value, state.Epoch, outcome, requestOffset, endOffset, hint, _latestSentAt, state.Power.Cuts,
                state.IsQuiesced));
    }

    /// <summary>Rejects a request from an old epoch without echoing its tick. The sender may have restarted and become leader again, and
    /// would then mistake the old tick for a confirmation of its new leadership.</summary>
    private void Reject(RaftMessage message, long requestOffset) =>
        state.Send(
            new AppendResponse(
                state.Self, message.From, state.Epoch, AppendOutcome.OldEpoch, requestOffset, 0, EpochHistory.None, SentAt: -1,
                state.Power.Cuts));
}

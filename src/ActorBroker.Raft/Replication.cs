namespace ActorBroker.Raft;

/// <summary>Log replication on the leader: probes for the point where the logs match, pipelines appends, and backtracks after a
/// loss.</summary>
/// <remarks>Source: Raft §5.3, dissertation §10.2 (pipelining).</remarks>
internal sealed class Replication(RaftState state)
{
    private readonly List<FollowerProgress> _followers = [];
    private long _lastReadId;
    private long _quiescingSince = -1;

    public IReadOnlyList<FollowerProgress> Followers => _followers;

    /// <summary>Whether the group is about to quiesce, so that heartbeats are marked as final.</summary>
    public bool IsQuiescing => _quiescingSince >= 0;

    /// <summary>False if this replica may already have led the current epoch before a restart.</summary>
    public bool IsNewEpoch { get; private set; }

    public FollowerProgress? Find(ReplicaId id) => Find(id, static (follower, id) => follower.Id == id);

    /// <summary>Resets the progress of all followers.</summary>
    /// <param name="isNewEpoch">False if this replica may have led this epoch before a restart. Responses could then echo ticks from before
    /// the restart and produce a false lease, so no response counts toward the lease in this epoch.</param>
    public void Begin(bool isNewEpoch)
    {
        IsNewEpoch = isNewEpoch;
        _followers.Clear();
        FollowMembership();
    }

    /// <summary>Skips probing in a new group, whose logs are all empty and therefore match.</summary>
    public void AssumeEmptyLogs() => _followers.ForEach(static follower => follower.Replicate(0));

    /// <summary>Starts tracking new members, and stops tracking removed ones.</summary>
    public void FollowMembership()
    {
        var membership = state.Memberships.Current;
        _followers.RemoveAll(follower => !membership.Contains(follower.Id));
        foreach (var replica in membership.Voters.Concat(membership.Learners))
        {
            if (replica != state.Self && Find(replica) is null)
            {
                _followers.Add(new FollowerProgress(replica, state.Log.End, state.Now));
            }
        }
    }

    /// <summary>Sends each follower a heartbeat, which also detects lost appends. It has to queue behind the records in flight, which can
    /// take long, so an extra heartbeat that may overtake them is sent first.</summary>
    public void Heartbeat()
    {
        foreach (var follower in _followers)
        {
            Heartbeat(follower);
        }
    }

    /// <summary>Sends the periodic heartbeats. One is put off while its follower has responded to a request of this interval: that request
    /// has done the same, and the next one brings the commit index.</summary>
    /// <param name="isDue">An interval ends with this tick.</param>
    public void Tick(bool isDue)
    {
        foreach (var follower in _followers)
        {
            follower.IsHeartbeatDue |= isDue;
            var isInContact = follower.State == ProgressState.Replicate && follower.ConfirmedAt > state.Now - state.Options.HeartbeatTicks;
            if (follower.IsHeartbeatDue && !isInContact)
            {
                Heartbeat(follower);
            }
        }
    }

    /// <summary>Marks heartbeats as final from now on. They stop once all followers respond that they have quiesced.</summary>
    public void BeginQuiescing()
    {
        if (!IsQuiescing)
        {
            _quiescingSince = state.Now;
            _followers.ForEach(static follower => follower.IsQuiesced = false);
        }
    }

    public void CancelQuiescing() => _quiescingSince = -1;

    /// <summary>Sends new entries to every follower that has room in its window.</summary>
    public void SendNew()
    {
        foreach (var follower in _followers)
        {
            ReadNext(follower);
        }
    }

    public void OnResponse(AppendResponse response)
    {
        if (Find(response.From) is not { } follower)
        {
            return;    // removed meanwhile
        }

        follower.ObserveRollback(response, state.Now);
        if (!follower.ObservePowerCuts(response.PowerCuts, state.Log.End, state.Now))
        {
            return;
        }

        follower.RecordResponse(state.Now, IsNewEpoch ? response.SentAt : -1);

        follower.IsQuiesced = response.IsQuiesced && response.EndOffset == state.Log.End
            && (response.SentAt >= _quiescingSince || !IsNewEpoch);
        switch (response.Outcome)
        {
            case AppendOutcome.Matched:
                OnMatched(follower, response);
                follower.TrackRecovery(state.Now, response.SentAt);
                break;
            case AppendOutcome.Diverged:
                OnDiverged(follower, response);
                break;
            case AppendOutcome.StartingOver when follower.State == ProgressState.Replicate:
                follower.Probe(follower.MatchEnd);    // until it accepts entries again
                break;
            case AppendOutcome.StartingOver or AppendOutcome.OldEpoch:
                break;    // shows that the follower is alive, but says nothing about its log
        }
    }

    /// <returns>Whether the entries that were read will be sent.</returns>
    public bool OnEntriesRead(long readId, long endOffset, int bytes)
    {
        if (Find(readId, static (follower, readId) => follower.IsCurrentRead(readId)) is not { } follower)
        {
            return false;    // requested in an earlier leadership, or before the follower's progress was reset
        }

        var from = follower.ReadFrom;
        Check.That(endOffset >= state.Log.OffsetAt(from));
        Check.AtMost(endOffset, state.Log.OffsetAt(state.Log.End));
        follower.EndRead();
        if (from != follower.Next)
        {
            ReadNext(follower);    // the follower has acknowledged more in the meantime
            return false;
        }

        if (from < state.Log.Start)
        {
            BeginInstall(follower);
            return false;
        }

        if (endOffset == state.Log.OffsetAt(from))
        {
            return false;    // the read failed; the next heartbeat response triggers a retry
        }

        var epoch = state.Log.Epochs.EpochAt(from);
        var end = Math.Min(state.Log.Controls.RecordIndexAt(endOffset), state.Log.Epochs.EndOf(epoch, state.Log.End).EndOffset);
        Check.That(state.Log.OffsetAt(end) == endOffset);
        var request = Append(follower, follower.Next, end, epoch);
        follower.Sent(end, bytes);
        state.Emit(new SendEntries(request, readId));
        ReadNext(follower);
        return true;
    }

    /// <summary>After the log start has advanced, makes the followers that need deleted entries reset their logs.</summary>
    public void OnStartMoved()
    {
        foreach (var follower in _followers)
        {
            if (follower.State != ProgressState.Install && follower.Next < state.Log.Start)
            {
                BeginInstall(follower);
            }
        }
    }

    /// <summary>Finds the first follower that matches. Passing <c>argument</c> to the predicate avoids allocating a closure for each
    /// message.</summary>
    private FollowerProgress? Find<T>(T argument, Func<FollowerProgress, T, bool> matches)
    {
        foreach (var follower in _followers)
        {
            if (matches(follower, argument))
            {
                return follower;
            }
        }

        return null;
    }

    private void Heartbeat(FollowerProgress follower)
    {
        follower.IsHeartbeatDue = false;
        if (follower.State == ProgressState.Replicate && follower.MatchEnd < follower.Next && follower.MatchEnd >= state.Log.Start)
        {
            state.Send(Append(follower, follower.MatchEnd, follower.MatchEnd, EpochHistory.None) with { MayOvertake = true });
        }

        SendProbe(follower);
    }

    private void OnMatched(FollowerProgress follower, AppendResponse response)
    {
        if (response.EndOffset > state.Log.End)
        {
            // The follower has committed more than this log holds, so the voters had lost entries, whether or not they knew. Once it
            // is told, it forgets its commit index. If even its log start is beyond this log's end, it waits until the log has grown.
            if (state.Power.Epoch == 0)
            {
                state.LeadAfterDataLoss();
            }

            return;
        }

        Check.AtMost(response.RequestOffset, state.Log.End);
        follower.Acknowledged(response.EndOffset);
        var agreed = Math.Max(response.RequestOffset, response.EndOffset);
        if (follower.State != ProgressState.Replicate && agreed >= follower.Next)
        {
            if (agreed < state.Log.Start)
            {
                BeginInstall(follower);
                return;
            }

            follower.Replicate(agreed);
        }

        ReadNext(follower);
    }

    private void OnDiverged(FollowerProgress follower, AppendResponse response)
    {
        var isStale = response.RequestOffset <= follower.MatchEnd
            || (follower.State == ProgressState.Probe && response.RequestOffset != follower.Next)
            || follower.State == ProgressState.Install;
        if (isStale)
        {
            return;
        }

        // The follower's hint and this log's epoch history each give an upper bound for the point up to which the logs match.
        var leaderHint = state.Log.Epochs.EndOf(response.HintEpoch, Math.Min(response.RequestOffset, state.Log.End));
        var agreed = Math.Max(Math.Min(leaderHint.EndOffset, response.EndOffset), follower.MatchEnd);
        if (agreed < state.Log.Start)
        {
            BeginInstall(follower);
            return;
        }

        Check.That(agreed < response.RequestOffset);
        follower.Probe(agreed);
        SendProbe(follower);
    }

    private void BeginInstall(FollowerProgress follower)
    {
        follower.Install(state.Log.Start);
        SendProbe(follower);
    }

    private void SendProbe(FollowerProgress follower)
    {
        if (follower.State == ProgressState.Install)
        {
            var start = state.Log.Start;
            follower.Install(start);
            state.Send(new InstallRequest(
                state.Self, follower.Id, state.Epoch, start, state.Log.Epochs.Before(start), state.Memberships.Before(start), state.Now,
                state.Power.Epoch)
            {
                ControlsBefore = state.Log.Controls.CountBefore(start),
            });
            return;
        }

        if (follower.Next < state.Log.Start)
        {
            BeginInstall(follower);
            return;
        }

        state.Send(Append(follower, follower.Next, follower.Next, EpochHistory.None));
    }

    private void ReadNext(FollowerProgress follower)
    {
        if (follower.State != ProgressState.Replicate || follower.Next >= state.Log.End || !follower.HasRoom(state.Options))
        {
            return;
        }

        if (follower.Next < state.Log.Start)
        {
            BeginInstall(follower);
            return;
        }

        var epoch = state.Log.Epochs.EpochAt(follower.Next);
        var end = state.Log.Epochs.EndOf(epoch, state.Log.End);
        Check.That(end.Epoch == epoch);
        var (fromOffset, endOffset) = (state.Log.OffsetAt(follower.Next), state.Log.OffsetAt(end.EndOffset));
        if (fromOffset == endOffset)
        {
            state.Send(Append(follower, follower.Next, end.EndOffset, epoch));    // only control entries, so there is nothing to read
            follower.Sent(end.EndOffset, bytes: 0);
            ReadNext(follower);
            return;
        }

        follower.BeginRead(++_lastReadId);
        state.Emit(new ReadEntries(_lastReadId, follower.Id, fromOffset, endOffset, state.Options.AppendBytesMax));
    }

    private AppendRequest Append(FollowerProgress follower, long from, long end, int entriesEpoch) => new(
        state.Self, follower.Id, state.Epoch, from, state.Log.Epochs.EpochBefore(from), end, entriesEpoch,
        state.Memberships.Between(from, end), state.Log.Commit, state.Log.Start, state.Now, follower.RegainedAfter,
        state.Power.Epoch,
        IsLast: IsQuiescing && end == from)
    {
        Controls = state.Log.Controls.Between(from, end),
        ControlsBefore = end > from || follower.State == ProgressState.Probe ? state.Log.Controls.CountBefore(from) : 0,
    };
}

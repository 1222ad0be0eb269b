namespace ActorBroker.Raft;

/// <summary>How a leader brings its log to the others: probes where the logs agree, sends ahead, falls back when something is lost.</summary>
/// <remarks>Source: Raft §5.3, dissertation §10.2 (pipelining).</remarks>
internal sealed class Replication(RaftState state)
{
    private readonly List<FollowerProgress> _followers = [];
    private long _lastReadId;
    private long _endingSince = -1;

    public IReadOnlyList<FollowerProgress> Followers => _followers;

    /// <summary>Each heartbeat may be the last one.</summary>
    public bool IsEnding => _endingSince >= 0;

    /// <summary>This replica has not led in this epoch before it was started.</summary>
    public bool IsFirstLife { get; private set; }

    public FollowerProgress? Find(ReplicaId id) => Find(id, static (follower, id) => follower.Id == id);

    /// <summary>Begins with nothing known of anybody.</summary>
    /// <param name="isFirstLife">False when this replica may have led in this epoch before it was restarted. Answers may bring ticks of that life
    /// then, which would be a false lease, so that no answer gives one in this epoch.</param>
    public void Begin(bool isFirstLife)
    {
        IsFirstLife = isFirstLife;
        _followers.Clear();
        FollowMembership();
    }

    /// <summary>Nobody has a record yet, so that all logs agree.</summary>
    public void AllAreEmpty() => _followers.ForEach(static follower => follower.Replicate(0));

    /// <summary>Takes in who is new in the membership and forgets who left.</summary>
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

    /// <summary>Lets every follower hear from its leader; also the question whether something was lost on the way. That one comes behind the records that are on
    /// their way, which may take long: so another one goes ahead of them.</summary>
    public void Heartbeat()
    {
        foreach (var follower in _followers)
        {
            if (follower.State == ProgressState.Replicate && follower.MatchEnd < follower.Next && follower.MatchEnd >= state.Log.Start)
            {
                state.Send(Append(follower, follower.MatchEnd, follower.MatchEnd, EpochHistory.None) with { MayOvertake = true });
            }

            Ask(follower);
        }
    }

    /// <summary>Each heartbeat may be the last one from now on, if all answer that they do not wait for another.</summary>
    public void EndSoon()
    {
        if (!IsEnding)
        {
            _endingSince = state.Now;
            _followers.ForEach(static follower => follower.IsQuiet = false);
        }
    }

    public void GoOn() => _endingSince = -1;

    /// <summary>Sends new records to everyone who has room for them.</summary>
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

        if (!follower.StandsBy(response.PowerCuts, state.Log.End))
        {
            return;
        }

        follower.Heard(state.Now, IsFirstLife ? response.SentAt : -1);
        follower.IsQuiet = response.IsQuiet && response.EndOffset == state.Log.End && (response.SentAt >= _endingSince || !IsFirstLife);
        switch (response.Outcome)
        {
            case AppendOutcome.Matched:
                OnMatched(follower, response);
                break;
            case AppendOutcome.Diverged:
                OnDiverged(follower, response);
                break;
            case AppendOutcome.StartingOver when follower.State == ProgressState.Replicate:
                follower.Probe(follower.MatchEnd);    // until it takes records again
                break;
            case AppendOutcome.StartingOver or AppendOutcome.OldEpoch:
                break;    // heard; there is nothing to learn for the log
        }
    }

    /// <returns>Whether what was read is sent.</returns>
    public bool OnEntriesRead(long readId, long endOffset, int bytes)
    {
        if (Find(readId, static (follower, readId) => follower.IsReadingAs(readId)) is not { } follower)
        {
            return false;    // asked for in an earlier leadership, or before the follower fell back
        }

        var from = follower.ReadFrom;
        Check.That(endOffset >= state.Log.OffsetAt(from));
        Check.AtMost(endOffset, state.Log.OffsetAt(state.Log.End));
        follower.EndRead();
        if (from != follower.Next)
        {
            ReadNext(follower);    // it turned out to have more than was known
            return false;
        }

        if (from < state.Log.Start)
        {
            BeginInstall(follower);
            return false;
        }

        if (endOffset == state.Log.OffsetAt(from))
        {
            return false;    // the caller could not read; the next heartbeat's answer starts another try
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

    /// <summary>The log's start moved: who needs what is gone has to begin anew.</summary>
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

    /// <summary>The argument avoids a closure for each message.</summary>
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

    private void OnMatched(FollowerProgress follower, AppendResponse response)
    {
        if (response.EndOffset > state.Log.End && state.Power.Epoch > 0)
        {
            return;    // it has deleted records that power cuts took from the others; it can follow once this log is as long
        }

        Check.AtMost(response.EndOffset, state.Log.End);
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
        var isOld = response.RequestOffset <= follower.MatchEnd
            || (follower.State == ProgressState.Probe && response.RequestOffset != follower.Next)
            || follower.State == ProgressState.Install;
        if (isOld)
        {
            return;
        }

        // The follower says how far the logs can agree at most, this log's history says the same from its side.
        var mine = state.Log.Epochs.EndOf(response.HintEpoch, Math.Min(response.RequestOffset, state.Log.End));
        var agreed = Math.Max(Math.Min(mine.EndOffset, response.EndOffset), follower.MatchEnd);
        if (agreed < state.Log.Start)
        {
            BeginInstall(follower);
            return;
        }

        Check.That(agreed < response.RequestOffset);
        follower.Probe(agreed);
        Ask(follower);
    }

    private void BeginInstall(FollowerProgress follower)
    {
        follower.Install(state.Log.Start);
        Ask(follower);
    }

    private void Ask(FollowerProgress follower)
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
        state.Memberships.Between(from, end), state.Log.Commit, state.Log.Start, state.Now, follower.RegainedAfter, state.Power.Epoch,
        IsLast: IsEnding && end == from)
    {
        Controls = state.Log.Controls.Between(from, end),
        ControlsBefore = end > from ? state.Log.Controls.CountBefore(from) : 0,
    };
}

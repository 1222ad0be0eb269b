using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Keys;

/// <summary>Keeps a replica's key index in step with its log, in any role. A follower indexes the committed records. A leader also indexes
/// those in flight, so that a condition sees them, and forgets them when it steps down.</summary>
/// <remarks>Owner: the partition's actor. A replica has one only if its topic has <c>key.index=true</c>.</remarks>
internal sealed class KeyedLog
{
    /// <summary>How much of the log one turn of the actor indexes, after decompression.</summary>
    private const int TurnBytes = 2 * ByteSizes.MiB, ReadBytes = 512 * ByteSizes.KiB;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly IReplicaView _actor;
    private readonly Replica _replica;
    private readonly IActorRef _self;
    private readonly TurnBudget _turn = new(TurnBytes);
    private IActorRef? _worker;
    private ICancelable? _pause;
    private CarriedRange _carried;
    private long _committed;
    private long _indexedBytes;

    /// <summary>Where the index last continued from a saved state.</summary>
    private long _resumedAt;
    private bool _isTickQueued;
    private bool _isReadingRemote;
    private bool _mustSave;
    private bool _hasFailedJob;

    public KeyedLog(IReplicaView actor, Replica replica)
    {
        (_actor, _replica, _self) = (actor, replica, actor.ActorContext.Self);
        Index = KeyIndex.Open(Context.Storage.Files, Log.Folder, Context.KeyMemory, Report);
        _resumedAt = State.End;
        try
        {
            DropWhatTheLogLacks();
        }
        catch (LogIOException)
        {
            Index.Dispose();
            throw;
        }

        Context.KeyMemory.GrantShrank += OnGrantShrank;
        Log.Erasures.IsErased = IsErased;
        Wake();
    }

    public IKeyIndex Index { get; }

    /// <summary>Null unless the replica leads.</summary>
    public KeyLeader? Leader { get; private set; }

    /// <summary>Changes whenever the index has forgotten entries.</summary>
    public int Generation { get; private set; }

    /// <summary>Retention and DeleteRecords may delete the records before it.</summary>
    public Offset StartMax => Offset.Max(new Offset(_carried.Start), Tier.Start);

    /// <summary>Compaction may remove the tombstones and markers before it. A copy of another broker's topic gets no carried
    /// versions.</summary>
    public Offset TombstonesMax => new(_actor.Topic.Link.IsLinked && HasProvisionalCount ? State.End : _carried.FinalEnd);

    /// <summary>Compaction must not remove a record that the index has yet to see, or that a version was counted from.</summary>
    public bool AllowsCompaction => State.End >= Log.Offsets.HighWatermark.Value && !(HasProvisionalCount && FinalizesCounts);

    /// <summary>Each replica compacts on its own, so a version that was counted holds only once the leader has written it down.</summary>
    public bool FinalizesCounts => !_actor.Topic.Link.IsLinked && MayBeCompacted;

    public bool MayBeCompacted => _actor.Topic.IsCompacted || CleanedTo > 0;

    public long CleanedTo => Math.Max(Log.CleanedTo.Value, Tier.Active?.Summary.CleanedTo ?? 0);

    public bool IsComplete => State.End == Log.StagedEnd.Value;

    public bool HasUndecodable => FirstUndecodable() is not null;

    public string WhyIncomplete => FirstUndecodable() is { } offset
        ? $"the records at offset {offset} cannot be decoded, and may have any key; "
            + $"run `actorbroker topics repair {Context.TopicForCommands}`"
        : Log.Damage.Find(new Offset(State.End), new Offset(State.End + 1)) is not null
        ? $"its key index waits for the repair of offset {State.End}"
        : $"its key index is being built, and has reached offset {State.End} of {Log.StagedEnd}";

    private bool HasProvisionalCount => State.CountedEnd > _carried.FinalEnd;

    private bool IsCarryPending => _carried != State.Carried;

    private LogBounds Bounds => new(_committed, Tier.Start.Value, _actor.Topic.IsCompacted ? CleanedTo : 0, _indexedBytes, _mustSave);

    private IndexState State => Index.State;

    private PartitionLog Log => _replica.Log;

    private TieredLog Tier => _replica.Tier;

    private PartitionContext Context => _actor.PartitionContext;

    /// <summary>Opens or deletes the index as the topic's settings demand.</summary>
    public static KeyedLog? Reconfigure(KeyedLog? current, IReplicaView actor, Replica replica)
    {
        if (actor.Topic.Keys.IsIndexed)
        {
            return current ?? new KeyedLog(actor, replica);
        }

        if (current is not null)
        {
            current.Close();
            current.DeleteFiles();
        }

        return null;
    }

    /// <summary>The leader's part, which begins with its first use.</summary>
    public KeyLeader LeaderOf(LeaderState state) => Leader ??= new KeyLeader(_actor, state, this);

    /// <summary>Fails the leader's pending requests, and forgets the records that a new leader may truncate.</summary>
    public void StepDown()
    {
        Leader?.RefuseAll(AppendError.NotLeader, FetchError.NotLeader);
        if (Leader is not null && State.End > _committed)
        {
            Index.RollBack();
            (Generation, _resumedAt) = (Generation + 1, State.End);
        }

        Leader = null;
    }

    /// <summary>Whether the replica may be passivated. If not, the index is saved, so that the next activation has nothing to
    /// replay.</summary>
    public bool PrepareToPassivate()
    {
        var isIdle = Index.IsSaved && State.End >= Log.Offsets.HighWatermark.Value && Leader?.IsIdle != false && !IsCarryPending;
        _mustSave = !isIdle;
        return isIdle;
    }

    /// <summary>Makes sure that <see cref="AfterMessage"/> runs again.</summary>
    public void Wake()
    {
        if (!_isTickQueued)
        {
            _isTickQueued = true;
            _self.Tell(new KeyTick(EndsPause: false), _self);
        }
    }

    /// <param name="leader">Null on a follower.</param>
    public void AfterMessage(object message, LeaderState? leader)
    {
        try
        {
            _turn.BeginTurn(message);
            Handle(message);
            CatchUp(leader);
            _committed = Log.Offsets.HighWatermark.Value;
            Log.Erasures.Expect(new Offset(State.ErasuresEnd));
            UpdateCarried(leader);
            if (leader is not null)
            {
                LeaderOf(leader).AfterMessage(message);
            }
            else if (Log.Offsets.Start > Log.ActiveSegmentStart && !_replica.Raft.IsBusy)
            {
                Log.Roll();    // carried versions keep the log from becoming empty, which would otherwise free this segment
            }

            StartJobs();
        }
        catch (RunDamagedException damage)
        {
            Rebuild(damage);
        }

        Context.Metrics.KeyIndexLag = Math.Max(0, Log.Offsets.HighWatermark.Value - State.End);
    }

    /// <summary>Indexes the next part of the log, up to its end on a leader.</summary>
    public void CatchUp(LeaderState? leader)
    {
        DropWhatTheLogLacks();
        while (State.End < EndOf(leader) && !Index.IsFull && !HasUndecodable)
        {
            if (_turn.IsSpent)
            {
                Wake();
                return;
            }

            if (Tier.IsRemote(new Offset(State.End)))
            {
                ReadRemote();
                return;
            }

            leader?.WriteStagedBatches();
            using var batches = ReadLocal(new Offset(EndOf(leader)));
            if (batches is null)
            {
                return;
            }

            Apply(batches.Bytes.Span);
        }
    }

    /// <summary>The leader has added the entries of a batch that it has staged.</summary>
    public void OnIndexed(Offset end, int bytes)
    {
        (State.End, State.Epoch) = (end.Value, Log.EpochAt(end + -1).Value);
        _indexedBytes += bytes;
    }

    /// <summary>Drops a damaged run and the later ones. Their part of the log is indexed again.</summary>
    public void Rebuild(RunDamagedException damage)
    {
        Report(damage);
        Drop(run => run.Path == damage.File);
    }

    /// <summary>Lists a local batch as damaged, and takes the index back to before it.</summary>
    public void OnUndecodable(Offset offset)
    {
        Log.Damage.Verify(offset, offset + 1);
        _replica.CheckForDamage();
        ReindexFrom(offset);
    }

    public void ReindexFrom(Offset offset) => Drop(run => run.State.End > offset.Value);

    /// <summary>Writes the entries in memory before the log closes. Blocks. If their records are found damaged later, only the index can
    /// tell whose versions they were.</summary>
    public void SaveForClose()
    {
        try
        {
            _mustSave = true;
            using var job = Index.NextJob(Bounds with { Committed = Log.Offsets.HighWatermark.Value });
            for (var hasMore = job is { IsMerge: false }; hasMore;) hasMore = job!.Advance();
        }
        catch (LogIOException cause)
        {
            _actor.Logger.Warning("{0}: could not write its key index, so the next start reads the log: {1}", Context.Name, cause.Message);
        }
    }

    public void Close()
    {
        Leader?.RefuseAll(AppendError.NotLeader, FetchError.NotLeader);
        Leader = null;
        Context.KeyMemory.GrantShrank -= OnGrantShrank;
        Log.Erasures.IsErased = null;
        Context.Metrics.KeyIndexLag = 0;
        _pause?.Cancel();
        if (_worker is not null)
        {
            _actor.ActorContext.Stop(_worker);
        }

        Index.Dispose();
    }

    /// <summary>Runs on another partition's thread. The message makes an idle index shrink its cache.</summary>
    private void OnGrantShrank() => _self.Tell(new KeyTick(EndsPause: false), _self);

    private bool IsErased(NullableBytes key, Offset offset, int place)
    {
        try
        {
            return (!key.IsNull && offset.Value < KeyHistory.Erased(Index, KeyHash.Of(key.Span)).End)
                || KeyHistory.IsRecordErased(Index, offset.Value, place);
        }
        catch (RunDamagedException damage)
        {
            Rebuild(damage);
            throw;    // the caller cannot wait for the answer, so the log is reopened
        }
    }

    private void DeleteFiles()
    {
        try
        {
            Context.Storage.Files.DeleteFolder(KeyIndex.FolderOf(Log.Folder));
        }
        catch (LogIOException cause)
        {
            _actor.Logger.Warning("{0}: its key index is no longer used, but could not be deleted: {1}", Context.Name, cause.Message);
        }
    }

    private long EndOf(LeaderState? leader) => (leader is null ? Log.Offsets.HighWatermark : Log.StagedEnd).Value;

    private void Handle(object message)
    {
        switch (message)
        {
            case KeyTick tick:
                (_pause, _isTickQueued) = tick.EndsPause ? (null, _isTickQueued) : (_pause, false);
                break;
            case RunJobEnded ended when _actor.ActorContext.Sender.Equals(_worker):
                OnJobEnded(ended);
                break;
            case RunDamaged found:
                throw found.Damage;
            case RemoteBatchesRead read:
                OnRemoteRead(read);
                break;
        }
    }

    private void OnJobEnded(RunJobEnded ended)
    {
        if (!Index.Complete(ended.Job, ended.Failure is null))
        {
            return;
        }

        if (ended.Failure is RunDamagedException damage)
        {
            throw damage;
        }

        if (ended.Failure is { } failure)
        {
            if (!_hasFailedJob)
            {
                _actor.Logger.Warning("{0}: could not write its key index, will retry: {1}", Context.Name, failure.Message);
            }

            Pause();
        }

        _hasFailedJob = ended.Failure is not null;
    }

    private void StartJobs()
    {
        var bounds = Bounds;
        while (!(_hasFailedJob && _pause is not null) && Index.NextJob(bounds) is { } job)
        {
            (_worker ??= _actor.ActorContext.ActorOf(KeyIndexWorkerActor.Props())).Tell(job, _self);
        }

        _mustSave = false;
    }

    /// <summary>Carried versions allow a deletion only when they are committed and flushed: the deletion is durable at once.</summary>
    private void UpdateCarried(LeaderState? leader)
    {
        if (!IsCarryPending || State.CarriedAt > _committed)
        {
            return;
        }

        if (State.CarriedAt <= Offset.Max(Log.Offsets.Flushed, Tier.LocalStart).Value)
        {
            _carried = State.Carried;
            Leader?.OnCarried();
        }
        else if (!_replica.Raft.IsBusy)
        {
            leader?.WriteStagedBatches();
            _replica.Flushes.Flush();
        }
    }

    /// <summary>Even committed records can be lost, to a power failure or an unclean election. And an index that the log start has
    /// overtaken lacks transaction markers.</summary>
    private void DropWhatTheLogLacks()
    {
        if (!IsUsable(State))
        {
            Drop(run => !IsUsable(run.State));
        }

        if (State.End < Tier.Start.Value && Tier.Start <= Log.Offsets.End)
        {
            Drop(_ => true);
            OnIndexed(Tier.Start, 0);
        }

        State.Placement.Follow(_actor.Topic.Keys, Context.Name.Partition);
    }

    private bool IsUsable(IndexState state) =>
        IsInLog(state) && !(state.End > FirstUndecodable()) && state.Placement.Covers(_actor.Topic.Keys, state.RecordsEnd > 0);

    /// <summary>The index must not reach past undecodable records. Their leader indexed them before it stored them, and its followers
    /// skipped them, so the replicas would answer differently, also after the repair.</summary>
    private long? FirstUndecodable()
    {
        var ranges = Log.Damage.Ranges;
        var remote = _actor.Leader is { Tiering: not null } ? Tier.Undecodable.FirstFrom(Tier.Start) : null;
        for (var i = 0; i < ranges.Count && !(remote <= ranges[i].From); i++)
        {
            if (ranges[i].IsUndecodable && ranges[i].End > Tier.Start) return Offset.Max(ranges[i].From, Tier.Start).Value;
        }

        return remote?.Value;
    }

    private bool IsInLog(IndexState state) => state.End <= Log.StagedEnd.Value
        && (state.End <= Tier.LocalStart.Value || Log.EpochAt(new Offset(state.End - 1)).Value == state.Epoch);

    private void Drop(Func<RunFile, bool> isUnusable)
    {
        (Generation, _carried) = (Generation + 1, default);
        Index.Drop(isUnusable);
        _resumedAt = State.End;
        Wake();
    }

    private void Report(RunDamagedException damage) =>
        _actor.Logger.Warning("{0}: its key index is damaged, and is rebuilt from the log: {1}", Context.Name, damage.Message);

    /// <returns>Null if the next batch is damaged. Its repair ends with a message, after which the index continues.</returns>
    private BatchLease? ReadLocal(Offset end)
    {
        var from = new Offset(State.End);
        try
        {
            return Log.Damage.Find(from, from + 1) is null ? Log.Read(from, end, ReadBytes, firstBatchWhole: true).Batches : null;
        }
        catch (LogCorruptException cause) when (cause.Range is not null)
        {
            return null;
        }
    }

    private void ReadRemote()
    {
        if (_isReadingRemote || _pause is not null)
        {
            return;
        }

        var from = State.End;
        _isReadingRemote = true;
        _ = Tier.Requests.ReadAsync(default, new Offset(from), Leader is not null, ReadAsync)
            .PipeTo(_self, success: reply => reply as RemoteBatchesRead ?? new RemoteBatchesRead(this, from, null));

        async Task<IReply> ReadAsync(RemoteReader reader)
        {
            using var batches = (await reader.ReadAsync(from, TurnBytes, minOneBatch: true)).Read.Batches;
            var undecodable = batches is null ? [] : UndecodableObjects.In(batches.Bytes.Span);
            Tier.Undecodable.Add(undecodable);
            return new RemoteBatchesRead(this, from, undecodable.IsEmpty ? batches?.Share() : null);
        }
    }

    private void OnRemoteRead(RemoteBatchesRead read)
    {
        using var batches = read.Batches;
        if (read.Log != this)
        {
            return;
        }

        _isReadingRemote = false;
        if (batches is null)
        {
            Pause();
        }
        else if (read.From == State.End && Apply(batches.Bytes.Span[read.Position..]) is > 0 and var left)
        {
            _isReadingRemote = true;
            _self.Tell(new RemoteBatchesRead(this, State.End, batches.Share(), batches.Length - left), _self);
        }
    }

    /// <summary>The log and the object store have verified the batches.</summary>
    /// <returns>The bytes that are left for another turn.</returns>
    private int Apply(ReadOnlySpan<byte> batches)
    {
        State.Placement.Follow(_actor.Topic.Keys, Context.Name.Partition);
        var rest = batches;
        for (; !_turn.IsSpent && BatchView.ReadHeader(rest, rest.Length, out var batch) == BatchError.None
            && batch.NextOffset <= Log.Offsets.End; rest = rest[batch.SizeInBytes..])
        {
            if (MayHaveLostMarker(batch) is { } start)
            {
                Drop(run => run.State.End > start);
                return 0;
            }

            try
            {
                _turn.Spend(BatchIndexer.Apply(Index, batch));
            }
            catch (InvalidDataException)
            {
                OnUndecodable(batch.BaseOffset);
                return 0;
            }
        }

        OnIndexed(new Offset(State.End), batches.Length - rest.Length);
        return _turn.IsSpent ? rest.Length : 0;
    }

    /// <summary>A saved state may have an open transaction whose marker compaction has removed since. Its producer's next marker would
    /// then decide it. Only its own records tell the outcome, because compaction keeps the committed ones, so they are indexed
    /// again.</summary>
    /// <returns>The first offset of such a transaction, if the batch has a gap where the marker may have been.</returns>
    private long? MayHaveLostMarker(BatchView batch) =>
        batch.RecordCount <= batch.LastOffsetDelta && State.FirstOpen is var start && start < _resumedAt ? start : null;

    private void Pause() => _pause ??= _actor.ActorContext.System.Scheduler.ScheduleTellOnceCancelable(
        RetryPause, _self, new KeyTick(EndsPause: true), ActorRefs.NoSender);
}

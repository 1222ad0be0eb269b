using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The leader's part in tiering, for one epoch. It proposes one root (the replicated pointer to the manifest) at a time, and
/// deletes data only as a committed root allows.</summary>
/// <remarks>A root is committed by the Raft no-op that follows it. Followers store the root before they take that entry, so every
/// later leader has this root or a successor. Owner: <see cref="LeaderState"/>.</remarks>
internal sealed class TieringLeader : IDisposable
{
    /// <summary>With more Raft control entries than this, the local log is trimmed early, because each no-op stays in the hard state until
    /// the local log start passes it.</summary>
    private const int ControlEntriesMax = 8192;
    private const int GapMax = 1 << 30;

    private static readonly TimeSpan TickMax = TimeSpan.FromSeconds(1);

    private readonly IPartitionView _actor;
    private readonly Replica _replica;
    private readonly LeaderState _leader;
    private readonly CancellationTokenSource _stopped = new();
    private readonly UploadSchedule _schedule;
    private readonly ManifestJobs _jobs;
    private readonly ObjectCollector _collector;
    private readonly BackgroundTask<RefillStep> _restore;
    private readonly Queue<(IActorRef Client, RequestId Id)> _deletions = [];
    private (long Index, Offset End, int Deletions)? _proposal;
    private Offset _wantedStart;
    private ICancelable? _tick;

    public TieringLeader(IPartitionView actor, Replica replica, LeaderState leader)
    {
        (_actor, _replica, _leader) = (actor, replica, leader);
        _schedule = new UploadSchedule(Log, actor.PartitionContext.Storage.Clock, isUrgent: Log.LastStable > Uploaded);
        _jobs = new ManifestJobs(actor, replica, _schedule, _stopped.Token);
        _collector = new(actor, Tier.Objects, needsSweep: Tier.Root is { IsDisabled: true, HasGarbage: true }, _stopped.Token);
        Tier.Undecodable.Clear();    // another leader may have given them up
        _restore = new("the restore from", actor);
        actor.ActorContext.Self.Tell(TierTick.Instance);
    }

    /// <summary>False while the object store has, or may have, records beyond the end of the local log.</summary>
    public bool ServesClients => Tier.Active is { } root ? root.End <= Log.Offsets.HighWatermark : !_replica.AwaitsRestore;

    public bool IsIdle => _proposal is null && !_jobs.IsRunning && _collector.IsIdle && _deletions.Count == 0 && ServesClients
        && Tier.Lost.IsEmpty && Tier.Undecodable.Ranges.IsEmpty && _jobs.Loss is null
        && (Tier.Active is not { } root ? !Settings.IsEnabled && Tier.Root?.Sweep.IsDue(NowMs) != true
            : _wantedStart.Value <= root.Start && !(Settings.Uploads && root.End < Log.LastStable) && !_jobs.IsAnyDue(root)
                && !_jobs.Erasures.IsPending(root));

    /// <summary>Why work on the object store makes no progress; null if it does.</summary>
    public string? Error => (Tier.Active is null ? null : _jobs.Error) ?? _collector.Error ?? _restore.Error
        ?? (Tier.Active is { } root && _jobs.Erasures.IsPending(root) ? RemoteErasure.WhyImpossible(root, _actor.Topic) : null);

    private PartitionLog Log => _replica.Log;

    private TieredLog Tier => _replica.Tier;

    private TieringSettings Settings => _actor.Topic.Tiering;

    private long NowMs => _actor.PartitionContext.Storage.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    private Offset Uploaded => Tier.Active?.End ?? Log.Offsets.Start;

    public static bool IsNeeded(TopicSettings topic, RemoteRoot? root) =>
        topic.Tiering.IsEnabled || root is { IsDisabled: false } or { HasGarbage: true } or { Sweep.AtMs: > 0 };

    /// <summary>Raises the start of the whole log with the next root.</summary>
    public void DeleteBefore(Offset start) => _wantedStart = Offset.Max(_wantedStart, start);

    /// <summary>Answers when the new start is committed. That does not need the object store.</summary>
    public void DeleteBefore(Offset start, RequestId id, IActorRef client)
    {
        if (_deletions.Count >= _actor.PartitionContext.Settings.AppendsPendingMax)
        {
            _leader.Reads.Refuse(id, FetchError.Overloaded, client);
            return;
        }

        DeleteBefore(start);
        _deletions.Enqueue((client, id));
    }

    /// <returns>False while an earlier loss is still being applied.</returns>
    public bool TryAccept(AcceptedLoss loss)
    {
        _actor.ActorContext.Self.Tell(TierTick.Instance);
        return ReferenceEquals(_jobs.Loss ??= loss, loss);
    }

    /// <inheritdoc cref="Maintenance.ErasureInterval.Hurry"/>
    public void HurryErasure(Offset end) => _jobs.Erasures.Interval.Hurry(end);

    public void AfterMessage(object message)
    {
        if (message is not (TierTick or Flushed or DeleteRecords or ApplyRetention or Reconfigure or Passivate) && !IsProposalCommitted())
        {
            return;
        }

        _leader.WriteStagedBatches();
        _schedule.IsUrgent |= message is Passivate || (Tier.Active is { } root && _jobs.Erasures.AwaitsUpload(root));
        _schedule.Update(Uploaded, Settings);
        Report();
        _tick?.Cancel();
        _tick = _actor.ActorContext.System.Scheduler.ScheduleTellOnceCancelable(
            Settings.UploadInterval < TickMax ? Settings.UploadInterval : TickMax, _actor.ActorContext.Self, TierTick.Instance, null);
        if (_leader.CanPropose && TryCompleteProposal())
        {
            Advance();
        }
    }

    /// <summary>Cancels all work without waiting for it. What it has uploaded becomes an orphan.</summary>
    public void Dispose()
    {
        _tick?.Cancel();
        _stopped.Cancel();
        _stopped.Dispose();
        Tier.Lost.Clear();
        _jobs.Loss?.OnEnded(false);
        _actor.PartitionContext.Storage.Bucket.Uploads.Remove(_actor.PartitionContext.StoredName);
        while (_deletions.TryDequeue(out var next))
        {
            _leader.Reads.Refuse(next.Id, FetchError.NotLeader, next.Client);
        }
    }

    private void Report()
    {
        if (Tier.Active is null)
        {
            Tier.Lost.Clear();
            Tier.Undecodable.Clear();
        }

        Tier.Undecodable.Remove(Offset.Zero, Tier.Start);
        Tier.Lost.Recheck();
        _actor.PartitionContext.Storage.Bucket.Uploads.Report(
            new(_actor.PartitionContext.StoredName, Settings.Uploads
                ? _jobs.BytesAfter(Uploaded)
                : 0, _schedule.Overdue, Error, [.. Tier.Undecodable.Describe(_actor.PartitionContext.Name), .. Tier.Lost.Descriptions]));
    }

    /// <summary>Also requires that the records before the proposal's no-op are flushed, because a power failure would drop the no-op
    /// together with them.</summary>
    private bool IsProposalCommitted() =>
        _proposal is var (index, end, _) && _replica.Raft.HasCommitted(index) && Log.Offsets.Flushed >= end;

    private bool TryCompleteProposal()
    {
        if (IsProposalCommitted())
        {
            for (var left = _proposal!.Value.Deletions; left > 0; left--)
            {
                var (client, id) = _deletions.Dequeue();
                client.Tell(new RecordsDeleted(id, Tier.Start), _actor.ActorContext.Self);
            }

            _proposal = null;
        }
        else if (Log.Offsets.Flushed < _proposal?.End)
        {
            _replica.Flushes.Flush();
        }

        return _proposal is null;
    }

    private void Advance()
    {
        if (_jobs.Loss is { } loss && (loss.IsWritten || Tier.Active is null))
        {
            _jobs.Loss = null;
            loss.OnEnded(true);
            Report();
        }

        if (Tier.Active is null && Settings.IsEnabled)
        {
            _replica.Deferred.FinishDeletion();    // the remote tier begins at the local start
        }

        if (Tier.Root is not { } root)
        {
            Begin();
        }
        else if (root.Epoch == _leader.Epoch.Value && NeedsRefill(root))
        {
            Refill(root);
        }
        else if (root.Epoch != _leader.Epoch.Value || (!root.IsDisabled && root.End > Log.Offsets.End))
        {
            // An inherited root may be uncommitted. HasGarbage passes the need for a new manifest on to the next leader.
            Propose(root with { HasGarbage = root.HasGarbage || _jobs.NeedsOwnManifest });
        }
        else
        {
            _collector.Advance(root, maySweep: !_jobs.IsCompacting);
            if ((root.IsDisabled ? NextWhileDisabled(root) : Next(root)) is var next && (next != root || _deletions.Count > 0))
            {
                Propose(next);
            }
        }
    }

    private void Begin()
    {
        if (!_replica.AwaitsRestore)
        {
            if (Settings.IsEnabled)
            {
                Propose(RemoteRoot.New(_leader.Epoch.Value, Log.Offsets.Start.Value));
            }
        }
        else
        {
            Refill(null);
        }
    }

    private bool NeedsRefill(RemoteRoot root) => Settings.Restores && !root.IsDisabled && root.End > Log.Offsets.End;

    /// <summary>Refills a restored local log: appends empty batches and the pending delayed records, up to the offset where the object
    /// store ends. This takes several steps only if many delayed records are pending.</summary>
    /// <param name="root">Null until it is found in the store.</param>
    private void Refill(RemoteRoot? root)
    {
        if (_restore.TryFinish(out var step) && step is not null)
        {
            if (root is null && step.Root.Manifest != default && step.Root.Manifest.Id.Epoch >= _leader.Epoch.Value)
            {
                _replica.StepRaft(step.Root.Manifest.Id.Epoch + 1, static (raft, epoch) => raft.RaiseEpoch(epoch));
            }
            else
            {
                Propose(step.Root, step);
            }
        }
        else if (_restore.MayStart)
        {
            var (objects, ownership, cancel) = (Tier.Objects, _actor.PartitionContext.Storage.Bucket.Ownership, _stopped.Token);
            var (logger, from) = (_actor.Logger, Log.Offsets.End.Value);
            _restore.Start(TierResources.RunAsync(_actor.PartitionContext.Tiering.Jobs, ReadAsync, cancel));

            async Task<RefillStep> ReadAsync() =>
                await new LogRefill(objects, root ?? await objects.FindRootAsync(ownership, cancel), logger, cancel).RunAsync(from);
        }
    }

    private RemoteRoot NextWhileDisabled(RemoteRoot root)
    {
        if (root.Sweep.IsDue(NowMs))
        {
            _collector.Add([], withSweep: true);
            return root with { HasGarbage = true, Sweep = root.Sweep.Next(NowMs) };
        }

        return !_collector.IsIdle ? root
            : Settings.IsEnabled ? root with { IsDisabled = false, HasGarbage = false, Start = Log.Offsets.Start.Value }
            : root with { HasGarbage = false };
    }

    /// <summary>Acts on the committed root, and returns its successor or itself.</summary>
    private RemoteRoot Next(RemoteRoot root)
    {
        TrimLocalLog(root);
        var next = root with
        {
            Start = Offset.Max(Tier.Start, _wantedStart).Value,
            HasGarbage = root.HasGarbage && (!_collector.IsIdle || _jobs.NeedsOwnManifest),
            Erasure = _jobs.Erasures.Advance(root),
        };
        if (_jobs.Finish(root) is { } written)
        {
            // The collector does not run again before the new root is committed.
            _collector.Add([Tier.Objects.ManifestName(root.Manifest.Id), .. written.Garbage], written.NeedsSweep);
            return next with
            {
                Start = Math.Max(next.Start, written.Summary.Start),
                Manifest = written.Name,
                Summary = written.Summary,
                Sweep = written.Sweep,
                Erasure = _jobs.Erasures.AfterJob(next.Erasure, written.Erasure),
                HasGarbage = next.HasGarbage || written.NeedsSweep || written.Garbage.Count > 0,
            };
        }

        // Any uploaded record may have left some replica's disk. A linked topic cannot append, and gets its versions from its source.
        var keepsKeyVersions = _replica.Keys is not { } keys || keys.StartMax >= root.End || _actor.Topic.Link.IsLinked;
        if (Settings.DeletesAll && next == root && !_jobs.IsRunning && keepsKeyVersions)
        {
            _collector.Add([], withSweep: true);
            _jobs.Erasures.Reset();
            var off = RemoteRoot.New(root.FirstEpoch, Log.Offsets.Start.Value);
            return off with { IsDisabled = true, HasGarbage = true, Sweep = SweepPlan.First(NowMs) };
        }

        if ((!Settings.DeletesAll || _jobs.IsCompacting) && root.End >= Log.Offsets.Start)
        {
            _jobs.StartNext(root);
        }

        return next;
    }

    private void TrimLocalLog(RemoteRoot committed)
    {
        var (age, bytes) = TieringSettings.LocalRetention(_actor.Topic);
        var start = Tier.LocalStart;
        if (_replica.Raft.HardState.Controls.Entries is { Length: > ControlEntriesMax } entries)
        {
            start = Offset.Max(start, Offset.Min(new Offset(entries[^(ControlEntriesMax / 2)].Offset), committed.End));
        }

        start = Offset.Min(start, Offset.Min(Log.Offsets.HighWatermark, Log.DelayedFrom ?? start));

        // While every record is still local, retention needs no object store and does not wait for uploads.
        if (!Tier.IsRemote(Tier.Start))
        {
            DeleteBefore(Log.RetentionStart(_actor.Topic.AgeMax, _actor.Topic.BytesMax, _jobs.KeptFrom));
        }

        _replica.Deferred.DeleteBefore(Offset.Max(start, Log.RetentionStart(age, bytes, committed.End)));
    }

    private void Propose(RemoteRoot root, RefillStep? refill = null)
    {
        var isAhead = !root.IsDisabled && root.End > Log.Offsets.End;
        Tier.Store(root with
        {
            Epoch = _leader.Epoch.Value,
            Sequence = (Tier.Root?.Sequence ?? 0) + 1,
            PlaceholdersEnd = isAhead ? root.End.Value : root.PlaceholdersEnd,
        });

        // After a restore or an unclean election, empty batches take the local log to where the object store ends.
        if (isAhead && (refill is not null || !NeedsRefill(root)))
        {
            AppendRefill(refill ?? new RefillStep(root, [], root.End.Value));
        }

        _proposal = (_actor.HasPeers ? _replica.Raft.ProposeNoOp() : -1, Log.Offsets.End, _deletions.Count);
        _actor.ActorContext.Self.Tell(TierTick.Instance);
        _replica.AfterRaftStep();
    }

    private void AppendRefill(RefillStep step)
    {
        var next = Log.Offsets.End;
        foreach (var batch in step.Batches)
        {
            var offset = SegmentIndex.HeaderAt(batch, 0).BaseOffset;
            SkipTo(offset);
            BatchView.Stamp(batch, offset, _leader.Epoch);
            Log.StageReplicated(batch);
            next = SegmentIndex.HeaderAt(batch, 0).NextOffset;
        }

        SkipTo(new Offset(step.End));
        _replica.Raft.ProposeStaged();

        void SkipTo(Offset end)
        {
            for (; next < end; next = Offset.Min(end, next + GapMax))
            {
                Log.StageReplicated(CopiedBatches.Gap(next, Offset.Min(end, next + GapMax), _leader.Epoch));
            }
        }
    }
}

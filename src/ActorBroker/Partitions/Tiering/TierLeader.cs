using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The leader's part in tiering, for one epoch: it proposes one root at a time, and deletes only by committed ones.</summary>
/// <remarks>A root is committed by the Raft no-op that follows it. Followers store the root before they take that entry, so every
/// later leader has this root or a successor. Owner: <see cref="LeaderState"/>.</remarks>
internal sealed class TierLeader : IDisposable
{
    /// <summary>Each no-op stays in the hard state until the local log start passes it.</summary>
    private const int ControlEntriesMax = 8192;
    private const int GapMax = 1 << 30;

    private static readonly TimeSpan TickMax = TimeSpan.FromSeconds(1);

    private readonly PartitionActor _actor;
    private readonly Replica _replica;
    private readonly LeaderRequestHandler _role;
    private readonly CancellationTokenSource _stopped = new();
    private readonly UploadSchedule _schedule;
    private readonly ManifestJobs _jobs;
    private readonly ObjectCollector _collector;
    private readonly BackgroundTask<RemoteRoot> _restore;
    private readonly Queue<(IActorRef Client, RequestId Id)> _deletions = [];
    private (long Index, Offset End, int Deletions)? _proposal;
    private Offset _wantedStart;
    private ICancelable? _tick;

    public TierLeader(PartitionActor actor, Replica replica, LeaderRequestHandler role)
    {
        (_actor, _replica, _role) = (actor, replica, role);
        _schedule = new UploadSchedule(Log, actor.Identity.Storage.Clock, isUrgent: Log.LastStable > Uploaded);
        _jobs = new ManifestJobs(actor, replica, _schedule, _stopped.Token);
        _collector = new(actor, Tier.Objects, needsSweep: Tier.Root is { IsOff: true, HasGarbage: true }, _stopped.Token);
        _restore = new("the restore from", actor);
        actor.ActorContext.Self.Tell(TierTick.Instance);
    }

    /// <summary>False while the object store has, or may have, records beyond the end of the local log.</summary>
    public bool ServesClients => Tier.Active is { } root ? root.End <= Log.Offsets.HighWatermark : !_replica.AwaitsRestore;

    public bool IsIdle => _proposal is null && !_jobs.IsRunning && _collector.IsIdle && _deletions.Count == 0 && ServesClients
        && Tier.Lost.IsEmpty
        && (Tier.Active is not { } root ? !Settings.IsEnabled && Tier.Root?.Sweep.IsDue(NowMs) != true
            : _wantedStart.Value <= root.Start && !(Settings.Uploads && root.End < Log.LastStable) && !_jobs.IsAnyDue(root));

    private PartitionLog Log => _replica.Log;

    private TieredLog Tier => _replica.Tier;

    private TieringSettings Settings => _actor.Topic.Tiering;

    private long NowMs => _actor.Identity.Storage.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    private Offset Uploaded => Tier.Active?.End ?? Log.Offsets.Start;

    public static bool IsNeeded(TopicSettings topic, RemoteRoot? root) =>
        topic.Tiering.IsEnabled || root is { IsOff: false } or { HasGarbage: true } or { Sweep.AtMs: > 0 };

    /// <summary>Raises the start of the whole log with the next root.</summary>
    public void DeleteBefore(Offset start) => _wantedStart = Offset.Max(_wantedStart, start);

    /// <summary>Answers when the new start is committed. That does not need the object store.</summary>
    public void DeleteBefore(Offset start, RequestId id, IActorRef client)
    {
        if (_deletions.Count >= _actor.Identity.Settings.AppendsPendingMax)
        {
            _role.Readers.Refuse(id, FetchError.Overloaded, client);
            return;
        }

        DeleteBefore(start);
        _deletions.Enqueue((client, id));
    }

    public void AfterMessage(object message)
    {
        if (message is not (TierTick or Flushed or DeleteRecords or ApplyRetention or Reconfigure or Passivate) && !IsProposalCommitted())
        {
            return;
        }

        _role.WriteCollected();
        _schedule.IsUrgent |= message is Passivate;
        _schedule.Update(Uploaded, Settings);
        Report();
        _tick?.Cancel();
        _tick = _actor.ActorContext.System.Scheduler.ScheduleTellOnceCancelable(
            Settings.UploadInterval < TickMax ? Settings.UploadInterval : TickMax, _actor.ActorContext.Self, TierTick.Instance, null);
        if (_role.TakesProposals && _actor.Identity.Peers.ClusterVersion >= TieringSettings.Since && TryCompleteProposal())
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
        _actor.Identity.Storage.Bucket.Uploads.Remove(_actor.Identity.Name);
        while (_deletions.TryDequeue(out var next))
        {
            _role.Readers.Refuse(next.Id, FetchError.NotLeader, next.Client);
        }
    }

    private void Report()
    {
        if (Tier.Active is null)
        {
            Tier.Lost.Clear();
        }

        Tier.Lost.Recheck();
        var error = (Tier.Active is null ? null : _jobs.Error) ?? _collector.Error ?? _restore.Error;
        _actor.Identity.Storage.Bucket.Uploads.Report(
            new(_actor.Identity.Name, Settings.Uploads ? _jobs.BytesAfter(Uploaded) : 0, _schedule.Overdue, error, Tier.Lost.Descriptions));
    }

    /// <summary>A power failure drops a no-op together with the unflushed records before it.</summary>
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
        if (Tier.Root is not { } root)
        {
            Begin();
        }
        else if (root.Epoch != _role.Epoch.Value || (!root.IsOff && root.End > Log.Offsets.End))
        {
            // An inherited root may be uncommitted. The flag passes the need for a new manifest on to the next leader.
            Propose(root with { HasGarbage = root.HasGarbage || _jobs.NeedsOwnManifest });
        }
        else
        {
            _collector.Advance(root, maySweep: !_jobs.IsCompacting);
            if ((root.IsOff ? NextWhileOff(root) : Next(root)) is var next && (next != root || _deletions.Count > 0))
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
                Propose(RemoteRoot.New(_role.Epoch.Value, Log.Offsets.Start.Value));
            }
        }
        else if (_restore.TryFinish(out var found) && found is not null)
        {
            if (found.Manifest != default && found.Manifest.Id.Epoch >= _role.Epoch.Value)
            {
                _replica.Drive(found.Manifest.Id.Epoch + 1, static (raft, epoch) => raft.RaiseEpoch(epoch));
            }
            else
            {
                Propose(found);
            }
        }
        else if (_restore.MayStart)
        {
            var (objects, ownership, cancel) = (Tier.Objects, _actor.Identity.Storage.Bucket.Ownership, _stopped.Token);
            _restore.Start(TierResources.RunAsync(_actor.Identity.Tiering.Jobs, () => objects.FindRootAsync(ownership, cancel), cancel));
        }
    }

    private RemoteRoot NextWhileOff(RemoteRoot root)
    {
        if (root.Sweep.IsDue(NowMs))
        {
            _collector.Add([], withSweep: true);
            return root with { HasGarbage = true, Sweep = root.Sweep.Next(NowMs) };
        }

        return !_collector.IsIdle ? root
            : Settings.IsEnabled ? root with { IsOff = false, HasGarbage = false, Start = Log.Offsets.Start.Value }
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
                HasGarbage = next.HasGarbage || written.NeedsSweep || written.Garbage.Count > 0,
            };
        }

        if (Settings.DeletesAll && next == root && !_jobs.IsRunning)
        {
            _collector.Add([], withSweep: true);
            var off = RemoteRoot.New(root.FirstEpoch, Log.Offsets.Start.Value);
            return off with { IsOff = true, HasGarbage = true, Sweep = SweepPlan.First(NowMs) };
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

        start = Offset.Min(start, Offset.Min(Log.Offsets.HighWatermark, Log.Waiting?.Kept ?? start));
        if (start > Log.Offsets.Start)
        {
            _replica.Raft.DeleteBefore(start);
            _replica.Raft.Wake();
        }

        // While every record is still local, retention needs no object store and does not wait for uploads.
        if (!Tier.IsRemote(Tier.Start))
        {
            DeleteBefore(Log.RetentionStart(_actor.Topic.AgeMax, _actor.Topic.BytesMax, _jobs.KeptFrom));
        }

        if (Log.ApplyRetention(age, bytes, committed.End) > 0)
        {
            _replica.Raft.StartMoved();
        }
    }

    private void Propose(RemoteRoot root)
    {
        var isAhead = !root.IsOff && root.End > Log.Offsets.End;
        Tier.Store(root with
        {
            Epoch = _role.Epoch.Value,
            Sequence = (Tier.Root?.Sequence ?? 0) + 1,
            Floor = isAhead ? root.End.Value : root.Floor,
        });

        // After a restore or an unclean election, empty batches take the local log to where the object store ends.
        while (isAhead && Log.Offsets.End < root.End)
        {
            Log.StageReplicated(CopiedBatches.Gap(Log.Offsets.End, Offset.Min(root.End, Log.Offsets.End + GapMax), _role.Epoch));
            _replica.Raft.ProposeStaged();
        }

        _proposal = (_actor.HasPeers ? _replica.Raft.ProposeNoOp() : -1, Log.Offsets.End, _deletions.Count);
        _actor.ActorContext.Self.Tell(TierTick.Instance);
        _replica.Settle();
    }
}

using ActorBroker.Log;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Replicas;
using Akka.Actor;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Runs the jobs that write a manifest, one at a time: uploads, retention, accepted losses, erasures and compaction.</summary>
/// <remarks>The kinds take turns, so that a backlog or a failure of one does not stop the others. A compaction step runs beside
/// uploads, and takes a turn only to add its result to the manifest; retention runs between steps. Owner:
/// <see cref="TieringLeader"/>.</remarks>
internal sealed class ManifestJobs(IPartitionView actor, Replica replica, UploadSchedule schedule, CancellationToken cancel)
{
    private const int Upload = 0, Expiry = 1, Repair = 2, Erasure = 3, Compaction = 4;
    private const int SlicesMax = 32;

    private readonly BackgroundTask<ManifestWritten>[] _tasks =
    [
        new("an upload to", actor), new("retention in", actor), new("a repair in", actor), new("an erasure in", actor),
        new("compaction in", actor),
    ];

    private readonly BackgroundTask<CompactionStep> _pass = new("compaction in", actor);
    private readonly int _epoch = replica.Raft.Epoch;
    private readonly TimeProvider _clock = actor.PartitionContext.Storage.Clock;
    private readonly TierResources _resources = actor.PartitionContext.Tiering;
    private readonly StoreAheadCheck _storeAhead = new(actor.PartitionContext, replica, actor.HasPeers);
    private readonly PendingStarts _pending = new();

    private CompactionStep? _compacted;
    private int _last = Compaction;
    private long _stamp;

    /// <summary>Where the sinks stood when the running step of a pass began, and when the last step that ended a pass did.</summary>
    private Offset _unreadOfStep = Offset.None, _unreadOfLastPass = Offset.None;
    private bool _hasFailed;
    private bool _hasStartedSinceFailure;

    /// <summary>The manifest inherited from the previous leader must be replaced. After an unclean election it may have been deleted. Nor
    /// can a sweep, which deletes unlisted objects, rely on it: a restore takes the newest manifest, which may be an uncommitted one that
    /// lists older objects from a compaction pass.</summary>
    public bool NeedsOwnManifest { get; private set; } = replica.Tier.Active is { } root
        && (root.HasGarbage || (replica.Assignment.IsSoleSurvivor && root.Manifest.Length > 0 && root.Epoch != replica.Raft.Epoch));

    public AcceptedLoss? Loss { get; set; }

    public RemoteErasureSchedule Erasures { get; } = new(actor, replica.Log);

    public bool IsRunning => _tasks[_last].IsRunning || IsCompacting;

    public bool IsCompacting => _pass.IsRunning || _compacted is not null;

    public string? Error => Array.Find(_tasks, task => task.Error is not null)?.Error ?? _pass.Error;

    /// <summary>Retention keeps the records from here on. A key index needs those whose versions are not carried yet.</summary>
    public Offset KeptFrom => Offset.Min(NeededFrom, replica.Keys?.StartMax ?? Log.Offsets.End);

    private Offset TombstonesKeptFrom => Offset.Min(NeededFrom, replica.Keys?.TombstonesMax ?? Log.Offsets.End);

    /// <summary>Delayed records, the topic's table and its sinks still need the records from here on.</summary>
    private Offset NeededFrom => Offset.Min(Log.DelayedFrom ?? Log.Offsets.End, actor.PartitionContext.FirstUncopied(actor.Topic));

    private PartitionLog Log => replica.Log;

    private long LocalCleanEnd => replica.Maintenance.LocalCleanEnd.Value;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private long DeletionMs => RetentionTime.Of(_clock).DeletionMs;

    public long BytesAfter(Offset uploaded) => uploaded >= Log.Offsets.End ? 0 : Log.BytesFrom(Offset.Max(uploaded, Log.Offsets.Start));

    public bool IsAnyDue(RemoteRoot root) => IsDue(Upload, root) || IsDue(Expiry, root) || IsPassDue(root);

    /// <summary>The result of a job that has succeeded, once.</summary>
    public ManifestWritten? Finish(RemoteRoot root)
    {
        var hasPassFailed = _pass.TryFinish(out var compacted) && (_compacted = compacted) is null;
        if ((_tasks[_last].TryFinish(out var written) && written is null) || hasPassFailed)
        {
            (_hasFailed, _hasStartedSinceFailure) = (true, false);
        }

        if (compacted is { After.Progress.Pass: null })
        {
            _unreadOfLastPass = _unreadOfStep;
        }

        if (written is null)
        {
            return null;
        }

        // Failed jobs and earlier leaders leave orphans. A daily sweep finds the orphans whose upload completes after the planned sweeps.
        var (before, nowMs) = (root.Manifest.Id, NowMs);
        var mayHaveOrphans = _hasFailed || (before == default ? root.FirstEpoch : before.Epoch) != _epoch;
        var isNewDay = before.Stamp / TimeSpan.MillisecondsPerDay != written.Name.Id.Stamp / TimeSpan.MillisecondsPerDay;
        written = written with
        {
            NeedsSweep = written.NeedsSweep || mayHaveOrphans || isNewDay || NeedsOwnManifest || root.Sweep.IsDue(nowMs),
            Sweep = mayHaveOrphans ? SweepPlan.First(nowMs) : root.Sweep.IsDue(nowMs) ? root.Sweep.Next(nowMs) : root.Sweep,
        };

        // A sweep finds only objects that are older than the manifest, and those of a failed pass can be newer.
        (_hasFailed, NeedsOwnManifest) = (_hasFailed && !_hasStartedSinceFailure, false);
        _compacted = _last == Compaction ? null : _compacted;
        Loss = _last == Repair ? Loss! with { IsWritten = true } : Loss;
        return written;
    }

    public void StartNext(RemoteRoot committed)
    {
        if (!IsPassDue(committed))
        {
            _pass.Reset();
        }
        else if (!IsRunning && _pass.MayStart && (_last == Expiry || !IsDue(Expiry, committed))
            && (_last == Repair || Loss is null) && (_last == Erasure || !IsDue(Erasure, committed))
            && _resources.Compactions.CurrentCount > 0)
        {
            var pass = new RemoteCompaction(EditorOf(committed), actor.Topic, _resources, _clock)
            {
                DirtyEndMax = (_unreadOfStep = actor.PartitionContext.FirstUnreadVersion(actor.Topic)).Value,
            };
            var (keptFrom, localCleanEnd) = (TombstonesKeptFrom.Value, LocalCleanEnd);
            _pass.Start(TierResources.RunAsync(_resources.Compactions, () => pass.RunAsync(keptFrom, localCleanEnd), cancel));
        }

        for (var step = 1; step <= _tasks.Length && !_tasks[_last].IsRunning; step++)
        {
            var kind = (_last + step) % _tasks.Length;
            if (!IsDue(kind, committed))
            {
                _tasks[kind].Reset();
            }
            else if (_tasks[kind].MayStart && TryBegin(kind, committed) is { } job)
            {
                _tasks[_last = kind].Start(job);
                _hasStartedSinceFailure = true;
            }
        }
    }

    private bool IsDue(int kind, RemoteRoot root) => kind switch
    {
        Upload => schedule.Due?.End > root.End,
        Expiry => !IsCompacting && (IsSweepDue(root) || root.Summary.MayStartTombstoneRetention(LocalCleanEnd)
            || root.IsExpiryDue(actor.Topic, BytesAfter(root.End), KeptFrom.Value, DeletionMs)),
        Repair => !IsCompacting && Loss is { IsWritten: false },
        Erasure => !IsCompacting && Erasures.NextPass(root) is not null,
        _ => _compacted is not null,
    };

    /// <summary>A sweep follows a new manifest. After a failed job, its retry normally writes that manifest. If no retry is due, a manifest
    /// is written just for the sweep.</summary>
    private bool IsSweepDue(RemoteRoot root) =>
        NeedsOwnManifest || root.Sweep.IsDue(NowMs) || (_hasFailed && !IsDue(Upload, root) && !IsPassDue(root));

    private bool IsPassDue(RemoteRoot root) => replica.Keys?.AllowsCompaction != false
        && Math.Min(TombstonesKeptFrom.Value, LocalCleanEnd) is var keptFrom
        && root.Summary.IsCompactionDue(actor.Topic, keptFrom, DeletionMs, AwaitsSinks(root));

    /// <summary>Whether a pass would find no new segment that the sinks have read. It would leave compaction as due as before.</summary>
    private bool AwaitsSinks(RemoteRoot root) => actor.PartitionContext.FirstUnreadVersion(actor.Topic) is var unread && unread < root.End
        && (unread.Value <= Math.Max(root.Summary.CleanedTo, root.Summary.Start) || unread == _unreadOfLastPass);

    private Task<ManifestWritten>? TryBegin(int kind, RemoteRoot root)
    {
        var (topic, keptFrom, pendingBytes) = (actor.Topic, KeptFrom.Value, BytesAfter(root.End));
        var (localCleanEnd, loss) = (LocalCleanEnd, Loss);
        return kind switch
        {
            Upload => TryUpload(root),
            Expiry => EditAsync(root, ExpireAsync),
            Repair => EditAsync(root, editor => UndecodableObjects.GiveUpAsync(editor, loss!.Ranges)),
            Erasure => EraseAsync(root, Erasures.NextPass(root)!),
            _ => EditAsync(root, _compacted!.ApplyAsync),
        };

        Task ExpireAsync(ManifestEditor editor)
        {
            if (editor.Summary.MayStartTombstoneRetention(localCleanEnd))
            {
                editor.Summary = editor.Summary with { TombstonesMs = editor.NowMs };
            }

            return editor.ExpireAsync(topic, pendingBytes, keptFrom);
        }
    }

    /// <summary>A pass ends with a sweep, because an orphan may have the keys too.</summary>
    private async Task<ManifestWritten> EraseAsync(RemoteRoot root, ErasurePass pass)
    {
        var objects = new CompactionObjects(replica.Tier.Objects, _resources.Cleaning, _clock, cancel);
        var undecodable = replica.Tier.Undecodable;
        var written = await EditAsync(root, async editor => pass = await new RemoteErasure(editor, objects, undecodable).RunAsync(pass));
        return written with { Erasure = pass, NeedsSweep = written.NeedsSweep || pass.IsDone };
    }

    /// <summary>Only flushed records are uploaded, so that a power failure cannot give their offsets to others.</summary>
    private Task<ManifestWritten>? TryUpload(RemoteRoot root)
    {
        var (due, end) = (schedule.Due!.Value, Offset.Min(Log.LastStable, Log.Offsets.Flushed));
        if (end < due.End)
        {
            replica.Flushes.Flush();
            return null;
        }

        List<LogSlice> slices = [];
        for (var (from, bytes) = (root.End, 0L); from < end && bytes < SegmentUpload.StepBytes && slices.Count < SlicesMax;)
        {
            slices.Add(new LogSlice(Log, from, end));
            (from, bytes) = (slices[^1].End, bytes + slices[^1].Length);
        }

        var self = actor.ActorContext.Self;
        return UploadAsync();

        async Task<ManifestWritten> UploadAsync()
        {
            try
            {
                return await EditAsync(root, async editor =>
                {
                    await new SegmentUpload(editor, _resources, actor.PartitionContext.Storage.Bucket.Cache.DiskThreads).RunAsync(slices);
                    editor.Summary = editor.Summary.End < due.End.Value ? editor.Summary : editor.Summary with { CompleteMs = due.AtMs };
                });
            }
            catch (LogCorruptException damage)
            {
                self.Tell(new ReadFailedVerification(damage), ActorRefs.NoSender);
                throw;
            }
            finally
            {
                slices.ForEach(slice => slice.Dispose());
            }
        }
    }

    private Task<ManifestWritten> EditAsync(RemoteRoot root, Func<ManifestEditor, Task> edit)
    {
        var editor = EditorOf(root);
        return TierResources.RunAsync(_resources.Jobs, async () =>
        {
            await _storeAhead.RunAsync(root, cancel);
            await editor.LoadAsync();
            await edit(editor);
            return await editor.SaveAsync();
        }, cancel);
    }

    private ManifestEditor EditorOf(RemoteRoot root) =>
        new(replica.Tier.Objects, root, () => IdAfter(root.Manifest.Id), NowMs, cancel, DeletionMs)
        {
            PendingStarts = _pending.Sample(Log, root),
        };

    /// <summary>An upload and a compaction pass may call this at the same time.</summary>
    private ObjectId IdAfter(ObjectId manifest)
    {
        long last, next;
        do
        {
            last = Volatile.Read(ref _stamp);
            next = Math.Max(Math.Max(last, manifest.Stamp) + 1, NowMs);
        }
        while (Interlocked.CompareExchange(ref _stamp, next, last) != last);

        return new ObjectId(_epoch, next, (int)(_clock.GetTimestamp() & int.MaxValue));
    }
}

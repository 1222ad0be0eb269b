using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Storage.Disposal;

/// <summary>The one place that destroys records. Only a recorded decision deletes: what is merely unknown, newer or contradictory is set
/// aside, with an alarm that lasts until an operator ends it.</summary>
/// <remarks>Any thread. The methods block, and throw <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class RecordDisposal(ILogFiles files, string dataFolder, TimeProvider clock, DiskSpace space)
{
    public const string FolderName = "trash";

    public const string UntrackedTail = "They may have been acknowledged if another replica was restored from a copy";

    /// <summary>Of damaged bytes that were cut off a log.</summary>
    public const string CutSuffix = ".log.cut";

    private const string RollbackKey = "rollback";

    /// <summary>Null for storage without a node, where every removal counts as decided.</summary>
    private IDeletionDecisions? _decisions;
    private ILoggingAdapter _log = NoLogger.Instance;
    private int _erasurePasses;
    private volatile bool _hasAcceptedRollbackSinceStart;

    /// <summary>How long a <see cref="SetAsideKind.Tail"/> stays. Zero keeps none.</summary>
    public TimeSpan TailRetention { get; private set; }

    /// <summary>Has its copies of a removed directory's records wiped. Null for storage without a node.</summary>
    public SharedLog? SharedLog { get; init; }

    public SetAsideFolder SetAside { get; } = new(files, dataFolder, clock);

    public TrashFolder Trash { get; } = new(files, dataFolder);

    /// <summary>Whether something has gone back in time. The decisions in the metadata may then be out of date.</summary>
    public bool IsSuspended => SetAside.Entries.Exists(static entry => entry.Kind == SetAsideKind.Rollback);

    /// <summary>Changes when erased records have left a partition. Caches of records in memory are emptied then.</summary>
    public int ErasurePasses => Volatile.Read(ref _erasurePasses);

    private bool KeepsTails => TailRetention > TimeSpan.Zero && space.Shortage is null;

    public void OnErasurePassEnded() => Interlocked.Increment(ref _erasurePasses);

    /// <summary>Call it before the node's actors start.</summary>
    public void Connect(IDeletionDecisions decisions, TimeSpan tailRetention, ILoggingAdapter log) =>
        (_decisions, TailRetention, _log) = (decisions, tailRetention, log);

    /// <summary>Stops retention, compaction and all changes of the object store on this node, until an operator agrees.</summary>
    public void Suspend(string finding)
    {
        _log.Error("Deletions and uploads are suspended, because {0}. See docs/data-is-missing.md", finding);
        SetAside.Add(SetAsideKind.Rollback, "", finding);
    }

    /// <summary>Whether an operator has given up an object that is newer than this node's state, by ending a suspension. That does not
    /// cover what is written later, which another rollback would lose.</summary>
    public bool HasGivenUp(ObjectInfo newer) =>
        _hasAcceptedRollbackSinceStart || newer.Modified.ToUnixTimeMilliseconds() <= SetAside.AcceptedAtMs(RollbackKey);

    /// <summary>Raises the alarm that a partition has continued although acknowledged records may be gone.</summary>
    /// <param name="end">Exclusive; −1 if it is unknown.</param>
    public void RaisePossibleLoss(TopicPartition partition, long from, string finding, long end = -1) =>
        SetAside.Add(SetAsideKind.Unflushed, partition.Topic, finding, new(partition.Partition, from, end));

    /// <summary>Removes the directory of a closed log from the node's partitions.</summary>
    /// <param name="topicId">Its topic, in case the directory does not say.</param>
    /// <param name="isUnflushed">The log has acknowledged records that a power failure could take.</param>
    public void RemoveFolder(string folder, Removal reason, Guid? topicId = null, bool isUnflushed = false)
    {
        if (SharedLog is { MayHaveRecords: true } && files.FolderExists(folder)) SharedLog.RequestWipe();
        var id = reason == Removal.Unusable || !files.FolderExists(folder) ? null : topicId ?? FolderTopic.Read(files, folder);
        if (id is not null) new WrittenEnds(files, dataFolder).Delete(id.Value, PartitionOf(folder));
        var fate = id is null ? null : _decisions?.FateOf(id.Value);
        var trashPath = fate == TopicFate.Trashed && _decisions!.TrashIdOf(id!.Value) is { } entry
            && Trash.LogOf(entry, PartitionOf(folder)) is var target && !files.FolderExists(target) ? target : null;
        var isRebuilding = fate == TopicFate.Exists && _decisions!.IsRebuilding(id!.Value, PartitionOf(folder));
        var removed = new RemovedFolder(
            reason, fate, trashPath is not null, isRebuilding, IsSuspended, IsShortOfSpace: space.Shortage is not null, KeepsTails);
        var (verdict, why) = DisposalTable.ForFolder(removed);

        // The segments are opened only if their size matters, so that an unreadable one prevents no other removal.
        if (verdict == DisposalVerdict.KeepAsTail && SegmentFiles.SizeOf(files, folder) == 0)
        {
            (verdict, why) = DisposalTable.ForFolder(removed with { IsEmpty = true });
        }

        switch (verdict)
        {
            case DisposalVerdict.KeepWithAlarm:
                Move(folder, Begin(SetAsideKind.Records, folder, $"{Path.GetFileName(folder)} of topic ID {id}, because {why}"));
                break;
            case DisposalVerdict.KeepAsTail:
                Move(folder, Begin(SetAsideKind.Tail, folder, $"{Path.GetFileName(folder)}, because {why}"));
                break;
            case DisposalVerdict.MoveToTrash:
                Check.That(trashPath is not null);
                WithRoom(
                    () => Trash.Prepare(trashPath, isUnflushed), () => Move(folder, trashPath),
                    instead: () => LogFolders.Delete(files, folder));
                break;
            case DisposalVerdict.Delete:
                LogFolders.Delete(files, folder);
                break;
        }
    }

    /// <summary>Takes a directory out of the trash, with an alarm, because no decision in the metadata explains it.</summary>
    public void SetAsideFromTrash(string folder, TopicPartition partition, Guid topicId)
    {
        var name = PartitionFolder.NameOf(partition);
        var what = $"the trash's copy of {name} of topic ID {topicId}, because the metadata knows neither its entry nor a purge of it";
        Move(folder, Begin(SetAsideKind.Records, name, what));
    }

    /// <summary>Notes where a log would start if its retention had not been shortened, so that the trash brings nothing else
    /// back.</summary>
    public void BeforeStartMoves(Guid topicId, PartitionLog log, TopicSettings topic)
    {
        if (RemovedFolderOf(topicId, log.Folder) is { } removed && _decisions!.TrashedConfigsOf(topicId) is { } configs
            && files.ListFiles(removed).Count == 0)
        {
            var before = topic.With(configs.ToImmutableDictionary());
            var start = log.RetentionStart(before.AgeMax, before.BytesMax, log.Offsets.HighWatermark);
            var path = Path.Combine(removed, TrashFolder.NameOf(start.Value, TrashFolder.StartSuffix));
            WithRoom(() => Trash.Create(removed), () => files.Replace(path, []));
        }
    }

    /// <summary>Receives each segment that a log's start has passed, and keeps it if the topic's retention was shortened.</summary>
    /// <param name="uploadedIn">The offsets of a log's directory that the object store has. It keeps them while the entry exists.</param>
    public Action<string> SegmentRemoverOf(Guid topicId, Func<ILogFiles, string, (long Start, long End)?> uploadedIn) => segment =>
    {
        var folder = Path.GetDirectoryName(segment)!;
        if (RemovedFolderOf(topicId, folder) is { } removed && files.FileExists(segment) && !IsWithin(segment, uploadedIn(files, folder)))
        {
            WithRoom(() => Trash.Create(removed), () => Move(segment, Path.Combine(removed, Path.GetFileName(segment))));
        }
    };

    public bool IsHidden(Guid topicId) => _decisions?.IsHidden(topicId) == true;

    /// <summary>Whether the objects that a topic's manifests have dropped must stay, because the trash may need them.</summary>
    public bool KeepsObjectsOf(Guid topicId) => _decisions?.TrashIdOf(topicId) is not null;

    /// <summary>Removes a follower's records from an offset on.</summary>
    public void Truncate(PartitionLog log, Offset end, Removal reason)
    {
        KeepTail(log, end, reason);
        log.TruncateTo(end);
    }

    /// <summary>Lets what recovery has cut off a log expire like any other tail. Without a trash, it stays beside the log.</summary>
    public void KeepCutFiles(PartitionLog log)
    {
        if (log.Recovery.SetAside.Count == 0 || !KeepsTails) return;
        var what = $"the bytes of {Path.GetFileName(log.Folder)} that followed damage at offset {log.Recovery.End}";
        var target = Path.GetDirectoryName(Begin(SetAsideKind.Tail, log.Folder, what))!;
        foreach (var name in files.ListFiles(log.Folder).Where(name => name.EndsWith(CutSuffix, StringComparison.Ordinal)))
        {
            Move(Path.Combine(log.Folder, name), Path.Combine(target, name));
        }
    }

    /// <summary>Has a repair drop intact records that an operator gave up while this replica was away. They may be the last copy.</summary>
    public void GiveUp(PartitionLog log, DamagedRange range)
    {
        var what = $"offsets {range.From} to {range.End.Value - 1} of {Path.GetFileName(log.Folder)}, because {range.Reason}";
        var target = Begin(SetAsideKind.Records, log.Folder, what, range.From.Value, range.End.Value);
        Copy(log, Offset.Max(range.From, log.Offsets.Start), range.End, target);
        log.Damage.Add(range);
    }

    /// <summary>Empties the log of a follower that is behind its leader's log start.</summary>
    public void Reset(PartitionLog log, Offset start, LeaderEpoch epochBefore, byte[]? producers)
    {
        // Raft compares indexes, so the log can reach past that offset, and the leader may lack those records.
        KeepTail(log, IsSuspended ? Offset.Min(log.Offsets.HighWatermark, start) : start, Removal.RecoveredTail);
        log.StartOverWith(start, epochBefore, producers);
    }

    /// <exception cref="ObjectStoreException">Deletions are suspended, or the store has failed.</exception>
    public Task DeleteObjectsAsync(IObjectStore store, IReadOnlyList<string> names, Removal reason, CancellationToken ct)
    {
        Check.That(reason is Removal.TopicDeleted or Removal.LeftManifest);
        return IsSuspended
            ? throw new ObjectStoreException(ObjectStoreError.Fenced, "deletions are suspended: see `actorbroker doctor`")
            : store.DeleteAsync(names, ct);
    }

    /// <summary>Destroys what was set aside, and ends its alarm.</summary>
    public void Purge(SetAside entry)
    {
        if (entry.Kind == SetAsideKind.Rollback)
        {
            // A suspension stops retention, so the disk may be full by now. The alarm may then return after a restart.
            WithRoom(prepare: () => { }, () => SetAside.Accept(RollbackKey));
            _hasAcceptedRollbackSinceStart = true;
        }

        files.DeleteFolder(SetAside.PathOf(entry));
        SetAside.Forget(entry);
    }

    /// <summary>Ends an entry's alarm. Records that were set aside stay until they are purged.</summary>
    public void Accept(SetAside entry)
    {
        Check.That(entry.Kind != SetAsideKind.Rollback);    // its end resumes deletions
        if (entry.Kind is SetAsideKind.Unflushed or SetAsideKind.Unchecked) Purge(entry);
        else SetAside.Accept(entry.Id);
    }

    private static int PartitionOf(string folder) => PartitionFolder.NumberOf(Path.GetFileName(folder));

    private bool IsWithin(string segment, (long Start, long End)? offsets) =>
        offsets is var (start, end) && Trash.RangeOf(segment) is { } range && start <= range.Start && range.End <= end;

    /// <summary>Null unless the partition's segments go to the trash. After an eviction they no longer do.</summary>
    private string? RemovedFolderOf(Guid topicId, string folder) =>
        _decisions?.TrashIdOf(topicId) is { } entry && !files.FolderExists(Trash.EvictedOf(entry, PartitionOf(folder)))
            ? Trash.RemovedOf(entry, PartitionOf(folder))
            : null;

    /// <summary>Deleting is the remedy for a full disk, so it must not need space itself.</summary>
    private void WithRoom(Action prepare, Action keep, Action? instead = null)
    {
        try
        {
            prepare();
            keep();
        }
        catch (LogIOException cause) when (DiskErrors.IsDiskFull(cause))
        {
            _log.Warning("The disk is full, so a deletion bypasses the trash: {0}", cause.Message);
            instead?.Invoke();
        }
    }

    private void Move(string from, string to)
    {
        files.Rename(from, to);
        files.FlushFolder(Path.GetDirectoryName(to)!);
        files.FlushFolder(Path.GetDirectoryName(from)!);
    }

    /// <summary>Without the commit offset, records that a restored replica has outvoted look like ones that were never acknowledged.
    /// </summary>
    private void WarnOfUntrackedTail(PartitionLog log, Offset from)
    {
        var name = Path.GetFileName(log.Folder);
        var finding = $"a replica of {name} has dropped its records from offset {from} on, because the leader lacks them. {UntrackedTail}";
        _log.Warning("{0}", finding);
        RaisePossibleLoss(new(PartitionFolder.TopicOf(name), PartitionOf(log.Folder)), from.Value, finding, log.Offsets.End.Value);
    }

    private void KeepTail(PartitionLog log, Offset from, Removal reason)
    {
        if (from >= log.Offsets.End) return;
        var verdict = DisposalTable.ForTail(reason, IsSuspended, KeepsTails);
        var isAlarm = verdict == DisposalVerdict.KeepWithAlarm;
        if (reason == Removal.UntrackedTail && !isAlarm) WarnOfUntrackedTail(log, from);
        if (verdict != DisposalVerdict.Delete)
        {
            var what = $"offsets {from} to {log.Offsets.End.Value - 1} of {Path.GetFileName(log.Folder)}, because the leader lacks them";
            var target = Begin(isAlarm ? SetAsideKind.Records : SetAsideKind.Tail, log.Folder, what, from.Value, log.Offsets.End.Value);
            Copy(log, Offset.Max(from, log.Offsets.Start), log.Offsets.End, target);
        }
    }

    /// <returns>The path for the partition's files.</returns>
    private string Begin(SetAsideKind kind, string folder, string what, long from = 0, long end = -1)
    {
        var name = Path.GetFileName(folder);
        var entry = SetAside.Add(kind, PartitionFolder.TopicOf(name), what, new(PartitionOf(folder), from, end));
        var path = Path.Combine(SetAside.PathOf(entry), name);
        _log.Log(kind == SetAsideKind.Tail ? LogLevel.InfoLevel : LogLevel.ErrorLevel, null, "Set aside in {0}: {1}", path, what);
        return path;
    }

    private void Copy(PartitionLog log, Offset from, Offset end, string target)
    {
        // The copy gets its directory only when it is complete, so a failed attempt is overwritten by the next one.
        var temporary = Path.Combine(Path.GetDirectoryName(target)!, "copy" + DiskFiles.TemporarySuffix);
        var first = LogExcerpt.Write(files, log, from, end, temporary);
        files.CreateFolder(target);
        Move(temporary, Path.Combine(target, TrashFolder.NameOf(first.Value, TrashFolder.SegmentSuffix)));
    }
}

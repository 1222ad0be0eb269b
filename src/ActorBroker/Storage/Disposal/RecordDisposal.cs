using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Objects;
using Akka.Event;

namespace ActorBroker.Storage.Disposal;

/// <summary>The one place that destroys records. Only a recorded decision deletes: what is merely unknown, newer or contradictory is set
/// aside, with an alarm that lasts until an operator ends it.</summary>
/// <remarks>Any thread. The methods block, and throw <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class RecordDisposal(ILogFiles files, string dataFolder, TimeProvider clock, DiskSpace space)
{
    public const string FolderName = "trash";

    private Func<Guid, TopicFate> _fateOf = _ => TopicFate.Deleted;
    private ILoggingAdapter _log = NoLogger.Instance;
    private TimeSpan _tailRetention;

    public SetAsideFolder SetAside { get; } = new(files, dataFolder, clock);

    /// <summary>Whether something has gone back in time. The decisions in the metadata may then be out of date.</summary>
    public bool IsSuspended => SetAside.Entries.Exists(static entry => entry.Kind == SetAsideKind.Rollback);

    /// <summary>Whether an operator has ended a suspension since the node's start, and so has given up what was newer.</summary>
    public bool HasAcceptedRollback { get; private set; }

    /// <summary>Call it before the node's actors start.</summary>
    public void Connect(Func<Guid, TopicFate> fateOf, TimeSpan tailRetention, ILoggingAdapter log) =>
        (_fateOf, _tailRetention, _log) = (fateOf, tailRetention, log);

    /// <summary>Stops retention, compaction and all changes of the object store on this node, until an operator agrees.</summary>
    public void Suspend(string finding)
    {
        _log.Error("Deletions and uploads are suspended, because {0}. See docs/data-is-missing.md", finding);
        SetAside.Add(SetAsideKind.Rollback, "", finding);
    }

    /// <summary>Removes the directory of a closed log from the node's partitions.</summary>
    /// <param name="topicId">Its topic, in case the directory does not say.</param>
    public void RemoveFolder(string folder, Removal reason, Guid? topicId = null)
    {
        var id = reason == Removal.Unusable || !files.FolderExists(folder) ? null : topicId ?? FolderTopic.Read(files, folder);
        var doubt = (reason, id is null ? (TopicFate?)null : _fateOf(id.Value)) switch
        {
            (_, TopicFate.Deleted) => null,
            (Removal.Unknown, _) or (_, TopicFate.Unknown) => "the metadata knows neither of this partition nor of its deletion",
            (_, TopicFate.Exists) when IsSuspended => "metadata that has gone back in time has taken the replica from this node",
            _ => null,
        };
        if (doubt is null)
        {
            LogFolders.Delete(files, folder);
            return;
        }

        var target = Begin(SetAsideKind.Records, folder, $"the directory {Path.GetFileName(folder)} of topic ID {id}, because {doubt}");
        files.Rename(folder, target);
        files.FlushFolder(Path.GetDirectoryName(target)!);
        files.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    /// <summary>Removes a follower's records from an offset on.</summary>
    public void Truncate(PartitionLog log, Offset end, Removal reason)
    {
        KeepTail(log, end, reason);
        log.TruncateTo(end);
    }

    /// <summary>Empties the log of a follower that is behind its leader's log start.</summary>
    public void Reset(PartitionLog log, Offset start, LeaderEpoch epochBefore, byte[]? producers)
    {
        KeepTail(log, log.Offsets.HighWatermark, IsSuspended ? Removal.RecoveredTail : Removal.UncommittedTail);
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
        HasAcceptedRollback |= entry.Kind == SetAsideKind.Rollback;
        files.DeleteFolder(SetAside.PathOf(entry));
        SetAside.Forget(entry);
    }

    private void KeepTail(PartitionLog log, Offset from, Removal reason)
    {
        var isAlarm = reason == Removal.CommittedTail || (reason == Removal.RecoveredTail && IsSuspended);
        var isPrecaution = reason == Removal.RecoveredTail && _tailRetention > TimeSpan.Zero && space.Shortage is null;
        if (from < log.Offsets.End && (isAlarm || isPrecaution))
        {
            var what = $"offsets {from} to {log.Offsets.End.Value - 1} of {Path.GetFileName(log.Folder)}, because the leader lacks them";
            CopyTail(log, Offset.Max(from, log.Offsets.Start), Begin(isAlarm ? SetAsideKind.Records : SetAsideKind.Tail, log.Folder, what));
        }
    }

    /// <returns>The path for the partition's files.</returns>
    private string Begin(SetAsideKind kind, string folder, string what)
    {
        var name = Path.GetFileName(folder);
        var path = Path.Combine(SetAside.PathOf(SetAside.Add(kind, PartitionFolder.TopicOf(name), what)), name);
        _log.Log(kind == SetAsideKind.Tail ? LogLevel.InfoLevel : LogLevel.ErrorLevel, null, "Set aside in {0}: {1}", path, what);
        return path;
    }

    private void CopyTail(PartitionLog log, Offset from, string target)
    {
        // The copy gets its directory only when it is complete, so a failed attempt is overwritten by the next one.
        var (name, temporary) = ($"{from.Value:D20}.log", Path.Combine(Path.GetDirectoryName(target)!, "copy" + DiskFiles.TemporarySuffix));
        using (var copy = files.Open(temporary))
        {
            copy.SetLength(0);
            for (var position = 0L; from < log.Offsets.End;)
            {
                try
                {
                    var read = log.Read(from, log.Offsets.End, ByteSizes.MiB, firstBatchWhole: true);
                    using var batches = read.Batches;
                    if (batches is null) break;
                    copy.Write(batches.Bytes.Span, position);
                    (from, position) = (read.Next, position + batches.Length);
                }
                catch (LogCorruptException damage) when (damage.Range is { } range)
                {
                    from = Offset.Max(range.End, from + 1);    // only intact batches can be restored
                }
            }

            copy.Flush();
        }

        files.CreateFolder(target);
        files.Rename(temporary, Path.Combine(target, name));
        files.FlushFolder(target);
        files.FlushFolder(Path.GetDirectoryName(target)!);
    }
}

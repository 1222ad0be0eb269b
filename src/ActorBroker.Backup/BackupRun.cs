using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Backup;

/// <summary>One incremental backup. A compacted partition with new records is recopied in full, because the new records do not show which
/// older keys were deleted. The previous copy is deleted once the new one is complete and verified.</summary>
/// <param name="admin">Retries while brokers are briefly unavailable.</param>
/// <param name="folder">Locked for writing.</param>
/// <param name="timeout">How long to retry when a broker returns no records where there should be some.</param>
/// <param name="fileBytesMax">A new file of batches begins at this size.</param>
internal sealed class BackupRun(
    BrokerAdmin admin, BackupFolder folder, BackupIo io, TimeSpan timeout, long fileBytesMax = BackupRun.FileBytes)
{
    /// <summary>Small, because a file is the unit of pruning and of recopying after damage.</summary>
    public const long FileBytes = 256 * ByteSizes.MiB;

    private const string InternalBatches = "any delayed records, key versions and erasures (DescribeConfigs on the cluster)";
    private const int ReadBytes = 4 * ByteSizes.MiB;
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for a partition that seems to have lost records: a new leader may not know its high watermark at
    /// once.</summary>
    private static readonly TimeSpan NewLeaderTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Each round copies only what is new, so it takes a retention of moments to overtake the copy of a table again.</summary>
    private const int RoundsMax = 5;

    private readonly Lock _gate = new();

    /// <summary>The folders of partition copies that a newer full copy has replaced. The stored catalog refers to them until it is saved
    /// again.</summary>
    private readonly List<BackupPath> _replaced = [];
    private readonly SortedSet<string> _unreadable = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _denied = new(StringComparer.Ordinal);

    /// <summary>The ranges that the cluster has deleted before they were copied.</summary>
    private readonly List<(PartitionCopy Part, long From, long To)> _gaps = [];
    private long _savedAt = io.Clock.GetTimestamp();

    private bool IsSaveDue => io.Clock.GetElapsedTime(Volatile.Read(ref _savedAt)) >= SaveInterval;

    /// <summary>Null leaves the tables out.</summary>
    public IManifestReader? Manifests { get; init; }

    /// <summary>Null without <see cref="Manifests"/>. With any failure, the backup is unfinished, and nothing is pruned.</summary>
    public TableCopies? Tables =>
        Manifests is null ? null : field ??= new(admin, folder, Manifests, ChangeCatalog, Report);

    /// <summary>What was left out for lack of a permission, other than topics. Each names the permission.</summary>
    public IReadOnlyCollection<string> Denied => _denied;

    /// <summary>The topics with records that retention has deleted since the last backup, and that are in no table.</summary>
    public IReadOnlyList<string> Expired { get; private set; } = [];

    /// <summary>What was copied.</summary>
    public CopyProgress Progress { get; private set; } = new(io, 0);

    /// <summary>Topics skipped because a partition has no leader. With any, the backup is unfinished, and nothing is pruned.</summary>
    public IReadOnlyList<string> Offline { get; private set; } = [];

    /// <summary>Topics in the folder that were skipped because the user may not describe them. With any, the backup is
    /// unfinished.</summary>
    public IReadOnlyList<string> Hidden { get; private set; } = [];

    /// <summary>Topics that the user may describe but not read. With any, the backup is not finished, and nothing is pruned.</summary>
    public IReadOnlyCollection<string> Unreadable => _unreadable;

    /// <summary>Whether the backup includes the pending delayed records, which were produced for later delivery and are not due yet. False
    /// if the cluster does not serve them, or the user may not read them.</summary>
    public bool HasDelayed { get; private set; }

    /// <summary>Copies everything that was committed when the backup began, except <see cref="Offline"/> and <see cref="Hidden"/>
    /// topics.</summary>
    /// <param name="mustPrune">Deletes from the selected topics' backup what the cluster no longer has.</param>
    /// <returns>The catalog entries of the copied topics.</returns>
    public async Task<IReadOnlyList<BackedUpTopic>> RunAsync(
        NameFilter topics, NameFilter groups, bool mustPrune, CancellationToken cancellationToken)
    {
        string[] former = mustPrune && folder.Catalog is { } earlier ? [.. earlier.Topics.Select(topic => topic.Name)] : [];
        var source = await SourceCluster.ReadAsync(admin, topics, former, groups, io.Clock, cancellationToken);
        var catalog = folder.Catalog ??= new BackupCatalog { Cluster = source.Id };
        if (catalog.Cluster != source.Id)
        {
            throw new BackupException(
                $"folder '{folder.Path}' has a backup of cluster {catalog.Cluster}, and this is {source.Id}: name another folder");
        }

        DropDeleted(catalog);
        await LeaveOutUnreadableAsync(catalog, topics, cancellationToken);
        folder.DropStrayCopies();
        await TakeInventoryAsync(catalog, cancellationToken);
        var hidden = await HiddenNames.FindAsync(admin, catalog, source, groups, cancellationToken);
        _denied.UnionWith(hidden.Groups.Select(name => $"the offsets of group {name} (Describe on it)"));
        Hidden = [.. hidden.Topics.Where(topics.Matches).Order(StringComparer.Ordinal)];
        var update = new CatalogUpdate(
            catalog, io.Clock.GetUtcNow(), io.Error.WriteLine)
        {
            Hidden = hidden,
            IsPruned = entry => IsPruning() && Pruning.IsPruned(entry, topics, source.Topics),
        };
        for (var backoff = new Backoff(io.Clock, NewLeaderTimeout);
            update.HasTruncatedPartition(source) && await backoff.WaitAsync(cancellationToken);)
        {
            source = await SourceCluster.ReadAsync(admin, topics, former, groups, io.Clock, cancellationToken);
        }

        (catalog.Begun, catalog.Ended) = (io.Clock.GetUtcNow(), null);
        var chosen = Begin(update, source);
        var needsNewEnds = await CopyTablesAsync(chosen, source, cancellationToken);
        List<DelayedBatches> delayed;
        for (var round = 1; ; round++)
        {
            if (needsNewEnds)
            {
                source = await SourceCluster.ReadAsync(admin, topics, former, groups, io.Clock, cancellationToken);
                chosen = Begin(update, source);
            }

            (delayed, needsNewEnds) = await CopyLogsAsync(chosen, cancellationToken);
            if (!needsNewEnds) break;
            if (round == RoundsMax)
            {
                throw new BackupException("retention deletes records faster than they and their table are copied: raise retention.ms "
                    + "and retention.bytes, and repeat the command");
            }
        }

        delayed.FindAll(each => !_unreadable.Contains(each.Topic.Name)).ForEach(each => each.Commit());
        BackedUpTopic[] copied = [.. chosen.Select(topic => topic.Entry).Where(topic => !_unreadable.Contains(topic.Name))];
        update.Groups(source.Groups, copied, groups, source.ShareGroups);
        Tables?.Commit(copied);
        (Offline, Expired) = (source.Offline, mustPrune ? [] : [.. _gaps.Where(IsExpired).Select(gap => gap.Part.Topic.Name).Distinct()]);
        End(catalog, copied, source, hidden);
        delayed.ForEach(each => each.DeleteReplaced());
        Tables?.DeleteUnused();
        if (IsPruning()) Pruning.Prune(folder, topics, [.. chosen.Select(topic => (topic.Entry, topic.Source))], io.Error.WriteLine);
        return copied;

        bool IsPruning() => mustPrune && source.Offline.Count == 0 && _unreadable.Count == 0 && Tables is not { Failures.Count: > 0 };
    }

    /// <summary>Enters the topics in the catalog, as unfinished.</summary>
    private IReadOnlyList<(SourceTopic Source, BackedUpTopic Entry)> Begin(CatalogUpdate update, SourceCluster source)
    {
        var chosen = update.Topics(source);
        folder.Catalog!.Unfinished.UnionWith(source.Topics.Select(topic => topic.Name).Concat(source.Offline).Concat(Hidden));
        folder.Save();
        return chosen;
    }

    /// <summary>Marks the copied topics as finished, except those whose table has failed.</summary>
    private void End(BackupCatalog catalog, BackedUpTopic[] copied, SourceCluster source, HiddenNames hidden)
    {
        foreach (var topic in copied.Where(topic => Tables?.Failures.ContainsKey(topic) != true))
        {
            topic.AsOf = catalog.Begun;
            catalog.Unfinished.Remove(topic.Name);
        }

        catalog.Unfinished.RemoveWhere(name => !source.Names.Contains(name) && !hidden.Topics.Contains(name));
        catalog.Ended = catalog.Unfinished.Count == 0 ? io.Clock.GetUtcNow() : null;
        folder.Save();
    }

    /// <returns>Whether any topic can have a table.</returns>
    private async Task<bool> CopyTablesAsync(
        IReadOnlyList<(SourceTopic Source, BackedUpTopic Entry)> topics, SourceCluster source, CancellationToken cancellationToken)
    {
        try
        {
            return Tables is not null && await Tables.CopyAsync(topics, source.Names, cancellationToken);
        }
        finally
        {
            if (topics.Any(topic => topic.Entry.NextTableFiles is not null)) folder.Save();    // an interrupted run keeps its files
        }
    }

    /// <returns>The copies of the delayed records, and whether a table had to be copied again, so that it may be ahead of its
    /// log.</returns>
    private async Task<(List<DelayedBatches> Delayed, bool NeedsNewEnds)> CopyLogsAsync(
        IReadOnlyList<(SourceTopic Source, BackedUpTopic Entry)> topics, CancellationToken cancellationToken)
    {
        // The connectors' small topics come first, before compaction replaces their records by ones beyond the end offsets.
        PartitionCopy[] parts = [.. topics.OrderBy(topic => !ConnectorTopicNames.IsConnectorTopic(topic.Entry.Name))
            .SelectMany(topic => topic.Source.Partitions.Select((_, number) => new PartitionCopy(topic.Entry, number, topic.Source)))];
        var delayed = await CopyDelayedAsync(parts, cancellationToken);
        await CopyAsync(parts, cancellationToken);
        var deleted = parts.Select(part => (part.Topic, part.Number, part.Start))
            .Concat(_gaps.Select(gap => (gap.Part.Topic, gap.Part.Number, gap.To)));
        return (delayed, Tables is not null && await Tables.CatchUpAsync(deleted, cancellationToken));
    }

    /// <summary>Without a limit, the records were deleted on request. A first or full copy has all that the cluster has.</summary>
    private bool IsExpired((PartitionCopy Part, long From, long To) gap) =>
        gap.Part is { Topic.AsOf: not null, IsFullCopy: false, Source: { RetentionMs: >= 0 } or { RetentionBytes: >= 0 } } part
        && Tables?.Reaches(part.Topic, part.Number, gap.To) != true;

    /// <summary>If the user excludes a topic that they may not read, it no longer marks the backup as unfinished. An earlier complete copy
    /// is kept. An interrupted first copy stays unfinished.</summary>
    private async Task LeaveOutUnreadableAsync(BackupCatalog catalog, NameFilter topics, CancellationToken cancellationToken)
    {
        var leftOut = catalog.Topics.Where(
            topic => topic.Gone is null && catalog.Unfinished.Contains(topic.Name) && !topics.Matches(topic.Name));
        foreach (var topic in leftOut.ToArray())
        {
            var isNew = topic.AsOf is null;
            if ((isNew && topic.Partitions.Exists(partition => partition.Files.Count > 0))
                || !await IsUnreadableAsync(topic, cancellationToken))
            {
                continue;
            }

            Report($"topic {topic.Name}, which this user may not read, is left out{(isNew ? "" : ": the folder keeps its earlier copy")}");
            catalog.Unfinished.Remove(topic.Name);
            if (isNew)
            {
                catalog.Topics.Remove(topic);
            }
        }
    }

    private async Task<bool> IsUnreadableAsync(BackedUpTopic topic, CancellationToken cancellationToken) =>
        await admin.FindTopicAsync(topic.Name, ct: cancellationToken).OrNullAsync() is { } found
        && found.PartitionsWithLeader().ToArray() is [var partition, ..]
        && await new PartitionBatches(admin, new(topic.Name, partition)).ReadAsync(Offset.Zero, 1, ct: cancellationToken)
            .IsNotAllowedAsync();

    /// <summary>Drops the topics whose folder the operator has deleted. Those that still exist in the cluster are copied again.</summary>
    private void DropDeleted(BackupCatalog catalog)
    {
        var withFiles = catalog.Topics.Where(topic => topic.Partitions.Exists(partition => partition.Files.Count > 0));
        foreach (var topic in withFiles.Where(topic => !folder.FolderOf(topic).IsFolder).ToArray())
        {
            Report(
                $"'{folder.FolderOf(topic)}' was deleted: "
                    + $"{(topic.Gone is null ? $"topic {topic.Name} is copied again" : "the topic is dropped from the backup")}");
            catalog.Topics.Remove(topic);
        }
    }

    private async Task TakeInventoryAsync(BackupCatalog catalog, CancellationToken cancellationToken)
    {
        var parts = catalog.Topics.Where(topic => topic.Gone is null)
            .SelectMany(topic => topic.Partitions.Select((partition, number) => (topic, number, partition)));
        await BoundedParallel.ForEachAsync(parts, async (part, end) =>
        {
            var path = folder.FolderOf(part.topic, part.number);
            var torn = await PartitionInventory.TakeAsync(path, part.partition, isThorough: false, Report, end);
            PartitionInventory.Truncate(path, part.partition);
            if (torn > 0)
            {
                Report($"{part.topic.Name}-{part.number}: cut off {MessageFormat.Size(torn)} that an interrupted backup had half written");
            }

        }, cancellationToken);
    }

    /// <summary>Copies the pending delayed records. It runs before the ordinary records are copied, because the broker soon stops serving
    /// delayed records that have become due.</summary>
    private async Task<List<DelayedBatches>> CopyDelayedAsync(PartitionCopy[] parts, CancellationToken cancellationToken)
    {
        var copies = parts.Where(part => part.Source.ServesDelayed)
            .Select(part => (Batches: new DelayedBatches(folder, part.Topic, part.Number) { VersionsFrom = VersionsFrom(part) }, part.End))
            .ToList();
        await BoundedParallel.ForEachAsync(copies, (copy, end) => copy.Batches.CopyAsync(admin, copy.End, end), cancellationToken);
        var isDenied = copies.Exists(copy => copy.Batches.IsDenied);
        if (isDenied) _denied.Add(InternalBatches);
        HasDelayed = copies.Count == parts.Length && !isDenied;
        return copies.ConvertAll(copy => copy.Batches);

        static long? VersionsFrom(PartitionCopy part) =>
            bool.TryParse(part.Source.Settings.GetValueOrDefault(KeyNames.Index), out var isIndexed) && isIndexed ? part.Start : null;
    }

    private async Task CopyAsync(PartitionCopy[] parts, CancellationToken cancellationToken)
    {
        foreach (var part in parts.Where(part => part.Start > part.Stored.End))
        {
            ReportDeleted(part, part.Stored.End, part.Start);
            part.Stored.End = part.Start;
            Checkpoint(part);
        }

        var records = parts.Sum(part => part.End - part.Stored.End);
        Report(
            $"backing up {MessageFormat.Count(parts.Select(part => part.Topic).Distinct().Count(), "topic")} with "
                + $"{MessageFormat.Count(parts.Length, "partition")} into '{folder.Path}': {MessageFormat.Count(records, "record")} to "
                + "copy");
        Progress = new CopyProgress(io, records);
        try
        {
            await BoundedParallel.ForEachAsync(
                parts.Where(part => part.IsFullCopy || part.End > Math.Min(part.Stored.End, part.Stored.ErasuresEnd ?? part.End)),
                (part, end) => part.IsFullCopy ? RecopyAsync(part, end) : CopyAsync(part, end), cancellationToken);
        }
        finally
        {
            Progress.Dispose();
            lock (_gate) Save();
        }
    }

    private async Task RecopyAsync(PartitionCopy part, CancellationToken cancellationToken)
    {
        var path = folder.FolderOf(part.Topic, part.Number, part.Stored.Copies);
        var startedAt = io.Clock.GetTimestamp();
        try
        {
            if (!await CopyAsync(part, cancellationToken)) return;
            await PartitionInventory.TakeAsync(path, part.Stored, isThorough: true, Report, cancellationToken);
            if (io.Clock.GetElapsedTime(startedAt).TotalMilliseconds > part.Source.TombstonesKeptMs)
            {
                Report(
                    $"warning: {part.Name} took longer to copy than tombstones are retained: deleted keys may remain in the backup; set "
                        + "delete.retention.ms higher, and repeat the command after the next record");
            }

            lock (_gate)
            {
                _replaced.Add(folder.FolderOf(part.Topic, part.Number));
                Checkpoint(part);
            }
        }
        catch (DamagedBackupException damage)
        {
            throw new BackupException(
                $"the new copy of {part.Name} failed verification, so the previous copy is kept: check the disk of '{folder.Path}', and "
                    + $"repeat the command ({damage.Message})", damage);
        }
        finally
        {
            if (part.Topic.Partitions[part.Number].Copies != part.Stored.Copies) PartitionInventory.Delete(path);
        }
    }

    /// <returns>False if the topic was deleted or may not be read.</returns>
    private async Task<bool> CopyAsync(PartitionCopy part, CancellationToken cancellationToken)
    {
        using var writer = new PartitionWriter(folder.FolderOf(part.Topic, part.Number, part.Stored.Copies), part.Stored, fileBytesMax);
        try
        {
            var batches = new PartitionBatches(admin, part.Name);
            var erasures = new StoredErasures(admin, new(admin, part.Name), part.Stored);
            part.Stored.ErasuresEnd ??= part.Stored.End;
            await CopyErasuresAsync(erasures, part, part.Source.ServesDelayed, cancellationToken);
            var reading = ReadAsync(batches, part, part.Stored.End, cancellationToken);
            while (part.Stored.End < part.End)
            {
                var slice = await reading;
                // The next read overlaps with the write of this slice.
                if (slice.Next.Value < part.End) reading = ReadAsync(batches, part, slice.Next.Value, cancellationToken);
                var (records, bytes) = await writer.WriteAsync(slice.Pieces, part.End, cancellationToken);
                part.Stored.End = Math.Min(part.End, slice.Next.Value);
                await CopyErasuresAsync(erasures, part, part.Source.ServesDelayed && slice.HasInternalBatches, cancellationToken);
                Progress.Add(records, bytes);
                if (part.IsFullCopy || !IsSaveDue) continue;
                await writer.CompleteAsync();
                Checkpoint(part);
            }

            return true;
        }
        catch (BrokerException refused) when (refused.Error == SessionError.NotAllowed)
        {
            lock (_gate) _unreadable.Add(part.Topic.Name);
            return false;
        }
        catch (UnknownTopicOrPartitionException)
        {
            if ((await admin.ListTopicsAsync(ct: cancellationToken))
                .Any(topic => topic.Name == part.Topic.Name && topic.Id == part.Topic.Id))
            {
                throw;
            }

            Report($"{part.Name} was deleted while it was copied: the folder has what came before");
            return false;
        }
        finally
        {
            await writer.CompleteAsync();
            if (!part.IsFullCopy) Checkpoint(part);
        }
    }

    /// <summary>Brings the erasures up to the end of the copied records. After a denial, a later run does that.</summary>
    private async Task CopyErasuresAsync(StoredErasures erasures, PartitionCopy part, bool mayHaveAny, CancellationToken cancellationToken)
    {
        if (mayHaveAny) await erasures.CopyAsync(part.Stored.End, cancellationToken);
        else if (!erasures.IsDenied) part.Stored.ErasuresEnd = part.Stored.End;
        if (erasures.IsDenied) ChangeCatalog(() => _denied.Add(InternalBatches));
    }

    /// <summary>Reads batches from an offset, skipping deleted records. The slice is empty if all records up to the end were
    /// deleted.</summary>
    private async Task<BatchSlice> ReadAsync(PartitionBatches batches, PartitionCopy part, long from, CancellationToken cancellationToken)
    {
        for (var backoff = new Backoff(io.Clock, timeout); from < part.End;)
        {
            try
            {
                var slice = await batches.ReadAsync(new Offset(from), ReadBytes, ct: cancellationToken);
                if (slice.Next.Value > from) return slice;
            }
            catch (OffsetOutOfRangeException)
            {
                var start = (await admin.OffsetsAsync([part.Name], OffsetSpec.Earliest, ct: cancellationToken))[part.Name].Offset.Value;
                if (start > from)
                {
                    ReportDeleted(part, from, start);
                    from = start;
                    continue;
                }
            }

            if (!await backoff.WaitAsync(cancellationToken))
            {
                throw new BackupException(
                    $"{part.Name} had records up to offset {part.End} when the backup began, and has none at {from} now: look at the "
                        + "broker's log, and repeat the command, which resumes there");
            }
        }

        return new BatchSlice([], new Offset(from));
    }

    private void ReportDeleted(PartitionCopy part, long from, long to)
    {
        lock (_gate) _gaps.Add((part, from, to));
        Report($"{part.Name}: offsets {from} to {to - 1} are not in the backup: the cluster deleted them before they were copied");
    }

    /// <summary>Records the durable progress in the catalog. After a kill, newer data is rescanned.</summary>
    private void Checkpoint(PartitionCopy part) => ChangeCatalog(() => part.Topic.Partitions[part.Number] = part.Stored.Copy());

    /// <summary>Makes a change on any thread, and saves the catalog periodically.</summary>
    private void ChangeCatalog(Action change)
    {
        lock (_gate)
        {
            change();
            if (IsSaveDue) Save();
        }
    }

    /// <summary>Writes the catalog, and then deletes the replaced copies.</summary>
    private void Save()
    {
        folder.Save();
        _savedAt = io.Clock.GetTimestamp();
        _replaced.ForEach(PartitionInventory.Delete);
        _replaced.Clear();
    }

    private void Report(string line) => Progress.Report(line);

    /// <summary>A partition to copy, with its offset range when the backup began.</summary>
    private sealed class PartitionCopy
    {
        public PartitionCopy(BackedUpTopic topic, int number, SourceTopic source)
        {
            (Topic, Number, Source, Name, (Start, End)) =
                (topic, number, source, new TopicPartition(topic.Name, number), source.Partitions[number]);
            var had = topic.Partitions[number];
            IsFullCopy = had.IsCompacted ? had.End != End : source.IsCompacted;
            Stored = IsFullCopy
                ? new BackedUpPartition { End = Start, Copies = had.Copies + 1, IsCompacted = source.IsCompacted }
                : had.Copy();
        }

        public BackedUpTopic Topic { get; }

        public int Number { get; }

        public SourceTopic Source { get; }

        public TopicPartition Name { get; }

        public long Start { get; }

        public long End { get; }

        /// <summary>The partition is recopied in full into a new folder, which enters the catalog only when it is complete.</summary>
        public bool IsFullCopy { get; }

        /// <summary>What the folder holds of the partition. It may be ahead of the catalog.</summary>
        public BackedUpPartition Stored { get; }
    }
}

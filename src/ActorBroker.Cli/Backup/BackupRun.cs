using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Backup;

/// <summary>One backup: takes into a folder what the cluster has and the folder has not. Partitions that are compacted, and have something new, are copied anew:
/// what is new does not tell which older keys are gone. The copy from before is deleted when the new one is complete, and was read again.</summary>
/// <param name="admin">Waits for brokers that are away for a moment.</param>
/// <param name="folder">Claimed.</param>
/// <param name="patience">How long a broker may have nothing where there should be records.</param>
/// <param name="fileBytesMax">A new file of batches begins at this size.</param>
internal sealed class BackupRun(BrokerAdmin admin, BackupFolder folder, CliIo io, TimeSpan patience, long fileBytesMax = BackupRun.FileBytes)
{
    /// <summary>Small enough to be copied again when it is damaged, and deleted when the cluster has deleted its records.</summary>
    public const long FileBytes = 256 * ByteSizes.MiB;

    private const int ReadBytes = 4 * ByteSizes.MiB;
    private static readonly TimeSpan SavePause = TimeSpan.FromSeconds(10);

    /// <summary>A new leader may not know at once how far its partition is committed.</summary>
    private static readonly TimeSpan NewLeaderWithin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();

    /// <summary>Folders of copies that the catalog names until it is saved.</summary>
    private readonly List<BackupPath> _replaced = [];
    private readonly SortedSet<string> _unreadable = new(StringComparer.Ordinal);
    private long _savedAt = io.Clock.GetTimestamp();

    private bool IsSaveDue => io.Clock.GetElapsedTime(Volatile.Read(ref _savedAt)) >= SavePause;

    /// <summary>What was copied.</summary>
    public CopyProgress Progress { get; private set; } = new(io, 0);

    /// <summary>Topics that were left out for want of a leader. With any, the backup counts as not finished, and nothing is pruned.</summary>
    public IReadOnlyList<string> Offline { get; private set; } = [];

    /// <summary>Topics of the folder that were left out since the user may not describe them. With any, the backup counts as not finished.</summary>
    public IReadOnlyList<string> Hidden { get; private set; } = [];

    /// <summary>Topics that the user may describe but not read. With any, the backup is not finished, and nothing is pruned.</summary>
    public IReadOnlyCollection<string> Unreadable => _unreadable;

    /// <summary>False if the cluster does not serve its pending delayed records.</summary>
    public bool HasDelayed { get; private set; }

    /// <summary>Comes back when the folder has all that was committed when the backup began, but for what is <see cref="Offline"/> or <see cref="Hidden"/>.</summary>
    /// <param name="mustPrune">What the cluster has no longer is deleted from the folder, of the topics that are chosen.</param>
    /// <returns>The entries of the topics that it was about.</returns>
    public async Task<IReadOnlyList<BackedUpTopic>> RunAsync(NameFilter topics, NameFilter groups, bool mustPrune, CancellationToken cancellationToken)
    {
        string[] former = mustPrune && folder.Catalog is { } earlier ? [.. earlier.Topics.Select(topic => topic.Name)] : [];
        var source = await SourceCluster.ReadAsync(admin, topics, former, groups, io.Clock, cancellationToken);
        var catalog = folder.Catalog ??= new BackupCatalog { Cluster = source.Id };
        if (catalog.Cluster != source.Id)
        {
            throw new CliException($"folder '{folder.Path}' has a backup of cluster {catalog.Cluster}, and this is {source.Id}: name another folder");
        }

        DropDeleted(catalog);
        await LeaveOutUnreadableAsync(catalog, topics, cancellationToken);
        folder.DropStrayCopies();
        await TakeInventoryAsync(catalog, cancellationToken);
        var hidden = await HiddenNames.FindAsync(admin, catalog, source, groups, cancellationToken);
        foreach (var warning in hidden.GroupWarnings) Tell(warning);
        Hidden = [.. hidden.Topics.Where(topics.Takes).Order(StringComparer.Ordinal)];
        var update = new CatalogUpdate(catalog, io.Clock.GetUtcNow(), io.Error.WriteLine) { Hidden = hidden, IsPruned = entry => IsPruning() && Pruning.Takes(entry, topics, source.Topics) };
        for (var again = new Backoff(io.Clock, NewLeaderWithin); update.IsShorter(source) && await again.WaitAsync(cancellationToken);)
        {
            source = await SourceCluster.ReadAsync(admin, topics, former, groups, io.Clock, cancellationToken);
        }

        var chosen = update.Topics(source);
        (catalog.Format, catalog.Begun, catalog.Ended) = (BackupCatalog.FormatNow, io.Clock.GetUtcNow(), null);
        catalog.Unfinished.UnionWith(source.Topics.Select(topic => topic.Name).Concat(source.Offline).Concat(Hidden));
        folder.Save();
        Part[] parts = [.. chosen.SelectMany(topic => topic.Source.Partitions.Select((_, number) => new Part(topic.Entry, number, topic.Source)))];
        var delayed = await CopyDelayedAsync(parts, cancellationToken);
        await CopyAsync(parts, cancellationToken);
        delayed.FindAll(each => !_unreadable.Contains(each.Topic.Name)).ForEach(each => each.Commit());
        chosen = [.. chosen.Where(topic => !_unreadable.Contains(topic.Entry.Name))];
        update.Groups(source.Groups, [.. chosen.Select(topic => topic.Entry)], groups);
        Offline = source.Offline;
        foreach (var topic in chosen) topic.Entry.AsOf = catalog.Begun;
        catalog.Unfinished.ExceptWith(chosen.Select(topic => topic.Entry.Name));
        catalog.Unfinished.RemoveWhere(name => !source.Names.Contains(name) && !hidden.Topics.Contains(name));
        catalog.Ended = catalog.Unfinished.Count == 0 ? io.Clock.GetUtcNow() : null;
        folder.Save();
        delayed.ForEach(each => each.DeleteReplaced());
        if (IsPruning()) Pruning.Prune(folder, topics, [.. chosen.Select(topic => (topic.Entry, topic.Source))], io.Error.WriteLine);
        return [.. chosen.Select(topic => topic.Entry)];

        bool IsPruning() => mustPrune && source.Offline.Count == 0 && _unreadable.Count == 0;
    }

    /// <summary>A topic that the user may not read, and now leaves out, no longer keeps the backup unfinished. An earlier complete copy
    /// stays. A first copy that was interrupted stays unfinished.</summary>
    private async Task LeaveOutUnreadableAsync(BackupCatalog catalog, NameFilter topics, CancellationToken cancellationToken)
    {
        var leftOut = catalog.Topics.Where(topic => topic.Gone is null && catalog.Unfinished.Contains(topic.Name) && !topics.Takes(topic.Name));
        foreach (var topic in leftOut.ToArray())
        {
            var isNew = topic.AsOf is null;
            if ((isNew && topic.Partitions.Exists(partition => partition.Files.Count > 0)) || !await IsUnreadableAsync(topic, cancellationToken))
            {
                continue;
            }

            Tell($"topic {topic.Name}, which this user may not read, is left out{(isNew ? "" : ": the folder keeps its earlier copy")}");
            catalog.Unfinished.Remove(topic.Name);
            if (isNew)
            {
                catalog.Topics.Remove(topic);
            }
        }
    }

    private async Task<bool> IsUnreadableAsync(BackedUpTopic topic, CancellationToken cancellationToken) =>
        await admin.FindTopicAsync(topic.Name, ct: cancellationToken).OrNothingAsync() is { } found
        && found.Led().ToArray() is [var partition, ..]
        && await new PartitionBatches(admin, new(topic.Name, partition)).ReadAsync(Offset.Zero, 1, ct: cancellationToken).IsNotAllowedAsync();

    /// <summary>Who deletes a topic's folder has no more use for what was in it, or wants it copied anew.</summary>
    private void DropDeleted(BackupCatalog catalog)
    {
        var withFiles = catalog.Topics.Where(topic => topic.Partitions.Exists(partition => partition.Files.Count > 0));
        foreach (var topic in withFiles.Where(topic => !folder.FolderOf(topic).IsFolder).ToArray())
        {
            Tell($"'{folder.FolderOf(topic)}' was deleted: {(topic.Gone is null ? $"topic {topic.Name} is copied again" : "the topic is dropped from the backup")}");
            catalog.Topics.Remove(topic);
        }
    }

    private async Task TakeInventoryAsync(BackupCatalog catalog, CancellationToken cancellationToken)
    {
        var parts = catalog.Topics.Where(topic => topic.Gone is null).SelectMany(topic => topic.Partitions.Select((partition, number) => (topic, number, partition)));
        await Crowd.ForEachAsync(parts, async (part, end) =>
        {
            var path = folder.FolderOf(part.topic, part.number);
            var torn = await PartitionInventory.TakeAsync(path, part.partition, isThorough: false, Tell, end);
            PartitionInventory.Cut(path, part.partition);
            if (torn > 0) Tell($"{part.topic.Name}-{part.number}: cut off {Words.Size(torn)} that an interrupted backup had half written");
        }, cancellationToken);
    }

    /// <summary>Comes before the records, because the broker soon stops serving what has become due.</summary>
    private async Task<List<DelayedBatches>> CopyDelayedAsync(Part[] parts, CancellationToken cancellationToken)
    {
        var copies = parts.Where(part => part.Source.ServesDelayed)
            .Select(part => (Batches: new DelayedBatches(folder, part.Topic, part.Number), part.End)).ToList();
        await Crowd.ForEachAsync(copies, (copy, end) => copy.Batches.CopyAsync(admin, copy.End, end), cancellationToken);
        var isDenied = copies.Exists(copy => copy.Batches.IsDenied);
        if (isDenied)
        {
            Tell("pending delayed records are not backed up: that needs DescribeConfigs on the cluster");
        }

        HasDelayed = copies.Count == parts.Length && !isDenied;
        return copies.ConvertAll(copy => copy.Batches);
    }

    private async Task CopyAsync(Part[] parts, CancellationToken cancellationToken)
    {
        foreach (var part in parts.Where(part => part.Start > part.Has.End))
        {
            TellDeleted(part, part.Has.End, part.Start);
            part.Has.End = part.Start;
            Keep(part);
        }

        var records = parts.Sum(part => part.End - part.Has.End);
        Tell($"backing up {Words.Count(parts.Select(part => part.Topic).Distinct().Count(), "topic")} with {Words.Count(parts.Length, "partition")} into '{folder.Path}': {Words.Count(records, "record")} to copy");
        Progress = new CopyProgress(io, records);
        try
        {
            await Crowd.ForEachAsync(parts.Where(part => part.IsAnew || part.End > part.Has.End), (part, end) => part.IsAnew ? CopyAnewAsync(part, end) : CopyAsync(part, end), cancellationToken);
        }
        finally
        {
            Progress.Dispose();
            lock (_gate) Save();
        }
    }

    private async Task CopyAnewAsync(Part part, CancellationToken cancellationToken)
    {
        var path = folder.FolderOf(part.Topic, part.Number, part.Has.Copies);
        var began = io.Clock.GetTimestamp();
        try
        {
            if (!await CopyAsync(part, cancellationToken)) return;
            await PartitionInventory.TakeAsync(path, part.Has, isThorough: true, Tell, cancellationToken);
            if (io.Clock.GetElapsedTime(began).TotalMilliseconds > part.Source.TombstonesKeptMs)
            {
                Tell($"warning: {part.Name} took longer to copy than tombstones are retained: deleted keys may remain in the backup; set delete.retention.ms higher, and repeat the command after the next record");
            }

            lock (_gate)
            {
                _replaced.Add(folder.FolderOf(part.Topic, part.Number));
                Keep(part);
            }
        }
        catch (DamagedBackupException wrong)
        {
            throw new CliException($"the new copy of {part.Name} failed verification, so the previous copy is kept: check the disk of '{folder.Path}', and repeat the command ({wrong.Message})", wrong);
        }
        finally
        {
            if (part.Topic.Partitions[part.Number].Copies != part.Has.Copies) PartitionInventory.Delete(path);
        }
    }

    /// <returns>False: the topic is gone, or may not be read.</returns>
    private async Task<bool> CopyAsync(Part part, CancellationToken cancellationToken)
    {
        using var writer = new PartitionWriter(folder.FolderOf(part.Topic, part.Number, part.Has.Copies), part.Has, fileBytesMax);
        try
        {
            var batches = new PartitionBatches(admin, part.Name);
            var reading = ReadAsync(batches, part, part.Has.End, cancellationToken);
            while (part.Has.End < part.End)
            {
                var slice = await reading;
                if (slice.Next.Value < part.End) reading = ReadAsync(batches, part, slice.Next.Value, cancellationToken);    // while this one is written
                var (records, bytes) = await writer.WriteAsync(slice.Pieces, part.End, cancellationToken);
                part.Has.End = Math.Min(part.End, slice.Next.Value);
                Progress.Add(records, bytes);
                if (part.IsAnew || !IsSaveDue) continue;
                await writer.CompleteAsync();
                Keep(part);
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
            if ((await admin.ListTopicsAsync(ct: cancellationToken)).Any(topic => topic.Name == part.Topic.Name && topic.Id == part.Topic.Id)) throw;
            Tell($"{part.Name} was deleted while it was copied: the folder has what came before");
            return false;
        }
        finally
        {
            await writer.CompleteAsync();
            if (!part.IsAnew) Keep(part);
        }
    }

    /// <summary>What there is from an offset on, at least one; the end of the partition if the cluster has deleted all before it.</summary>
    private async Task<BatchSlice> ReadAsync(PartitionBatches batches, Part part, long from, CancellationToken cancellationToken)
    {
        for (var again = new Backoff(io.Clock, patience); from < part.End;)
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
                    TellDeleted(part, from, start);
                    from = start;
                    continue;
                }
            }

            if (!await again.WaitAsync(cancellationToken))
            {
                throw new CliException($"{part.Name} had records up to offset {part.End} when the backup began, and has none at {from} now: look at the broker's log, and repeat the command, which resumes there");
            }
        }

        return new BatchSlice([], new Offset(from));
    }

    private void TellDeleted(Part part, long from, long to) =>
        Tell($"{part.Name}: offsets {from} to {to - 1} are not in the backup: the cluster deleted them before they were copied");

    /// <summary>Puts into the catalog what is on the disk, and writes the catalog now and then: after a kill what it does not know is read again.</summary>
    private void Keep(Part part)
    {
        lock (_gate)
        {
            part.Topic.Partitions[part.Number] = part.Has.Copy();
            if (IsSaveDue) Save();
        }
    }

    /// <summary>Writes the catalog, and then deletes what it names no longer.</summary>
    private void Save()
    {
        folder.Save();
        _savedAt = io.Clock.GetTimestamp();
        _replaced.ForEach(PartitionInventory.Delete);
        _replaced.Clear();
    }

    private void Tell(string line) => Progress.Tell(line);

    /// <summary>A partition, and what the cluster had of it when the backup began.</summary>
    private sealed class Part
    {
        public Part(BackedUpTopic topic, int number, SourceTopic source)
        {
            (Topic, Number, Source, Name, (Start, End)) = (topic, number, source, new TopicPartition(topic.Name, number), source.Partitions[number]);
            var had = topic.Partitions[number];
            IsAnew = had.IsCompacted ? had.End != End : source.IsCompacted;
            Has = IsAnew ? new BackedUpPartition { End = Start, Copies = had.Copies + 1, IsCompacted = source.IsCompacted } : had.Copy();
        }

        public BackedUpTopic Topic { get; }

        public int Number { get; }

        public SourceTopic Source { get; }

        public TopicPartition Name { get; }

        public long Start { get; }

        public long End { get; }

        /// <summary>It is copied from its beginning, into a folder of its own, and the catalog learns of that when it is complete.</summary>
        public bool IsAnew { get; }

        /// <summary>What the folder has of it, and the catalog perhaps not yet.</summary>
        public BackedUpPartition Has { get; }
    }
}

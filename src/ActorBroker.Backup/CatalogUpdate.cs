using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Backup;

/// <summary>Updates a catalog from the cluster's metadata before records are copied. A deleted or recreated topic keeps its entry and its
/// folder.</summary>
/// <param name="report">Receives notices for the user, one line each.</param>
internal sealed class CatalogUpdate(BackupCatalog catalog, DateTimeOffset now, Action<string> report)
{
    /// <summary>Topics and groups that are left unchanged.</summary>
    public HiddenNames Hidden { get; init; } = new(new HashSet<string>(), new HashSet<string>());

    /// <summary>Whether a retired entry, whose topic was deleted or has lost records, will be pruned at the end of this backup.</summary>
    public Predicate<BackedUpTopic> IsPruned { get; init; } = _ => false;

    /// <summary>The entry of each topic that is to be copied.</summary>
    public IReadOnlyList<(SourceTopic Source, BackedUpTopic Entry)> Topics(SourceCluster cluster)
    {
        foreach (var lost in catalog.Topics.Where(
            topic => topic.Gone is null && !cluster.Names.Contains(topic.Name) && !Hidden.Topics.Contains(topic.Name)).ToArray())
        {
            Retire(lost, $"topic {lost.Name} is gone from the cluster");
        }

        return [.. cluster.Topics.Select(source => (source, EntryOf(source)))];
    }

    /// <summary>Whether a partition ends before its backed-up end. That can be temporary after a leader election.</summary>
    public bool HasTruncatedPartition(SourceCluster cluster) =>
        cluster.Topics.Any(
            source => LiveEntry(source.Name) is { } entry && entry.Id == source.Id && FindTruncatedPartition(entry, source) is not null);

    /// <summary>Stores the committed offsets for the copied topics. Those for other topics are unchanged.</summary>
    public void Groups(
        IReadOnlyDictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>> offsets,
        IReadOnlyCollection<BackedUpTopic> copied, NameFilter chosen, IReadOnlyCollection<string>? shareGroups = null)
    {
        var folders = copied.ToDictionary(topic => topic.Name, topic => topic.Folder, StringComparer.Ordinal);
        var kept = catalog.Topics.Select(topic => topic.Folder).Except(copied.Select(topic => topic.Folder))
            .ToHashSet(StringComparer.Ordinal);
        var groups = new SortedDictionary<string, BackedUpGroup>(StringComparer.Ordinal);
        foreach (var old in catalog.Groups)
        {
            groups[old.Name] = chosen.Matches(old.Name) && !Hidden.Groups.Contains(old.Name)
                ? old with { Positions = new(old.Positions.Where(topic => kept.Contains(topic.Key)).ToDictionary()) }
                : old;
        }

        foreach (var (name, found) in offsets)
        {
            var isShare = shareGroups?.Contains(name) == true;
            var group = groups[name] = (groups.GetValueOrDefault(name) ?? new(name, [])) with { IsShare = isShare };
            foreach (var topic in found.Where(each => folders.ContainsKey(each.Key.Topic))
                .GroupBy(each => each.Key.Topic, StringComparer.Ordinal))
            {
                group.Positions[folders[topic.Key]] = new(
                    topic.ToDictionary(
                        each => each.Key.Partition, each => new BackedUpOffset(each.Value.Offset.Value, each.Value.Metadata)));
            }
        }

        catalog.Groups = [.. groups.Values.Where(group => group.Positions.Count > 0)];
    }

    private BackedUpTopic? LiveEntry(string name) => catalog.Topics.Find(topic => topic.Gone is null && topic.Name == name);

    /// <summary>Revives the entry of a topic that was only missing from a broker's metadata at an earlier backup.</summary>
    private BackedUpTopic? Undelete(SourceTopic source)
    {
        var entry = catalog.Topics.FindLast(topic => topic.Name == source.Name && topic.Id == source.Id && source.Id != Guid.Empty);
        if (entry is null || FindTruncatedPartition(entry, source) is not null) return null;
        entry.Gone = null;
        return entry;
    }

    private BackedUpTopic EntryOf(SourceTopic source)
    {
        var entry = LiveEntry(source.Name) ?? Undelete(source);
        if (entry is not null && entry.Id != source.Id)
        {
            Retire(entry, $"topic {source.Name} was deleted and recreated since the last backup");
            entry = null;
        }
        else if (entry is not null && FindTruncatedPartition(entry, source) is { } partition)
        {
            Retire(
                entry,
                $"{source.Name}-{partition} ends at {source.Partitions[partition].End} in the cluster, but previously ended at "
                    + $"{entry.Partitions[partition].End}: it has lost records");
            entry = null;
        }

        if (entry is null)
        {
            entry = new BackedUpTopic { Name = source.Name, Id = source.Id, Folder = NewFolder(source.Name) };
            catalog.Topics.Add(entry);
        }

        foreach (var (start, _) in source.Partitions.Skip(entry.Partitions.Count))
        {
            entry.Partitions.Add(new BackedUpPartition { End = start, ErasuresEnd = start });
        }

        (entry.ReplicationFactor, entry.Settings, entry.RetentionMs) = (source.ReplicationFactor, source.Settings, source.RetentionMs);
        (entry.RetentionBytes, entry.CleanupPolicy) = (source.RetentionBytes, source.CleanupPolicy);
        entry.Starts = [.. source.Partitions.Select(partition => partition.Start)];
        return entry;
    }

    /// <returns>A partition that ends before its backed-up end, or null.</returns>
    private static int? FindTruncatedPartition(BackedUpTopic entry, SourceTopic source)
    {
        for (var partition = 0; partition < entry.Partitions.Count; partition++)
        {
            if (partition >= source.Partitions.Count || source.Partitions[partition].End < entry.Partitions[partition].End)
            {
                return partition;
            }
        }

        return null;
    }

    private void Retire(BackedUpTopic entry, string why)
    {
        entry.Gone = now;
        report(
            IsPruned(entry)
                ? why
                : $"{why}: its earlier backup is kept as {entry.Folder}, and is restored only with --topics {entry.Folder}");
    }

    private string NewFolder(string name)
    {
        var used = catalog.Topics.Where(topic => topic.Name == name).Select(topic => int.Parse(topic.Folder.AsSpan(name.Length + 1)));
        return $"{name}@{1 + used.DefaultIfEmpty().Max()}";
    }
}

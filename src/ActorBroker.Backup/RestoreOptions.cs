namespace ActorBroker.Backup;

/// <summary>The options of a restore.</summary>
/// <param name="Prefix">Prepended to the topic names.</param>
/// <param name="Settings">Overrides for all topics. An empty value selects the cluster's default.</param>
internal sealed record RestoreOptions(
    NameFilter Topics, NameFilter Groups, string Prefix, IReadOnlyList<KeyValuePair<string, string>> Settings)
{
    /// <summary>With a prefix, the topics are restored for inspection, so committed offsets are restored only for groups that the user
    /// names.</summary>
    public bool HasGroups => Prefix.Length == 0 || !Groups.IsAll;

    /// <summary>Whether the restored records get new offsets, starting at 0. They get new offsets even without this option if the cluster
    /// does not support linked topics, the read-only copies that accept batches at their original offsets.</summary>
    public bool Renumbers { get; init; }

    /// <summary>Users, ACLs and quotas are restored too.</summary>
    public bool HasSecurity { get; init; }

    /// <summary>The topics' tables are restored too. Otherwise an enabled table is built anew from the restored records.</summary>
    public bool HasTables { get; init; } = true;

    /// <summary>Whether the whole cluster is restored, and with it what belongs to no topic.</summary>
    public bool IsComplete => Topics.IsAll && Prefix.Length == 0;

    public string NameOf(BackedUpTopic topic) => Prefix + topic.Name;

    /// <summary>Whether the topic is not restored as a topic. <see cref="RestoredConnectors"/> reads those of connectors. Under a prefix,
    /// connector settings and schemas would be exposed to any user who may read all topics, so that takes an explicit request.</summary>
    public bool IsExcluded(BackedUpTopic topic) => Prefix.Length == 0
        ? ConnectorTopicNames.IsConnectorTopic(topic.Name) && !ConnectorTopicNames.IsSourceState(topic.Name)
        : (ConnectorTopicNames.IsConnectorTopic(topic.Name) || topic.Name == InternalNames.Schemas)
            && !Topics.MatchesExplicitly(topic.Label);

    /// <exception cref="BackupException">A named group is not in the backup.</exception>
    public IReadOnlyList<BackedUpGroup> GroupsOf(BackupCatalog catalog) =>
        HasGroups ? Groups.SelectFrom(catalog.Groups, group => group.Name, "group of the backup") : [];

    /// <summary>The selected topics. One that was already deleted at the last backup must be selected by its exact label.</summary>
    /// <exception cref="BackupException">A named topic is not in the backup, or two selected topics have the same name.</exception>
    public IReadOnlyList<BackedUpTopic> TopicsOf(BackupCatalog catalog)
    {
        var chosen = Topics.SelectFrom(
            catalog.Topics.Where(topic => topic.Gone is null || Topics.ContainsExactly(topic.Label)), topic => topic.Label,
            "topic of the backup");
        var twice = chosen.GroupBy(topic => topic.Name, StringComparer.Ordinal).FirstOrDefault(name => name.Count() > 1);
        return twice is null
            ? chosen
            : throw new BackupException(
                $"--topics names {string.Join(" and ", twice.Select(topic => topic.Label))}, which are successive topics of the same name: "
                    + "restore one of them, or one after the other with different --prefix");
    }
}

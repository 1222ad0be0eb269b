namespace ActorBroker.Cli.Backup;

/// <summary>What the user wants of a backup, and how.</summary>
/// <param name="Prefix">Goes before the names of the topics.</param>
/// <param name="Settings">Other settings for all topics; an empty value: as the cluster has it.</param>
internal sealed record RestoreChoice(NameFilter Topics, NameFilter Groups, string Prefix, IReadOnlyList<KeyValuePair<string, string>> Settings)
{
    /// <summary>Beside their topics, restored ones are to be looked at: their groups go on where they are, unless the user names some.</summary>
    public bool HasGroups => Prefix.Length == 0 || !Groups.IsAll;

    /// <summary>Offsets restart at 0, as they do in a cluster without linked topics.</summary>
    public bool Renumbers { get; init; }

    /// <summary>Users, ACLs and quotas are restored too.</summary>
    public bool HasSecurity { get; init; }

    public string NameOf(BackedUpTopic topic) => Prefix + topic.Name;

    /// <summary>It is restored only for who asks for it. Connectors would start, and reach the databases and addresses of the original, also in a trial;
    /// and behind a prefix their settings, and schemas, are there for whoever may read any topic.</summary>
    public bool HoldsBack(BackedUpTopic topic) =>
        (NodesTopics.IsOfConnectors(topic.Name) || (topic.Name == OwnNames.Schemas && Prefix.Length > 0)) && !Topics.AsksFor(topic.Label);

    /// <exception cref="CliException">The list names what the backup does not have.</exception>
    public IReadOnlyList<BackedUpGroup> GroupsOf(BackupCatalog catalog) => HasGroups ? Groups.Among(catalog.Groups, group => group.Name, "group of the backup") : [];

    /// <summary>Those that the cluster had at the last backup, or that are named. One that was gone by then has to be named as it is.</summary>
    /// <exception cref="CliException">The list names what the backup does not have, or two topics of one name.</exception>
    public IReadOnlyList<BackedUpTopic> TopicsOf(BackupCatalog catalog)
    {
        var chosen = Topics.Among(catalog.Topics.Where(topic => topic.Gone is null || Topics.Names(topic.Label)), topic => topic.Label, "topic of the backup");
        var twice = chosen.GroupBy(topic => topic.Name, StringComparer.Ordinal).FirstOrDefault(name => name.Count() > 1);
        return twice is null ? chosen : throw new CliException($"--topics names {string.Join(" and ", twice.Select(topic => topic.Label))}, which are successive topics of the same name: restore one of them, or one after the other with different --prefix");
    }
}

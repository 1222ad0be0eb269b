using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>Backed-up topics and groups that the user may not describe. Listings omit them as if they were deleted, but the backup must
/// keep them.</summary>
internal sealed record HiddenNames(IReadOnlySet<string> Topics, IReadOnlySet<string> Groups)
{
    /// <summary>Describes each unlisted topic and group by name, to distinguish unauthorized from deleted.</summary>
    /// <param name="groups">The groups to check. The others are kept in any case.</param>
    public static async Task<HiddenNames> FindAsync(
        BrokerAdmin admin, BackupCatalog catalog, SourceCluster source, NameFilter groups, CancellationToken cancellationToken)
    {
        HashSet<string> hiddenTopics = [], hiddenGroups = [];
        foreach (var topic in catalog.Topics.Where(topic => topic.Gone is null && !source.Names.Contains(topic.Name)))
        {
            if (await admin.DescribeTopicsAsync([topic.Name], ct: cancellationToken).IsNotAllowedAsync()) hiddenTopics.Add(topic.Name);
        }

        foreach (var group in catalog.Groups.Where(group => groups.Matches(group.Name) && !source.Groups.ContainsKey(group.Name)))
        {
            if (await admin.GroupOffsetsAsync(group.Name, ct: cancellationToken).IsNotAllowedAsync()) hiddenGroups.Add(group.Name);
        }

        return new HiddenNames(hiddenTopics, hiddenGroups);
    }

    public IEnumerable<string> GroupWarnings =>
        Groups.Select(name => $"warning: group {name} is NOT backed up, as this user may not describe it; "
            + "the folder keeps its earlier copy. `actorbroker acls allow` grants the permission");
}

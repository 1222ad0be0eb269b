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

    /// <summary>Finds out whether listings may hide names that the backup has never seen. Only a permission for all names covers one that
    /// does not exist.</summary>
    /// <param name="denied">Receives what may be left out, and the permission for it.</param>
    public static async Task ProbeAsync(
        BrokerAdmin admin, NameFilter topics, NameFilter groups, Action<string> denied, CancellationToken ct)
    {
        const string Unused = "0-any-name-for-a-backup";
        if (topics.IsAll && await admin.DescribeTopicsAsync([Unused], ct: ct).IsNotAllowedAsync())
        {
            denied("any topics that this user does not see (Describe on all topics, or name some with --topics)");
        }

        if (groups.IsAll && await admin.DescribeGroupConfigsAsync(Unused, ct: ct).IsNotAllowedAsync())
        {
            denied("any groups that this user does not see (DescribeConfigs on all groups, or name some with --groups)");
        }
    }
}

using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Backup;

/// <summary>What a folder has, and the user may not describe. The cluster's lists lack it as they lack what was deleted, but the folder must keep it.</summary>
internal sealed record HiddenNames(IReadOnlySet<string> Topics, IReadOnlySet<string> Groups)
{
    /// <summary>Asks by name for what is not listed.</summary>
    /// <param name="groups">Others are kept in any case.</param>
    public static async Task<HiddenNames> FindAsync(BrokerAdmin admin, BackupCatalog catalog, SourceCluster source, NameFilter groups, CancellationToken cancellationToken)
    {
        HashSet<string> hiddenTopics = [], hiddenGroups = [];
        foreach (var topic in catalog.Topics.Where(topic => topic.Gone is null && !source.Names.Contains(topic.Name)))
        {
            if (await admin.DescribeTopicsAsync([topic.Name], ct: cancellationToken).IsNotAllowedAsync()) hiddenTopics.Add(topic.Name);
        }

        foreach (var group in catalog.Groups.Where(group => groups.Takes(group.Name) && !source.Groups.ContainsKey(group.Name)))
        {
            if (await admin.GroupOffsetsAsync(group.Name, ct: cancellationToken).IsNotAllowedAsync()) hiddenGroups.Add(group.Name);
        }

        return new HiddenNames(hiddenTopics, hiddenGroups);
    }

    public IEnumerable<string> GroupWarnings =>
        Groups.Select(name => $"warning: group {name} is NOT backed up, as this user may not describe it; "
            + "the folder keeps its earlier copy. `actorbroker acls allow` grants the permission");
}

using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Cluster;

/// <summary>Validates deserialized events and snapshots: finds null list elements and inconsistent parts. A valid value can be applied to
/// any state.</summary>
internal static class StoredMetadataValidator
{
    /// <summary>The validation error; null if valid.</summary>
    public static string? ProblemOf(object stored) => stored switch
    {
        NodeRegistered { Listeners: { } listeners } => listeners.Contains(null!) ? "a listener is null" : null,
        TopicCreated topic => ProblemOf(topic),
        PartitionsAdded added => ProblemOf(added.Replicas),
        TopicConfigured configured => ProblemOf(configured.Configs),
        GroupConfigured { Share: { } share } => ProblemOf(share),
        LeadersElected elected => elected.Topics.Contains(null!) ? "a topic is null" : null,
        InSyncChanged changed => changed.Partitions.Contains(null!) ? "a partition is null" : null,
        PartitionsPlaced placed when Array.Exists(placed.Partitions, partition => partition?.Nodes is []) =>
            "a partition is placed on no node",
        MovesStarted started => started.Moves.Contains(null!) ? "a move is null" : null,
        PartitionsPlaced placed => placed.Partitions.Contains(null!) ? "a partition is null" : null,
        PartitionsBalanced balanced => ProblemOf(balanced.Partitions),
        ReplicasGivenUp given => given.Partitions.Contains(null!) ? "a partition is null" : null,
        ReplicaLogsLost lostLogs => lostLogs.Replicas.Contains(null!) ? "a replica is null" : null,
        UserConfigured user => ProblemOf(user),
        AccessChanged changed => ProblemOf([.. changed.Added, .. changed.Removed]),
        StoredCluster snapshot => ProblemOf(snapshot),
        ReplicaState state => ProblemOf(state),
        _ => null,
    };

    private static bool IsProblem(string? problem) => problem is not null;

    private static string? ProblemOf(TopicCreated topic) => ProblemOf(topic.Replicas) ?? ProblemOf(topic.Configs);

    private static string? ProblemOf(UserConfigured user) => user.Credentials.Contains(null!)
        ? "a credential is null"
        : user.Credentials.Select(each => each.FindProblem()).FirstOrDefault(IsProblem);

    private static string? ProblemOf(AccessRule[] rules) =>
        rules.Contains(null!) ? "a rule is null" : rules.Select(Security.Access.AclValidation.WhyInvalid).FirstOrDefault(IsProblem);

    private static string? ProblemOf(BalancedPartition[] partitions) =>
        partitions.Contains(null!) ? "a partition is null"
            : Array.Exists(partitions, partition => partition.CountedOn.Length == 0) ? "a partition is counted on no node" : null;

    private static string? ProblemOf(int[][] replicas) =>
        replicas.Contains(null!) ? "a partition's replicas are null"
            : Array.Exists(replicas, nodes => nodes.Length == 0) ? "a partition has no replica" : null;

    private static string? ProblemOf(Dictionary<string, string> configs) =>
        configs.FirstOrDefault(each => each.Value is null) is { Key: { } name } ? $"setting {name} is null" : null;

    private static string? ProblemOf(StoredCluster snapshot) =>
        snapshot.Nodes.Contains(null!) ? "a node is null"
        : Array.Exists(snapshot.Nodes, node => node.Registration.Listeners?.Contains(null!) == true) ? "a listener is null"
        : snapshot.Topics.Contains(null!) ? "a topic is null"
        : snapshot.Topics.DistinctBy(NameOf).Count() < snapshot.Topics.Length ? "two topics have the same name"
        : snapshot.Topics.DistinctBy(topic => topic.Topic.TopicId).Count() < snapshot.Topics.Length ? "two topics have the same id"
        : snapshot.ReplicasWithLostLog?.Contains(null!) == true ? "a replica is null"
        : snapshot.Quotas?.Contains(null!) == true ? "a quota is null"
        : snapshot.Quotas?.DistinctBy(quota => quota.Entity).Count() < snapshot.Quotas?.Length ? "an entity has two quotas"
        : snapshot.Groups?.Contains(null!) == true ? "a group is null"
        : snapshot.Groups?.DistinctBy(config => config.Group).Count() < snapshot.Groups?.Length ? "two groups have the same name"
        : snapshot.Groups?.Any(config => IsProblem(ProblemOf(config.Share ?? []))) == true ? "a group's setting is null"
        : snapshot.EndedSessions?.Contains(null!) == true ? "a session is null"
        : snapshot.Users?.Contains(null!) == true ? "a user is null"
        : snapshot.Users?.DistinctBy(user => user.Name).Count() < snapshot.Users?.Length ? "two users have the same name"
        : (snapshot.Users ?? []).Select(ProblemOf).FirstOrDefault(IsProblem) ?? ProblemOf(snapshot.Access ?? [])
            ?? ProblemOf(snapshot.Balanced ?? []) ?? ProblemOf(snapshot.TopicDefaults ?? [])
            ?? snapshot.Topics.Select(ProblemOf).FirstOrDefault(IsProblem);

    private static string NameOf(StoredTopic stored) =>
        stored.Deletion is { } deletion ? TrashNames.HiddenNameOf(deletion.Name, stored.Topic.TopicId) : stored.Topic.Name;

    private static string? ProblemOf(StoredTopic stored)
    {
        var replicas = stored.Topic.Replicas;
        return ProblemOf(stored.Topic)
            ?? (stored.Leaders.Length != replicas.Length || stored.Epochs.Length != replicas.Length
                ? $"topic {stored.Topic.Name} has {replicas.Length} partitions, {stored.Leaders.Length} leaders and {stored.Epochs.Length} "
                    + "epochs"
            : (stored.PlacedOn?.Length ?? stored.Placed?.Length ?? replicas.Length) is var places && places != replicas.Length
            ? $"topic {stored.Topic.Name} has {replicas.Length} partitions and {places} places"
            : stored.PlacedOn?.Contains(null!) == true ? "a place is null"
            : stored.Lagging?.Contains(null!) == true ? "a partition is null"
            : stored.Moves.Contains(null!) ? "a move is null"
            : stored.Moves.DistinctBy(move => move.Partition).Count() < stored.Moves.Length
            ? $"topic {stored.Topic.Name} has two reassignments of one partition"
            : Array.Exists(
                stored.Moves, move => move.Partition < 0 || move.Partition >= replicas.Length
                    || (move.From >= 0 && move.Number > 0 && !replicas[move.Partition].Contains(move.From)))
                ? $"topic {stored.Topic.Name} has a reassignment from a node without a replica"
            : null);
    }

    private static string? ProblemOf(ReplicaState state)
    {
        IEnumerable<StoredMembership> memberships = state.PendingReset is { } over
            ? [.. state.Memberships, over.Membership]
            : state.Memberships;
        return state.Controls?.IsValid() == false ? "the control entries are incomplete or out of order"
            : memberships.Select(ProblemOf).FirstOrDefault(IsProblem);
    }

    private static string? ProblemOf(StoredMembership? membership)
    {
        if (membership is null || membership.Voters.Length == 0)
        {
            return "a membership has no voters";
        }

        StoredReplica?[] all = [.. membership.Voters, .. membership.Learners];
        return all.Contains(null) ? "a replica is null"
            : all.Distinct().Count() < all.Length ? "a membership has a replica twice"
            : null;
    }
}

using ActorBroker.Cluster;
using ActorBroker.Workarounds;

namespace ActorBroker.Groups;

/// <summary>The subscribed topics of a classic group that did not exist when its leader began to assign partitions.</summary>
/// <remarks>Owner: the group. Not stored: a new coordinator starts from the topics that are missing when it loads the group.</remarks>
internal sealed class MissingTopics(IClusterMetadata? metadata)
{
    private string[] _names = [];

    /// <param name="subscribed">Null if unknown.</param>
    public void Reset(IEnumerable<string>? subscribed) => _names = [.. (subscribed ?? []).Where(name => !Exists(name))];

    /// <summary>Forgets the topics that exist by now.</summary>
    /// <returns>Whether the group must rebalance for one of them.</returns>
    public bool RemoveCreated(GroupMembers members)
    {
        if (_names.Length == 0 || Array.FindAll(_names, Exists) is not { Length: > 0 } created)
        {
            return false;
        }

        _names = [.. _names.Except(created)];
        var assigned = members.SelectMany(each => ConsumerSubscription.PartitionsOf(ConsumerSubscription.ProtocolType, each.Assignment));
        return ClientWorkarounds.MustRebalanceFor(created, assigned.Select(partition => partition.Topic));
    }

    private bool Exists(string name) => metadata?.Current.Topic(name) is not null;
}

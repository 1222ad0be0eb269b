using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ActorBroker.Client.Wire;

/// <summary>Orders the addresses to try: the group's cached coordinator, the node that responded last, the other known nodes, then the
/// contact points. A node that may be partitioned from the cluster, with stale metadata, comes last.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ContactList(ImmutableArray<string> contactPoints)
{
    /// <summary>Bounds the cache, because a tool may visit every group.</summary>
    private const int CoordinatorsMax = 10_000;

    private readonly ConcurrentDictionary<string, string> _coordinators = new(StringComparer.Ordinal);
    private volatile string? _lastGood;
    private volatile string? _suspect;

    /// <summary>Addresses, each once; at least one.</summary>
    /// <param name="group">The group that the request is about; null: none.</param>
    public ImmutableArray<string> InOrder(IEnumerable<ClusterNode> nodes, string? group = null)
    {
        var all = nodes.OrderBy(node => node.Id.Value).Select(node => node.Address)
            .Concat(contactPoints).Distinct(StringComparer.Ordinal).ToList();
        if (_suspect is { } suspect && all.Remove(suspect))
        {
            all.Add(suspect);
        }

        var first = group is null ? null : _coordinators.GetValueOrDefault(group);
        foreach (var good in new[] { _lastGood, first })
        {
            if (good is not null && all.Remove(good))
            {
                all.Insert(0, good);
            }
        }

        return [.. all];
    }

    /// <summary>Records that this node has responded.</summary>
    public void Remember(string address) => _lastGood = address;

    /// <summary>Moves a node to the end, because it is unresponsive or its metadata is stale.</summary>
    public void Deprioritize(string address)
    {
        _suspect = address;
        if (_lastGood == address)
        {
            _lastGood = null;
        }
    }

    /// <summary>Null: it is not known.</summary>
    public string? CoordinatorOf(string group) => _coordinators.GetValueOrDefault(group);

    public void ForgetCoordinator(string group) => _coordinators.TryRemove(group, out _);

    /// <summary>Caches a group's coordinator.</summary>
    public void RememberCoordinator(string group, string address)
    {
        if (_coordinators.Count >= CoordinatorsMax)
        {
            _coordinators.Clear();
        }

        _coordinators[group] = address;
    }
}

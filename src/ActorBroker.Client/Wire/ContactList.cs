using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ActorBroker.Client.Wire;

/// <summary>In which order nodes are tried: the one that answered last, the others of the view, the contact points. For a group: first
/// the one that coordinated it when it was last asked. Last comes one that may be cut off from the others, and knows nothing new.</summary>
/// <remarks>Safe from any thread.</remarks>
internal sealed class ContactList(ImmutableArray<string> contactPoints)
{
    /// <summary>A tool may look at every group there is; a consumer has a few.</summary>
    private const int CoordinatorsMax = 10_000;

    private readonly ConcurrentDictionary<string, string> _coordinators = new(StringComparer.Ordinal);
    private volatile string? _lastGood;
    private volatile string? _doubtful;

    /// <summary>Addresses, each once; at least one.</summary>
    /// <param name="group">The group that the request is about; null: none.</param>
    public ImmutableArray<string> InOrder(IEnumerable<ClusterNode> nodes, string? group = null)
    {
        var all = nodes.OrderBy(node => node.Id.Value).Select(node => node.Address)
            .Concat(contactPoints).Distinct(StringComparer.Ordinal).ToList();
        if (_doubtful is { } doubtful && all.Remove(doubtful))
        {
            all.Add(doubtful);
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

    /// <summary>The node there has answered.</summary>
    public void Remember(string address) => _lastGood = address;

    /// <summary>The node there does not do what it leads, or does not lead what it says it does: the others may know better.</summary>
    public void Doubt(string address)
    {
        _doubtful = address;
        if (_lastGood == address)
        {
            _lastGood = null;
        }
    }

    /// <summary>Null: it is not known.</summary>
    public string? CoordinatorOf(string group) => _coordinators.GetValueOrDefault(group);

    public void ForgetCoordinator(string group) => _coordinators.TryRemove(group, out _);

    /// <summary>The node there coordinates the group.</summary>
    public void RememberCoordinator(string group, string address)
    {
        if (_coordinators.Count >= CoordinatorsMax)
        {
            _coordinators.Clear();
        }

        _coordinators[group] = address;
    }
}

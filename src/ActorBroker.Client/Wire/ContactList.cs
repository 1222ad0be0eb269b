using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ActorBroker.Client.Wire;

/// <summary>Orders the brokers that a request tries: the group's cached coordinator, the broker that responded last, then the others.
/// Brokers that have failed to respond, or whose metadata may be stale, come last.</summary>
/// <remarks>Thread-safe, and needs no actor system.</remarks>
/// <param name="contactPoints">The bootstrap servers.</param>
/// <param name="prefersContactPoints">Whether the bootstrap servers come before the brokers of the metadata. The admin client sets it,
/// because its user may have named one broker on purpose, and because it may never fetch metadata.</param>
internal sealed class ContactList(ImmutableArray<string> contactPoints, bool prefersContactPoints = false)
{
    /// <summary>Bounds the cache, because a tool may visit every group.</summary>
    private const int CoordinatorsMax = 10_000;

    private readonly ConcurrentDictionary<string, string> _coordinators = new(StringComparer.Ordinal);
    // Higher values were deprioritized more recently.
    private readonly ConcurrentDictionary<string, long> _deprioritized = new(StringComparer.Ordinal);
    private long _deprioritizations;
    private string? _lastResponder;

    /// <summary>Returns each address once; there is at least one.</summary>
    /// <param name="nodes">The brokers of the latest metadata.</param>
    /// <param name="group">The group whose coordinator comes first, or null.</param>
    public ImmutableArray<string> InOrder(IEnumerable<ClusterNode> nodes, string? group = null)
    {
        var lastResponder = Volatile.Read(ref _lastResponder);
        var brokers = nodes.OrderBy(node => node.Id.Value).Select(node => node.Address);
        var known = prefersContactPoints ? contactPoints.Concat(brokers).Append(lastResponder) : brokers.Concat(contactPoints);
        var all = known.OfType<string>().Distinct(StringComparer.Ordinal).OrderBy(address => _deprioritized.GetValueOrDefault(address))
            .ToList();
        foreach (var preferred in new[] { lastResponder, group is null ? null : CoordinatorOf(group) })
        {
            if (preferred is not null && all.Remove(preferred))
            {
                all.Insert(0, preferred);
            }
        }

        return [.. all];
    }

    /// <summary>Moves a broker to the front. Its metadata includes the changes that this client has just made there.</summary>
    public void MarkResponded(string address)
    {
        Volatile.Write(ref _lastResponder, address);
        _deprioritized.TryRemove(address, out _);
    }

    /// <summary>Moves a broker that has failed to respond, or whose metadata may be stale, to the end of the list until it responds again.
    /// Repeated failures therefore reach every broker in turn.</summary>
    public void Deprioritize(string address)
    {
        ForgetLastResponder(address);
        _deprioritized[address] = Interlocked.Increment(ref _deprioritizations);
    }

    /// <summary>Null if the coordinator is unknown.</summary>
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

    private void ForgetLastResponder(string address)
    {
        if (Volatile.Read(ref _lastResponder) is { } last && last == address)
        {
            Interlocked.CompareExchange(ref _lastResponder, null, last);
        }
    }
}

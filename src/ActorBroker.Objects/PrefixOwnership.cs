using System.Globalization;
using System.Runtime.CompilerServices;

namespace ActorBroker.Objects;

/// <summary>The node that uses the store, and its view of the cluster.</summary>
/// <param name="ClusterId">Null until the node has joined its cluster.</param>
/// <param name="OnlineNodes">Including this one.</param>
internal sealed record StoreUser(string? ClusterId, int Node, IReadOnlyList<int> OnlineNodes);

/// <summary>A cluster's claim to the store's prefix. It is stored as an empty object, whose name holds both values.</summary>
/// <param name="Generation">0 for the first cluster, and one more for each restore.</param>
internal sealed record PrefixOwner(long Generation, string ClusterId)
{
    public string Name => $"{ClusterObjects.Owners}/{Generation:D10}-{ClusterId}";

    /// <summary>The claims of the highest generation: more than one only after a race.</summary>
    public static async Task<PrefixOwner[]> FindAsync(IObjectStore store, CancellationToken ct)
    {
        var listed = await store.ListAsync(ClusterObjects.Owners, ct).ToListAsync(ct).ConfigureAwait(false);
        var claims = listed.Select(each => Parse(each.Name)).OfType<PrefixOwner>();
        return claims.GroupBy(claim => claim.Generation).MaxBy(generation => generation.Key)?.ToArray() ?? [];
    }

    private static PrefixOwner? Parse(string name) => name.Split('/') is [_, _, var last] && last.Split('-', 2) is [var number, var cluster]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var generation) ? new(generation, cluster) : null;
}

/// <summary>Decides which cluster may write to a prefix. Thread-safe.</summary>
/// <remarks>There is no conditional write. A cluster writes a claim under its own name, and then lists the claims. Of two concurrent
/// claimants at least one sees the other, so they never both proceed. Claims are never withdrawn.</remarks>
/// <param name="lease">How long a successful check covers writes.</param>
/// <param name="marker">Remembers that this cluster has owned a prefix, so that an empty store is not mistaken for a new one.</param>
internal sealed class PrefixOwnership(IObjectStore store, Func<StoreUser> user, TimeProvider clock, TimeSpan lease, ClaimMarker marker)
{
    private volatile StrongBox<long>? _confirmedAt;

    /// <summary>Raised on any thread, when a check succeeds for the first time or after a refusal.</summary>
    public event Action? Acquired;

    /// <summary>A further condition for the owner, which throws <see cref="ObjectStoreException"/> if it is not met.</summary>
    public Func<CancellationToken, Task> Admission { get; set; } = _ => Task.CompletedTask;

    public TimeSpan Lease => lease;

    public bool HasLease => _confirmedAt is { } at && clock.GetElapsedTime(at.Value) < lease;

    public Task ClaimAsync(PrefixOwner owner, CancellationToken ct) => store.PutAsync(owner.Name, ReadOnlyMemory<byte>.Empty, ct);

    /// <summary>Checks that this cluster owns the prefix, and claims an unused one if it has never owned any.</summary>
    /// <exception cref="ObjectStoreException">The cluster does not own the prefix, or ownership cannot be determined now.</exception>
    public async Task RequireAsync(CancellationToken ct)
    {
        // The marker is read before the listing, because a concurrent check may claim the prefix meanwhile.
        var (self, startedAt, hasOwned) = (user(), clock.GetTimestamp(), marker.Exists);
        var cluster = self.ClusterId
            ?? throw new ObjectStoreException(ObjectStoreError.Unavailable, "the node has not joined its cluster yet");
        var owners = await PrefixOwner.FindAsync(store, ct).ConfigureAwait(false);
        if (owners.Length == 0 && hasOwned)
        {
            throw Unclaimed(cluster);
        }

        if (owners.Length == 0)
        {
            if (await IsUnusedAsync(new(cluster), ct).ConfigureAwait(false))
            {
                await RequireSharedAsync(new(cluster), self, ct).ConfigureAwait(false);
                await ClaimAsync(new(0, cluster), ct).ConfigureAwait(false);
            }

            owners = await PrefixOwner.FindAsync(store, ct).ConfigureAwait(false);
        }

        if (owners is not [var owner] || owner.ClusterId != cluster)
        {
            _confirmedAt = null;
            throw new ObjectStoreException(
                ObjectStoreError.Fenced, $"cluster {cluster} may not write to {store.Location}: {ReasonOf(owners)}");
        }

        await Admission(ct).ConfigureAwait(false);
        marker.Create();
        if (Interlocked.Exchange(ref _confirmedAt, new(startedAt)) is null)
        {
            Acquired?.Invoke();
        }
    }

    /// <summary>Distinguishes a missing object from a missing store, in which every object is missing. Claims nothing.</summary>
    /// <exception cref="ObjectStoreException">The store has no owner, or is unavailable.</exception>
    public async Task RequireClaimedAsync(CancellationToken ct)
    {
        if (user().ClusterId is { } cluster && await PrefixOwner.FindAsync(store, ct).ConfigureAwait(false) is [])
        {
            throw Unclaimed(cluster);
        }
    }

    private static string ReasonOf(PrefixOwner[] owners) => owners switch
    {
        [] => $"it holds another cluster's data, and {ClusterObjects.Owners} is empty. Use another prefix (broker.object-store.url)",
        [var one] => $"cluster {one.ClusterId} owns it. Use another prefix (broker.object-store.url), "
            + "or restore that cluster into this one with `actorbroker cluster restore`",
        _ => $"several clusters claimed it at once. Delete all but one of {string.Join(", ", owners.Select(each => each.Name))}",
    };

    private ObjectStoreException Unclaimed(string cluster)
    {
        _confirmedAt = null;
        return new(
            ObjectStoreError.NoBucket,
            $"{store.Location} is not the store that cluster {cluster} has used: {ClusterObjects.Owners} is empty. Mount it, correct "
            + "broker.object-store.url, or copy all objects of the old store to it. Only if they are lost or not needed, "
            + $"create the empty object {new PrefixOwner(0, cluster).Name} in it");
    }

    /// <summary>Whether the prefix holds no other cluster's data. An owner deletes the objects of topics that it does not know, so a prefix
    /// whose claim object was lost must not be claimed by another cluster.</summary>
    private async Task<bool> IsUnusedAsync(ClusterObjects cluster, CancellationToken ct) =>
        await store.ListAsync(ClusterObjects.AllSnapshots, ct).ToListAsync(ct).ConfigureAwait(false) is [_, ..] snapshots
            ? snapshots.TrueForAll(each => each.Name.StartsWith($"{cluster.Snapshots}/", StringComparison.Ordinal))
            : !await store.ListAsync(ClusterObjects.Topics, ct).AnyAsync(ct).ConfigureAwait(false);

    /// <summary>Catches a folder that is local to each node, and a node that has another URL.</summary>
    private async Task RequireSharedAsync(ClusterObjects cluster, StoreUser self, CancellationToken ct)
    {
        await store.PutAsync($"{cluster.Nodes}/{self.Node}", ReadOnlyMemory<byte>.Empty, ct).ConfigureAwait(false);
        var seen = await store.ListAsync(cluster.Nodes, ct).ToListAsync(ct).ConfigureAwait(false);
        if (self.OnlineNodes.Where(node => !seen.Exists(each => each.Name == $"{cluster.Nodes}/{node}")).ToArray() is [var missing, ..])
        {
            throw new ObjectStoreException(
                ObjectStoreError.Unavailable,
                $"node {missing} has not written to {store.Location}: broker.object-store.url must name one store that all nodes share");
        }
    }
}

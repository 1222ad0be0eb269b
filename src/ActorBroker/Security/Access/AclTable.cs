using System.Collections.Immutable;
using System.Net;
using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>A cluster's ACLs and their evaluation. Anything that is not allowed is denied.</summary>
/// <remarks>Immutable; any thread.</remarks>
internal sealed class AclTable
{
    public static readonly AclTable Empty = new([]);

    private readonly ILookup<(ResourceKind, string), AccessRule> _named;
    private readonly ILookup<ResourceKind, AccessRule> _prefixed;
    private readonly Dictionary<string, IPNetwork?> _rangesByHost;

    public AclTable(ImmutableHashSet<AccessRule> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        Rules = rules;
        _named = rules.Where(rule => !rule.IsPrefix).ToLookup(rule => (rule.Resource, rule.Name));
        _prefixed = rules.Where(rule => rule.IsPrefix).ToLookup(rule => rule.Resource);
        _rangesByHost = rules.Select(rule => rule.Host).Distinct().ToDictionary(host => host, AddressRanges.Parse);
    }

    public ImmutableHashSet<AccessRule> Rules { get; }

    public AclTable With(IEnumerable<AccessRule> added, IEnumerable<AccessRule> removed) => new(Rules.Except(removed).Union(added));

    /// <summary>Whether a principal may perform an operation on a resource.</summary>
    /// <param name="host">The client's address.</param>
    public bool Allows(string principal, string host, AccessOperation operation, ResourceKind resource, string name) =>
        Allows(new AclSubject(principal, host), operation, resource, name);

    /// <summary>A deny for the user or for any of its groups overrides every allow.</summary>
    internal bool Allows(AclSubject client, AccessOperation operation, ResourceKind resource, string name)
    {
        if (ReservedNames.Has(resource, name)
            && !Allows(client, AccessOperation.Alter, ResourceKind.Cluster, AccessRule.ClusterName))
        {
            return false;
        }

        // The events topic mentions all groups, topics and clients, so access to it also needs a permission on the cluster.
        var isRead = operation is AccessOperation.Read or AccessOperation.DescribeConfigs;
        var onCluster = isRead ? AccessOperation.Describe : AccessOperation.Alter;
        if (resource == ResourceKind.Topic && name == CausalEvent.Topic && operation != AccessOperation.Describe
            && !Allows(client, onCluster, ResourceKind.Cluster, AccessRule.ClusterName))
        {
            return false;
        }

        var isAllowed = false;
        foreach (var rule in Matching(resource, name))
        {
            if (!IsAbout(rule, client))
            {
                continue;
            }

            if (rule.Forbids(operation))
            {
                return false;
            }

            isAllowed |= rule.Gives(operation);
        }

        return isAllowed;
    }

    /// <summary>Whether the principal may perform the operation on at least one resource of this type.</summary>
    public bool AllowsSome(string principal, string host, AccessOperation operation, ResourceKind resource) =>
        AllowsSome(new AclSubject(principal, host), operation, resource);

    internal bool AllowsSome(AclSubject client, AccessOperation operation, ResourceKind resource)
    {
        var own = Rules.Where(rule => rule.Resource == resource && IsAbout(rule, client)).ToArray();
        return own.Any(rule => rule.Gives(operation) && !own.Any(other => other.Forbids(operation) && IsWithin(rule, other)));
    }

    internal bool AllowsAnything(AclSubject client) => Rules.Any(rule => rule.IsAllowed && IsAbout(rule, client));

    /// <summary><see cref="AccessRule.IsAbout"/>, with the client's groups, and without parsing.</summary>
    private bool IsAbout(AccessRule rule, AclSubject client) =>
        client.Is(rule.Principal) && (rule.Host == AccessRule.Everything || NamesAddressOf(rule, client));

    private bool NamesAddressOf(AccessRule rule, AclSubject client) => !(rule.IsAllowed && client.IsBehindLocalProxy)
        && (rule.Host == client.Host
            || (_rangesByHost[rule.Host] is { } range && client.Address is { } address && range.Contains(address)));

    /// <summary>Whether the other ACL covers every resource that this one matches.</summary>
    private static bool IsWithin(AccessRule rule, AccessRule other) =>
        other is { IsPrefix: false, Name: AccessRule.Everything }
        || (rule is not { IsPrefix: false, Name: AccessRule.Everything }
            && (other.IsPrefix ? other.Names(rule.Name) : !rule.IsPrefix && other.Name == rule.Name));

    private IEnumerable<AccessRule> Matching(ResourceKind resource, string name) =>
        _named[(resource, name)].Concat(_named[(resource, AccessRule.Everything)])
            .Concat(_prefixed[resource].Where(rule => rule.Names(name)));
}

namespace ActorBroker.Messages;

/// <summary>An ACL operation. Values are the Kafka protocol's codes (KIP-11).</summary>
public enum AccessOperation : sbyte
{
    /// <summary>In a filter, matches any operation.</summary>
    Any = 1,

    /// <summary>In an ACL, covers all operations.</summary>
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
}

/// <summary>An ACL resource type. Values are the Kafka protocol's codes.</summary>
public enum ResourceKind : sbyte
{
    /// <summary>In a filter, matches any resource type.</summary>
    Any = 1,
    Topic = 2,
    Group = 3,

    /// <summary>The single cluster resource, named <see cref="AccessRule.ClusterName"/>.</summary>
    Cluster = 4,
    TransactionalId = 5,
}

/// <summary>An ACL that allows or denies a principal an operation on a resource. Deny takes precedence (KIP-11, KIP-290).</summary>
/// <param name="Name">The resource name, or its prefix if <paramref name="IsPrefix"/> is set. <see cref="Everything"/> matches all.</param>
/// <param name="Principal"><c>User:alice</c>, or <see cref="AllUsers"/>.</param>
/// <param name="Host">The client's address, or a range such as <c>10.0.7.0/24</c>. <see cref="Everything"/> matches all.</param>
public sealed record AccessRule(
    ResourceKind Resource, string Name, bool IsPrefix, string Principal, string Host, AccessOperation Operation, bool IsAllowed)
{
    public const string Everything = "*";
    public const string UserPrefix = "User:";
    public const string AllUsers = UserPrefix + Everything;
    public const string ClusterName = "kafka-cluster";

    private const int LengthMax = 1000;

    private static readonly Dictionary<ResourceKind, AccessOperation[]> Operations = new()
    {
        [ResourceKind.Topic] =
        [
            AccessOperation.Read, AccessOperation.Write, AccessOperation.Create, AccessOperation.Delete, AccessOperation.Alter,
            AccessOperation.Describe,
            AccessOperation.DescribeConfigs, AccessOperation.AlterConfigs,
        ],
        [ResourceKind.Group] = [AccessOperation.Read, AccessOperation.Delete, AccessOperation.Describe, AccessOperation.DescribeConfigs,
            AccessOperation.AlterConfigs],
        [ResourceKind.Cluster] =
        [
            AccessOperation.Create, AccessOperation.Alter, AccessOperation.Describe, AccessOperation.ClusterAction,
            AccessOperation.DescribeConfigs,
            AccessOperation.AlterConfigs, AccessOperation.IdempotentWrite,
        ],
        [ResourceKind.TransactionalId] = [AccessOperation.Write, AccessOperation.Describe],
    };

    /// <summary>The operations that apply to a resource type.</summary>
    public static IReadOnlyList<AccessOperation> OperationsOn(ResourceKind resource) => Operations[resource];

    /// <summary>Returns a validation message, or null if the ACL is valid.</summary>
    public string? FindProblem()
    {
        if (!Operations.TryGetValue(Resource, out var operations))
        {
            return $"there are no ACLs for resources of kind {(sbyte)Resource}; use topic, group, cluster or transactional-id";
        }

        if (Operation != AccessOperation.All && !operations.Contains(Operation))
        {
            return $"{Operation} cannot be done with a {Resource}; {string.Join(", ", operations)} can";
        }

        if (Resource == ResourceKind.Cluster && (IsPrefix || Name is not (ClusterName or Everything)))
        {
            return $"the cluster is called {ClusterName}";
        }

        if (Name.Length is 0 or > LengthMax)
        {
            return $"a resource's name has 1 to {LengthMax} characters";
        }

        var isUser = Principal.StartsWith(UserPrefix, StringComparison.Ordinal) && Principal.Length > UserPrefix.Length;
        if (!isUser || Principal.Length > LengthMax)
        {
            return $"'{Truncated(Principal)}' is not a principal: write {UserPrefix}NAME, or {AllUsers} for all users";
        }

        return FindHostProblem();
    }

    /// <summary>Returns this ACL with its host address in canonical form. A range stays as it is written.</summary>
    public AccessRule Normalized() => this with { Host = Normalized(Host) };

    /// <summary>Returns the canonical form that nodes use for client addresses.</summary>
    public static string Normalized(string host) => AddressRanges.OfClient(host)?.ToString() ?? host;

    /// <summary>Whether the ACL matches the principal and host.</summary>
    public bool IsAbout(string principal, string host) =>
        (Principal == AllUsers || Principal == principal) && (Host == Everything || Host == host
            || (AddressRanges.OfClient(host) is { } address && AddressRanges.Parse(Host)?.Contains(address) == true));

    /// <summary>Whether the ACL matches the named resource of its resource type.</summary>
    public bool Names(string resource) =>
        IsPrefix ? resource.StartsWith(Name, StringComparison.Ordinal) : Name == Everything || Name == resource;

    /// <summary>Whether the ACL allows the operation. Permission to act on a resource implies permission to describe it.</summary>
    public bool Gives(AccessOperation operation) =>
        IsAllowed && (Operation == AccessOperation.All || Operation == operation || operation switch
        {
            AccessOperation.Describe =>
                Operation is AccessOperation.Read or AccessOperation.Write or AccessOperation.Delete or AccessOperation.Alter,
            AccessOperation.DescribeConfigs => Operation == AccessOperation.AlterConfigs,
            _ => false,
        });

    /// <summary>Whether the ACL denies the operation.</summary>
    public bool Forbids(AccessOperation operation) => !IsAllowed && (Operation == AccessOperation.All || Operation == operation);

    public override string ToString() =>
        $"{Principal} from {Host} {(IsAllowed ? "may" : "must not")} {Operation} {Resource} {Name}{(IsPrefix ? Everything : "")}";

    internal string? FindHostProblem() => Host != Everything && AddressRanges.Parse(Host) is null
        ? $"'{Truncated(Host)}' is not an IP address or range: write 10.0.0.7, 10.0.7.0/24, fd00::/8, or {Everything} for all hosts"
        : null;

    private static string Truncated(string text) => text.Length > LengthMax ? text[..LengthMax] : text;
}

using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Sessions.Handlers;

/// <summary>Finds rules as Kafka's tools ask for them (KIP-290).</summary>
/// <param name="Resource">1: each kind.</param>
/// <param name="Name">Null: each.</param>
/// <param name="Pattern">See the constants.</param>
internal sealed record AclFilter(sbyte Resource, string? Name, sbyte Pattern, string? Principal, string? Host, sbyte Operation, sbyte Permission)
{
    public const sbyte Literal = 3;
    public const sbyte Prefixed = 4;
    public const sbyte Forbidden = 2;
    public const sbyte Allowed = 3;

    /// <summary>Whatever it is, where something could stand.</summary>
    private const sbyte Any = 1;

    /// <summary>All rules that speak of a resource of the name, also those with a prefix and those for everything.</summary>
    private const sbyte Match = 2;

    public static AclFilter Of(DescribeAclsRequest body) => new(
        body.ResourceTypeFilter, body.ResourceNameFilter, body.PatternTypeFilter, body.PrincipalFilter, body.HostFilter, body.Operation, body.PermissionType);

    public static AclFilter Of(DeleteAclsRequest.DeleteAclsFilter body) => new(
        body.ResourceTypeFilter, body.ResourceNameFilter, body.PatternTypeFilter, body.PrincipalFilter, body.HostFilter, body.Operation, body.PermissionType);

    public static sbyte PatternOf(AccessRule rule) => rule.IsPrefix ? Prefixed : Literal;

    public static sbyte PermissionOf(AccessRule rule) => rule.IsAllowed ? Allowed : Forbidden;

    /// <summary>What is wrong with it, for people; null: nothing.</summary>
    public string? FindProblem() =>
        Resource is < Any or > AclValidation.ResourceMax || Operation is < Any or > AclValidation.OperationMax
        || Permission is < Any or > Allowed || Pattern is < Any or > Prefixed
            ? $"resource type {Resource}, pattern type {Pattern}, operation {Operation} or permission type {Permission} is unknown"
            : null;

    public bool Finds(AccessRule rule) =>
        (Resource == Any || Resource == (sbyte)rule.Resource)
        && (Operation == Any || Operation == (sbyte)rule.Operation)
        && (Permission == Any || Permission == PermissionOf(rule))
        && (Principal is null || Principal == rule.Principal)
        && (Host is null || AccessRule.Normalized(Host) == rule.Host)
        && Pattern switch
        {
            Any => Name is null || Name == rule.Name,
            Match => Name is null || rule.Names(Name),
            _ => Pattern == PatternOf(rule) && (Name is null || Name == rule.Name),
        };
}

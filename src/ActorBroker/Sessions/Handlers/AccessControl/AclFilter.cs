using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>An ACL filter of DescribeAcls or DeleteAcls (KIP-290).</summary>
/// <param name="Resource">1 matches any type.</param>
/// <param name="Name">Null matches any name.</param>
/// <param name="Pattern">See the constants.</param>
internal sealed record AclFilter(
    sbyte Resource, string? Name, sbyte Pattern, string? Principal, string? Host, sbyte Operation, sbyte Permission)
{
    public const sbyte Literal = 3;
    public const sbyte Prefixed = 4;
    public const sbyte Forbidden = 2;
    public const sbyte Allowed = 3;

    /// <summary>The protocol's wildcard value.</summary>
    private const sbyte Any = 1;

    /// <summary>Matches every ACL that applies to the name, including prefixed and wildcard ACLs.</summary>
    private const sbyte Match = 2;

    public static AclFilter Of(DescribeAclsRequest body) => new(
        body.ResourceTypeFilter, body.ResourceNameFilter, body.PatternTypeFilter, body.PrincipalFilter, body.HostFilter, body.Operation,
        body.PermissionType);

    public static AclFilter Of(DeleteAclsRequest.DeleteAclsFilter body) => new(
        body.ResourceTypeFilter, body.ResourceNameFilter, body.PatternTypeFilter, body.PrincipalFilter, body.HostFilter, body.Operation,
        body.PermissionType);

    public static sbyte PatternOf(AccessRule rule) => rule.IsPrefix ? Prefixed : Literal;

    public static sbyte PermissionOf(AccessRule rule) => rule.IsAllowed ? Allowed : Forbidden;

    /// <summary>Returns why the filter is invalid, or null.</summary>
    public string? FindProblem() =>
        Resource is < Any or > AclValidation.ResourceMax || Operation is < Any or > AclValidation.OperationMax
        || Permission is < Any or > Allowed || Pattern is < Any or > Prefixed
            ? $"resource type {Resource}, pattern type {Pattern}, operation {Operation} or permission type {Permission} is unknown"
            : null;

    public bool Matches(AccessRule rule) =>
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

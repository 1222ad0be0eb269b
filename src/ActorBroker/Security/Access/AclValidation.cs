using ActorBroker.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Security.Access;

/// <summary>Which ACLs the metadata can hold: all that earlier releases stored, including those that can never match.</summary>
/// <remarks>A new ACL must also pass <see cref="AccessSettings.WhyUnenforceable"/>.</remarks>
internal static class AclValidation
{
    /// <summary>The protocol's highest resource type, <c>User</c>.</summary>
    public const sbyte ResourceMax = 7;

    /// <summary>The protocol's highest operation, <c>DescribeTokens</c>.</summary>
    public const sbyte OperationMax = 14;

    private const int LengthMax = 1000;

    /// <returns>Null: the ACL can be stored.</returns>
    public static string? WhyInvalid(AccessRule acl) => acl switch
    {
        { Host.Length: > 0 and <= LengthMax } when (acl with { Host = AccessRule.Everything }).FindProblem() is null => null,
        { Resource: < ResourceKind.Topic or > (ResourceKind)ResourceMax } =>
            $"resource type {(sbyte)acl.Resource} is invalid in an ACL: use 2 (topic) to {ResourceMax}",
        { Operation: < AccessOperation.All or > (AccessOperation)OperationMax } =>
            $"operation {(sbyte)acl.Operation} is invalid in an ACL: use 2 (all) to {OperationMax}",
        { Resource: ResourceKind.Cluster, Name: not AccessRule.ClusterName } => $"the cluster resource is named {AccessRule.ClusterName}",
        { Name.Length: 0 or > LengthMax } or { Principal.Length: > LengthMax } or { Host.Length: 0 or > LengthMax } =>
            $"the resource name, principal and host of an ACL have 1 to {LengthMax} characters each",
        _ when acl.Principal.Split(':', 2) is not [{ Length: > 0 }, { Length: > 0 }] =>
            $"principal '{acl.Principal}' is invalid: write {AccessRule.UserPrefix}NAME, or {AccessRule.AllUsers} for all users",
        _ => null,
    };

    /// <summary>Why some nodes of a cluster of this version would ignore the ACL, or null.</summary>
    public static string? WhyTooEarly(AccessRule acl, int clusterVersion) =>
        acl.Host.Contains('/', StringComparison.Ordinal) && clusterVersion < ClusterFeature.AclRanges.Version
            ? ClusterFeature.AclRanges.Refusal
            : null;
}

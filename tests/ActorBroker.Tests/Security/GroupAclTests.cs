using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Tests.Security;

/// <summary>A caller is its user and the groups in its token.</summary>
public sealed class GroupAclTests
{
    private const string Host = "10.0.0.7";

    /// <summary>Tries every combination of no ACL, an allow and a deny for six principals, for a user who re-authenticates.</summary>
    [Fact]
    public void Any_allow_is_enough_and_any_deny_wins()
    {
        string[] principals = ["User:ann", "User:*", "Group:a", "Group:b", "User:a", "Group:ann"];
        string[][] memberships = [[], ["Group:a"], ["Group:b"], ["Group:a", "Group:b"], []];
        var combinations = principals.Aggregate(
            (IEnumerable<AccessRule[]>)[[]],
            (all, who) => all.SelectMany(acls => (AccessRule[][])[acls, [.. acls, Acl(who, true)], [.. acls, Acl(who, false)]]));
        foreach (var acls in combinations)
        {
            var permissions = PermissionsOf(acls);
            foreach (var groups in memberships)
            {
                permissions.Identity = new UserIdentity("ann") { Groups = [.. groups] };
                var own = Array.FindAll(acls, acl => acl.Principal is "User:ann" or "User:*" || groups.Contains(acl.Principal));
                var expected = own.Length > 0 && own.All(acl => acl.IsAllowed);

                Assert.Equal(expected, MayRead(permissions));
                Assert.Equal(expected, permissions.AllowsSome(AccessOperation.Read, ResourceKind.Topic));
                Assert.Equal(expected, permissions.Subject!.MayRead("t", new AclTable([.. acls])));
                Assert.Equal(!own.Any(acl => acl.IsAllowed), permissions.HasNoPermissions());
            }
        }
    }

    [Theory]
    [InlineData(Host, true)]
    [InlineData("10.0.0.8", false)]
    public void A_group_ACL_can_be_limited_to_a_host(string host, bool isAllowed) =>
        Assert.Equal(isAllowed, MayRead(PermissionsOf(Acl("Group:a", true) with { Host = host })));

    private static AccessRule Acl(string principal, bool isAllowed) =>
        new(ResourceKind.Topic, "t", false, principal, AccessRule.Everything, AccessOperation.Read, isAllowed);

    private static bool MayRead(ClientPermissions permissions) => permissions.Allows(AccessOperation.Read, ResourceKind.Topic, "t");

    private static ClientPermissions PermissionsOf(params AccessRule[] acls)
    {
        var stored = new AclTable([.. acls]);
        return new ClientPermissions(new AccessSettings(true, []) { WhyGroupsAreIgnored = null }, () => stored, Host)
        {
            Identity = new UserIdentity("ann") { Groups = ["Group:a"] },
        };
    }
}

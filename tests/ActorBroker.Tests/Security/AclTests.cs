using ActorBroker.Messages;
using ActorBroker.Security.Access;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Messages.AccessOperation;
using static ActorBroker.Messages.ResourceKind;

namespace ActorBroker.Tests.Security;

/// <summary>Authorization with Kafka's ACL semantics.</summary>
public sealed class AclTests
{
    private static readonly Config FixedSeed = Config.QuickThrowOnFailure.WithReplay(1UL, 1UL);

    private const string Alice = "User:alice";

    [Fact]
    public void No_ACL_allows_more_than_reading_the_audit_topic()
    {
        var acls = new AclTable([new(ResourceKind.Topic, "*", false, Alice, "*", AccessOperation.All, true)]);
        var permissions = new ClientPermissions(
            new AccessSettings(true, []) { AuditTopic = "audit" }, () => acls, "1.1.1.1")
        { User = "alice" };

        Assert.True(permissions.Allows(AccessOperation.Read, ResourceKind.Topic, "audit"));
        Assert.All(
            [AccessOperation.Write, AccessOperation.Delete, AccessOperation.AlterConfigs],
            operation => Assert.False(permissions.Allows(operation, ResourceKind.Topic, "audit")));
    }

    [Fact]
    public void Access_is_denied_without_a_matching_ACL()
    {
        var acls = Acls(new AccessRule(Topic, "orders", false, Alice, "*", Read, true));

        Assert.True(Allows(acls, Read, "orders"));
        Assert.True(Allows(acls, Describe, "orders"));    // Read implies Describe
        Assert.False(Allows(acls, Write, "orders"));
        Assert.False(Allows(acls, Read, "orders-2"));
        Assert.False(acls.Allows("User:bob", "10.0.0.1", Read, Topic, "orders"));
        Assert.False(acls.Allows(Alice, "10.0.0.1", Read, Group, "orders"));
        Assert.False(AclTable.Empty.Allows(Alice, "10.0.0.1", Read, Topic, "orders"));
    }

    [Fact]
    public void Deny_overrides_allow()
    {
        var acls = Acls(
            new AccessRule(Topic, "*", false, "User:*", "*", All, true),
            new AccessRule(Topic, "secret-", true, Alice, "*", Read, false),
            new AccessRule(Topic, "audit", false, "User:*", "10.0.0.1", All, false));

        Assert.True(Allows(acls, Read, "orders"));
        Assert.False(Allows(acls, Read, "secret-plans"));
        Assert.True(Allows(acls, Write, "secret-plans"));
        Assert.True(Allows(acls, Describe, "secret-plans"));
        Assert.False(Allows(acls, Describe, "audit"));
        Assert.True(acls.Allows(Alice, "10.0.0.2", Read, Topic, "audit"));
    }

    [Fact]
    public void Write_to_any_topic_is_allowed_unless_every_allowed_topic_is_denied()
    {
        var allowed = new AccessRule(Topic, "orders-", true, Alice, "*", Write, true);

        Assert.True(Acls(allowed).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Acls(allowed).AllowsSome(Alice, "x", Read, Topic));
        Assert.True(Acls(allowed, Forbidden("orders-1", false)).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Acls(allowed, Forbidden("orders", true)).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Acls(allowed, Forbidden("*", false)).AllowsSome(Alice, "x", Write, Topic));

        static AccessRule Forbidden(string name, bool isPrefix) => new(Topic, name, isPrefix, Alice, "*", Write, false);
    }

    /// <summary>The result equals that of a linear scan of all ACLs.</summary>
    [Fact]
    public void ACL_lookup_works_for_any_resource_name()
    {
        var names = Gen.Elements("*", "a", "ab", "abc", "b");
        var rules =
            from name in names
            from isPrefix in Gen.Elements(true, false)
            from principal in Gen.Elements(Alice, "User:*", "User:bob")
            from host in Gen.Elements("*", "1.1.1.1")
            from operation in Gen.Elements(All, Read, Write, Describe, Alter)
            from isAllowed in Gen.Elements(true, true, false)
            select new AccessRule(Topic, name, isPrefix && name != "*", principal, host, operation, isAllowed);
        var cases =
            from all in rules.ListOf()
            from name in names
            from operation in Gen.Elements(Read, Write, Describe)
            select (all, name, operation);

        Prop.ForAll(cases.ToArbitrary(), each =>
        {
            var about = each.all.Where(
                rule => (rule.Principal == Alice || rule.Principal == "User:*") && (rule.Host == "*" || rule.Host == "1.1.1.1")
                && (rule.IsPrefix ? each.name.StartsWith(rule.Name, StringComparison.Ordinal) : rule.Name == "*" || rule.Name == each.name))
                    .ToArray();
            var isForbidden = about.Any(rule => !rule.IsAllowed && (rule.Operation == All || rule.Operation == each.operation));
            var isAllowed = about.Any(
                rule => rule.IsAllowed && (rule.Operation == All || rule.Operation == each.operation || each.operation == Describe));
            return Acls([.. each.all]).Allows(Alice, "1.1.1.1", each.operation, Topic, each.name) == (isAllowed && !isForbidden);
        }).Check(FixedSeed);
    }

    [Fact]
    public void Decisions_are_cached_until_the_ACLs_change()
    {
        var acls = Acls(new AccessRule(Topic, "t", false, Alice, "*", Read, true));
        var permissions = new ClientPermissions(new AccessSettings(true, ["User:root"]), () => acls, "1.1.1.1");

        Assert.False(permissions.Allows(Read, Topic, "t"));
        permissions.User = "alice";
        Assert.True(permissions.Allows(Read, Topic, "t"));
        Assert.Equal((1 << (int)Read) | (1 << (int)Describe), permissions.OperationsOn(Topic, "t"));
        acls = AclTable.Empty;
        Assert.False(permissions.Allows(Read, Topic, "t"));
        permissions.User = "root";
        Assert.True(permissions.Allows(Read, Topic, "t"));
    }

    [Theory]
    [InlineData(ResourceKind.Cluster, "x", Alice, "*", Describe, "kafka-cluster")]
    [InlineData(Topic, "t", Alice, "*", IdempotentWrite, "cannot be done")]
    [InlineData(Topic, "t", "alice", "*", Read, "write User:NAME")]
    [InlineData(Topic, "t", Alice, "host.example.com", Read, "is not an IP address")]
    [InlineData(Topic, "", Alice, "*", Read, "1 to 1000 characters")]
    [InlineData(ResourceKind.Any, "t", Alice, "*", Read, "no ACLs for resources")]
    public void Invalid_ACL_is_rejected(
        ResourceKind resource, string name, string principal, string host, AccessOperation operation, string problem) =>
        Assert.Contains(
            problem, new AccessRule(resource, name, false, principal, host, operation, true).FindProblem(), StringComparison.Ordinal);

    /// <summary>The allow is for Alice to read topics that begin with "shop." from 10.0.0.0/8.</summary>
    [Theory]
    [InlineData("shop.salaries", false, "Role:interns", "*", Read, true)]
    [InlineData("s", true, "User:*", "10.1.0.0/16", All, true)]
    [InlineData("*", false, Alice, "app.example", Describe, true)]
    [InlineData("shop", false, Alice, "*", Read, false)]
    [InlineData("shop.*", false, Alice, "*", Read, false)]
    [InlineData("*", false, "User:bob", "*", Read, false)]
    [InlineData("*", false, Alice, "11.0.0.0/8", Read, false)]
    [InlineData("*", false, Alice, "*", Write, false)]
    public void Deny_limits_the_allows_that_it_may_overlap(
        string name, bool isPrefix, string principal, string host, AccessOperation operation, bool limits) => Assert.Equal(
        limits,
        AclChecks.Limits(
            new(Topic, name, isPrefix, principal, host, operation, false), new(Topic, "shop.", true, Alice, "10.0.0.0/8", Read, true)));

    [Theory]
    [InlineData("2001:DB8:0:0:0:0:0:1", "2001:db8::1")]
    [InlineData("::ffff:10.0.0.7", "10.0.0.7")]
    [InlineData("*", "*")]
    public void Host_address_is_normalized(string host, string kept) =>
        Assert.Equal(kept, new AccessRule(Topic, "t", false, Alice, host, Read, false).Normalized().Host);

    private static bool Allows(AclTable acls, AccessOperation operation, string topic) =>
        acls.Allows(Alice, "10.0.0.1", operation, Topic, topic);

    private static AclTable Acls(params AccessRule[] rules) => new([.. rules]);
}

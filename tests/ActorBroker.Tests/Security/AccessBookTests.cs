using ActorBroker.Messages;
using ActorBroker.Security.Access;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Messages.AccessOperation;
using static ActorBroker.Messages.ResourceKind;

namespace ActorBroker.Tests.Security;

/// <summary>Authorization with Kafka's ACL semantics.</summary>
public sealed class AccessBookTests
{
    private static readonly Config FixedSeed = Config.QuickThrowOnFailure.WithReplay(1UL, 1UL);

    private const string Alice = "User:alice";

    [Fact]
    public void No_rule_allows_more_with_the_audit_topic_than_to_read_it()
    {
        var book = new AccessBook([new(ResourceKind.Topic, "*", false, Alice, "*", AccessOperation.All, true)]);
        var rights = new ClientRights(new AccessSettings(true, []) { AuditTopic = "audit" }, () => book, "1.1.1.1") { User = "alice" };

        Assert.True(rights.Allows(AccessOperation.Read, ResourceKind.Topic, "audit"));
        Assert.All([AccessOperation.Write, AccessOperation.Delete, AccessOperation.AlterConfigs], operation => Assert.False(rights.Allows(operation, ResourceKind.Topic, "audit")));
    }

    [Fact]
    public void Nothing_is_allowed_that_no_rule_allows()
    {
        var book = Book(new AccessRule(Topic, "orders", false, Alice, "*", Read, true));

        Assert.True(Allows(book, Read, "orders"));
        Assert.True(Allows(book, Describe, "orders"));    // Read implies Describe
        Assert.False(Allows(book, Write, "orders"));
        Assert.False(Allows(book, Read, "orders-2"));
        Assert.False(book.Allows("User:bob", "10.0.0.1", Read, Topic, "orders"));
        Assert.False(book.Allows(Alice, "10.0.0.1", Read, Group, "orders"));
        Assert.False(AccessBook.Empty.Allows(Alice, "10.0.0.1", Read, Topic, "orders"));
    }

    [Fact]
    public void What_is_forbidden_stays_so_whatever_else_allows_it()
    {
        var book = Book(
            new AccessRule(Topic, "*", false, "User:*", "*", All, true),
            new AccessRule(Topic, "secret-", true, Alice, "*", Read, false),
            new AccessRule(Topic, "audit", false, "User:*", "10.0.0.1", All, false));

        Assert.True(Allows(book, Read, "orders"));
        Assert.False(Allows(book, Read, "secret-plans"));
        Assert.True(Allows(book, Write, "secret-plans"));
        Assert.True(Allows(book, Describe, "secret-plans"));
        Assert.False(Allows(book, Describe, "audit"));
        Assert.True(book.Allows(Alice, "10.0.0.2", Read, Topic, "audit"));
    }

    [Fact]
    public void Somebody_may_write_somewhere_unless_all_of_it_is_forbidden()
    {
        var allowed = new AccessRule(Topic, "orders-", true, Alice, "*", Write, true);

        Assert.True(Book(allowed).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Book(allowed).AllowsSome(Alice, "x", Read, Topic));
        Assert.True(Book(allowed, Forbidden("orders-1", false)).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Book(allowed, Forbidden("orders", true)).AllowsSome(Alice, "x", Write, Topic));
        Assert.False(Book(allowed, Forbidden("*", false)).AllowsSome(Alice, "x", Write, Topic));

        static AccessRule Forbidden(string name, bool isPrefix) => new(Topic, name, isPrefix, Alice, "*", Write, false);
    }

    /// <summary>The result equals that of a linear scan of all ACLs.</summary>
    [Fact]
    public void Rules_are_found_whatever_they_are_called()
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
            var about = each.all.Where(rule => (rule.Principal == Alice || rule.Principal == "User:*") && (rule.Host == "*" || rule.Host == "1.1.1.1")
                && (rule.IsPrefix ? each.name.StartsWith(rule.Name, StringComparison.Ordinal) : rule.Name == "*" || rule.Name == each.name)).ToArray();
            var isForbidden = about.Any(rule => !rule.IsAllowed && (rule.Operation == All || rule.Operation == each.operation));
            var isAllowed = about.Any(rule => rule.IsAllowed && (rule.Operation == All || rule.Operation == each.operation || each.operation == Describe));
            return Book([.. each.all]).Allows(Alice, "1.1.1.1", each.operation, Topic, each.name) == (isAllowed && !isForbidden);
        }).Check(FixedSeed);
    }

    [Fact]
    public void Answers_are_remembered_until_the_rules_change()
    {
        var book = Book(new AccessRule(Topic, "t", false, Alice, "*", Read, true));
        var rights = new ClientRights(new AccessSettings(true, ["User:root"]), () => book, "1.1.1.1");

        Assert.False(rights.Allows(Read, Topic, "t"));
        rights.User = "alice";
        Assert.True(rights.Allows(Read, Topic, "t"));
        Assert.Equal((1 << (int)Read) | (1 << (int)Describe), rights.OperationsOn(Topic, "t"));
        book = AccessBook.Empty;
        Assert.False(rights.Allows(Read, Topic, "t"));
        rights.User = "root";
        Assert.True(rights.Allows(Read, Topic, "t"));
    }

    [Theory]
    [InlineData(ResourceKind.Cluster, "x", Alice, "*", Describe, "kafka-cluster")]
    [InlineData(Topic, "t", Alice, "*", IdempotentWrite, "cannot be done")]
    [InlineData(Topic, "t", "alice", "*", Read, "write User:NAME")]
    [InlineData(Topic, "t", Alice, "host.example.com", Read, "is not an IP address")]
    [InlineData(Topic, "", Alice, "*", Read, "1 to 1000 characters")]
    [InlineData(ResourceKind.Any, "t", Alice, "*", Read, "no ACLs for resources")]
    public void Nonsense_is_no_rule(ResourceKind resource, string name, string principal, string host, AccessOperation operation, string problem) =>
        Assert.Contains(problem, new AccessRule(resource, name, false, principal, host, operation, true).FindProblem(), StringComparison.Ordinal);

    [Theory]
    [InlineData("2001:DB8:0:0:0:0:0:1", "2001:db8::1")]
    [InlineData("::ffff:10.0.0.7", "10.0.0.7")]
    [InlineData("*", "*")]
    public void An_address_is_kept_as_nodes_write_it(string host, string kept) => Assert.Equal(kept, new AccessRule(Topic, "t", false, Alice, host, Read, false).Normalized().Host);

    private static bool Allows(AccessBook book, AccessOperation operation, string topic) => book.Allows(Alice, "10.0.0.1", operation, Topic, topic);

    private static AccessBook Book(params AccessRule[] rules) => new([.. rules]);
}

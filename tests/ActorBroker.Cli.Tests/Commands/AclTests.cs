using ActorBroker.Cli.Tests.Support;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The tool never lets an ACL or a quota look effective when it is not.</summary>
public sealed class AclTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Theory]
    [InlineData("acls deny Group:devs all --topic t")]
    [InlineData("acls deny shop all --topic a,b")]
    [InlineData("acls deny shop all --topic t --from 10.0.7/24")]
    [InlineData("acls deny User:User:shop all --topic t")]
    [InlineData("acls deny shop all --topic *-eu")]
    public async Task Acl_that_can_never_match_is_a_usage_error(string line) => (await RunAsync(line)).FailedWith(2);

    [Fact]
    public async Task Acl_on_a_cluster_without_authorization_comes_with_a_warning()
    {
        Assert.Matches("warning: authorization is off", (await RunAsync("acls deny shop all --topic t")).Ok().Error);
        var listed = (await RunAsync("acls list --user User:shop --json")).Ok();

        Assert.Matches("warning: authorization is off", listed.Error);
        Assert.Equal("shop", Assert.Single(listed.Json).GetProperty("user").GetString());
    }

    [Theory]
    [InlineData("allow", "")]
    [InlineData("deny", " --denied")]
    public async Task Roles_and_operations_are_separated_by_commas(string verb, string flag)
    {
        Assert.Equal(4, (await RunAsync($"acls {verb} {verb} reader,read,write,create,describe-configs --topic t*")).Ok().Lines.Length);
        (await RunAsync($"acls {verb} {verb} delete,wrote --topic t*")).FailedWith(2);
        (await RunAsync($"acls {verb} {verb} delete, --topic t*")).FailedWith(2);
        var removed = (await RunAsync($"acls remove {verb} write,create --topic t*{flag}")).Ok();

        var left = (await RunAsync($"acls list --user {verb} --json")).Ok().Json.Select(acl => acl.GetProperty("operation").GetString());
        Assert.Equal(["describe-configs", "read"], left.Order(StringComparer.Ordinal));
        Assert.Empty(removed.Error);
        Assert.Matches("only 1 of these 2 ACLs existed", (await RunAsync($"acls remove {verb} read,write --topic t*{flag}")).Ok().Error);
    }

    [Fact]
    public async Task Principal_that_looks_like_a_pattern_comes_with_advice() =>
        Assert.Matches("is no wildcard", (await RunAsync("acls deny bill* all --topic t")).Ok().Error);

    [Fact]
    public async Task Acl_for_a_subject_needs_the_setting_that_its_refusal_names()
    {
        await using var node = await BrokerNode.StartAsync(new() { Set = ["broker.security.certificate-user=subject"] });

        var refused = await RunAsync("acls deny User:CN=billing all --topic t");

        refused.FailedWith(1);
        Assert.Matches("certificate-user = subject", refused.Error);
        (await CliRun.OfAsync("acls", "deny", "User:CN=billing", "all", "--topic", "t", "-b", node.Bootstrap)).Ok();
    }

    [Theory]
    [InlineData("Group:devs")]
    [InlineData("User:User:shop")]
    public async Task Stored_acl_that_matches_no_user_is_listed_in_full_and_can_be_removed(string principal)
    {
        await using var node = await BrokerNode.StartAsync();
        await EarlierAcls.StoreAsync(node, new AccessRule(ResourceKind.Topic, "t", false, principal, "*", AccessOperation.All, false));

        var listed = (await CliRun.OfAsync("acls", "list", "--user", principal, "-b", node.Bootstrap)).Ok();

        Assert.StartsWith(principal, listed.Lines[1], StringComparison.Ordinal);
        Assert.Matches($"{principal}.* has no effect", listed.Error);
        (await CliRun.OfAsync("acls", "remove", principal, "all", "--topic", "t", "--denied", "-b", node.Bootstrap)).Ok();
    }

    [Fact]
    public async Task Acl_takes_a_range()
    {
        (await RunAsync("acls deny ranged all --topic t --from 10.0.7.0/24")).Ok();

        Assert.EndsWith("10.0.7.0/24", (await RunAsync("acls list --user ranged")).Ok().Lines[1], StringComparison.Ordinal);
        (await RunAsync("acls remove ranged all --topic t --from 10.0.7.0/24 --denied")).Ok();
    }

    [Fact]
    public async Task Quota_for_all_users_is_the_default_and_one_for_a_group_is_refused()
    {
        (await RunAsync("quotas set user=User:* producer_byte_rate=1000000")).Ok();

        (await RunAsync("quotas remove user")).Ok();
        Assert.Matches("cannot name a group", (await RunAsync("quotas set user=Group:devs producer_byte_rate=1")).Error);
    }

    [Fact]
    public async Task Quota_takes_a_principal_and_a_client_id_together()
    {
        (await RunAsync("quotas set user=User:CN=a,O=b,client-id=etl producer_byte_rate=1")).Ok();

        var client = Assert.Single((await RunAsync("quotas list --json")).Ok().Json).GetProperty("client");

        Assert.Equal("""{"user":"CN=a,O=b","client-id":"etl"}""", client.GetRawText());
        (await RunAsync("quotas remove client-id=etl,user=CN=a,O=b")).Ok();
    }

    [Fact]
    public async Task Password_is_set_one_mechanism_at_a_time_where_the_broker_demands_it()
    {
        await using var kafka = new FakeCluster();

        (await CliRun.WithInputAsync("pencil\n", "users", "set", "shop", "-b", kafka.Bootstrap)).Ok();

        Assert.Equal([("shop", 1), ("shop", 2)], kafka.Credentials);
    }

    [Fact]
    public async Task Acl_for_a_group_needs_the_groups_claim_and_a_full_name()
    {
        using var folder = new TemporaryFolder();
        await using var node = await BrokerNode.StartAsync(new()
        {
            Config = $$"""
                broker.kafka.listeners.tokens { host = "127.0.0.1", protocol = sasl_plaintext, mechanisms = OAUTHBEARER }
                broker.security { authorization = on, super-users = ANONYMOUS }
                broker.security.oauth { keys = "{{new Uri(folder["keys.json"])}}", issuer = i, audience = a, groups-claim = groups }
                """,
        });

        Assert.Matches("oauth.groups-claim", (await RunAsync("acls deny Group:devs all --topic t")).Error);
        Assert.Empty((await DenyAsync("Group:devs")).Ok().Error);
        Assert.StartsWith("Group:devs ", (await DenyAsync("group:devs")).Ok().Output, StringComparison.Ordinal);
        (await DenyAsync("Group:*")).FailedWith(2);

        Task<CliRun> DenyAsync(string who) => CliRun.OfAsync("acls", "deny", who, "all", "--topic", "t", "--bootstrap", node.Bootstrap);
    }

    private Task<CliRun> RunAsync(string line) => broker.RunAsync(line.Split(' '));
}

using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Tests.Support;
using ActorBroker.Versions;
using Akka.Actor;

namespace ActorBroker.Tests.Security;

/// <summary>An ACL's host may be a CIDR range (KIP-1276).</summary>
public sealed class AclRangeTests
{
    private static readonly AccessRule Allow = new(ResourceKind.Topic, "t", false, AccessRule.AllUsers, "*", AccessOperation.All, true);

    [Theory]
    [InlineData("10.0.7.0/24", "10.0.7.0", true)]
    [InlineData("10.0.7.0/24", "10.0.7.255", true)]
    [InlineData("10.0.7.0/24", "10.0.8.0", false)]
    [InlineData("10.0.7.9/22", "10.0.4.1", true)]
    [InlineData("10.0.7.9/32", "10.0.7.9", true)]
    [InlineData("10.0.7.0/24", "::ffff:10.0.7.1", true)]
    [InlineData("::ffff:10.0.7.0/120", "10.0.7.1", true)]
    [InlineData("::ffff:10.0.7.0/120", "10.0.8.1", false)]
    [InlineData("0.0.0.0/0", "192.0.2.1", true)]
    [InlineData("0.0.0.0/0", "2001:db8::1", false)]
    [InlineData("::/0", "192.0.2.1", false)]
    [InlineData("2001:DB8:0::/32", "2001:db8:ffff::1", true)]
    [InlineData("2001:db8::/32", "2001:db9::1", false)]
    [InlineData("fe80::/10", "fe80::1%2", true)]
    [InlineData("fe80::1", "fe80::1%2", true)]
    [InlineData("app.example/24", "10.0.7.1", false)]    // stored by an earlier release
    public void Range_allows_and_denies_exactly_its_addresses(string range, string client, bool isInside)
    {
        var acl = Allow with { Host = range };

        Assert.Equal(isInside, MayRead(acl));
        Assert.Equal(!isInside, MayRead(Allow, acl with { IsAllowed = false }));
        Assert.Equal(isInside, acl.IsAbout("User:ann", client));

        bool MayRead(params AccessRule[] acls) =>
            new AclTable([.. acls]).Allows("User:ann", client, AccessOperation.Read, ResourceKind.Topic, "t");
    }

    [Fact]
    public async Task Deny_for_a_subnet_stops_a_connected_client()
    {
        await using var node = await BrokerNode.StartAsync(new()
        {
            Config = """
                broker.kafka.listeners.secured.protocol = sasl_plaintext
                broker.security { authorization = on, super-users = root }
                """,
        });
        await StoreAsync(node, Allow with { Host = "127.0.0.0/9" });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        Assert.Equal(0, await client.ProduceAsync("t", 0, "a"));

        await StoreAsync(node, Allow with { Host = "127.0.0.0/8", IsAllowed = false });

        var fetched = await client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (ErrorCode)fetched.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Range_is_refused_until_the_upgrade_is_finalized()
    {
        await using var node = await BrokerNode.StartAsync(
            new() { Release = BrokerRelease.Previous, Set = ["broker.log.flush-policy=os"] });
        await using var client = await KafkaClient.ConnectAsync(node);

        var created = await client.AskAsync<CreateAclsResponse>(
            new CreateAclsRequest { Creations = [Of("10.0.0.0/8"), Of("10.0.0.1")] }, 3);

        Assert.Equal([ErrorCode.InvalidRequest, ErrorCode.None], created.Results.Select(result => (ErrorCode)result.ErrorCode));
        Assert.Contains(UpgradeNames.FinalizeCommand, created.Results[0].ErrorMessage, StringComparison.Ordinal);
        Assert.IsType<ControllerRefused>(await AskAsync(node, Allow with { Host = "10.0.0.0/8" }));    // from a node of that release

        static CreateAclsRequest.AclCreation Of(string host) => new()
        {
            ResourceType = 2,
            ResourceName = "t",
            ResourcePatternType = 3,
            Principal = AccessRule.AllUsers,
            Host = host,
            Operation = 2,
            PermissionType = 2,
        };
    }

    private static async Task StoreAsync(BrokerNode node, AccessRule acl) => Assert.IsType<SecurityChanged>(await AskAsync(node, acl));

    private static Task<IReply> AskAsync(BrokerNode node, AccessRule acl) =>
        node.Metadata.Controller.Ask<IReply>(new ChangeAccess(default, [acl], []), TimeSpan.FromMinutes(1));
}

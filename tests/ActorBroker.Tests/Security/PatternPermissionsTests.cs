using System.Text;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Security;

/// <summary>A subscription pattern matches only topics that the member may read.</summary>
public sealed class PatternPermissionsTests
{
    [Theory]
    [InlineData("User:ANONYMOUS")]
    [InlineData("Group:readers")]
    public async Task Assignment_follows_ACL_changes_and_survives_a_restart(string principal)
    {
        using TemporaryFolder folder = new(), keys = new();
        using var issuer = new TokenIssuer();
        var trust = issuer.ConfigIn(keys.Path);
        await using (var node = await StartAsync(folder, trust))
        {
            await using var admin = await LogInAsync(node);
            await using var limited = principal == "User:ANONYMOUS"
                ? await KafkaClient.ConnectAsync(node)
                : await ConnectAsync(node, "OAUTHBEARER", TokenIssuer.SaslMessage(issuer.Issue(TokenIssuer.GroupsClaim("readers"))));
            await admin.CreateTopicAsync("open", partitions: 4);
            await admin.CreateTopicAsync("secret", partitions: 4);
            await CreateReadAclAsync(admin, principal, ResourceKind.Group, "g", isAllowed: true);
            await CreateReadAclAsync(admin, principal, ResourceKind.Topic, "open", isAllowed: true);

            await JoinAsync(limited, "limited");
            await ExpectAsync(admin, "open");
            await JoinAsync(admin, "admin");    // from now on the group as a whole reads both
            await CreateReadAclAsync(admin, principal, ResourceKind.Topic, "open", isAllowed: false);
            await ExpectAsync(admin);
        }

        await using var again = await StartAsync(folder, trust);
        await using var later = await LogInAsync(again);
        await CreateReadAclAsync(later, principal, ResourceKind.Topic, "secret", isAllowed: true);
        await ExpectAsync(later, "secret");
    }

    private static Task<BrokerNode> StartAsync(TemporaryFolder folder, string trust) => BrokerNode.StartAsync(new BrokerNodeOptions
    {
        DataFolder = folder.Path,
        Config = $$"""
            broker.groups.offsets-partitions = 1
            broker.kafka.listeners.closed { host = "127.0.0.1", protocol = sasl_plaintext, mechanisms = "PLAIN, OAUTHBEARER" }
            {{trust}}
            broker.security { authorization = on, administrators.admin = "{{Scram.Keep(ScramMechanism.Sha256, "pencil", [1, 2, 3, 4])}}" }
            """,
    });

    private static async Task<KafkaClient> ConnectAsync(BrokerNode node, string mechanism, byte[] credentials)
    {
        var client = await KafkaClient.ConnectAsync(node.KafkaHost, node.Advertised[1].Port);
        await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = mechanism }, 1);
        await client.AskAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = credentials }, 1);
        return client;
    }

    private static async Task<KafkaClient> LogInAsync(BrokerNode node)
    {
        var client = await ConnectAsync(node, "PLAIN", Encoding.UTF8.GetBytes("\0admin\0pencil"));
        await client.FindCoordinatorAsync();
        return client;
    }

    private static async Task CreateReadAclAsync(KafkaClient admin, string principal, ResourceKind resource, string name, bool isAllowed)
    {
        const sbyte Literal = 3, Deny = 2, Allow = 3;
        var request = new CreateAclsRequest
        {
            Creations =
            [
                new()
                {
                    ResourceType = (sbyte)resource, ResourceName = name, ResourcePatternType = Literal,
                    Principal = principal, Host = "127.0.0.1", Operation = (sbyte)AccessOperation.Read,
                    PermissionType = isAllowed ? Allow : Deny,
                },
            ],
        };
        Assert.Equal(0, (await admin.AskAsync<CreateAclsResponse>(request, 2)).Results[0].ErrorCode);
    }

    private static Task JoinAsync(KafkaClient client, string member) =>
        Eventually.TrueAsync(async () => (await client.AskAsync<ConsumerGroupHeartbeatResponse>(
        new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = member,
            RebalanceTimeoutMs = 30_000,
            SubscribedTopicRegex = ".*",
            TopicPartitions = [],
        }, 1)).ErrorCode == 0);

    private static Task ExpectAsync(KafkaClient admin, params string[] topics) => Eventually.TrueAsync(
        async () =>
            (await admin.AskAsync<ConsumerGroupDescribeResponse>(
                new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 0)).Groups[0].Members
            .Exists(
                member => member.MemberId == "limited"
                    && member.TargetAssignment.TopicPartitions.Select(topic => topic.TopicName).SequenceEqual(topics)),
        what: $"the limited member is assigned [{string.Join(", ", topics)}]");
}

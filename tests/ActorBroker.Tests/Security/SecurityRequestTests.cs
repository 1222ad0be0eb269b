using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Security;

/// <summary>ACL and SCRAM requests as Kafka's tools and operators send them.</summary>
public sealed class SecurityRequestTests(SecuredNode secured) : IClassFixture<SecuredNode>
{
    private const sbyte Topic = 2, Group = 3, Cluster = 4, TransactionalId = 5, User = 7;
    private const sbyte Any = 1, Read = 3, Write = 4, CreateTokens = 13;
    private const sbyte Literal = 3, Allow = 3;

    [Theory]
    [InlineData(Group, "g", Write, "User:a", "*", true)]
    [InlineData(TransactionalId, "x", Read, "User:a", "*", true)]
    [InlineData(Cluster, "kafka-cluster", Read, "User:a", "*", true)]
    [InlineData(Topic, "t", Read, "User:a", "10.0.7.9/24", true)]
    [InlineData(Topic, "t", Read, "User:a", "2001:DB8::/32", true)]
    [InlineData(Topic, "t", Read, "User:a", "::ffff:10.0.0.7", true)]
    [InlineData(Topic, "t", Read, "User:system:serviceaccount:a", "*", true)]
    [InlineData(Topic, "t", Read, "User:a", "app.example", false)]
    [InlineData(Topic, "t", Read, "User:a", "10.0.0.0/33", false)]
    [InlineData(Topic, "t", Read, "User:a", "10.0/8", false)]
    [InlineData(Topic, "t", Read, "User:a", "010.0.0.1", false)]
    [InlineData(Topic, "t", Read, "User:a", "[::1]:80", false)]
    [InlineData(Topic, "t", Read, "User:a", "::ffff:10.0.0.0/8", false)]
    [InlineData(Group, "g", Write, "User:a", "app.example", false)]
    [InlineData(Topic, "t", Read, "Group:devs", "*", false)]    // the node has no groups claim
    [InlineData(Topic, "t", Read, "User:CN=a,O=Example", "*", false)]
    [InlineData(Topic, "t", Read, "user:a", "*", false)]
    [InlineData(Topic, "t", Read, "User: a", "*", false)]
    [InlineData(Topic, "t", Read, "User:User:a", "*", false)]
    [InlineData(Topic, "orders*", Read, "User:a", "*", false)]
    [InlineData(User, "User:b", CreateTokens, "User:a", "*", true)]
    [InlineData(Topic, "t", Read, "a", "*", false)]
    [InlineData(Topic, "t", Any, "User:a", "*", false)]
    [InlineData(Cluster, "other", Read, "User:a", "*", false)]
    public async Task Acl_is_stored_and_deleted_unless_it_is_invalid_or_would_miss_its_clients(
        sbyte resource, string name, sbyte operation, string principal, string host, bool isAccepted)
    {
        var acl = new CreateAclsRequest.AclCreation
        {
            ResourceType = resource,
            ResourceName = name,
            ResourcePatternType = Literal,
            Principal = principal,
            Host = host,
            Operation = operation,
            PermissionType = Allow,
        };
        var filter = new DeleteAclsRequest.DeleteAclsFilter
        {
            ResourceTypeFilter = resource,
            ResourceNameFilter = name,
            PatternTypeFilter = Literal,
            PrincipalFilter = principal,
            HostFilter = host,
            Operation = operation,
            PermissionType = Allow,
        };

        var created = await secured.Admin.AskAsync<CreateAclsResponse>(new CreateAclsRequest { Creations = [acl] }, 3);
        var deleted = await secured.Admin.AskAsync<DeleteAclsResponse>(new DeleteAclsRequest { Filters = [filter] }, 3);

        Assert.Equal(isAccepted ? ErrorCode.None : ErrorCode.InvalidRequest, (ErrorCode)created.Results[0].ErrorCode);
        Assert.Equal(isAccepted ? 1 : 0, deleted.FilterResults[0].MatchingAcls.Count);
    }

    [Fact]
    public async Task Deny_for_a_super_user_is_refused()
    {
        var deny = new CreateAclsRequest.AclCreation
        {
            ResourceType = Topic,
            ResourceName = "t",
            ResourcePatternType = Literal,
            Principal = "User:admin",
            Host = "*",
            Operation = Read,
            PermissionType = 2,
        };

        var created = await secured.Admin.AskAsync<CreateAclsResponse>(new CreateAclsRequest { Creations = [deny] }, 3);

        Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)created.Results[0].ErrorCode);
    }

    /// <summary>A reset can discard the response, and it crashes @platformatic/kafka.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Refused_client_that_is_still_sending_reads_the_end_of_the_stream_and_no_reset(bool authenticates)
    {
        await using var client = await KafkaClient.ConnectAsync(secured.Node);
        await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        IRequest refused = authenticates ? new SaslAuthenticateRequest { AuthBytes = "\0admin\0guess"u8.ToArray() } : new MetadataRequest();

        await client.Stream.WriteAsync((byte[])[.. KafkaClient.Frame(refused), .. new byte[32 << 10]]);

        Assert.Equal(authenticates, await client.Stream.ReadAsync(new byte[4096]) > 0);
        Assert.Equal(0, await client.Stream.ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task Each_forbidden_topic_is_named_in_its_own_error()
    {
        await SetPasswordAsync(secured.Admin, "guest");
        await using var guest = await SecuredNode.ConnectAsync(secured.Node, "guest");

        var response = await guest.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["a", "b"] }, 5);

        Assert.Equal(["not allowed: Delete Topic a", "not allowed: Delete Topic b"], response.Responses.Select(each => each.ErrorMessage));
    }

    [Fact]
    public async Task Too_many_iterations_and_an_empty_user_name_are_unacceptable()
    {
        Assert.Equal(ErrorCode.None, await SetPasswordAsync(secured.Admin, "slow", iterations: 16_384));
        Assert.Equal(ErrorCode.UnacceptableCredential, await SetPasswordAsync(secured.Admin, "slow", iterations: 16_385));
        Assert.Equal(ErrorCode.UnacceptableCredential, await RemoveAsync(""));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_change_or_removal_closes_the_connections_of_the_user(bool isRemoved)
    {
        await SetPasswordAsync(secured.Admin, "shop");
        await using var shop = await SecuredNode.ConnectAsync(secured.Node, "shop");

        Assert.Equal(ErrorCode.None, await (isRemoved ? RemoveAsync("shop") : SetPasswordAsync(secured.Admin, "shop", "crayon")));
        await SetPasswordAsync(secured.Admin, "shop");

        await Assert.ThrowsAnyAsync<IOException>(() => shop.AskAsync<MetadataResponse>(new MetadataRequest(), 9));
    }

    [Theory]
    [InlineData("User:bob", "write bob")]
    [InlineData("Group:devs", "cannot name a group")]
    [InlineData("*", "the default")]
    public async Task Quota_for_a_principal_is_refused_but_can_be_removed(string user, string remedy)
    {
        Assert.Contains(remedy, (await AlterQuotaAsync(remove: false)).ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(0, (await AlterQuotaAsync(remove: true)).ErrorCode);

        async Task<AlterClientQuotasResponse.EntryData> AlterQuotaAsync(bool remove)
        {
            var entry = new AlterClientQuotasRequest.EntryData
            {
                Entity = [new() { EntityType = "user", EntityName = user }],
                Ops = [new() { Key = "producer_byte_rate", Value = 1000, Remove = remove }],
            };
            return (await secured.Admin.AskAsync<AlterClientQuotasResponse>(new AlterClientQuotasRequest { Entries = [entry] }, 1))
                .Entries[0];
        }
    }

    [Theory]
    [InlineData("a, b", "User:a", "User:b")]
    [InlineData("a, User:b", "User:a", "User:b")]
    [InlineData("User:a, User:b", "User:a", "User:b")]
    [InlineData("User:CN=a,O=Example; User:b", "User:CN=a,O=Example", "User:b")]
    public void Super_users_may_be_written_as_in_Kafka(string setting, params string[] principals)
    {
        var config = $$"""broker { kafka.protocol = sasl_plaintext, security { authorization = on, super-users = "{{setting}}" } }""";

        var access = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Config = config })).Security.Access;

        Assert.Equal(principals, access.SuperUsers.Order(StringComparer.Ordinal));
    }

    private static Task<ErrorCode> SetPasswordAsync(
        KafkaClient admin, string user, string password = SecuredNode.Password, int iterations = Scram.IterationsMin)
    {
        var salt = Guid.NewGuid().ToByteArray();
        var salted = Scram.SaltedPassword(ScramMechanism.Sha256, password, salt, iterations);
        return AlterAsync(admin, new()
        {
            Upsertions = [new() { Name = user, Mechanism = 1, Iterations = iterations, Salt = salt, SaltedPassword = salted }],
        });
    }

    private static async Task<ErrorCode> AlterAsync(KafkaClient admin, AlterUserScramCredentialsRequest request) =>
        (ErrorCode)(await admin.AskAsync<AlterUserScramCredentialsResponse>(request, 0)).Results[0].ErrorCode;

    private Task<ErrorCode> RemoveAsync(string user) =>
        AlterAsync(secured.Admin, new() { Deletions = [new() { Name = user, Mechanism = 1 }] });
}

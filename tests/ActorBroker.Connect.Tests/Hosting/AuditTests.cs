using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Hosting;

/// <summary>The audit log of a secured node records each event, even if a client tries to evade it.</summary>
[Collection(nameof(SecuredNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class AuditTests(SecuredNode node)
{
    private BrokerAdmin Admin => node.Administrator.Admin;

    [Fact]
    public async Task Every_ACL_of_a_large_request_is_audited_and_an_oversized_request_is_rejected()
    {
        await Admin.CreateAclsAsync([.. Padding(30), Rule("needle")]);
        await node.AuditedAsync("admin", "may Read Topic needle");

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.CreateAclsAsync([.. Padding(5000), Rule("pin")]));
        Assert.Contains("send fewer", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Rule("pin"), await Admin.ListAclsAsync());

        static IEnumerable<AccessRule> Padding(int count) =>
            Enumerable.Range(0, count).Select(number => Rule($"{number}".PadLeft(240, 'x')));

        static AccessRule Rule(string topic) => new(ResourceKind.Topic, topic, false, "User:unused", "*", AccessOperation.Read, true);
    }

    [Fact]
    public async Task Settings_are_audited_with_their_values_except_possible_secrets()
    {
        await Admin.CreateTopicAsync(new NewTopic("noted", Configs: new Dictionary<string, string> { ["retention.ms"] = "12345678" }));
        await Assert.ThrowsAnyAsync<BrokerException>(
            () => Admin.AlterConfigsAsync("noted", new Dictionary<string, string> { ["ssl.key.password"] = "sesame" }));

        await node.AuditedAsync("admin", "\"noted: retention.ms = 12345678\"");
        await node.AuditedAsync("admin", "\"noted: ssl.key.password\"");
    }

    [Fact]
    public async Task Denied_reads_are_audited()
    {
        await Admin.CreateTopicAsync(new NewTopic("shop-unread"));
        await using var consumer = node.ClientOf("shop").CreateConsumer<string, string>(new());
        consumer.Assign([new TopicPartitionStart(new("shop-unread", 0), Start.Earliest)]);

        await Assert.ThrowsAnyAsync<BrokerException>(async () => await consumer.FirstAsync());
        Assert.Equal(403, (await node.RequestAsync("shop", "GET /metrics")).Status);

        await node.AuditedAsync("shop", "\"action\":\"Fetch\",\"what\":\"Read Topic shop-unread\",\"allowed\":false");
        await node.AuditedAsync("shop", "\"action\":\"Metrics\"");
    }

    [Theory]
    [InlineData("POST /topics/unknown", null, 401, "POST /topics/unknown")]
    [InlineData("DELETE /api/v1/topics/unknown", null, 401, "DELETE /api/v1/topics/unknown")]
    [InlineData("GET /metrics", null, 401, "GET /metrics")]
    [InlineData("GET /subjects/forged", "https://elsewhere.example", 403, "GET /subjects/forged")]
    public async Task Unauthenticated_HTTP_requests_are_audited(string line, string? origin, int status, string entry)
    {
        Assert.Equal(status, (await node.RequestAsync(user: null, line, origin: origin)).Status);

        await node.AuditedAsync("ANONYMOUS", entry);
    }

    [Theory]
    [InlineData(null, "it has not authenticated")]
    [InlineData("shop", "there is no mechanism PLAIN")]
    public async Task Kafka_client_without_a_supported_SASL_mechanism_is_audited(string? user, string entry)
    {
        await Assert.ThrowsAnyAsync<BrokerException>(
            () => node.ClientOf(user, "PLAIN").Admin.ListTopicsAsync(timeout: TimeSpan.FromSeconds(5)));

        await node.AuditedAsync("ANONYMOUS", entry);
    }

    [Fact]
    public async Task Authentication_at_the_health_check_is_audited()
    {
        await node.RequestAsync("guesser", "GET /health");
        await node.RequestAsync("shop", "GET /health");

        await node.AuditedAsync("guesser", "wrong user or password");
        await node.AuditedAsync("shop", "\"action\":\"Login\",\"what\":\"Basic\",\"allowed\":true");
    }

    [Fact]
    public async Task Audit_topic_does_not_inherit_cluster_defaults()
    {
        await Eventually.GetAsync(() => Admin.FindTopicAsync("__audit"), topic => topic is not null);

        var own = (await Admin.DescribeConfigsAsync("__audit")).Where(setting => !setting.IsDefault).Select(setting => setting.Name);

        Assert.Empty(
            ((string[])["retention.ms", "retention.bytes", "cleanup.policy", "max.message.bytes", "min.insync.replicas",
                "message.timestamp.before.max.ms"]).Except(own));
    }

    [Fact]
    public async Task Password_of_a_configured_administrator_cannot_be_changed_through_the_API()
    {
        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.SetPasswordAsync("admin", "another"));

        Assert.Contains("broker.security.administrators", refused.Message, StringComparison.Ordinal);
    }
}

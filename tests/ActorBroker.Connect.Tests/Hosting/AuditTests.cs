using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Hosting;

/// <summary>The audit log of a secured node records each event, even if a client tries to evade it.</summary>
[Collection(nameof(ClosedNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class AuditTests(ClosedNode node)
{
    private BrokerAdmin Admin => node.Administrator.Admin;

    [Fact]
    public async Task A_change_does_not_hide_behind_others_and_too_many_are_not_made()
    {
        await Admin.AddAccessAsync([.. Padding(30), Rule("needle")]);
        await node.AuditedAsync("admin", "may Read Topic needle");

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.AddAccessAsync([.. Padding(5000), Rule("pin")]));
        Assert.Contains("send fewer", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Rule("pin"), await Admin.ListAccessAsync());

        static IEnumerable<AccessRule> Padding(int count) => Enumerable.Range(0, count).Select(number => Rule($"{number}".PadLeft(240, 'x')));

        static AccessRule Rule(string topic) => new(ResourceKind.Topic, topic, false, "User:nobody", "*", AccessOperation.Read, true);
    }

    [Fact]
    public async Task Settings_are_taken_down_with_their_values_but_for_those_that_may_be_secrets()
    {
        await Admin.CreateTopicAsync(new NewTopic("noted", Configs: new Dictionary<string, string> { ["retention.ms"] = "12345678" }));
        await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.AlterConfigsAsync("noted", new Dictionary<string, string> { ["ssl.key.password"] = "sesame" }));

        await node.AuditedAsync("admin", "\"noted: retention.ms = 12345678\"");
        await node.AuditedAsync("admin", "\"noted: ssl.key.password\"");
    }

    [Fact]
    public async Task Refused_reads_are_taken_down()
    {
        await Admin.CreateTopicAsync(new NewTopic("shop-unread"));
        await using var consumer = node.ClientOf("shop").CreateConsumer<string, string>(new());
        consumer.Assign([new TopicPartitionStart(new("shop-unread", 0), Start.Earliest)]);

        await Assert.ThrowsAnyAsync<BrokerException>(async () => await consumer.FirstAsync());
        Assert.Equal(403, (await node.AskAsync("shop", "GET /metrics")).Status);

        await node.AuditedAsync("shop", "\"action\":\"Fetch\",\"what\":\"Read Topic shop-unread\",\"allowed\":false");
        await node.AuditedAsync("shop", "\"action\":\"Metrics\"");
    }

    [Theory]
    [InlineData("POST /topics/unknown", null, 401, "POST /topics/unknown")]
    [InlineData("DELETE /api/v1/topics/unknown", null, 401, "DELETE /api/v1/topics/unknown")]
    [InlineData("GET /metrics", null, 401, "GET /metrics")]
    [InlineData("GET /subjects/forged", "https://elsewhere.example", 403, "GET /subjects/forged")]
    public async Task Strangers_who_try_no_login_are_taken_down(string line, string? origin, int status, string entry)
    {
        Assert.Equal(status, (await node.AskAsync(user: null, line, origin: origin)).Status);

        await node.AuditedAsync("ANONYMOUS", entry);
    }

    [Theory]
    [InlineData(null, "it has not authenticated")]
    [InlineData("shop", "there is no mechanism PLAIN")]
    public async Task Who_comes_to_the_Kafka_port_without_a_login_that_it_offers_is_taken_down(string? user, string entry)
    {
        await Assert.ThrowsAnyAsync<BrokerException>(() => node.ClientOf(user, "PLAIN").Admin.ListTopicsAsync(timeout: TimeSpan.FromSeconds(5)));

        await node.AuditedAsync("ANONYMOUS", entry);
    }

    [Fact]
    public async Task A_password_is_not_tried_unseen_at_the_health_check()
    {
        await node.AskAsync("guesser", "GET /health");
        await node.AskAsync("shop", "GET /health");

        await node.AuditedAsync("guesser", "wrong user or password");
        await node.AuditedAsync("shop", "\"action\":\"Login\",\"what\":\"Basic\",\"allowed\":true");
    }

    [Fact]
    public async Task No_default_of_the_cluster_reaches_its_topic()
    {
        await Eventually.GetAsync(() => Admin.FindTopicAsync("__audit"), topic => topic is not null);

        var own = (await Admin.DescribeConfigsAsync("__audit")).Where(setting => !setting.IsDefault).Select(setting => setting.Name);

        Assert.Empty(((string[])["retention.ms", "retention.bytes", "cleanup.policy", "max.message.bytes", "min.insync.replicas", "message.timestamp.before.max.ms"]).Except(own));
    }

    [Fact]
    public async Task An_administrator_of_the_settings_is_not_given_a_password_that_would_not_count()
    {
        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.SetPasswordAsync("admin", "another"));

        Assert.Contains("broker.security.administrators", refused.Message, StringComparison.Ordinal);
    }
}

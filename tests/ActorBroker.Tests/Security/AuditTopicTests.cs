using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Security;

/// <summary>The audit topic gets every entry, and never an application's records.</summary>
public sealed class AuditTopicTests
{
    private const string AuditOn = "broker.security.audit=on";

    [Fact]
    public async Task Enabling_the_audit_log_leaves_an_application_topic_named_audit_alone()
    {
        using var folder = new TemporaryFolder();
        await using (var before = await SecuredNode.StartAsync(folder.Path))
        {
            await using var client = await SecuredNode.ConnectAsync(before);
            await client.CreateTopicAsync("audit");
        }

        await using var node = await SecuredNode.StartAsync(folder.Path, AuditOn);
        await using var admin = await SecuredNode.ConnectAsync(node);
        await ExpectAuditLogAsync(admin, "__audit", "first-change");

        var written = await admin.ProduceBatchAsync("audit", 0, KafkaRequests.Batch("ours"));
        Assert.Equal((ErrorCode.None, 0L), ((ErrorCode)written.ErrorCode, written.BaseOffset));
    }

    [Fact]
    public async Task Cluster_keeps_the_audit_log_that_it_began_under_the_former_default()
    {
        using var folder = new TemporaryFolder();
        await using (var before = await SecuredNode.StartAsync(folder.Path, AuditOn, "broker.security.audit-topic=audit"))
        {
            await using var client = await SecuredNode.ConnectAsync(before);
            await ExpectAuditLogAsync(client, "audit", "first-change");
        }

        await using var node = await SecuredNode.StartAsync(folder.Path, AuditOn);
        await using var admin = await SecuredNode.ConnectAsync(node);
        await ExpectAuditLogAsync(admin, "audit", "second-change");
        Assert.Null(node.Metadata.Current.Topic("__audit"));

        await admin.CreateTopicAsync("__audit");
        await ExpectAuditLogAsync(admin, "__audit", "third-change");
    }

    [Theory]
    [InlineData("auto", "__audit", "before-ack")]
    [InlineData("trail", "trail", "before-ack")]
    [InlineData("auto", "__audit", "os")]
    public async Task Topic_with_the_former_default_flush_policy_gets_the_nodes_policy_at_finalization(
        string name, string topic, string policy)
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Config = $"{AuditOn}\nbroker.security.audit-topic = {name}" };
        await using (var old = await BrokerNode.StartAsync(
            options with { Release = BrokerRelease.Previous, Set = ["broker.log.flush-policy=os"] }))
        {
            await using var client = await KafkaClient.ConnectAsync(old);
            await ExpectAuditLogAsync(client, topic, "first-change");
        }

        await using var node = await BrokerNode.StartAsync(
            options with { Set = ["broker.cluster.auto-finalize=on", $"broker.log.flush-policy={policy}"] });

        await Eventually.TrueAsync(() => node.Metadata.Current.ClusterVersion == BrokerRelease.Current.Version);
        Assert.Equal(policy, node.Metadata.Current.Topic(topic)!.Configs["flush.policy"]);
    }

    [Fact]
    public async Task An_entry_made_while_the_topic_has_no_leader_reaches_it_later()
    {
        using var folder = new TemporaryFolder();
        await using var node = await SecuredNode.StartAsync(folder.Path, AuditOn);
        await using var admin = await SecuredNode.ConnectAsync(node);
        await ExpectAuditLogAsync(admin, "__audit", "first-change");

        using (await node.Faults.LoseLeaderAsync("__audit"))
        {
            await admin.CreateTopicAsync("during-the-election");
        }

        await ExpectEntryAsync(admin, "__audit", "during-the-election");
    }

    /// <summary>More entries than may be in flight arrive only if the leader's acknowledgements reach their node.</summary>
    [Fact]
    public async Task A_node_that_does_not_lead_the_topic_gets_its_entries_acknowledged()
    {
        var options = new BrokerNodeOptions { KafkaPort = 0, AkkaPort = 0, HttpPort = -1, Config = AuditOn };
        await using var leader = await BrokerNode.StartAsync(options);
        await using var reader = await KafkaClient.ConnectAsync(leader);
        await ExpectAuditLogAsync(reader, "__audit", "first-change");
        await using var other = await BrokerNode.StartAsync(options with { NodeId = 2, Seeds = [leader.AkkaAddress] });
        await using var client = await KafkaClient.ConnectAsync(other);

        var names = Enumerable.Range(1, 1100).Select(i => $"absent-{i}");
        var request = new DeleteTopicsRequest { TopicNames = [.. names], TimeoutMs = 30_000 };
        await client.AskAsync<DeleteTopicsResponse>(request, 4);

        await ExpectEntryAsync(reader, "__audit", "absent-1100");
    }

    /// <summary>A change is logged in the topic, and not even a super-user can write there.</summary>
    private static async Task ExpectAuditLogAsync(KafkaClient admin, string topic, string change)
    {
        var written = await admin.ProduceBatchAsync(topic, 0, KafkaRequests.Batch("forged"));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (ErrorCode)written.ErrorCode);
        await admin.CreateTopicAsync(change);
        await ExpectEntryAsync(admin, topic, change);
    }

    private static async Task ExpectEntryAsync(KafkaClient admin, string topic, string change)
    {
        await Eventually.TrueAsync(async () =>
        {
            var fetched = await admin.AskAsync<FetchResponse>(KafkaRequests.Fetch(topic, 0, 0), 11);
            return fetched.Responses[0].Partitions[0].Records?.Span.IndexOf(System.Text.Encoding.UTF8.GetBytes(change)) >= 0;
        });
    }
}

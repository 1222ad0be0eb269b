using ActorBroker.Kafka;
using ActorBroker.Tests.Support;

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
            var fetched = await admin.AskAsync<Kafka.Messages.FetchResponse>(KafkaRequests.Fetch(topic, 0, 0), 11);
            return fetched.Responses[0].Partitions[0].Records?.Span.IndexOf(System.Text.Encoding.UTF8.GetBytes(change)) >= 0;
        });
    }
}

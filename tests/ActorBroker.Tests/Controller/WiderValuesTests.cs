using System.Collections.Immutable;
using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Controller;

/// <summary>Kafka's rarer ACLs, quotas and setting values, and the format in which they are stored.</summary>
public sealed class WiderValuesTests
{
    private static readonly RequestId Id = new(1, 0);
    private static readonly AccessRule GroupAcl = new(ResourceKind.Topic, "t", false, "Group:devs", "*", AccessOperation.Read, true);

    [Fact]
    public void They_are_accepted()
    {
        var (leader, sender) = (new FakeMetadataLeader(), FakeMetadataLeader.Sender);
        leader.GivenTopic("t", 1);
        var user = new QuotaEntity(QuotaEntity.User, "a");
        var rate = ImmutableDictionary<string, double?>.Empty.Add(QuotaKey.ProducerByteRate, 1);
        var policy = new SettingChange("cleanup.policy", SettingOperation.Set, "");

        new SecurityCommands(leader).Change(new ChangeAccess(Id, [GroupAcl], []), sender);
        new QuotaCommands(leader).Change(new ChangeQuota(Id, QuotaEntity.Pair("a", "b"), rate, false), sender);
        new QuotaCommands(leader)
            .Change(new ChangeQuota(Id, user, rate.Add(QuotaKey.ControllerMutationRate, 1), false), sender);
        new TopicCommands(leader).Configure(new ConfigureTopic(Id, "t", [policy], IsWhole: false, ValidateOnly: false), sender);
        leader.Commit();

        Assert.Equal((4, 0), (leader.Replies.Count, leader.Replies.OfType<ControllerRefused>().Count()));
    }

    [Theory]
    [InlineData("""{"Entity":{"Type":"user","Name":"a"},"Limits":{}}""", "user a")]
    [InlineData("""{"Entity":{"Type":"user-client-id","Name":"a","ClientName":"b"},"Limits":{}}""", "user a, client-id b")]
    [InlineData("""{"Entity":{"Type":"user-client-id","Name":null},"Limits":{}}""", "user (default), client-id (default)")]
    public void Quota_keeps_its_stored_format(string stored, string entity)
    {
        var quota = (QuotaConfigured)StateSerializer.Read("quota-configured-1", Encoding.UTF8.GetBytes(stored));

        Assert.Equal((entity, stored), (quota.Entity.ToString(), Encoding.UTF8.GetString(StateSerializer.Write(quota))));
    }

    [Fact]
    public void Acl_that_matches_no_user_is_read_back()
    {
        var stored = StateSerializer.Write(new AccessChanged([GroupAcl], []));

        Assert.Equal([GroupAcl], ((AccessChanged)StateSerializer.Read("access-changed-1", stored)).Added);
    }
}

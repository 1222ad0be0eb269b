using System.Collections.Immutable;
using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Controller;

/// <summary>ACLs, quotas and setting values that nodes of 1.0.0 cannot read: when they are stored, and in which format.</summary>
public sealed class WiderValuesTests
{
    private static readonly RequestId Id = new(1, 0);
    private static readonly AccessRule GroupAcl = new(ResourceKind.Topic, "t", false, "Group:devs", "*", AccessOperation.Read, true);

    [Theory]
    [InlineData(0, true, 4)]
    [InlineData(0, false, 0)]
    [InlineData(11, true, 0)]
    public void Only_the_new_values_wait_for_the_end_of_a_rolling_upgrade(int clusterVersion, bool isNew, int rejected)
    {
        var (leader, sender) = (new FakeMetadataLeader(), FakeMetadataLeader.Sender);
        leader.GivenTopic("t", 1);
        leader.Given(new ClusterUpgraded(clusterVersion));
        var user = new QuotaEntity(QuotaEntity.User, "a");
        var rate = ImmutableDictionary<string, double?>.Empty.Add(QuotaKey.ProducerByteRate, 1);
        var policy = new SettingChange("cleanup.policy", SettingOperation.Set, isNew ? "" : " compact");

        new SecurityCommands(leader).Change(new ChangeAccess(Id, [isNew ? GroupAcl : GroupAcl with { Principal = "User:a" }], []), sender);
        new QuotaCommands(leader).Change(new ChangeQuota(Id, isNew ? QuotaEntity.Pair("a", "b") : user, rate, false), sender);
        new QuotaCommands(leader)
            .Change(new ChangeQuota(Id, user, rate.Add(QuotaKey.ControllerMutationRate, isNew ? 1 : null), false), sender);
        new TopicCommands(leader).Configure(new ConfigureTopic(Id, "t", [policy], IsWhole: false, ValidateOnly: false), sender);
        leader.Commit();

        Assert.Equal((4, rejected), (leader.Replies.Count, leader.Replies.OfType<ControllerRefused>().Count()));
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

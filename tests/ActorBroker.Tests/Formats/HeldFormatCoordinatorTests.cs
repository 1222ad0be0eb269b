using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Groups;
using ActorBroker.Transactions;

namespace ActorBroker.Tests.Formats;

/// <summary>The coordinators' records. <c>ShareStateTests</c> has the bytes of share groups, and <c>ConsumerGroupRecordsTests</c> those
/// of consumer groups without their tagged fields.</summary>
public sealed class HeldFormatCoordinatorTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Group_and_transaction_records_keep_their_bytes()
    {
        var golden = new GoldenFile("coordinator-records");
        golden.Add("offset key", GroupRecords.OffsetKey("g", new("t", 1)));
        golden.Add("offset", GroupRecords.OffsetValue(new(new(1), new(2), "metadata", 3, 4, JsonSamples.Id) { MetadataVersion = 5 }));

        var classic = new GroupTable(GroupDriver.Settings).Group("g");
        var protocol = new GroupProtocol("range", [1, 2]);
        var member = new JoinGroup(default, "g", "m", "instance", "client", "host", "consumer", [protocol], Second, 2 * Second, false);
        classic.Restore(1, "consumer", "range", "m", [(member, [3, 4])], null);
        golden.Add("group key", GroupRecords.GroupKey("g"));
        golden.Add("group", GroupRecords.GroupValue(classic, GoldenDisk.NowMs));

        var group = new ConsumerGroup("g", GroupDriver.Settings);
        var subscription = Subscription.Create(["t"], "t.*", new("User:a", "host"));
        var profile = new MemberProfile("instance", "rack", "client", "host", subscription, Second, "uniform", new(2 * Second, [protocol]));
        group.RestoreProfile("m", profile with { EndsWithConnection = true });
        group.EmptySince = GoldenDisk.NowMs;
        foreach (var (key, value) in ConsumerGroupRecords.All(group)) golden.Add($"consumer group {Convert.ToHexStringLower(key)}", value);

        var open = new TransactionState(1, 2, Second, TransactionStatus.Ongoing, [new("t", 3), new("t", 4), new("u", 5)], 6, 7);
        var bumped = open with { FormerProducerId = 8, FormerEpoch = 9, NextProducerId = 10, HasBumpedEpoch = true };
        golden.Add("transaction key", TransactionRecords.KeyOf("id"));
        golden.Add("transaction", TransactionRecords.ValueOf(bumped));
        golden.Verify();
    }

    /// <summary>The held release skips unknown record types and tagged fields, and so would lose their state silently.</summary>
    [Fact]
    public void A_new_record_type_or_field_needs_a_gate()
    {
        var golden = new GoldenFile("coordinator-fields");
        Type[] values =
        [
            typeof(OffsetCommitValue), typeof(GroupMetadataValue), typeof(TransactionLogValue), typeof(ConsumerGroupMetadataValue),
            typeof(ConsumerGroupPartitionMetadataValue), typeof(ConsumerGroupMemberMetadataValue),
            typeof(ConsumerGroupTargetAssignmentMetadataValue), typeof(ConsumerGroupTargetAssignmentMemberValue),
            typeof(ConsumerGroupCurrentMemberAssignmentValue),
        ];
        golden.AddMembers(values.SelectMany(type => type.GetNestedTypes().Prepend(type)));
        golden.AddMembers(typeof(GroupRecord), typeof(MemberState), typeof(TransactionStatus), typeof(RecordState));
        golden.AddMembers(typeof(StoredShare), typeof(ShareState), typeof(StateRun), typeof(ShareProfile), typeof(TopicStart));
        golden.AddConstants(typeof(ShareGroupTable), "Type");
        golden.Verify();
    }
}

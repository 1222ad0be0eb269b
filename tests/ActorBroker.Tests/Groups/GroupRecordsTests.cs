using ActorBroker.Groups;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Groups;

/// <summary>Records of <c>__consumer_offsets</c> in the current format, earlier formats and Kafka's.</summary>
public sealed class GroupRecordsTests
{
    private static readonly TopicPartition Partition = new("t", 3);
    private readonly GroupTable _table = new(GroupDriver.Settings);

    [Fact]
    public void Committed_offset_round_trips()
    {
        var offset = new CommittedOffset(new Offset(42), new LeaderEpoch(3), "note", CommittedAt: 1000, ExpiresAt: 2000, Guid.NewGuid());
        Assert.True(GroupRecords.Apply(_table, GroupRecords.OffsetKey("g", Partition), GroupRecords.OffsetValue(offset)));
        Assert.Equal(offset, _table.OffsetsOf("g")[Partition]);
    }

    [Fact]
    public void The_stored_metadata_version_stays_readable()
    {
        // Version 4, offset 42, no epoch, no metadata, time 0, and one tagged field: 1001, of 8 bytes.
        var value = Convert.FromHexString("0004" + "000000000000002A" + "FFFFFFFF01" + "0000000000000000" + "01E907080000000000000007");
        Assert.True(GroupRecords.Apply(_table, GroupRecords.OffsetKey("g", Partition), value));
        Assert.Equal(7, _table.OffsetsOf("g")[Partition].MetadataVersion);
    }

    [Theory]
    [InlineData(0, -1, -1)]
    [InlineData(1, -1, 2000)]
    [InlineData(2, -1, -1)]
    [InlineData(3, 3, -1)]
    public void Offset_in_an_older_format_has_no_topic_id(short version, int epoch, long expiresAt)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(version);
        new OffsetCommitValue { Offset = 42, LeaderEpoch = 3, Metadata = "note", CommitTimestamp = 1000, ExpireTimestamp = 2000 }.Write(
            writer, version);
        Assert.True(GroupRecords.Apply(_table, GroupRecords.OffsetKey("g", Partition), writer.ToArray()));
        Assert.Equal(
            new CommittedOffset(new Offset(42), new LeaderEpoch(epoch), "note", 1000, expiresAt, Guid.Empty),
            _table.OffsetsOf("g")[Partition]);
    }

    [Fact]
    public void Time_at_which_a_group_became_empty_survives_a_failover()
    {
        _table.Group("g").Restore(3, "consumer", null, null, [], emptySince: 1000);
        var again = new GroupTable(GroupDriver.Settings);
        foreach (var (key, value) in GroupRecords.Of(_table, now: 5000))
        {
            Assert.True(GroupRecords.Apply(again, key, value));
        }

        Assert.Equal((1000, 3), (again.Group("g").EmptySince, again.Group("g").Generation));
    }
}

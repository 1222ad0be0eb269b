using ActorBroker.Client.Consuming;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Consuming;

public sealed class UnackedRecordsTests
{
    private readonly UnackedRecords<int, int> _unacked = new(new DeliveryIds());

    [Fact]
    public void Offset_advances_per_partition_over_gapless_acknowledgements()
    {
        Add("a", 0, 1, 2);
        Add("b", 7, 9);
        Assert.True(_unacked.Acknowledge(2));
        Assert.Equal("", Taken());
        Assert.True(_unacked.Acknowledge(1));
        Assert.True(_unacked.Acknowledge(5));
        Assert.Equal("a-0=2", Taken());
        Assert.True(_unacked.Acknowledge(4));
        Assert.Equal("b-0=10", Taken());
        Assert.Equal(1, _unacked.Count);
    }

    [Fact]
    public void An_acknowledgement_counts_once()
    {
        Add("a", 0);
        Assert.True(_unacked.Acknowledge(1));
        Assert.False(_unacked.Acknowledge(1));
        Assert.False(_unacked.Acknowledge(2));
    }

    [Fact]
    public void Failed_commit_is_retried_unless_the_offset_has_advanced()
    {
        Add("a", 0, 1);
        Add("b", 0);
        _unacked.Acknowledge(1);
        _unacked.Acknowledge(3);
        Assert.Equal(2, _unacked.Uncommitted.Length);
        _unacked.Acknowledge(2);
        Assert.Equal("a-0=2 b-0=1", Taken());
    }

    [Fact]
    public void Redelivery_keeps_ids_and_order_and_restarts_the_timeout()
    {
        Add("a", 0, 1, 2);
        _unacked.Acknowledge(2);
        Assert.Equal(TimeSpan.Zero, _unacked.OldestAt);
        Assert.Equal([1L, 3], _unacked.Redeliver(TimeSpan.FromSeconds(5)).Select(delivery => delivery.DeliveryId));
        Assert.Equal(TimeSpan.FromSeconds(5), _unacked.OldestAt);
    }

    [Fact]
    public void Partitions_that_are_forgotten_leave_the_others_alone()
    {
        Add("a", 0, 1);
        Add("b", 0, 1);
        _unacked.Acknowledge(1);
        _unacked.Acknowledge(3);
        _unacked.Forget([new TopicPartition("a", 0)]);
        Assert.False(_unacked.HasAnyOf([new TopicPartition("a", 0)]));
        Assert.False(_unacked.Acknowledge(2));
        Assert.Equal("b-0=1", Taken());
        Assert.Equal(1, _unacked.Count);
    }

    [Fact]
    public void Acknowledged_records_behind_a_stuck_one_are_not_kept()
    {
        var offsets = new ProcessedOffsets(new AssignedPartition(new TopicPartition("a", 0), Start.Earliest, 0));
        offsets.Complete(offsets.AddPending(Offset.Zero));
        var stuck = offsets.AddPending(new Offset(1));

        for (var offset = 2; offset < 1000; offset++) offsets.Complete(offsets.AddPending(new Offset(offset)));

        Assert.Equal((1, 1), (offsets.PendingCount, offsets.Committable.Value));
        offsets.Complete(stuck);
        Assert.Equal((0, 1000), (offsets.PendingCount, offsets.Committable.Value));
    }

    private void Add(string topic, params long[] offsets)
    {
        var of = new AssignedPartition(new TopicPartition(topic, 0), Start.Earliest, 0);
        foreach (var offset in offsets)
        {
            _unacked.Add(new ConsumeResult<int, int>(of.Partition, new Offset(offset), 0, 0, 0, [], LeaderEpoch.None), of, TimeSpan.Zero);
        }
    }

    /// <summary>Commits what is due.</summary>
    private string Taken()
    {
        var due = _unacked.Uncommitted;
        Array.ForEach(due, each => each.Partition.OnCommitted(each.Next));
        return string.Join(' ', due.Select(each => $"{each.Partition.Of.Partition}={each.Next}").Order());
    }
}

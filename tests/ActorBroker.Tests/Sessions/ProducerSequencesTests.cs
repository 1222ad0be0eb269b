using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Sessions;

namespace ActorBroker.Tests.Sessions;

public sealed class ProducerSequencesTests
{
    private readonly ProducerSequences _sequences = new();

    [Fact]
    public void A_refused_batch_that_was_written_through_another_node_does_not_block_its_producer()
    {
        _sequences.Begin(Batch(10));
        _sequences.Begin(Batch(11));
        _sequences.End(Batch(10), ErrorCode.NotLeaderOrFollower);
        _sequences.End(Batch(11), ErrorCode.NotLeaderOrFollower);

        Assert.True(_sequences.Begin(Batch(50)));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, _sequences.End(Batch(50), ErrorCode.OutOfOrderSequenceNumber));

        Assert.False(_sequences.Begin(Batch(50)));
        Assert.True(_sequences.Begin(Batch(51)));
    }

    [Fact]
    public void A_batch_stays_behind_one_that_is_refused_again()
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.False(_sequences.Begin(Batch(10)));
            Assert.True(_sequences.Begin(Batch(11)));
            _sequences.End(Batch(10), ErrorCode.NotLeaderOrFollower);
            _sequences.End(Batch(11), ErrorCode.OutOfOrderSequenceNumber);
        }
    }

    private static SentBatch Batch(int sequence) => new(new TopicPartition("orders", 0), ProducerId: 7, ProducerEpoch: 0, sequence);
}

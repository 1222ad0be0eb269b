using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Partitions.Reads;

/// <summary>Logs stored batches whose records cannot be read, rate-limited to a few lines a minute.</summary>
/// <remarks>One per node; thread-safe.</remarks>
internal sealed class UnreadableBatches(ILoggingAdapter log, TimeProvider clock)
{
    private const int LinesMax = 5;

    private readonly LogRateLimiter _gate = new(clock, TimeSpan.FromMinutes(1), LinesMax);

    public void Report(TopicPartition partition, UnreadableBatch batch)
    {
        if (_gate.TryPass(out var held))
        {
            log.Warning(
                "{0}: the records of the batch at offset {1} cannot be read ({2}); it is as {3} wrote it, and the disk is fine. Its header "
                    + "timestamp is used; consumers must skip it{4}",
                partition, batch.BaseOffset, batch.Error, batch.ProducerId < 0 ? "a producer without id" : $"producer {batch.ProducerId}",
                LogRateLimiter.More(held));
        }
    }
}

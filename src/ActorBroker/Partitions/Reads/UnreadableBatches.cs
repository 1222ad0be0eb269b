using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Raft;
using Akka.Event;

namespace ActorBroker.Partitions.Reads;

/// <summary>Logs batches that cannot be read or arrive damaged, rate-limited to a few lines a minute.</summary>
/// <remarks>One per node; thread-safe.</remarks>
internal sealed class UnreadableBatches(ILoggingAdapter log, TimeProvider clock)
{
    private const int LinesMax = 5;

    private readonly LogRateLimiter _logLimiter = new(clock, TimeSpan.FromMinutes(1), LinesMax);

    /// <summary>A follower has dropped an append request whose batches failed verification.</summary>
    public void ReportReceived(TopicPartition partition, AppendRequest request)
    {
        if (_logLimiter.TryPass(out var suppressed))
        {
            log.Error(
                "{0}: the batches for offsets {1}..{2} arrived damaged from node {3} and were not stored; it sends them again. If this "
                    + "repeats, check the network and the memory of both nodes{4}",
                partition, request.RecordsFrom, request.RecordsEnd - 1, request.From.Node, LogRateLimiter.SuppressedSuffix(suppressed));
        }
    }

    public void Report(TopicPartition partition, UnreadableBatch batch)
    {
        if (_logLimiter.TryPass(out var suppressed))
        {
            log.Warning(
                "{0}: the records of the batch at offset {1} cannot be read ({2}); it is as {3} wrote it, and the disk is fine. Its header "
                    + "timestamp is used; consumers must skip it{4}",
                partition, batch.BaseOffset, batch.Error, batch.ProducerId < 0 ? "a producer without id" : $"producer {batch.ProducerId}",
                LogRateLimiter.SuppressedSuffix(suppressed));
        }
    }
}

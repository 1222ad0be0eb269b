using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Deletes consumed records from repartition topics. They have no other consumer, and time-based retention could delete them too
/// early.</summary>
/// <remarks>Owner: the <see cref="TaskCommitter"/>.</remarks>
internal sealed class RepartitionPurger(Topology topology, BrokerClient client, StreamOptions options, ILoggingAdapter log)
{
    private readonly HashSet<string> _topics =
        [.. topology.Sources.Where(source => source.WrittenBy is not null).Select(source => source.Topic)];
    private readonly Dictionary<TopicPartition, Offset> _committedOffsets = [];
    private long _sweptAt = options.Clock.GetTimestamp();
    private Task _sweeping = Task.CompletedTask;

    /// <param name="offsets">The offsets that were just committed.</param>
    public void Committed(IEnumerable<KeyValuePair<TopicPartition, CommittedOffset>> offsets)
    {
        if (_topics.Count == 0)
        {
            return;
        }

        foreach (var (partition, next) in offsets.Where(offset => _topics.Contains(offset.Key.Topic)))
        {
            _committedOffsets[partition] = next.Offset;
        }

        if (_committedOffsets.Count > 0 && _sweeping.IsCompleted && options.Clock.GetElapsedTime(_sweptAt) >= options.SweepInterval)
        {
            _sweptAt = options.Clock.GetTimestamp();
            _sweeping = SweepAsync([.. _committedOffsets]);
            _committedOffsets.Clear();
        }
    }

    private async Task SweepAsync(KeyValuePair<TopicPartition, Offset>[] read)
    {
        foreach (var (partition, next) in read)
        {
            try
            {
                await client.Admin.DeleteRecordsAsync(partition, next).ConfigureAwait(false);
            }
            catch (BrokerException error)
            {
                log.Debug("{0}: could not delete consumed records; will retry: {1}", partition, error.Message);
            }
        }
    }
}

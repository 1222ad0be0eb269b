using System.Buffers.Binary;
using ActorBroker.Kafka;
using ActorBroker.Log;

namespace ActorBroker.Cli.Bench;

/// <summary>Waits on one connection for this run's records in its partitions. Their values begin with <c>mark</c>, the run's random
/// ID.</summary>
/// <param name="ends">Each partition's end offset before the run.</param>
/// <param name="onReceived">Called with each record's latency.</param>
/// <param name="isOver">Checked after each response.</param>
/// <remarks>Not thread-safe.</remarks>
internal sealed class LatencyReceiver(
    BenchLink link, TimeProvider clock, string topic, byte[] mark, IReadOnlyDictionary<int, long> ends, Action<TimeSpan> onReceived,
    Func<bool> isOver)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);
    private readonly RawConnection _connection = link.Connection;
    private readonly short _version = link.Connection.VersionOf(ApiKey.Fetch);
    private readonly List<FetchPosition> _positions =
        [.. link.Partitions.Select(partition => new FetchPosition(partition, ends[partition], end: null))];

    public void Run(CancellationToken cancellationToken)
    {
        for (var correlationId = 1; !isOver(); correlationId++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var request = FetchRequests.From(topic, _positions, MaxWait, 16 * ByteSizes.MiB, ByteSizes.MiB);
            _connection.Send(ProduceFrame.Encode(_version, request, correlationId));
            var frame = _connection.Receive();
            var now = clock.GetTimestamp();
            var response = FetchResponses.Read(frame, _version, correlationId, topic, _connection.Broker);
            foreach (var partition in response.Responses.SelectMany(one => one.Partitions))
            {
                var position = _positions.Find(one => one.Partition == partition.PartitionIndex)!;
                position.Next = ReadRecords((partition.Records ?? default).Span, position.Next, now);
            }
        }
    }

    /// <returns>The offset to fetch next.</returns>
    private long ReadRecords(ReadOnlySpan<byte> bytes, long next, long now)
    {
        while (BatchView.Read(bytes, RawConnection.FrameBytesMax, out var batch) == BatchError.None)
        {
            using var records = new RecordReader(batch);
            foreach (var record in records)
            {
                var value = record.Value.Span;
                if (value.Length < LatencyRun.RecordBytesMin || !value.StartsWith(mark)) continue;    // not from this run
                onReceived(clock.GetElapsedTime(BinaryPrimitives.ReadInt64BigEndian(value[mark.Length..]), now));
            }

            next = batch.NextOffset.Value;
            bytes = bytes[batch.SizeInBytes..];
        }

        return next;
    }
}

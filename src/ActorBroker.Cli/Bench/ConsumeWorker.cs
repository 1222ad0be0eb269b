using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;

namespace ActorBroker.Cli.Bench;

/// <summary>Fetches partitions on one connection, and parses only the batch headers, in the receive buffer. Each group of partitions has
/// one fetch in flight.</summary>
/// <param name="groups">Non-empty groups of partitions.</param>
/// <remarks>Not thread-safe.</remarks>
internal sealed class ConsumeWorker(
    RawConnection connection, string topic, ConsumeSettings settings, IEnumerable<List<FetchPosition>> groups, Workload load,
    Func<bool> isEnough)
{
    private const int ResponseBytesMax = 16 * ByteSizes.MiB;    // for all partitions together
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);
    private readonly Queue<FetchGroup> _inFlight = new(groups.Select(positions => new FetchGroup(positions)));
    private readonly short _version = connection.VersionOf(ApiKey.Fetch);
    private long _records;

    public long Requests { get; private set; }

    public long Records => Interlocked.Read(ref _records);

    public long Bytes { get; private set; }

    /// <summary>Reads to the end, or until the record or time limit is reached.</summary>
    public void Run(CancellationToken cancellationToken)
    {
        foreach (var group in _inFlight) SendFetch(group);
        while (_inFlight.TryDequeue(out var group))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var response = FetchResponses.Read(connection.Receive(), _version, group.CorrelationId, topic, connection.Broker);
            Requests++;
            Advance(response, group.Positions);
            group.Positions.RemoveAll(position => position.IsDone);
            if (group.Positions.Count > 0 && !load.IsTimeUp && !isEnough())
            {
                SendFetch(group);    // before this response's CRCs are checked
                _inFlight.Enqueue(group);
            }

            if (settings.MustCheck) CheckBatches(response);
        }
    }

    private void SendFetch(FetchGroup group)
    {
        group.CorrelationId++;
        var bytesMax = (int)Math.Min((long)settings.FetchBytes * group.Positions.Count, ResponseBytesMax);
        var request = FetchRequests.From(topic, group.Positions, MaxWait, bytesMax, settings.FetchBytes);
        connection.Send(ProduceFrame.Encode(_version, request, group.CorrelationId));
    }

    private void Advance(FetchResponse response, List<FetchPosition> positions)
    {
        foreach (var partition in response.Responses.SelectMany(one => one.Partitions))
        {
            if (partition.Records is { Length: > 0 } bytes)
            {
                Count(bytes.Span, positions.Find(position => position.Partition == partition.PartitionIndex)!);
            }
        }
    }

    private void Count(ReadOnlySpan<byte> bytes, FetchPosition position)
    {
        var from = position.Next;
        var size = 0;
        while (BatchView.ReadHeader(bytes[size..], RawConnection.FrameBytesMax, out var batch) == BatchError.None
            && batch.SizeInBytes <= bytes.Length - size)
        {
            if (!batch.IsControl) Interlocked.Add(ref _records, batch.RecordCount);
            size += batch.SizeInBytes;
            position.Next = Math.Max(position.Next, batch.NextOffset.Value);
        }

        if (position.Next == from)
        {
            throw new CliException(
                $"topic '{topic}' partition {position.Partition}: what the broker sent for offset {from} holds no whole batch with it; "
                    + "look at the broker's log");
        }

        Bytes += size;
    }

    private void CheckBatches(FetchResponse response)
    {
        foreach (var partition in response.Responses.SelectMany(one => one.Partitions))
        {
            var rest = (partition.Records ?? default).Span;
            while (BatchView.Read(rest, RawConnection.FrameBytesMax, out var batch) is var error && error != BatchError.Incomplete
                && !rest.IsEmpty)
            {
                if (error != BatchError.None)
                {
                    throw new CliException($"topic '{topic}' partition {partition.PartitionIndex}: a batch is damaged ({error})");
                }

                rest = rest[batch.SizeInBytes..];
            }
        }
    }

    /// <summary>Partitions that are fetched in one request.</summary>
    private sealed class FetchGroup(List<FetchPosition> positions)
    {
        public List<FetchPosition> Positions { get; } = positions;

        public int CorrelationId { get; set; }
    }
}

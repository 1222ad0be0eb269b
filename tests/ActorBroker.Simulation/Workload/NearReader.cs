using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Reads like a rack-aware Kafka client: with fetch sessions (KIP-227), and from the preferred read replica (KIP-392).</summary>
/// <param name="take">Gets each record.</param>
internal sealed class NearReader(VirtualWorld world, NodeCalls calls, int nodeCount, string topic, int partitions, Action<int, long, Item> take)
{
    private const int Nobody = 0;
    private const int PartitionBytesMax = 2 << 20;    // all partitions together exceed one response, so fetches stay where they wait
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(100);

    private readonly long[] _next = new long[partitions];
    private readonly int[] _source = new int[partitions];
    private readonly int[] _leader = new int[partitions];

    /// <summary>Records that no leader had to give.</summary>
    public int ReadFromFollowers { get; private set; }

    /// <summary>A violation seen in a response, or null.</summary>
    public string? Problem { get; private set; }

    public void Start()
    {
        _ = FindLeadersAsync();
        for (var node = 1; node <= nodeCount; node++)
        {
            _ = ReadAsync(node);
        }
    }

    private async Task FindLeadersAsync()
    {
        for (; ; await world.Pause(world.UpTo(PauseMax)))
        {
            if (!_source.Contains(Nobody) || await calls.TryConnectAsync(calls.AnyNode()) is not { } connection)
            {
                continue;
            }

            using (connection)
            {
                var request = new MetadataRequest { Topics = [new() { Name = topic }] };
                foreach (var partition in await calls.TryAskAsync<MetadataResponse>(connection, request) is { Topics: [var found] } ? found.Partitions : [])
                {
                    var index = partition.PartitionIndex;
                    _leader[index] = Math.Max(partition.LeaderId, Nobody);
                    _source[index] = _source[index] == Nobody ? _leader[index] : _source[index];
                }
            }
        }
    }

    /// <summary>Fetches the partitions that are read from this node.</summary>
    private async Task ReadAsync(int node)
    {
        for (; ; await world.Pause(world.UpTo(PauseMax)))
        {
            if (_source.Contains(node))
            {
                if (await calls.TryConnectAsync(node) is { } connection)
                {
                    using (connection)
                    {
                        await PollAsync(connection, node);
                    }
                }

                LeaveAll(node);
            }
        }
    }

    private async Task PollAsync(KafkaConnection connection, int node)
    {
        var (session, epoch, said) = (0, 0, new Dictionary<int, long>());
        while (_source.Contains(node))
        {
            var request = new FetchRequest { MaxWaitMs = 500, MinBytes = 1, SessionId = session, SessionEpoch = epoch, RackId = $"rack-{(nodeCount / 2) + 1}" };
            var changed = Enumerable.Range(0, partitions).Where(partition => _source[partition] == node && said.GetValueOrDefault(partition, -1) != _next[partition]).ToArray();
            var forgotten = said.Keys.Where(partition => _source[partition] != node).ToList();
            request.Topics = changed.Length == 0 ? [] : [new() { Topic = topic, Partitions = [.. changed.Select(Wanted)] }];
            request.ForgottenTopicsData = forgotten.Count == 0 ? [] : [new() { Topic = topic, Partitions = forgotten }];
            Array.ForEach(changed, partition => said[partition] = _next[partition]);
            forgotten.ForEach(partition => said.Remove(partition));
            if (await calls.TryAskAsync<FetchResponse>(connection, request) is not { } answer)
            {
                return;
            }

            (session, epoch) = answer is { ErrorCode: 0, SessionId: not 0 } ? (answer.SessionId, epoch + 1) : (0, 0);
            if (session == 0)
            {
                said.Clear();
            }

            foreach (var partition in answer.Responses.SelectMany(each => each.Partitions))
            {
                Take(partition, node);
            }
        }
    }

    private FetchRequest.FetchPartition Wanted(int partition) => new() { Partition = partition, FetchOffset = _next[partition], PartitionMaxBytes = PartitionBytesMax };

    private void Take(FetchResponse.PartitionData answer, int node)
    {
        var partition = answer.PartitionIndex;
        if (answer.PreferredReadReplica > Nobody)
        {
            _source[partition] = answer.PreferredReadReplica;
        }
        else if ((ErrorCode)answer.ErrorCode == ErrorCode.OffsetOutOfRange && node == _leader[partition])
        {
            Problem ??= answer.LogStartOffset > _next[partition] ? null : $"partition {partition} has no offset {_next[partition]}, says node {node}, but ends at {answer.HighWatermark}";
            _next[partition] = Math.Max(_next[partition], answer.LogStartOffset);
        }
        else if (answer.ErrorCode != 0)
        {
            _source[partition] = Nobody;
        }
        else
        {
            Read(partition, answer.Records!.Value.Span, node);
        }
    }

    private void Read(int partition, ReadOnlySpan<byte> bytes, int node)
    {
        var batches = new BatchSequence(bytes, int.MaxValue);
        while (batches.MoveNext())
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && records.MoveNext())
            {
                if (records.Current.Offset.Value >= _next[partition])
                {
                    take(partition, records.Current.Offset.Value, Item.Parse(System.Text.Encoding.UTF8.GetString(records.Current.Value.Span)));
                    ReadFromFollowers += node == _leader[partition] ? 0 : 1;
                }
            }

            _next[partition] = Math.Max(_next[partition], batches.Current.NextOffset.Value);
        }
    }

    private void LeaveAll(int node)
    {
        for (var partition = 0; partition < partitions; partition++)
        {
            _source[partition] = _source[partition] == node ? Nobody : _source[partition];
        }
    }
}

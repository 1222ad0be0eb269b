using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Mutated batches in valid Produce requests. Each must be rejected with a protocol error, or stored and served
/// unchanged.</summary>
internal sealed class NodeBatchTarget : FuzzTarget
{
    private const string Topic = "batches";

    private static readonly ErrorCode[] Refusals =
    [
        ErrorCode.CorruptMessage, ErrorCode.InvalidRecord, ErrorCode.MessageTooLarge, ErrorCode.UnsupportedForMessageFormat,
        ErrorCode.InvalidTimestamp, ErrorCode.OutOfOrderSequenceNumber,
        ErrorCode.InvalidProducerEpoch, ErrorCode.UnsupportedCompressionType, ErrorCode.DuplicateSequenceNumber,
        ErrorCode.UnknownProducerId, ErrorCode.InvalidTxnState,
    ];

    private FuzzedNode? _node;

    public override string Name => "node-batches";

    public override int Weight => 4;

    public override IReadOnlyList<FuzzSeed> Seeds => Batches.Seeds;

    /// <summary>Covers a node's pools, and the state of up to 100,000 mutated producer IDs. After 8,000, 32,000 and 96,000 inputs, 32, 77
    /// and 88 MB are retained.</summary>
    public override long GrowthMax => 160L * 1024 * 1024;

    private FuzzedNode Node
    {
        get
        {
            if (_node is null)
            {
                _node = new FuzzedNode();
                _node.CreateTopic(Topic);
            }

            return _node;
        }
    }

    public override byte[] Repair(FuzzSeed seed, byte[] input, Random random)
    {
        if (random.Next(8) > 0)
        {
            Batches.FixLengthAndCrc(input);
        }

        return input;
    }

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var response = Node.Ask<ProduceResponse>(KafkaRequests.Produce(Topic, 0, input), 9).Responses[0].PartitionResponses[0];
        var error = (ErrorCode)response.ErrorCode;
        if (error == ErrorCode.None)
        {
            Compare(input, response.BaseOffset);
        }
        else if (!Refusals.Contains(error))
        {
            throw new FuzzFailure($"refused with {error}: {response.ErrorMessage}");
        }
    }

    public override void Inspect() => Node.Inspect(new HashSet<string> { Topic });

    /// <summary>Covers only the client's allocations.</summary>
    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => (10L * 1024 * 1024) + (100L * inputBytes);

    public override void Dispose()
    {
        _node?.Dispose();
        base.Dispose();
    }

    /// <summary>The stored batch must equal the sent one, except for the offset, the epoch and a corrected maximum timestamp. It must also
    /// be found by timestamp.</summary>
    private void Compare(byte[] sent, long offset)
    {
        if (BatchCheck.Check(sent, int.MaxValue, out var batch, out var times) != BatchError.None)
        {
            throw new FuzzFailure("accepted: an invalid batch");
        }

        BatchView.StampCreateTime(sent, times.Newest);
        var search = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = Topic, Partitions = [new() { Timestamp = Math.Max(times.Newest, 0) }] }],
        };
        var hit = Node.Ask<ListOffsetsResponse>(search, 7).Topics[0].Partitions[0];
        if (hit.ErrorCode != 0 || (times.Newest >= 0 && hit.Offset < 0))
        {
            throw new FuzzFailure(
                $"accepted: by its time {times.Newest} it is answered with {(ErrorCode)hit.ErrorCode} and offset {hit.Offset}");
        }

        var fetched = Node.Ask<FetchResponse>(KafkaRequests.Fetch(Topic, 0, offset, partitionMaxBytes: 1), 11).Responses[0].Partitions[0];
        var stored = (fetched.Records ?? default).Span;
        if (BatchView.Read(stored, int.MaxValue, out var found) != BatchError.None || found.BaseOffset.Value != offset
            || (batch.ProducerId < 0 && !found.Bytes[16..].SequenceEqual(batch.Bytes[16..])))
        {
            throw new FuzzFailure(
                $"accepted: at {offset} another batch is read, {(ErrorCode)fetched.ErrorCode}, "
                    + $"{Convert.ToHexString(stored[..Math.Min(200, stored.Length)])}");
        }
    }
}

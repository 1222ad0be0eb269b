using System.Buffers.Binary;
using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Tests.Support;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Mutated requests on the Kafka port of a running node. It must respond or close the connection, and keep serving other
/// clients.</summary>
internal sealed class NodeTarget : FuzzTarget
{
    private static readonly IReadOnlyList<FuzzSeed> Captured = TestData.Vectors("ActorBroker.Kafka.Tests/Vectors", "req-");
    private readonly HashSet<string> _topics;
    private FuzzedNode? _node;

    public NodeTarget()
    {
        _topics = [.. Captured.SelectMany(
            seed => Read(seed.Bytes) is ProduceRequest produce ? produce.TopicData.Select(topic => topic.Name) : []), "fuzzed"];
        Seeds =
        [
            .. Captured,
            .. ExtensionSeeds.All,
            .. new IRequest[]
            {
                KafkaRequests.Produce("fuzzed", 0, KafkaRequests.Batch("one", "two")),
                KafkaRequests.Produce("fuzzed", 0, KafkaRequests.Batch("no answer"), acks: 0),
                KafkaRequests.Fetch("fuzzed", 0, 0),
                new ListOffsetsRequest
                {
                    ReplicaId = -1,
                    Topics = [new() { Name = "fuzzed", Partitions = [new() { PartitionIndex = 0, Timestamp = -1 }] }],
                },
                new MetadataRequest { Topics = [new() { Name = "fuzzed" }] },
                new DeleteRecordsRequest
                {
                    TimeoutMs = 100,
                    Topics = [new() { Name = "fuzzed", Partitions = [new() { PartitionIndex = 0, Offset = 1 }] }],
                },
                new DescribeLogDirsRequest { Topics = [new() { Topic = "fuzzed", Partitions = [0] }] },
                new PeerHelloRequest { From = 2, To = 1, Nonce = new byte[32] },
                new PeerMessagesRequest { Messages = [new() { Kind = "rejected", Body = new byte[4] }] },
                new ElectLeadersRequest { TopicPartitions = [new() { Topic = "fuzzed", Partitions = [0] }] },
                new IncrementalAlterConfigsRequest
                {
                    Resources =
                    [
                        new()
                        {
                            ResourceType = 2,
                            ResourceName = "fuzzed",
                            Configs = [new() { Name = "leader.replication.throttled.replicas", ConfigOperation = 2, Value = "0:1" }],
                        },
                        new()
                        {
                            ResourceType = 4,
                            ResourceName = "1",
                            Configs = [new() { Name = "leader.replication.throttled.rate", ConfigOperation = 0, Value = "1000" }],
                        },
                    ],
                },
            }.Select(request => new FuzzSeed($"own-{request.Api}", Frame(request))),
        ];
    }

    public override string Name => "node";

    public override int Weight => 6;

    public override IReadOnlyList<FuzzSeed> Seeds { get; }

    /// <summary>The groups, committed offsets and producers that the requests create are legitimately retained for a while.</summary>
    public override long GrowthMax => 256L * 1024 * 1024;

    private FuzzedNode Node
    {
        get
        {
            if (_node is null)
            {
                _node = new FuzzedNode();
                foreach (var topic in _topics) _node.CreateTopic(topic);
            }

            return _node;
        }
    }

    /// <summary>Usually fixes the length, so that the node parses the frame.</summary>
    public override byte[] Repair(FuzzSeed seed, byte[] input, Random random)
    {
        if (input.Length >= FrameReader.LengthBytes && random.Next(8) > 0)
        {
            BinaryPrimitives.WriteInt32BigEndian(input, input.Length - FrameReader.LengthBytes);
        }

        return input;
    }

    public override void Try(FuzzSeed seed, byte[] input) => Node.Send(input);

    public override void Inspect() => Node.Inspect(_topics);

    /// <summary>The node allocates on its own threads, so only its total growth is checked.</summary>
    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => 1 << 20;

    public override void Dispose()
    {
        _node?.Dispose();
        base.Dispose();
    }

    private static IRequest? Read(byte[] frame)
    {
        var reader = new WireReader(frame.AsMemory(FrameReader.LengthBytes));
        return RequestHeader.TryRead(ref reader, out var header) && RequestDecoder.Decode(header, ref reader) is { } request
            && reader.Error == WireError.None ? request : null;
    }

    private static byte[] Frame(IRequest request)
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(
            writer, Math.Min((short)9, ApiVersions.Served.TryGetValue(request.Api, out var versions) ? versions.Max : (short)0), 1, "fuzz",
            request);
        return writer.ToArray();
    }
}

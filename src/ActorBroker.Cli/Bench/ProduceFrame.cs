using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Bench;

/// <summary>A Produce request with one batch, encoded once. The correlation id and partition are patched for each send.</summary>
internal sealed class ProduceFrame
{
    private const int CorrelationAt = 8;    // after length, API key and version
    private readonly byte[] _bytes;
    private readonly int _partitionAt;

    /// <param name="timeout">How long the broker may wait for replication.</param>
    public ProduceFrame(short version, string topic, short acks, TimeSpan timeout, ReadOnlyMemory<byte> batch)
    {
        _bytes = Encode(version, Request(0));
        _partitionAt = Encode(version, Request(-1)).AsSpan().CommonPrefixLength(_bytes);
        Check.That(_partitionAt > CorrelationAt && _partitionAt < _bytes.Length);

        ProduceRequest Request(int partition) => new()
        {
            Acks = acks,
            TimeoutMs = (int)timeout.TotalMilliseconds,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = partition, Records = batch }] }],
        };
    }

    public int Length => _bytes.Length;

    /// <summary>Writes a copy of the frame.</summary>
    public void WriteTo(Span<byte> target) => _bytes.CopyTo(target);

    /// <summary>Patches the correlation id and partition in a copy of the frame.</summary>
    public void Patch(Span<byte> copy, int correlationId, int partition)
    {
        BinaryPrimitives.WriteInt32BigEndian(copy[CorrelationAt..], correlationId);
        BinaryPrimitives.WriteInt32BigEndian(copy[_partitionAt..], partition);
    }

    /// <summary>Patches the frame in place and returns it. It is valid until the next call.</summary>
    public byte[] Patched(int correlationId, int partition)
    {
        Patch(_bytes, correlationId, partition);
        return _bytes;
    }

    /// <summary>Encodes any request as a frame.</summary>
    public static byte[] Encode(short version, IRequest request, int correlationId = 0)
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, version, correlationId, CommandLine.Name, request);
        return writer.ToArray();
    }

    /// <summary>Checks the response to a request with one batch. Allocates nothing on success.</summary>
    /// <exception cref="BrokerException">The batch was refused.</exception>
    /// <exception cref="ConnectionException">The frame is not a valid response to that request.</exception>
    public static void ThrowIfRefused(ReadOnlyMemory<byte> response, short version, int correlationId, string topic, BrokerAddress broker)
    {
        var isFlexible = ApiVersions.IsFlexible(ApiKey.Produce, version);
        var reader = new WireReader(response);
        var actualId = reader.ReadInt32();
        if (actualId != correlationId)
        {
            throw new ConnectionException(broker, $"its response has correlation ID {actualId}, expected {correlationId}");
        }

        if (isFlexible) reader.SkipTags();
        var topics = reader.ReadArrayCount(isFlexible, 1);
        var nameBytes = isFlexible ? (int)reader.ReadUnsignedVarInt() - 1 : reader.ReadInt16();
        if (nameBytes > reader.Remaining) reader.Fail(WireError.EndOfFrame);
        else if (nameBytes > 0) reader.SkipTo(reader.Position + nameBytes);
        var partitions = reader.ReadArrayCount(isFlexible, 1);
        var partition = reader.ReadInt32();
        var error = (ErrorCode)reader.ReadInt16();
        if (reader.Error != WireError.None || topics != 1 || partitions != 1)
        {
            throw new ConnectionException(broker, $"its Produce response in version {version} cannot be read ({reader.Error})");
        }

        KafkaErrors.ThrowIf(
            (short)error, $"Topic '{topic}' partition {partition}", error == ErrorCode.None ? null : DetailOf(response, version));
    }

    private static string? DetailOf(ReadOnlyMemory<byte> response, short version)
    {
        var reader = new WireReader(response);
        var whole = ResponseDecoder.Decode(ApiKey.Produce, version, ref reader, out _) as ProduceResponse;
        return reader.Error == WireError.None ? whole?.Responses[0].PartitionResponses[0].ErrorMessage : null;
    }
}

using System.Text;

namespace ActorBroker.Messages.Door;

/// <summary>An immutable message to or from the <see cref="BrokerGateway"/>. With Akka's <c>Ask</c>, use this as the reply type to
/// receive both successes and failures.</summary>
public interface IGatewayMessage;

/// <summary>
/// Command: write one record. The reply is <see cref="Produced"/> or <see cref="ProduceFailed"/>. Order is preserved per sender and
/// partition. Resending after a lost reply may write a duplicate.
/// </summary>
/// <param name="Key">Selects the partition, as in Kafka clients. With a null key, any partition may be used.</param>
/// <param name="Correlation">Echoed in the reply.</param>
public sealed record Produce(string Topic, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, long Correlation = 0) : IGatewayMessage
{
    /// <summary>Encodes the key and value as UTF-8.</summary>
    public Produce(string topic, string? key, string? value, long correlation = 0)
        : this(topic, Bytes(key), Bytes(value), correlation)
    {
    }

    /// <summary>The zero-based partition, or null to partition by key.</summary>
    public int? Partition
    {
        get;
        init => field = value is null or >= 0
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "Partitions count from 0; null lets the key choose.");
    }

    /// <summary>Milliseconds since 1970, UTC; null uses the time at which the node receives the record.</summary>
    public long? TimestampMs { get; init; }

    public IReadOnlyList<GatewayHeader> Headers { get; init; } = [];

    private static ReadOnlyMemory<byte>? Bytes(string? text) =>
        text is null ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(text));
}

/// <summary>A record's header.</summary>
public sealed record GatewayHeader(string Name, ReadOnlyMemory<byte>? Value);

/// <summary>Reply: the record is in the log, with the durability configured for the topic.</summary>
public sealed record Produced(string Topic, int Partition, long Offset, long Correlation) : IGatewayMessage;

/// <summary>Reply: the write failed. After a timeout it may still have succeeded.</summary>
/// <param name="Reason">A human-readable message.</param>
/// <param name="IsRetriable">Whether the same request may succeed later.</param>
public sealed record ProduceFailed(string Topic, string Reason, bool IsRetriable, long Correlation) : IGatewayMessage;

/// <summary>Request: read a partition from an offset. The reply is <see cref="Records"/> or <see cref="ReadFailed"/>.</summary>
/// <param name="Offset">The first offset to read, <see cref="Earliest"/> or <see cref="Latest"/>.</param>
/// <param name="BytesMax">
/// The reply's size limit; the first record is always returned whole. The reply must fit in one frame
/// (<c>akka.remote.dot-netty.tcp.maximum-frame-size</c> of both systems). Use 0 with <see cref="Latest"/> to get only the end offset,
/// without activating a passivated partition.
/// </param>
public sealed record Read(string Topic, int Partition, long Offset, int BytesMax = 256 * 1024) : IGatewayMessage
{
    /// <summary>The earliest retained record.</summary>
    public const long Earliest = -2;

    /// <summary>The next record to be written.</summary>
    public const long Latest = -1;

    /// <summary>How long to wait for a record before returning an empty reply. The node also applies its own limit.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.Zero;

    /// <summary>Echoed in the reply.</summary>
    public long Correlation { get; init; }
}

/// <summary>Reply: the records from the requested offset; may be empty.</summary>
/// <param name="Next">The next offset to read.</param>
/// <param name="End">The offset of the next record to be written.</param>
public sealed record Records(string Topic, int Partition, long Next, long End, IReadOnlyList<GatewayRecord> Items, long Correlation)
    : IGatewayMessage;

/// <summary>A record that was read.</summary>
/// <param name="TimestampMs">Milliseconds since 1970, UTC.</param>
public sealed record GatewayRecord(
    long Offset, long TimestampMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, IReadOnlyList<GatewayHeader> Headers)
{
    /// <summary>The key as UTF-8.</summary>
    public string? KeyText => Text(Key);

    /// <summary>The value as UTF-8.</summary>
    public string? ValueText => Text(Value);

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Encoding.UTF8.GetString(present.Span) : null;
}

/// <summary>Reply: nothing was read.</summary>
/// <param name="Reason">A human-readable message.</param>
/// <param name="IsRetriable">Whether the same request may succeed later.</param>
public sealed record ReadFailed(string Topic, int Partition, string Reason, bool IsRetriable, long Correlation) : IGatewayMessage;

/// <summary>A request that a gateway forwards to the partition's leader.</summary>
/// <param name="Message">A <see cref="Produce"/> or <see cref="Read"/>.</param>
internal sealed record PassedOn(IGatewayMessage Message) : IGatewayMessage;

using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>Options of a producer. Null values come from <c>actorbroker.client.producer</c>.</summary>
public sealed record ProducerOptions<TKey, TValue>
{
    /// <summary>Null for the type's default (<see cref="Serializers.Default{T}"/>), or JSON if it has none.</summary>
    public ISerializer<TKey>? KeySerializer { get; init; }

    /// <inheritdoc cref="KeySerializer"/>
    public ISerializer<TValue>? ValueSerializer { get; init; }

    /// <summary>Null for a new <see cref="DefaultPartitioner"/>.</summary>
    public IPartitioner? Partitioner { get; init; }

    public ProducerAcks? Acks { get; init; }

    public bool? IsIdempotent { get; init; }

    public TimeSpan? Linger { get; init; }

    public int? BatchBytes { get; init; }

    public long? BufferBytes { get; init; }

    public int? MaxWaiting { get; init; }

    public int? ActorMaxPending { get; init; }

    public TimeSpan? MaxBlock { get; init; }

    public int? MaxInFlight { get; init; }

    public TimeSpan? DeliveryTimeout { get; init; }

    public TimeSpan? CloseTimeout { get; init; }

    public CompressionCodec? Compression { get; init; }

    /// <summary>Enables transactions. A new producer with the same ID fences the old one, so give each application instance its own stable
    /// ID.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>Time after which the broker aborts an open transaction and fences the producer.</summary>
    public TimeSpan? TransactionTimeout { get; init; }

    /// <summary>If false, sends create no spans and add no <c>traceparent</c> header, even while tracing is on.</summary>
    public bool IsTraced { get; init; } = true;

    /// <summary>Gives records their timestamps. If null, the client's clock is used.</summary>
    public TimeProvider? Clock { get; init; }

    /// <inheritdoc cref="ProducerSettings.CreatesTopics"/>
    internal bool CreatesTopics { get; init; } = true;

    /// <inheritdoc cref="ProducerSettings.SplitsRefusedBatches"/>
    internal bool SplitsRefusedBatches { get; init; }
}

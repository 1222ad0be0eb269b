using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Request: open a consumer's session on this node. Answered by <see cref="ConsumerOpened"/>, whose sender is the
/// session.</summary>
/// <remarks>The session actor and the sender of this request watch each other, and each stops when the other does.</remarks>
internal sealed record OpenConsumer : ISessionRequest
{
    public static readonly OpenConsumer Instance = new();
}

/// <summary>Reply: the session is open.</summary>
/// <param name="CreditBytesMax">The largest credit of one stream. A stream reads one partition, and its credit is the number of bytes that
/// the consumer can still accept.</param>
internal sealed record ConsumerOpened(int CreditBytesMax) : ISessionReply;

/// <summary>To a consumer session: stream a partition from an offset, within the credit. The replies are any number of
/// <see cref="BatchesRead"/>, and one <see cref="StreamEnded"/> after an error.</summary>
/// <param name="Stream">The stream's ID, unique in the session.</param>
/// <param name="CurrentEpoch">The leader epoch in the client's metadata; <see cref="LeaderEpoch.None"/> skips the check.</param>
/// <param name="CreditBytes">Bytes that the node may send before more is granted. The last batch may exceed it.</param>
internal sealed record OpenStream(int Stream, TopicPartition Partition, Offset From, LeaderEpoch CurrentEpoch, int CreditBytes)
    : ISessionMessage
{
    /// <summary>The same for all streams of a session.</summary>
    public IsolationLevel IsolationLevel { get; init; }

    /// <summary>Empty if the broker has no topic IDs.</summary>
    public Guid TopicId { get; init; }
}

/// <summary>To a consumer session: adds credit to a stream.</summary>
internal sealed record GrantCredit(int Stream, int Bytes) : ISessionMessage;

/// <summary>To a consumer session: closes a stream. There is no reply, and batches in flight may still arrive.</summary>
internal sealed record CloseStream(int Stream) : ISessionMessage;

/// <summary>From a session: the next batches of a stream. Their bytes are taken from its credit.</summary>
/// <param name="HighWatermark">First offset that cannot be read yet.</param>
/// <param name="Batches">Whole record batches as the log holds them; the first may begin before the offset that was asked for.</param>
internal sealed record BatchesRead(int Stream, Offset HighWatermark, Offset LogStart, ReadOnlyMemory<byte> Batches) : ISessionMessage
{
    /// <summary>The aborted transactions among the batches.</summary>
    public IReadOnlyList<FetchResponse.AbortedTransaction> Aborted { get; init; } = [];
}

/// <summary>From a session: the stream has ended. The client may reopen it here or on another node.</summary>
internal sealed record StreamEnded(int Stream, SessionError Error, Offset HighWatermark, Offset LogStart, string Message) : ISessionMessage;

using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Raft;
using Wire = ActorBroker.Kafka.Messages.PeerMessagesRequest.PartitionEnvelope;

namespace ActorBroker.Replication;

/// <summary>Encodes a <see cref="ReplicaEnvelope"/>: the Raft message, with the topic's id as its group, and the raw records.</summary>
/// <remarks><c>PartitionEnvelope</c> is one message for one partition, and <c>SenderNumber</c> and
/// <c>ReceiverNumber</c> are the session numbers of the two replicas.</remarks>
internal static class ReplicaEnvelopeCodec
{
    /// <summary>The approximate encoded size of a message without records.</summary>
    private const int MessageBytes = 128;

    [ThreadStatic]
    private static WireWriter? _writer;

    /// <summary>The size that counts against queue and request limits.</summary>
    public static int BytesOf(ReplicaEnvelope envelope) =>
        MessageBytes + (envelope.Records?.Length ?? 0) + (envelope.Producers?.Length ?? 0);

    /// <returns>It references the records without copying, so their lease must outlive it.</returns>
    public static Wire Write(ReplicaEnvelope envelope)
    {
        using var writer = _writer ??= new WireWriter();
        RaftCoding.Write(writer, envelope.TopicId, envelope.Message);
        return new Wire
        {
            Partition = envelope.Partition,
            LogStart = envelope.LogStart,
            CleanedTo = envelope.CleanedTo,
            RemoteRoot = envelope.RemoteRoot,
            Producers = envelope.Producers,
            IsRelayed = envelope.IsRelayed,
            Message = writer.ToArray(),
            Records = envelope.Records is { } records ? records.Bytes : (ReadOnlyMemory<byte>?)null,
            SenderNumber = envelope.Session.Local,
            ReceiverNumber = envelope.Session.Remote,
        };
    }

    /// <summary>Reads all but the records, which stay in <paramref name="envelope"/>.</summary>
    /// <param name="from">The authenticated sender, which may send only for its own replicas, unless it is the relay.</param>
    /// <param name="to">This node.</param>
    public static bool TryRead(
        Wire envelope, int from, int to, out Guid topicId, [NotNullWhen(true)] out RaftMessage? message, out string refusal)
    {
        try
        {
            var reader = new WireReader(envelope.Message);
            (topicId, message) = RaftCoding.Read(ref reader);
            var (isFromSender, isForReceiver) = (message.From.Node == from, message.To.Node == to);
            refusal = !(envelope.IsRelayed ? isFromSender != isForReceiver && message.From.Node != to : isFromSender && isForReceiver)
                ? $"a message from {message.From} to {message.To}, sent by node {from} to node {to}"
                : envelope.Partition < 0 ? $"a message for partition {envelope.Partition}"
                : envelope.CleanedTo < 0 ? $"a log that is compacted up to offset {envelope.CleanedTo}"
                : envelope.Records is not null != message is AppendRequest { HasRecords: true }
                ? $"{message.GetType().Name} and its records do not belong together"
                : "";
        }
        catch (SerializationException cause)
        {
            (topicId, message, refusal) = (default, null, cause.Message);
        }

        return refusal.Length == 0 && message is not null;
    }

    /// <summary>Completes what <see cref="TryRead"/> has accepted. Nothing in the result refers to the request's bytes.</summary>
    public static ReplicaEnvelope Read(Wire envelope, Guid topicId, RaftMessage message, BatchLease? records) =>
        new(topicId, envelope.Partition, envelope.LogStart, message, records)
        {
            Session = new PeerSession(envelope.ReceiverNumber, envelope.SenderNumber),
            CleanedTo = envelope.CleanedTo,
            RemoteRoot = envelope.RemoteRoot.IsEmpty ? null : envelope.RemoteRoot.ToArray(),
            Producers = envelope.Producers.IsEmpty ? null : envelope.Producers.ToArray(),
        };
}

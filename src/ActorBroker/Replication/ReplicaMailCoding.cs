using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using ActorBroker.Kafka.Wire;
using ActorBroker.Raft;
using Wire = ActorBroker.Kafka.Messages.PeerMessagesRequest.PartitionMail;

namespace ActorBroker.Replication;

/// <summary>A <see cref="ReplicaMail"/> as it travels: the Raft message, whose group is the topic's id, and the records as they are.</summary>
internal static class ReplicaMailCoding
{
    /// <summary>A message without records takes about so much on its way.</summary>
    private const int MessageBytes = 128;

    [ThreadStatic]
    private static WireWriter? _writer;

    /// <summary>What the mail counts with against limits.</summary>
    public static int BytesOf(ReplicaMail mail) => MessageBytes + (mail.Records?.Length ?? 0) + (mail.Producers?.Length ?? 0);

    /// <returns>It holds the records' bytes where they are: their lease has to live as long.</returns>
    public static Wire Write(ReplicaMail mail)
    {
        using var writer = _writer ??= new WireWriter();
        RaftCoding.Write(writer, mail.TopicId, mail.Message);
        return new Wire
        {
            Partition = mail.Partition,
            LogStart = mail.LogStart,
            CleanedTo = mail.CleanedTo,
            RemoteRoot = mail.RemoteRoot,
            Producers = mail.Producers,
            Message = writer.ToArray(),
            Records = mail.Records is { } records ? records.Bytes : (ReadOnlyMemory<byte>?)null,
            SenderNumber = mail.Session.Own,
            ReceiverNumber = mail.Session.Other,
        };
    }

    /// <summary>Reads all but the records, which stay in <paramref name="mail"/>.</summary>
    /// <param name="from">The node that sent it: it speaks for its own replicas alone.</param>
    /// <param name="to">This node.</param>
    public static bool TryRead(Wire mail, int from, int to, out Guid topicId, [NotNullWhen(true)] out RaftMessage? message, out string refusal)
    {
        try
        {
            var reader = new WireReader(mail.Message);
            (topicId, message) = RaftCoding.Read(ref reader);
            refusal = message.From.Node != from || message.To.Node != to ? $"a message from {message.From} to {message.To}, sent by node {from} to node {to}"
                : mail.Partition < 0 ? $"a message for partition {mail.Partition}"
                : mail.CleanedTo < 0 ? $"a log that is compacted up to offset {mail.CleanedTo}"
                : mail.Records is not null != message is AppendRequest { HasRecords: true } ? $"{message.GetType().Name} and its records do not belong together"
                : "";
        }
        catch (SerializationException cause)
        {
            (topicId, message, refusal) = (default, null, cause.Message);
        }

        return refusal.Length == 0 && message is not null;
    }
}

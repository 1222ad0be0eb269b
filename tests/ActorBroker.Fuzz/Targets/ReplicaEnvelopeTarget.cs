using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Tests.Controller;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Raft messages between replicas. Each must be rejected, or match the link's sender and receiver.</summary>
internal sealed class ReplicaEnvelopeTarget : FuzzTarget
{
    public override string Name => "replica-mails";

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
        [.. ControllerSamples.RaftMessages()
            .Select(message => new FuzzSeed($"{message.GetType().Name} {message.From.Node} {message.To.Node}", Bytes(message)))];

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var reader = new WireReader(input);
        var request = PeerMessagesRequest.Read(ref reader, PeerHandshake.MessagesVersion);
        if (reader.Error != WireError.None)
        {
            return;
        }

        var (from, to) = (seed.Name.Contains(" 1 ", StringComparison.Ordinal) ? 1 : 2, seed.Name.EndsWith('1') ? 1 : 2);

        // Envelopes is the wire name of the envelopes with Raft messages.
        foreach (var envelope in request.Envelopes)
        {
            if (ReplicaEnvelopeCodec.TryRead(envelope, from, to, out _, out var message, out _)
                && (message.From.Node, message.To.Node) != (from, to))
            {
                throw new FuzzFailure($"a message from {message.From} to {message.To} was taken from node {from}");
            }
        }
    }

    private static byte[] Bytes(RaftMessage message)
    {
        using var records = message is AppendRequest ? BatchLease.CopyOf([1, 2, 3]) : null;
        using var writer = new WireWriter();
        var envelope = ReplicaEnvelopeCodec.Write(new ReplicaEnvelope(ControllerSamples.Id, 3, 1, message, records));
        new PeerMessagesRequest { Envelopes = [envelope, envelope] }.Write(writer, PeerHandshake.MessagesVersion);
        return writer.ToArray();
    }
}

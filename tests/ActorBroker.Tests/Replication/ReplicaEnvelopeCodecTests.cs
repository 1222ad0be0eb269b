using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Tests.Controller;

namespace ActorBroker.Tests.Replication;

public sealed class ReplicaEnvelopeCodecTests
{
    [Fact]
    public void Every_message_round_trips()
    {
        foreach (var message in ControllerSamples.RaftMessages())
        {
            using var records = message is AppendRequest ? BatchLease.CopyOf([1, 2, 3]) : null;

            var wire = RoundTrip(new ReplicaEnvelope(ControllerSamples.Id, 7, 5, message, records));
            Assert.True(ReplicaEnvelopeCodec.TryRead(wire, message.From.Node, message.To.Node, out var topicId, out var read, out _));

            Assert.Equal((ControllerSamples.Id, 7, 5), (topicId, wire.Partition, wire.LogStart));
            Assert.Equal(Text(message), Text(read));
            Assert.Equal(WithoutLists(message), WithoutLists(read));
            Assert.Equal(records?.Bytes.ToArray(), wire.Records?.ToArray());
        }
    }

    [Fact]
    public void Node_sends_only_for_its_own_replicas()
    {
        var wire = RoundTrip(
            new ReplicaEnvelope(ControllerSamples.Id, 0, 0, new TimeoutNow(new ReplicaId(3), new ReplicaId(2), 1, 0), null));

        Assert.True(ReplicaEnvelopeCodec.TryRead(wire, from: 3, to: 2, out _, out _, out _));
        Assert.False(ReplicaEnvelopeCodec.TryRead(wire, from: 1, to: 2, out _, out _, out var refusal));

        Assert.Contains("sent by node 1", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 1, true)]
    [InlineData(1, 2, true)]
    [InlineData(1, 4, false)]
    [InlineData(3, 2, false)]
    [InlineData(2, 3, false)]
    public void Relayed_message_is_accepted_only_on_its_two_hops(int sender, int receiver, bool isAccepted)
    {
        var message = new TimeoutNow(new ReplicaId(3), new ReplicaId(2), 1, 0);
        var wire = RoundTrip(new ReplicaEnvelope(ControllerSamples.Id, 0, 0, message, null) { IsRelayed = true });

        Assert.Equal(isAccepted, ReplicaEnvelopeCodec.TryRead(wire, sender, receiver, out _, out _, out _));
    }

    [Fact]
    public void Inconsistent_message_is_rejected()
    {
        var (one, two) = (new ReplicaId(1), new ReplicaId(2));
        using var records = BatchLease.CopyOf([1]);
        var append = new AppendRequest(one, two, 1, 5, 1, 8, 1, [], 0, 0, 0);
        ReplicaEnvelope[] wrong =
        [
            new(ControllerSamples.Id, -1, 0, new TimeoutNow(one, two, 1, 0), null),
            new(ControllerSamples.Id, 0, 0, new TimeoutNow(one, two, 1, 0), records),
            new(ControllerSamples.Id, 0, 0, new AppendRequest(one, two, 1, 5, 1, 6, 1, [], 0, 0, 0), null),
            new(ControllerSamples.Id, 0, 0, new AppendRequest(one, two, 1, 5, 1, 4, 1, [], 0, 0, 0), null),
            new(ControllerSamples.Id, 0, 0, new AppendRequest(one, two, 1, -5, 1, 4, 1, [], 0, 0, 0), records),
            new(ControllerSamples.Id, 0, 0, new VoteRequest(one, two, 1, 3, 1, 1, true, false), null),
            new(ControllerSamples.Id, 0, 0, append with { Controls = [5, 6, 7] }, records),
            new(ControllerSamples.Id, 0, 0, append with { Controls = [6, 6] }, records),
            new(ControllerSamples.Id, 0, 0, append with { Controls = [4] }, records),
            new(ControllerSamples.Id, 0, 0, append with { Controls = [8] }, records),
            new(ControllerSamples.Id, 0, 0, append with { ControlsBefore = 6 }, records),
        ];

        Assert.All(wrong, envelope => Assert.False(ReplicaEnvelopeCodec.TryRead(RoundTrip(envelope), 1, 2, out _, out _, out _)));
    }

    /// <summary>Round-trips through the bytes of a request.</summary>
    private static PeerMessagesRequest.PartitionEnvelope RoundTrip(ReplicaEnvelope envelope)
    {
        using var writer = new WireWriter();

        // Envelopes is the wire name of the envelopes with Raft messages.
        new PeerMessagesRequest { Envelopes = [ReplicaEnvelopeCodec.Write(envelope)] }.Write(writer, PeerHandshake.MessagesVersion);
        var reader = new WireReader(writer.ToArray());
        var read = PeerMessagesRequest.Read(ref reader, PeerHandshake.MessagesVersion);
        Assert.Equal((WireError.None, 0), (reader.Error, reader.Remaining));
        return Assert.Single(read.Envelopes);
    }

    /// <summary>Empties the lists, which records compare by reference. Comparing the results detects a field that the codec does not write,
    /// which <c>Text</c> would miss.</summary>
    private static RaftMessage WithoutLists(RaftMessage message) => message switch
    {
        AppendRequest append => append with { Memberships = [] },
        InstallRequest install => install with { Epochs = [] },
        _ => message,
    };

    /// <summary>The message's type and encoded bytes, which include the contents of its lists.</summary>
    private static string Text(RaftMessage message)
    {
        using var writer = new WireWriter();
        RaftCoding.Write(writer, Guid.Empty, message);
        return $"{message.GetType().Name} {Convert.ToHexString(writer.ToArray())}";
    }
}

using ActorBroker.Kafka.Messages;
using ActorBroker.Limits;
using ActorBroker.Membership;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;
using Akka.Actor;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Sessions;

/// <summary>Raft messages between replicas, sent over a link (one node's connection to a peer) to a partition on the peer.</summary>
public sealed class ReplicaEnvelopeTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Records_arrive_as_they_were_sent_and_in_order()
    {
        await using var nodes = Start();
        var random = new Random(7);
        byte[][] sent = [.. new[] { 1, 100, 5000, 300_000, 3_000_000, 10 }.Select(length => Bytes(random, length))];

        for (var i = 0; i < sent.Length; i++)
        {
            nodes.Link.Tell(LinkedNodes.Append(i, sent[i]), ActorRefs.NoSender);
        }

        for (var i = 0; i < sent.Length; i++)
        {
            var envelope = await NextAsync(nodes);
            using var records = envelope.Records;
            Assert.Equal((LinkedNodes.TopicId, 0), (envelope.TopicId, envelope.Partition));
            Assert.Equal(i, Assert.IsType<AppendRequest>(envelope.Message).FromOffset);
            Assert.True(sent[i].AsSpan().SequenceEqual(records!.Bytes.Span));
        }
    }

    [Fact]
    public async Task Message_for_an_unknown_partition_is_dropped()
    {
        await using var nodes = Start();
        var vote = new VoteResponse(new ReplicaId(LinkedNodes.Sender), new ReplicaId(LinkedNodes.Receiver), 1, 1, false, true);

        nodes.Link.Tell(new ReplicaEnvelope(Guid.Empty, 0, 0, vote, null), ActorRefs.NoSender);
        nodes.Link.Tell(new ReplicaEnvelope(LinkedNodes.TopicId, 1, 0, vote, null), ActorRefs.NoSender);
        nodes.Link.Tell(new ReplicaEnvelope(LinkedNodes.TopicId, 0, 0, vote, null), ActorRefs.NoSender);

        Assert.Equal(vote, (await NextAsync(nodes)).Message);
        Assert.False(nodes.Envelopes.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Controller_and_partitions_both_receive_peer_messages()
    {
        await using var nodes = Start();

        nodes.Link.Tell(LinkedNodes.Append(0, [1]), ActorRefs.NoSender);
        nodes.Link.Tell(new LeaveProgress(7, true), ActorRefs.NoSender);

        using var records = (await NextAsync(nodes)).Records;
        var peerMessages = await nodes.ControllerMessages.Reader.ReadAsync().AsTask().WaitAsync(TimeLimit);
        Assert.Equal((LinkedNodes.Sender, "leaving"), (peerMessages.From, Assert.Single(peerMessages.Messages).Kind));
    }

    [Fact]
    public async Task A_batch_as_large_as_a_topic_may_allow_arrives()
    {
        await using var nodes = Start();
        var sent = new byte[TopicSetting.BatchBytesMax];
        sent[^1] = 7;

        nodes.Link.Tell(LinkedNodes.Append(0, sent), ActorRefs.NoSender);

        using var records = (await NextAsync(nodes)).Records;
        Assert.True(sent.AsSpan().SequenceEqual(records!.Bytes.Span));
    }

    /// <summary>If a heartbeat overtook the records that were sent before it, the follower would see a gap in its log.</summary>
    [Fact]
    public async Task A_heartbeat_stays_behind_the_records_of_its_partition()
    {
        await using var nodes = Start();
        var heartbeat = new AppendRequest(
            new ReplicaId(LinkedNodes.Sender), new ReplicaId(LinkedNodes.Receiver), 1, 3_000_000, 1, 3_000_000, -1, [], 0, 0, 0);

        nodes.Link.Tell(LinkedNodes.Append(0, new byte[3_000_000]), ActorRefs.NoSender);
        nodes.Link.Tell(new ReplicaEnvelope(LinkedNodes.TopicId, 0, 0, heartbeat, null), ActorRefs.NoSender);

        using var records = (await NextAsync(nodes)).Records;
        Assert.NotNull(records);
        Assert.Equal(3_000_000, Assert.IsType<AppendRequest>((await NextAsync(nodes)).Message).FromOffset);
    }

    [Fact]
    public async Task Heartbeat_that_does_not_depend_on_the_records_overtakes_them()
    {
        await using var nodes = Start();
        var heartbeat = new AppendRequest(
            new ReplicaId(LinkedNodes.Sender), new ReplicaId(LinkedNodes.Receiver), 1, 0, 1, 0, -1, [], 0, 0, 0)
        { MayOvertake = true };

        nodes.Link.Tell(LinkedNodes.Append(0, new byte[TopicSetting.BatchBytesMax]), ActorRefs.NoSender);
        nodes.Link.Tell(new ReplicaEnvelope(LinkedNodes.TopicId, 0, 0, heartbeat, null), ActorRefs.NoSender);

        Assert.Null((await NextAsync(nodes)).Records);
        using var records = (await NextAsync(nodes)).Records;
        Assert.NotNull(records);
    }

    [Fact]
    public async Task Records_do_not_wait_for_clients_that_have_all_the_memory()
    {
        await using var nodes = Start();
        nodes.Limits.Requests.ForceAcquire(nodes.Limits.Requests.Max);
        new LimitWaiter(nodes.Limits.Requests, ActorRefs.Nobody).Queue();    // a client whose request never completes

        nodes.Link.Tell(LinkedNodes.Append(0, new byte[1_000_000]), ActorRefs.NoSender);

        using var records = (await NextAsync(nodes)).Records;
        Assert.Equal(1_000_000, records!.Length);
    }

    [Fact]
    public async Task Records_that_the_node_has_no_memory_for_are_dropped_and_votes_are_not()
    {
        await using var nodes = Start();
        var vote = new VoteResponse(new ReplicaId(LinkedNodes.Sender), new ReplicaId(LinkedNodes.Receiver), 1, 1, false, true);
        var held = nodes.Limits.Requests.Max * 2;
        nodes.Limits.Peers.ForceAcquire(held);

        using var connection = await nodes.ConnectAsync();
        using var dropped = LinkedNodes.Append(0, [1]).Records;
        var request = new PeerMessagesRequest
        {
            // Envelopes is the wire name of the envelopes with Raft messages.
            Envelopes =
            [
                ReplicaEnvelopeCodec.Write(LinkedNodes.Append(0, [1]) with { Records = dropped }),
                ReplicaEnvelopeCodec.Write(new ReplicaEnvelope(LinkedNodes.TopicId, 0, 0, vote, null)),
            ],
        };
        await PeerHandshake.RequestAsync<PeerMessagesResponse>(connection, LinkedNodes.Sender, PeerHandshake.MessagesVersion, request);
        nodes.Limits.Peers.Release(held);
        await PeerHandshake.RequestAsync<PeerMessagesResponse>(connection, LinkedNodes.Sender, PeerHandshake.MessagesVersion, request);

        Assert.Equal(vote, (await NextAsync(nodes)).Message);
        using var records = (await NextAsync(nodes)).Records;
        Assert.Equal(1, records!.Length);
    }

    [Fact]
    public async Task Malformed_message_closes_the_connection_with_one_log_line()
    {
        await using var nodes = Start();
        using var connection = await nodes.ConnectAsync();
        var request = new PeerMessagesRequest { Envelopes = [new() { Message = new byte[100] }, new() { Message = new byte[5] }] };

        await Assert.ThrowsAnyAsync<IOException>(() => PeerHandshake.RequestAsync<PeerMessagesResponse>(
            connection, LinkedNodes.Sender, PeerHandshake.MessagesVersion, request));

        var warning = await nodes.Warnings.Reader.ReadAsync().AsTask().WaitAsync(TimeLimit);
        Assert.Contains("connection closed: A Raft message", warning.Message.ToString(), StringComparison.Ordinal);
        Assert.False(nodes.Warnings.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Records_that_many_threads_add_arrive_once_and_in_each_threads_order()
    {
        const int Threads = 4, Each = 5000;
        await using var nodes = Start();
        var outbox = await nodes.Outbox;

        await Task.WhenAll(Enumerable.Range(0, Threads).Select(thread => Task.Run(() =>
        {
            for (var offset = 0; offset < Each; offset++)
            {
                outbox.Add(LinkedNodes.Append(offset, [(byte)thread]));
            }
        })));

        var next = new int[Threads];
        for (var i = 0; i < Threads * Each; i++)
        {
            var envelope = await NextAsync(nodes);
            using var records = envelope.Records!;
            Assert.Equal(next[records.Bytes.Span[0]]++, Assert.IsType<AppendRequest>(envelope.Message).FromOffset);
        }
    }

    [Fact]
    public async Task A_large_request_waits_for_its_turn_at_the_memory_and_is_then_read()
    {
        await using var nodes = Start();
        var other = new LimitWaiter(nodes.Limits.Peers, ActorRefs.Nobody);
        other.Queue();

        (await nodes.Outbox).Add(LinkedNodes.Append(0, new byte[1_000_000]));
        await Eventually.TrueAsync(() => nodes.Limits.Peers.Waiting == 2);
        other.End();

        using var records = (await NextAsync(nodes)).Records;
        Assert.Equal(1_000_000, records!.Length);
    }

    [Fact]
    public async Task A_connection_that_ends_inside_a_request_returns_its_memory()
    {
        await using var nodes = Start();
        using (var connection = await nodes.ConnectAsync())
        {
            await connection.SendAsync([new byte[] { 0, 1, 0, 0 }, new byte[30_000]]);
            await Eventually.TrueAsync(() => nodes.Limits.Peers.Used > 30_000);
        }

        await Eventually.TrueAsync(() => nodes.Limits.Peers.Used + nodes.Limits.Requests.Used == 0);
    }

    [Fact]
    public async Task A_clients_request_on_a_nodes_connection_closes_it()
    {
        await using var nodes = Start();
        using var connection = await nodes.ConnectAsync();

        await Assert.ThrowsAnyAsync<IOException>(
            () => PeerHandshake.RequestAsync<MetadataResponse>(connection, LinkedNodes.Sender, 1, new MetadataRequest()));

        var warning = await nodes.Warnings.Reader.ReadAsync().AsTask().WaitAsync(TimeLimit);
        Assert.Contains("a request other than PeerMessages from node 1", warning.Message.ToString(), StringComparison.Ordinal);
    }

    /// <summary>The clock stands still, because a link drops its messages when it times out.</summary>
    private static LinkedNodes Start() => new(clock: new FakeTimeProvider());

    private static Task<ReplicaEnvelope> NextAsync(LinkedNodes nodes) => nodes.Envelopes.Reader.ReadAsync().AsTask().WaitAsync(TimeLimit);

    private static byte[] Bytes(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }
}

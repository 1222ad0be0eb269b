using System.Collections.Immutable;
using System.Threading.Channels;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Transport;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>A connection that waits for shared resources.</summary>
public sealed class ClientSessionTests : SessionKit
{
    private static readonly byte[] LargeRequest = [.. Convert.FromHexString("0001000000000003"), .. new byte[(1 << 16) - 4]];
    private readonly HandConnection _connection = new();

    [Fact]
    public async Task An_answer_that_comes_too_late_gives_its_memory_back_and_the_session_goes_on()
    {
        var partition = Topic("t");
        var session = StartSession(Node());
        await _connection.BringAsync(Bytes(KafkaRequests.Fetch("t", 0, 0, maxWaitMs: 0), 11));
        var fetch = partition.ExpectMsg<Fetch>();
        await Eventually.TrueAsync(() => _connection.IsWaitedFor);    // without memory it would not wait for more
        fetch.Memory!.Take(fetch.Memory.Limit.Max);
        Clock.Advance(TimeSpan.FromSeconds(31));
        partition.ExpectMsg<AbandonFetch>();
        await _connection.AnswerAsync();
        await _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));    // not served while it holds memory that others need

        session.Tell(new Fetched(fetch.Id, BatchLease.CopyOf(KafkaRequests.Batch("late")), new Offset(1), new Offset(1), Offset.Zero) { BytesTaken = (int)fetch.Memory.Limit.Max });

        Assert.Equal(0, fetch.Memory.Held);
        await _connection.AnswerAsync();
    }

    [Fact]
    public async Task A_connection_that_was_quiet_for_long_is_served_again()
    {
        var session = StartSession(Node());
        await _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        await _connection.AnswerAsync();
        await Eventually.TrueAsync(() => _connection.IsWaitedFor);
        Clock.Advance(TimeSpan.FromSeconds(7));
        session.Tell(new SessionCheck());

        await _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        await _connection.AnswerAsync();
        await _connection.BringAsync(Bytes(KafkaRequests.Produce("none", 0, KafkaRequests.Batch(new string('x', 100_000))), 9));
        await _connection.AnswerAsync();
    }

    [Fact]
    public async Task A_question_to_a_node_that_is_still_starting_waits_a_moment_and_is_sent_away_then_to_the_others()
    {
        var session = StartSession(Node() with { IsStarting = true });
        await _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        await _connection.AnswerAsync();
        await _connection.BringAsync(Bytes(new MetadataRequest(), 1));
        Clock.Advance(TimeSpan.FromSeconds(2.9));
        Client.ExpectNoMsg(0);
        Clock.Advance(TimeSpan.FromSeconds(0.2));
        Client.ExpectTerminated(session);

        var other = new HandConnection();
        session = StartSession(Node() with { IsStarting = true }, other);
        await other.BringAsync(Bytes(new MetadataRequest(), 1));
        session.Tell(new ServeClients());
        await other.AnswerAsync();
        Clock.Advance(TimeSpan.FromSeconds(4));
        Client.ExpectNoMsg(0);
    }

    [Fact]
    public async Task A_session_that_waits_for_its_own_answers_lets_others_through()
    {
        var partition = Topic("t");
        var node = Node();
        StartSession(node);
        await _connection.BringAsync(Bytes(KafkaRequests.Fetch("t", 0, 0, maxWaitMs: 30_000), 11));
        partition.ExpectMsg<Fetch>();
        var limit = node.Limits.Requests;
        limit.Take(limit.Max - (32 << 10));

        // On its turn it exceeds the limit, and then waits for the fetch with half a request received.
        await _connection.BringAsync(LargeRequest.AsMemory(0, 32 << 10));
        Assert.True(limit.IsFull);
        var other = CreateTestProbe();
        var turn = new LimitTurn(limit, other);
        turn.Queue();

        other.ExpectMsg<RoomFree>();
        turn.End();
    }

    /// <summary>Request bytes that arrive meanwhile must not take memory that other clients need.</summary>
    [Fact]
    public async Task A_client_beyond_its_quota_is_answered_at_once_and_then_not_read_until_its_time_has_come()
    {
        LimitProducers(10_000);
        var node = Node();
        StartSession(node);
        await _connection.BringAsync(Bytes(KafkaRequests.Produce("none", 0, KafkaRequests.Batch(new string('x', 50_000))), 9));
        await _connection.AnswerAsync();

        var next = _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        Clock.Advance(TimeSpan.FromSeconds(3.9));
        await Eventually.TrueAsync(() => node.Limits.Requests.Used == 0);    // the session frees the request after it has sent the response
        Assert.False(next.IsCompleted);

        Clock.Advance(TimeSpan.FromSeconds(0.2));
        await next;
        await _connection.AnswerAsync();
    }

    /// <summary>As librdkafka does; the responses are slow.</summary>
    [Fact]
    public async Task Requests_that_are_sent_without_waiting_for_answers_are_let_in_at_the_rate_of_the_quota()
    {
        const int Size = 100_000;
        const int Count = 50;
        LimitProducers(Size);
        var partition = Topic("t");
        StartSession(Node());
        var request = Bytes(KafkaRequests.Produce("t", 0, KafkaRequests.Batch(new string('x', Size))), 9);

        var all = _connection.BringAsync(Enumerable.Repeat(request, Count).SelectMany(bytes => bytes).ToArray());

        var appended = 0;
        for (var second = 0; second < Count; second++)
        {
            // The session may still be processing input, and the count per second may vary.
            for (; appended < second - 1 || partition.HasMessages; appended++) partition.ExpectMsg<Append>();
            Assert.InRange(appended, second - 1, second + 3);    // one second's burst, the request that exceeds it, and the one partly received
            Clock.Advance(TimeSpan.FromSeconds(1));
        }

        Clock.Advance(TimeSpan.FromSeconds(2));
        await all.WaitAsync(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Connections_that_come_too_fast_wait_for_their_turn_and_are_served_then()
    {
        Image = Image with { Quotas = Image.Quotas.Add(new QuotaEntity(QuotaEntity.Ip, "test"), ImmutableDictionary<string, double>.Empty.Add(QuotaKey.ConnectionCreationRate, 0.001)) };
        var node = Node();
        StartSession(node);
        await _connection.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        await _connection.AnswerAsync();
        var second = new HandConnection();
        StartSession(node, second);

        await second.BringAsync(Bytes(new ApiVersionsRequest(), 0));
        var answer = second.AnswerAsync();
        var passed = TimeSpan.Zero;
        await Eventually.TrueAsync(() =>
        {
            // In steps: the session may start waiting slightly after it has read the bytes.
            Clock.Advance(TimeSpan.FromSeconds(0.1));
            passed += TimeSpan.FromSeconds(0.1);
            return answer.IsCompleted;
        });

        Assert.True(passed >= TimeSpan.FromSeconds(3), $"{passed}");
        ExpectNothing(Client);
    }

    private void LimitProducers(double bytesPerSecond)
    {
        var limits = ImmutableDictionary<string, double>.Empty.Add(QuotaKey.ProducerByteRate, bytesPerSecond);
        Image = Image with { Quotas = Image.Quotas.Add(new QuotaEntity(QuotaEntity.ClientId, "test"), limits) };
    }

    private IActorRef StartSession(NodeServices node, HandConnection? other = null)
    {
        SynchronizationContext.SetSynchronizationContext(null);    // bytes are processed synchronously on delivery
        var (connection, table) = (other ?? _connection, RequestTable.Default());
        return Start(Props.Create(() => new ClientSessionActor(connection, node, table, new SessionClock(node.Settings))));
    }

    private static byte[] Bytes(IRequest request, short version)
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, version, 1, "test", request);
        return writer.ToArray();
    }

    /// <summary>A connection whose bytes the test delivers manually.</summary>
    private sealed class HandConnection : IClientConnection
    {
        private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
        private readonly Lock _lock = new();
        private readonly Channel<int> _answers = Channel.CreateUnbounded<int>();
        private TaskCompletionSource _waits = new();
        private TaskCompletionSource _taken = NewTaken();
        private ReadOnlyMemory<byte> _bytes;
        private volatile bool _isWaitedFor;

        public string Client => "test";

        public string Address => "test";

        public long BytesTaken => 0;

        public string? Loss => null;

        /// <summary>The session has processed all input and waits for more.</summary>
        public bool IsWaitedFor => _isWaitedFor;

        /// <summary>Completes when the session has read all the bytes.</summary>
        public Task BringAsync(ReadOnlyMemory<byte> bytes)
        {
            TaskCompletionSource waits;
            lock (_lock)
            {
                (_bytes, _taken, waits, _isWaitedFor) = (bytes, NewTaken(), _waits, false);
            }

            waits.TrySetResult();
            return _taken.Task.WaitAsync(Patience);
        }

        public Task<int> AnswerAsync() => _answers.Reader.ReadAsync().AsTask().WaitAsync(Patience);

        public ValueTask WaitAsync()
        {
            lock (_lock)
            {
                _waits = new TaskCompletionSource();
                _isWaitedFor = _bytes.IsEmpty;
                return _isWaitedFor ? new ValueTask(_waits.Task) : ValueTask.CompletedTask;
            }
        }

        public int Receive(Span<byte> buffer)
        {
            int count;
            TaskCompletionSource? taken;
            lock (_lock)
            {
                count = Math.Min(buffer.Length, _bytes.Length);
                _bytes.Span[..count].CopyTo(buffer);
                _bytes = _bytes[count..];
                taken = _bytes.IsEmpty ? _taken : null;
            }

            taken?.TrySetResult();
            return count;
        }

        public ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
        {
            _answers.Writer.TryWrite(segments.Sum(segment => segment.Length));
            return ValueTask.FromResult(true);
        }

        public void Dispose()
        {
        }

        /// <summary>Keeps the test's continuation off the session's thread.</summary>
        private static TaskCompletionSource NewTaken() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

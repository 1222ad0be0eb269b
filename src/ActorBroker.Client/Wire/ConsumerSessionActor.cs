using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>A consumer's session with one broker: keeps fetching for all streams that have credit.</summary>
/// <remarks>A stream reads one partition, and its credit is the number of bytes that the consumer can still take. A broker holds a fetch
/// until it has data, so streams that become ready meanwhile use a second connection. The session ends with its client, or with either
/// connection.</remarks>
internal sealed class ConsumerSessionActor : ReceiveActor, IWithTimers
{
    private const int StreamBytesMax = ByteSizes.MiB;
    private const int FetchBytesMax = 4 * ByteSizes.MiB;
    private const int FetchWaitMs = 500;

    /// <summary>The fetch wait on the last free connection, which must return soon in case another stream gets credit.</summary>
    private const int ShortWaitMs = 10;

    private readonly IActorRef _client;
    private readonly Func<Task<KafkaConnection>> _connect;
    private readonly TimeSpan _responseTimeout;
    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<int, FetchStream> _streams = [];
    private readonly Fetcher[] _fetchers;
    private bool _isConnecting;
    private bool _isFetchDue;
    private long _reads;

    /// <param name="connect">Makes another connection to the same broker.</param>
    /// <param name="responseTimeout">The session ends when a response is this late. The timeout is needed because a hung broker keeps its
    /// connections open even after it has lost its leaderships.</param>
    public ConsumerSessionActor(IActorRef client, KafkaConnection connection, Func<Task<KafkaConnection>> connect, TimeSpan responseTimeout)
    {
        (_client, _connect, _fetchers, _responseTimeout) =
            (client, connect, [new Fetcher { Connection = connection }, new Fetcher()], responseTimeout);
        Receive<TimeoutTick>(_ => OnTimeoutTick());
        Receive<OpenStream>(OnOpen);
        Receive<GrantCredit>(OnGrant);
        Receive<CloseStream>(close => _streams.Remove(close.Stream));
        Receive<FetchTick>(_ => OnFetchTick());
        Receive<Fetched>(OnFetched);
        Receive<KafkaConnection>(OnConnected);
        Receive<ConnectionLostException>(lost => End($"the connection ended: {lost.Message}"));
        Receive<Terminated>(_ => Context.Stop(Self));
        Context.Watch(client);
        connection.Ended.PipeTo(Self);
        client.Tell(new ConsumerOpened(int.MaxValue), Self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(TimeoutTick), TimeoutTick.Instance, _responseTimeout / 4);

    protected override void PostStop()
    {
        foreach (var fetcher in _fetchers)
        {
            fetcher.Connection?.Dispose();
        }
    }

    private void OnOpen(OpenStream open)
    {
        _streams.Add(open.Stream, new FetchStream(open));
        FetchSoon();
    }

    private void OnGrant(GrantCredit grant)
    {
        if (_streams.TryGetValue(grant.Stream, out var stream))
        {
            stream.Credit += grant.Bytes;
            FetchSoon();
        }
    }

    /// <summary>Fetches after the queued messages, because opens and credit grants usually arrive in bursts.</summary>
    private void FetchSoon()
    {
        if (!_isFetchDue)
        {
            _isFetchDue = true;
            Self.Tell(FetchTick.Instance, ActorRefs.NoSender);
        }
    }

    private void OnFetchTick()
    {
        _isFetchDue = false;
        FetchStream[] ready = [.. _streams.Values.Where(stream => stream is { Credit: > 0, IsFetching: false })];
        if (ready.Length == 0)
        {
            return;
        }

        if (Array.Find(_fetchers, fetcher => fetcher is { Connection: not null, IsBusy: false }) is { } free)
        {
            // Idle streams wait for a running short fetch, so that they all join one long fetch.
            var other = Array.Find(_fetchers, fetcher => fetcher.IsBusy);
            if (other is not { HasShortWait: true } || Array.Exists(ready, stream => !stream.IsIdle))
            {
                Fetch(free, ready, hasShortWait: other is not null);
            }
        }
        else if (_fetchers[1].Connection is null && !_isConnecting)
        {
            _isConnecting = true;
            _connect().PipeTo(Self);    // a failure is ignored, because the first connection will report a lost broker
        }
    }

    private void OnConnected(KafkaConnection connection)
    {
        _isConnecting = false;
        _fetchers[1].Connection = connection;
        connection.Ended.PipeTo(Self);
        FetchSoon();
    }

    private void Fetch(Fetcher fetcher, FetchStream[] streams, bool hasShortWait)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = hasShortWait ? ShortWaitMs : FetchWaitMs,
            MinBytes = 1,
            MaxBytes = FetchBytesMax,
            IsolationLevel = (sbyte)streams[0].IsolationLevel,
        };
        var requested = new Dictionary<TopicPartition, FetchStream>(streams.Length);

        // A broker serves partitions in request order, and only the first may exceed its size limit (KIP-74). So that none starves, the
        // partition that has gone longest without records comes first.
        foreach (var stream in streams.OrderBy(stream => stream.LastRead))
        {
            if (!requested.TryAdd(stream.Partition, stream))
            {
                continue;    // a duplicate stream of the same partition, which is being closed
            }

            stream.IsFetching = true;
            var topic = request.Topics.LastOrDefault();
            if (topic is null || topic.Topic != stream.Partition.Topic || topic.TopicId != stream.TopicId)
            {
                topic = new FetchRequest.FetchTopic { Topic = stream.Partition.Topic, TopicId = stream.TopicId };
                request.Topics.Add(topic);
            }

            topic.Partitions.Add(new FetchRequest.FetchPartition
            {
                Partition = stream.Partition.Partition,
                CurrentLeaderEpoch = stream.Epoch.Value,
                FetchOffset = stream.Next.Value,
                PartitionMaxBytes = (int)Math.Min(stream.Credit, StreamBytesMax),
            });
        }

        (fetcher.IsBusy, fetcher.HasShortWait) = (true, hasShortWait);
        fetcher.DueAt = Now + TimeSpan.FromMilliseconds(FetchWaitMs) + fetcher.Throttle;
        var self = _self;
        fetcher.Connection!.Send(request, (response, failure) =>
        {
            if (failure is not ConnectionLostException)
            {
                self.Tell(new Fetched(fetcher, request, requested, (FetchResponse?)response, failure), ActorRefs.NoSender);
            }
        });
    }

    private void OnFetched(Fetched fetched)
    {
        fetched.Fetcher.IsBusy = false;
        if (fetched.Response is not { ErrorCode: 0 } response)
        {
            End(fetched.Failure?.Message ?? $"a fetch was refused: {(ErrorCode)fetched.Response!.ErrorCode}");
            return;
        }

        // The broker may delay the next fetch by this much.
        fetched.Fetcher.Throttle = TimeSpan.FromMilliseconds(Math.Max(0, response.ThrottleTimeMs));
        foreach (var stream in fetched.Requested.Values)
        {
            (stream.IsFetching, stream.IsIdle) = (false, true);
        }

        var names = fetched.Request.Topics.DistinctBy(topic => topic.TopicId).ToDictionary(topic => topic.TopicId, topic => topic.Topic);
        foreach (var topic in response.Responses)
        {
            var name = topic.TopicId == Guid.Empty ? topic.Topic : names.GetValueOrDefault(topic.TopicId, "");
            foreach (var reply in topic.Partitions)
            {
                if (fetched.Requested.TryGetValue(new TopicPartition(name, reply.PartitionIndex), out var stream)
                    && _streams.ContainsKey(stream.Number))
                {
                    Take(stream, reply);
                    fetched.Fetcher.Connection?.CloseIfMisrouted(reply.ErrorCode.ToSessionError());
                }
            }
        }

        FetchSoon();
    }

    private void Take(FetchStream stream, FetchResponse.PartitionData response)
    {
        var (highWatermark, logStart) = (new Offset(response.HighWatermark), new Offset(response.LogStartOffset));
        if (response.ErrorCode != 0)
        {
            _streams.Remove(stream.Number);
            var reason = KafkaErrors.Explain(response.ErrorCode, (ErrorCode)response.ErrorCode == ErrorCode.CorruptMessage
                ? $"the stored records at offset {stream.Next} are missing or damaged; see the log of the partition's leader"
                : null);
            _client.Tell(new StreamEnded(stream.Number, response.ErrorCode.ToSessionError(), highWatermark, logStart, reason), Self);
            return;
        }

        var batches = CompleteBatches(response.Records ?? default, out var next);
        stream.IsIdle = batches.Length == 0;
        stream.LastRead = stream.IsIdle ? stream.LastRead : ++_reads;
        if (batches.Length > 0 || highWatermark != stream.HighWatermark)
        {
            stream.Credit -= batches.Length;
            (stream.Next, stream.HighWatermark) = (next ?? stream.Next, highWatermark);
            _client.Tell(
                new BatchesRead(stream.Number, highWatermark, logStart, batches) { Aborted = response.AbortedTransactions ?? [] }, Self);
        }
    }

    /// <summary>Drops a truncated last batch, which the next fetch returns whole.</summary>
    /// <param name="next">The offset after the returned batches; null if there is none.</param>
    private static ReadOnlyMemory<byte> CompleteBatches(ReadOnlyMemory<byte> records, out Offset? next)
    {
        next = null;
        var at = 0;
        while (at < records.Length && BatchView.ReadHeader(records.Span[at..], int.MaxValue, out var batch) == BatchError.None
            && batch.IsWhole)
        {
            next = batch.NextOffset;
            at += batch.SizeInBytes;
        }

        // Pass unparseable data on, so that the consumer reports it.
        return next is null ? records : records[..at];
    }

    private void OnTimeoutTick()
    {
        if (Array.Exists(_fetchers, fetcher => fetcher.IsBusy && fetcher.DueAt + _responseTimeout <= Now))
        {
            End($"a fetch got no response within {_responseTimeout}");
        }
    }

    private void End(string why)
    {
        _client.Tell(new CloseSession(SessionError.None, why), Self);
        Context.Stop(Self);
    }

    /// <summary>One stream and its fetch position.</summary>
    private sealed class FetchStream(OpenStream open)
    {
        public int Number => open.Stream;

        public TopicPartition Partition => open.Partition;

        public Guid TopicId => open.TopicId;

        public LeaderEpoch Epoch => open.CurrentEpoch;

        public IsolationLevel IsolationLevel => open.IsolationLevel;

        public Offset Next { get; set; } = open.From;

        public long Credit { get; set; } = open.CreditBytes;

        public Offset HighWatermark { get; set; } = Offset.None;

        /// <summary>Orders the streams by when each last received records; 0: never.</summary>
        public long LastRead { get; set; }

        /// <summary>The last fetch had nothing for it.</summary>
        public bool IsIdle { get; set; }

        /// <summary>Whether a fetch for it is in flight.</summary>
        public bool IsFetching { get; set; }
    }

    /// <summary>One of the two connections, with the state of its fetch in flight.</summary>
    private sealed class Fetcher
    {
        public KafkaConnection? Connection { get; set; }

        public bool IsBusy { get; set; }

        /// <summary>Whether the fetch in flight has the short wait.</summary>
        public bool HasShortWait { get; set; }

        /// <summary>When the response to the fetch in flight is due.</summary>
        public TimeSpan DueAt { get; set; }

        /// <summary>The throttle time of the last response.</summary>
        public TimeSpan Throttle { get; set; }
    }

    private sealed record Fetched(
        Fetcher Fetcher, FetchRequest Request, Dictionary<TopicPartition, FetchStream> Requested, FetchResponse? Response,
        Exception? Failure) : IDeadLetterSuppression;

    private sealed record TimeoutTick : IDeadLetterSuppression
    {
        public static readonly TimeoutTick Instance = new();
    }

    private sealed record FetchTick : IDeadLetterSuppression
    {
        public static readonly FetchTick Instance = new();
    }
}

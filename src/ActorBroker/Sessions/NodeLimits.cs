using ActorBroker.Limits;

namespace ActorBroker.Sessions;

/// <summary>What all clients of a node share. What it bounds and how: docs/development/networking.md.</summary>
internal sealed class NodeLimits(KafkaSettings settings, TimeProvider clock)
{
    /// <summary>A request counts with its bytes and so many more, for what is made of it: small ones are not free.</summary>
    public const int RequestOverhead = ByteSizes.KiB;

    /// <summary>Some 500 bytes each.</summary>
    private const int StandingFetchesMax = 100_000;

    private const int ReadRoom = 64 * ByteSizes.KiB;
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RefusalPeriod = TimeSpan.FromMinutes(1);
    private const int BudgetsMax = 10_000;
    private int _connections;
    private long _paused;

    /// <summary>Open ones, of clients and of other nodes. Kept by <see cref="KafkaListenerActor"/>.</summary>
    public int Connections
    {
        get => Volatile.Read(ref _connections);
        set => Volatile.Write(ref _connections, value);
    }

    /// <summary>Requests under way, and receive buffers (broker.kafka.in-flight-bytes-total-max).</summary>
    public SharedLimit Requests { get; } = new(settings.InFlightBytesTotalMax, room: 1, mayExceed: true);

    /// <summary>The same for other nodes, which never wait: their heartbeats come the same way. See <see cref="ClientSessionActor.HasRoomForRecords"/>.</summary>
    public SharedLimit Peers { get; } = new(long.MaxValue, room: 1);

    /// <summary>Answers in the making, and those that wait for their client to read (broker.kafka.reply-bytes-total-max).</summary>
    public SharedLimit Replies { get; } = new(settings.ReplyBytesTotalMax, ReadRoom, reserve: settings.ReplyBytesTotalMax / 4);

    /// <summary>Fetches that wait in partitions between the requests of their consumers: a number, not bytes. Beyond it they are taken back after each
    /// request.</summary>
    public SharedLimit StandingFetches { get; } = new(StandingFetchesMax, room: 1);

    /// <summary>What clients have left of their quotas.</summary>
    public RateBudgets Budgets { get; } = new(BudgetsMax);

    /// <summary>For so long connections were not read, since their clients had used up their quotas; all together.</summary>
    public TimeSpan Paused => new(Interlocked.Read(ref _paused));

    public void CountPause(TimeSpan time) => Interlocked.Add(ref _paused, time.Ticks);

    /// <summary>Lines about connections that are refused, or closed for what their client does.</summary>
    public LogGate Refused { get; } = new(clock, LogPeriod, linesMax: 5, sourceLinesMax: 1);

    public LogGate Closed { get; } = new(clock, LogPeriod, linesMax: 20, sourceLinesMax: 5);

    /// <summary>Lines about requests that are refused while their connection goes on.</summary>
    public LogGate RefusedRequests { get; } = new(clock, RefusalPeriod, linesMax: 200, sourceLinesMax: 100, clientLinesMax: 5);

    public LogGate NotAccepted { get; } = new(clock, LogPeriod);
}

using System.Text.Json;
using ActorBroker.Client;
using Akka.Event;

namespace ActorBroker.Streams.Queries;

/// <summary>Publishes this member's <see cref="MemberReport"/> for the other members and for monitoring, every ten seconds and when its assignment changes.</summary>
/// <remarks>Owner: the worker's loop. A failed write is not retried, because the next report replaces it.</remarks>
internal sealed class MemberReporter(Topology topology, string member, BrokerClient client, StreamOptions options, ILoggingAdapter log) : IAsyncDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(1);
    private readonly Producer<string, string?> _producer = client.CreateProducer<string, string?>();
    private Task _telling = Task.CompletedTask;
    private bool _hasNews = true;
    private long _toldAt = options.Clock.GetTimestamp();
    private long _read;
    private long _written;

    public EdgeCounts Edges { get; } = new(topology);

    /// <summary>Notes that the assignment has changed, so that a report is due.</summary>
    public void HasNews() => _hasNews = true;

    public void Count(int read, int written) => (_read, _written) = (_read + read, _written + written);

    /// <summary>Publishes a report if one is due.</summary>
    public void Tell(Func<(IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions)> describe)
    {
        var since = options.Clock.GetElapsedTime(_toldAt);
        if (!_telling.IsCompleted || (!_hasNews && since < Interval))
        {
            return;
        }

        var (stores, partitions) = describe();
        var seconds = Math.Max(since.TotalSeconds, 0.001);
        var report = new MemberReport(member, options.Stores?.Address, topology.ToString(), stores, partitions, _read / seconds, _written / seconds)
        {
            Parts = Edges.Take(seconds),
        };
        (_hasNews, _toldAt, _read, _written) = (false, options.Clock.GetTimestamp(), 0, 0);
        _telling = WriteAsync(JsonSerializer.Serialize(report, JsonSerializerOptions.Web));
    }

    /// <summary>Publishes a report now and waits briefly for it. The report must stop listing revoked partitions before their new owner reads it.</summary>
    public async Task TellNowAsync(Func<(IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions)> describe)
    {
        using var patience = new CancellationTokenSource(EndPatience, options.Clock);
        await _telling.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _hasNews = true;
        Tell(describe);
        await _telling.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Deletes this member's report, so that no more queries are routed to it.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAny(WriteAsync(null), Task.Delay(EndPatience, options.Clock)).ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    private async Task WriteAsync(string? report)
    {
        try
        {
            await _producer.SendAsync(new ProducerRecord<string, string?>(topology.MembersTopic, member, report)).ConfigureAwait(false);
        }
        catch (BrokerException later)
        {
            log.Debug("{0}: could not publish this member's state: {1}", topology.Name, later.Message);
        }
    }
}

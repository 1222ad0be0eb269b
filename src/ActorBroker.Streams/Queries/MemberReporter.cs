using System.Text.Json;
using ActorBroker.Client;
using Akka.Event;

namespace ActorBroker.Streams.Queries;

/// <summary>Publishes this member's <see cref="MemberReport"/> for the other members and for monitoring, every ten seconds and when its
/// assignment changes.</summary>
/// <remarks>Owner: the worker's loop. A failed write is not retried, because the next report replaces it.</remarks>
internal sealed class MemberReporter(Topology topology, string member, BrokerClient client, StreamOptions options, ILoggingAdapter log)
    : IAsyncDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PublishTimeout = TimeSpan.FromSeconds(1);
    private readonly Producer<string, string?> _producer = client.CreateProducer(new ProducerOptions<string, string?> { IsTraced = false });
    private Task _publishing = Task.CompletedTask;
    private bool _hasChanged = true;
    private long _publishedAt = options.Clock.GetTimestamp();
    private long _read;
    private long _written;

    public EdgeCounts Edges { get; } = new(topology);

    /// <summary>Records that the assignment has changed, so that a report is due.</summary>
    public void MarkChanged() => _hasChanged = true;

    public void Count(int read, int written) => (_read, _written) = (_read + read, _written + written);

    /// <summary>Publishes a report if one is due.</summary>
    public void PublishIfDue(Func<(IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions)> describe)
    {
        var since = options.Clock.GetElapsedTime(_publishedAt);
        if (!_publishing.IsCompleted || (!_hasChanged && since < Interval))
        {
            return;
        }

        var (stores, partitions) = describe();
        var seconds = Math.Max(since.TotalSeconds, 0.001);
        var report = new MemberReport(
            member, options.Stores?.Address, topology.ToString(), stores, partitions, _read / seconds, _written / seconds)
        {
            Parts = Edges.Take(seconds),
        };
        (_hasChanged, _publishedAt, _read, _written) = (false, options.Clock.GetTimestamp(), 0, 0);
        _publishing = WriteAsync(JsonSerializer.Serialize(report, JsonSerializerOptions.Web));
    }

    /// <summary>Publishes a report now and waits briefly for it. The report must stop listing revoked partitions before their new owner
    /// reads it.</summary>
    public async Task PublishNowAsync(Func<(IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions)> describe)
    {
        using var timeout = new CancellationTokenSource(PublishTimeout, options.Clock);
        await _publishing.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _hasChanged = true;
        PublishIfDue(describe);
        await _publishing.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Deletes this member's report, so that no more queries are routed to it.</summary>
    public async ValueTask DisposeAsync()
    {
        await WriteAsync(null).WaitAsync(PublishTimeout, options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    private async Task WriteAsync(string? report)
    {
        try
        {
            await _producer.SendAsync(new ProducerRecord<string, string?>(topology.MembersTopic, member, report)).ConfigureAwait(false);
        }
        catch (BrokerException error)
        {
            log.Debug("{0}: could not publish this member's state: {1}", topology.Name, error.Message);
        }
    }
}

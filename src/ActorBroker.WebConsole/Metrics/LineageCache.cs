using ActorBroker.Administration.Lineage;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.WebConsole.Metrics;

/// <summary>Reads the facts of the lineage map on demand, once for all users and with the node's permissions.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class LineageCache(ConsoleHost host, CancellationToken end)
{
    /// <summary>Facts are reused for this many times as long as it took to read them.</summary>
    private const int PauseFactor = 10;

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);
    private Lazy<Task<Reading>>? _latest;

    /// <param name="topic">A topic that exists, so that facts without it are outdated; or null.</param>
    public async Task<LineageFacts> LatestAsync(string? topic, CancellationToken ct)
    {
        var latest = Volatile.Read(ref _latest);
        if (latest is null || (latest.Value.IsCompleted && !(latest.Value.IsCompletedSuccessfully && IsCurrent(await latest.Value, topic))))
        {
            var next = new Lazy<Task<Reading>>(ReadAsync);
            latest = Interlocked.CompareExchange(ref _latest, next, latest) is var found && found == latest ? next : found!;
        }

        return (await latest.Value.WaitAsync(ct)).Facts;
    }

    private bool IsCurrent(Reading reading, string? topic) =>
        host.Clock.GetElapsedTime(reading.At) < reading.Pause && (topic is null || reading.Facts.Topics.Contains(topic));

    private async Task<Reading> ReadAsync()
    {
        var (client, startedAt) = (host.Client(), host.Clock.GetTimestamp());
        var facts = await new LineageReader(client.Admin, () => Task.FromResult(client), SchemasAsync, end).ReadAsync();
        var pause = Math.Min(PauseFactor * host.Clock.GetElapsedTime(startedAt).Ticks, PauseMax.Ticks);
        return new(facts, host.Clock.GetTimestamp(), new(pause));
    }

    private async Task<(int Status, string Body)> SchemasAsync(Func<string, string?> query, CancellationToken ct)
    {
        // The first request to the registry would create its topic.
        if (host.Node.Metadata.Current.Topic(SchemaRegistry.Topic) is null) return (200, "[]");
        var (status, body) = await host.Registry().AnswerAsync(new("GET", ["schemas"], query, default), ct);
        return (status, body);
    }

    private sealed record Reading(LineageFacts Facts, long At, TimeSpan Pause);
}

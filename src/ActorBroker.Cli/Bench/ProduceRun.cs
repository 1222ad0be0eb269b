using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Bench;

/// <summary>Sends one prebuilt batch repeatedly, round-robin to the partitions of a topic.</summary>
internal sealed class ProduceRun(BrokerAdmin admin, string topic, ProduceSettings settings)
{
    /// <param name="start">Called after the setup.</param>
    /// <returns>Throughput and request latency. With acks=0, the latency ends when the send completes.</returns>
    public async Task<RunResult> RunAsync(Func<Workload> start, CancellationToken cancellationToken)
    {
        var info = await admin.TopicAsync(topic, cancellationToken);
        using var links = await BenchLinks.OpenAsync(admin, info, settings.Connections, cancellationToken);
        var batch = BenchBatch.OfSize(settings.RecordBytes, settings.BatchBytes, admin.Options.Clock.GetUtcNow(), settings.Codec);
        var times = new LatencyHistogram();
        var load = start();
        ProduceLane[] lanes = [.. links.All.Select(link => new ProduceLane(link, admin, topic, settings, batch, load, times))];
        await Crew.RunAsync(links.All.Zip(lanes, (link, lane) => Crew.OnThread(link.Connection, lane.Run)), cancellationToken);
        await Crew.RunAsync(links.All.Zip(lanes, (link, lane) => Crew.OnThread(link.Connection, _ => lane.SayGoodbye())), cancellationToken);
        var took = load.Elapsed;
        var (requests, bytes) = (lanes.Sum(lane => lane.Requests), lanes.Sum(lane => lane.Bytes));
        return new RunResult([.. Figure.OfThroughput(lanes.Sum(lane => lane.Records), bytes, requests, took), .. Figure.OfTimes(times, 50, 99, 99.9)], requests, bytes);
    }
}

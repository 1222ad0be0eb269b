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
        ProduceWorker[] workers = [.. links.All.Select(link => new ProduceWorker(link, admin, topic, settings, batch, load, times))];
        await BenchWorkers.RunAsync(
            links.All.Zip(workers, (link, worker) => BenchWorkers.OnThread(link.Connection, worker.Run)), cancellationToken);
        await BenchWorkers.RunAsync(
            links.All.Zip(workers, (link, worker) => BenchWorkers.OnThread(link.Connection, _ => worker.Drain())), cancellationToken);
        var took = load.Elapsed;
        var (requests, bytes) = (workers.Sum(worker => worker.Requests), workers.Sum(worker => worker.Bytes));
        return new RunResult(
            [.. Measurement.OfThroughput(workers.Sum(worker => worker.Records), bytes, requests, took),
                .. Measurement.OfTimes(times, 50, 99, 99.9)], requests, bytes);
    }
}

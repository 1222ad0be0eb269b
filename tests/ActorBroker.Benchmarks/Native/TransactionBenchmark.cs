using System.Diagnostics;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Benchmarks.Native;

/// <summary>The cost of transactions that commit every 100 ms. Runs with and without them alternate on one node.</summary>
/// <remarks>The runs are short and many, because disk writeback stalls some of them.</remarks>
internal static class TransactionBenchmark
{
    private const int Runs = 15;
    private const int Partitions = 3;
    private const int Bytes = 100;
    private const int InFlight = 50_000;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public static async Task<int> RunAsync()
    {
        var (node, words) = await Peer.StartAsync("node-peer");
        using var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            actorbroker.client.contact-points = ["{{words[0]}}"]
            """));
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("bench", Partitions));
        await RateAsync(client, transactionalId: "warm");
        var (without, with) = (new double[Runs], new double[Runs]);
        for (var run = 0; run < Runs; run++)
        {
            without[run] = await RateAsync(client, transactionalId: null);
            with[run] = await RateAsync(client, $"bench-{run}");
            Console.WriteLine($"  run {run + 1} of {Runs}: {without[run]:N0} records/s, in transactions {with[run]:N0}");
        }

        Console.WriteLine(
            $"  medians: {Median(without):N0} records/s, in transactions {Median(with):N0}: {Median(with) / Median(without):P0}");
        await system.Terminate();
        await Peer.StopAsync(node);
        return 0;
    }

    private static double Median(double[] rates) => rates.Order().ElementAt(rates.Length / 2);

    /// <returns>Acknowledged records a second.</returns>
    private static async Task<double> RateAsync(BrokerClient client, string? transactionalId)
    {
        var producer = client.CreateProducer(new ProducerOptions<byte[], byte[]> { TransactionalId = transactionalId });
        await using (producer)
        {
            var (value, inFlight, count) = (new byte[Bytes], new Queue<Task>(InFlight), 0L);
            for (var watch = Stopwatch.StartNew(); ;)
            {
                var transaction = transactionalId is null ? null : await producer.BeginTransactionAsync();
                for (var end = watch.Elapsed + Interval; watch.Elapsed < end; count++)
                {
                    inFlight.Enqueue(producer.SendAsync(new ProducerRecord<byte[], byte[]>("bench", null, value)));
                    if (inFlight.Count == InFlight)
                    {
                        await inFlight.Dequeue();
                    }
                }

                if (transaction is not null)
                {
                    await transaction.CommitAsync();
                }

                if (watch.Elapsed >= Duration)
                {
                    await Task.WhenAll(inFlight);
                    return count / watch.Elapsed.TotalSeconds;
                }
            }
        }
    }
}

using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Hosting;
using ActorBroker.Log;
using ActorBroker.Persistence;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Benchmarks.Persistence;

/// <summary>The Akka.Persistence plugin on one node: the write rate of 1,000 actors beside Akka.Persistence.Sql on PostgreSQL, both
/// flushing before they acknowledge; and the recovery of an entity whose 100 events are spread over the whole log.</summary>
internal static class PersistenceBenchmark
{
    private const int Actors = 1000;
    private const int EventsPerEntity = 100;
    private const int Recoveries = 1000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static async Task<int> RunAsync(string[] args)
    {
        var options = args.Chunk(2).Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]);
        var time = TimeSpan.FromSeconds(int.Parse(options.GetValueOrDefault("--seconds", "10"), CultureInfo.InvariantCulture));
        var events = int.Parse(options.GetValueOrDefault("--events", "10000000"), CultureInfo.InvariantCulture);
        var only = options.GetValueOrDefault("--only");
        using var end = new Interruption();
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(end.Token);
        var address = $"127.0.0.1:{fleet.KafkaPort(1)}";
        if (only != "recovery")
        {
            await InSystemAsync(
                akka => akka.AddHocon(NullJournal.Settings, HoconAddMode.Prepend),
                system => WriteAsync("Akka's limit, with a journal that stores nothing", system, time / 4, end.Token));
            var ours = await InSystemAsync(
                akka => akka.WithActorBrokerPersistence("writes", address),
                system => WriteAsync("ActorBroker", system, time, end.Token));
            await using var postgres = new PostgresServer();
            await postgres.StartAsync();
            var theirs = await InSystemAsync(
                akka => akka.WithSql(postgres.Address)
                    .AddHocon($"akka.persistence.journal.plugin = {SqlPlugins.Journal}", HoconAddMode.Prepend),
                system => WriteAsync("Akka.Persistence.Sql", system, time, end.Token));
            Console.WriteLine($"ratio: {ours / theirs:0.0}");
        }

        if (only != "writes")
        {
            await InSystemAsync(
                akka => akka.WithActorBrokerPersistence("recovery", address),
                system => RecoverAsync(system, events / EventsPerEntity, end.Token));
        }

        return 0;
    }

    public static async Task<double> InSystemAsync(Action<AkkaConfigurationBuilder> configure, Func<ActorSystem, Task<double>> measure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka(
            "bench", akka => configure(akka.AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend).WithJsonEvents(typeof(Counted))));
        using var host = builder.Build();
        await host.StartAsync();
        var result = await measure(host.Services.GetRequiredService<ActorSystem>());
        await host.StopAsync();
        return result;
    }

    private static IActorRef Start(ActorSystem system, int number) => system.ActorOf(Props.Create<Counter>($"counter-{number}"));

    private static async Task<double> WriteAsync(string name, ActorSystem system, TimeSpan time, CancellationToken end)
    {
        IActorRef[] actors = [.. Enumerable.Range(0, Actors).Select(number => Start(system, number))];
        await CountAsync(TimeSpan.Zero);
        var before = await CountAsync(time);    // warms up
        var (startedAt, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var written = await CountAsync(time) - before;
        var rate = written / Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        Console.WriteLine($"{name}: {rate:N0} events/s from {Actors:N0} actors; "
            + $"{(Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / written:0.0} µs of the application's CPU per event");
        return rate;

        async Task<long> CountAsync(TimeSpan duration)
        {
            var until = new CountUntil(Stopwatch.GetTimestamp() + (long)(duration.TotalSeconds * Stopwatch.Frequency));
            return (await Task.WhenAll(actors.Select(actor => actor.Ask<long>(until, duration + Limit, end)))).Sum();
        }
    }

    private static async Task<double> RecoverAsync(ActorSystem system, int entities, CancellationToken end)
    {
        await Start(system, -1).Ask<long>(new CountUntil(0), Limit, end);    // creates the topics
        var startedAt = Stopwatch.GetTimestamp();
        await FillAsync(system, entities, end);
        Console.WriteLine($"wrote {entities * EventsPerEntity:N0} events in {Stopwatch.GetElapsedTime(startedAt).TotalSeconds:0} s");
        var numbers = Enumerable.Range(0, entities).ToArray();
        new Random(1).Shuffle(numbers);
        var (count, latencies) = (Math.Min(Recoveries, entities / 2), new Latencies(Recoveries));

        // Each entity is recovered once. The first half warms up the code.
        foreach (var (index, number) in numbers.Take(2 * count).Index())
        {
            startedAt = Stopwatch.GetTimestamp();
            var actor = Start(system, number);
            var recovered = await actor.Ask<long>(new CountUntil(0), Limit, end);
            if (index >= count) latencies.Add(Stopwatch.GetElapsedTime(startedAt));
            if (recovered != EventsPerEntity) throw new InvalidOperationException($"Entity {number} has recovered {recovered} events.");
            system.Stop(actor);
        }

        Console.WriteLine($"recovery of {EventsPerEntity} events, {count:N0} times: p50 {latencies.Percentile(0.5) / 1000:0.0} ms, "
            + $"p99 {latencies.Percentile(0.99) / 1000:0.0} ms");
        return latencies.Percentile(0.99);
    }

    /// <summary>Writes the journal's format with a producer, which is faster than actors, in batches as large as theirs.</summary>
    private static async Task FillAsync(ActorSystem system, int entities, CancellationToken end)
    {
        var serializer = system.Serialization.FindSerializerForType(typeof(Counted));
        await using var producer = BrokerClient.Get(system).CreateProducer<string, byte[]>(new() { BatchBytes = 32 << 10 });
        for (var number = 1; number <= EventsPerEntity; number++)
        {
            var value = serializer.ToBinary(Counted.Of(number));
            RecordHeader[] headers =
            [
                Header(EventHeaders.SequenceNr, $"{number}"), Header(EventHeaders.Serializer, $"{serializer.Identifier}"),
                Header(EventHeaders.Manifest, nameof(Counted)), Header(EventHeaders.Writer, $"{Guid.Empty}"),
            ];
            foreach (var some in Enumerable.Range(0, entities).Chunk(20_000))
            {
                await Task.WhenAll(
                    some.Select(id => producer.SendAsync(new("recovery.events", $"counter-{id}", value) { Headers = headers }, end)));
            }
        }

        static RecordHeader Header(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));
    }
}

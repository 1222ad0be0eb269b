using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>Erases one key from a table whose rows the topic no longer has, and counts the data files that were rewritten.</summary>
/// <remarks>Keys are random, so no file can be skipped by its bounds.</remarks>
internal static class TableEraseBenchmark
{
    private const string Topic = "clicks";
    private const int Chunk = 20_000;

    public static async Task<int> RunAsync(string[] args)
    {
        var rows = args is ["--rows", var given] ? int.Parse(given, CultureInfo.InvariantCulture) : 10_000_000;
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(CancellationToken.None);
        using var system = ActorSystem.Create(
            "bench", $"akka.loglevel = WARNING, actorbroker.client.contact-points = [\"127.0.0.1:{fleet.KafkaPort(fleet.Ids[0])}\"]");
        var client = BrokerClient.Get(system);
        var settings = new Dictionary<string, string> { [TableNames.Enable] = "true", [TableNames.CommitInterval] = "5000" };
        var topic = await client.Admin.EnsureTopicAsync(new(Topic, 1, Configs: settings));
        await FillAsync(client, rows);
        var folder = await AwaitDataFolderAsync(client, TableNames.ConnectorOf(Topic, topic.Id), rows);
        await client.Admin.DeleteRecordsAsync(new TopicPartition(Topic, 0), new(rows));

        // The first erasure also deletes the files that merges have replaced.
        foreach (var key in (string[])["alice", "bob"])
        {
            var (before, cpu, watch) = (Directory.GetFiles(folder, "*.parquet"), fleet[fleet.Ids[0]].Cpu, Stopwatch.StartNew());
            await (await client.Admin.Keys(Topic).EraseAsync(Encoding.ASCII.GetBytes(key))).WaitAsync();
            var (elapsed, after) = (watch.Elapsed, Directory.GetFiles(folder, "*.parquet"));
            Console.WriteLine($"{key}, in one of {rows:N0} rows: gone after {elapsed.TotalSeconds:0.0} s and "
                + $"{(fleet[fleet.Ids[0]].Cpu - cpu).TotalSeconds:0.0} CPU s; {after.Except(before).Count()} of {after.Length} files "
                + $"are new, in a table of {after.Sum(path => new FileInfo(path).Length) / 1_000_000} MB");
        }

        await system.Terminate();
        return 0;
    }

    private static async Task FillAsync(BrokerClient client, int rows)
    {
        var random = new Random(1);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var numbers in Enumerable.Range(0, rows).Chunk(Chunk))
        {
            await Task.WhenAll(numbers.Select(number => producer.SendAsync(new(
                Topic, KeyOf(number), $$"""{"page":"/items/{{random.Next(5000)}}","session":"{{random.GetHexString(16)}}"}"""))));
        }

        string KeyOf(int number) => number == rows / 3 ? "alice" : number == rows / 2 ? "bob" : $"user-{random.Next(1_000_000)}";
    }

    private static async Task<string> AwaitDataFolderAsync(BrokerClient client, string name, int rows)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        using var poll = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var connector = new ConnectorDescription(name, TableNames.Kind, new Dictionary<string, string>()) { Lineage = "first" };
        for (var catalog = new ConnectorCatalog(client); ; await poll.WaitForNextTickAsync(limit.Token))
        {
            var entries = await catalog.ReadPositionsAsync(connector);
            if (entries.GetValueOrDefault(TableNames.RowsEntry) != $"{rows}") continue;
            return new Uri(new Uri(entries[TableNames.MetadataEntry]), "../data").LocalPath;
        }
    }
}

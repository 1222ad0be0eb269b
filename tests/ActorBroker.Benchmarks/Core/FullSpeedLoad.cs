using ActorBroker.Benchmarks.Native;
using ActorBroker.Client;

namespace ActorBroker.Benchmarks.Core;

/// <summary>librdkafka produces at full speed with acks=all, in turns with a <see cref="DiskWriter"/> that has a file for each replica.
/// Rates count each record once.</summary>
internal sealed class FullSpeedLoad(ProcessSet set, Server build)
{
    private const int Partitions = 6, RecordBytes = 1000, Rounds = 2;
    private const int BytesOnDisk = 900_000_000;
    private const string EachPiece = "disk, a flush per MB", OneFlush = "disk, a flush per file";

    private int _runs;

    private int Replicas => build.ProcessIds.Length;

    private Load Load => new("produce", BytesOnDisk / Replicas / RecordBytes, RecordBytes, Partitions, Acks: "all");

    public async Task MeasureAsync(Goal goal)
    {
        if (await Rdkafka.CompileAsync() is not { } client) return;
        var row = $"librdkafka with acks=all, {(Replicas == 1 ? "one node" : "three nodes")}: MB/s";
        List<(string Name, Func<Task<double>> SecondsAsync)> writers =
        [
            (build.Name, () => ProduceAsync(client)),
            (EachPiece, () => DiskWriter.WriteAsync(set.Folder, Partitions * Replicas, BytesOnDisk, flushesEachPiece: true)),
            (OneFlush, () => DiskWriter.WriteAsync(set.Folder, Partitions * Replicas, BytesOnDisk, flushesEachPiece: false)),
        ];
        await ProduceAsync(client);
        for (var round = 0; round < Rounds; round++, writers.Reverse())
        {
            foreach (var (name, secondsAsync) in writers)
            {
                set.End.ThrowIfCancellationRequested();
                await Peer.RunAsync("sync");
                set.Metrics.Add(row, name, BytesOnDisk / 1e6 / Replicas / await secondsAsync());
            }
        }

        // Whichever way suits the disk is what it takes.
        var disk = Math.Max(set.Metrics[row, EachPiece], set.Metrics[row, OneFlush]);
        set.Metrics.Judge($"{row}, over the disk's better rate", set.Metrics[row, build.Name] / disk, goal);
    }

    private async Task<double> ProduceAsync(Rdkafka client)
    {
        var topic = $"full-speed-{++_runs}";
        await build.Nodes!.CreateTopicAsync(1, topic, Partitions, set.End, replicas: (short)Replicas);
        await build.Nodes.OnlineAsync(1, topic, Partitions, set.End);
        var seconds = await client.ProduceAsync(Load, build.Address, topic);
        using var admin = new BrokerAdmin(build.Address);
        await admin.DeleteTopicAsync(topic, ct: set.End);
        return seconds;
    }
}

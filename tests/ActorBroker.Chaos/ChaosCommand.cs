using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;
using NodeCluster = ActorBroker.MultiNode.Cluster;

namespace ActorBroker.Chaos;

/// <summary>Runs a plan and reports the outcome as an exit code.</summary>
internal static class ChaosCommand
{
    /// <summary>The size of the disk that gets filled. It holds an hour of the node's writes.</summary>
    private const int DiskMegabytes = 1024;

    /// <summary>Small segments, so that they roll, are compacted and are deleted during the run. Several event loops, as on a
    /// large server.</summary>
    private const string Config = """
        broker.log { segment-bytes = 4 MiB, batch-bytes-max = 1 MiB }
        broker.storage.retention-check-interval = 10s
        broker.kafka.event-loops = 3
        broker.cluster { records-per-snapshot = 500, balance-delay = 10s }
        """;

    /// <returns>0 if all checks passed, 1 if one failed, 130 if the run was interrupted.</returns>
    public static async Task<int> RunAsync(ChaosPlan plan, CancellationToken end)
    {
        Console.WriteLine($"chaos {plan}");
        var output = new Report();
        using var leftovers = new ProcessCleanup();
        using var files = new GuardedFolder();
        using var disk = TryMount();
        using var slowWrites = await SlowWrites.BuildAsync();
        try
        {
            await NodeCluster.RunAsync(
                ChaosPlan.Nodes, output, cluster => new ChaosRun(cluster, disk, slowWrites, plan, output).RunAsync(files, end), Config,
                hasSteppedClocks: true);
            output.WriteLine($"{plan}: all checks passed.");
            return 0;
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return 130;
        }
        catch (Exception broken)
            when (broken is Xunit.Sdk.XunitException or MultiNodeException or AggregateException or TimeoutException
                or Client.BrokerException)
        {
            await Console.Error.WriteLineAsync($"BROKEN: {broken}\nagain: chaos {plan}", CancellationToken.None);
            return 1;
        }
    }

    /// <summary>Returns null if this user may not mount. The run then has no full-disk faults.</summary>
    private static SmallDisk? TryMount()
    {
        try
        {
            return SmallDisk.Mount(DiskMegabytes);
        }
        catch (SkipException cannot)
        {
            Console.WriteLine($"No disk will fill up: {cannot.Message}.");
            return null;
        }
    }

    /// <summary>Prints each event with a timestamp.</summary>
    private sealed class Report : ITestOutputHelper
    {
        private readonly TimeProvider _clock = TimeProvider.System;

        public void WriteLine(string message) => Console.WriteLine($"{_clock.GetUtcNow():HH:mm:ss} {message}");

        public void WriteLine(string format, params object[] args) =>
            WriteLine(string.Format(System.Globalization.CultureInfo.InvariantCulture, format, args));
    }
}

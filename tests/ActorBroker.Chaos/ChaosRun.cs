using System.Diagnostics;
using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Chaos.Checks;
using ActorBroker.Chaos.Faults;
using ActorBroker.Chaos.Loads;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;
using NodeCluster = ActorBroker.MultiNode.Cluster;

namespace ActorBroker.Chaos;

/// <summary>Injects one fault after another into five nodes under load from many clients. Then verifies the data of every workload, and
/// compares the nodes' resource usage with their usage before the first fault.</summary>
/// <param name="disk">The disk of the second-to-last node, or null if it cannot be mounted.</param>
internal sealed class ChaosRun(NodeCluster cluster, SmallDisk? disk, SlowWrites slowWrites, ChaosPlan plan, ITestOutputHelper output)
{
    private static readonly TimeSpan EndedWithin = TimeSpan.FromMinutes(10);

    private static readonly NewTopic[] Topics =
    [
        new(OrdersLoad.Topic, OrdersLoad.Partitions, 3, Tiering.Settings),
        new(PipelineLoad.Topic, OrdersLoad.Partitions, 3, Tiering.Settings),
        new(StateLoad.Topic, StateLoad.Partitions, 3, Tiering.With(StateLoad.Settings)),
        new(RemindersLoad.Topic, RemindersLoad.Partitions, 3, Tiering.Settings),
        new(TallyLoad.Topic, TallyLoad.Partitions, 3),
        new(ConnectorsLoad.Topic, ConnectorsLoad.Partitions, 3),
        new(JobsLoad.Topic, JobsLoad.Partitions, 3, Tiering.Settings),
        new(TableLoad.Topic, TableLoad.Partitions, 3, TableLoad.Settings),
    ];

    private readonly MemoryTrend _memory = new();

    /// <param name="files">The connectors' folder. It must outlast the nodes, which still write to it after a failure.</param>
    public async Task RunAsync(GuardedFolder files, CancellationToken end)
    {
        using var securedCluster = new SecuredCluster(cluster);
        Prepare(files);
        await cluster.StartAsync();
        await securedCluster.CreateUsersAsync(end);    // before the topics: the connector that writes a topic's table must log in
        await CreateTopicsAsync(end);
        await using var application = securedCluster.LogIn(SecuredCluster.Application);
        await using var administration = securedCluster.LogIn(SecuredCluster.Administrator);
        await using var orders = new OrdersLoad(application.Client, plan.Slowdown);
        var connectors = new ConnectorsLoad(administration.Client, files, plan.Slowdown);
        await connectors.CreateConnectorsAsync(end);
        await JobsLoad.ConfigureGroupAsync(administration.Client.Admin, end);
        var brokers = string.Join(',', cluster.Nodes.Select(node => $"127.0.0.1:{node.KafkaPort}"));
        IChaosLoad[] loads =
        [
            orders, new PipelineLoad(securedCluster, application.Client, orders), new StateLoad(application.Client, plan.Slowdown),
            new GroupChurnLoad(securedCluster, orders, plan.Seed),
            new RemindersLoad(application.Client, plan.Seed, plan.Slowdown), new TallyLoad(application, orders), connectors,
            new JobsLoad(application.Client, plan.Slowdown), new TableLoad(administration.Client, brokers, plan.Slowdown),
            .. await RoundsAsync(brokers),
        ];
        using var stopLoad = CancellationTokenSource.CreateLinkedTokenSource(end);
        var working = loads.Select(load => Task.Run(() => load.RunAsync(stopLoad.Token), CancellationToken.None)).ToArray();
        var first = await InjectFaultsAsync(orders, working, end);
        var last = MeasureNodes();    // while the load still runs, and before the checks open all segments
        await stopLoad.CancelAsync();
        await EndAsync(working);
        end.ThrowIfCancellationRequested();
        await AllAsync(
        [
            .. loads.Select(load => (Func<Task>)(async () => output.WriteLine(await load.VerifyAsync(end)))),
            () => Task.Run(() => NodeUsage.Compare(first, last, output), end),
            () => Task.Run(() => _memory.Check(output), end),
            () => Task.WhenAll(cluster.Nodes.Select(node => cluster.StopAsync(node.Id))),
            () => Task.Run(CheckOrdersAreTiered, end),
            () => Task.Run(() => NodeLogs.Check(cluster.Nodes.Select(node => node.Folder), output), end),
        ]);
    }

    /// <summary>Runs every check even if one fails, because a run is too long to reveal only one failure.</summary>
    private static async Task AllAsync(Func<Task>[] checks)
    {
        List<Exception> broken = [];
        foreach (var check in checks)
        {
            try
            {
                await check();
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                broken.Add(failure);
            }
        }

        if (broken.Count > 0)
        {
            throw new AggregateException(broken);
        }
    }

    /// <param name="files">The connectors' folder.</param>
    private void Prepare(GuardedFolder files)
    {
        // The object store is in a node's folder, which the cluster deletes only after all nodes have stopped.
        var store = Directory.CreateDirectory(Path.Combine(cluster[1].Folder, "store"));
        foreach (var node in cluster.Nodes)
        {
            node.Config += $"\nbroker.object-store.url = \"{store.FullName}\"";
            node.Process.Variables["LD_PRELOAD"] = slowWrites.Library;
        }

        if (disk is not null)
        {
            cluster[FaultPlan.NodeWithSmallDisk].DataFolder = Path.Combine(disk.Path, "data");
        }

        foreach (var node in cluster.Nodes.Where(node => plan.Slowdown > 1 && node.Id != FaultPlan.LongLivedNode))
        {
            // These nodes restart every few minutes, and would otherwise spend a third of their CPU time on JIT compilation.
            node.Process.Variables["DOTNET_TieredPGO"] = "0";
            node.Process.Variables["DOTNET_TC_CallCountThreshold"] = "0x1000";
        }

        cluster.KeepsEvents = true;
        foreach (var node in cluster.Nodes.ExceptBy(FaultPlan.NodesWithSteppedClocks, node => node.Id))
        {
            node.NodeProgram = Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll");
            node.Config += $"\nactorbroker.connect.folders = [\"{files.Path}\"]";
        }
    }

    /// <summary>Creates workloads for the installed clients, except kafkajs and kcat. When a partition has no leader for a while, the
    /// kafkajs consumer silently restarts and kcat exits.</summary>
    private async Task<IReadOnlyList<RoundsLoad>> RoundsAsync(string brokers)
    {
        var installed = new List<ClientDriver>();
        foreach (var driver in ClientDrivers.All)
        {
            if (await driver.Program.IsInstalledAsync())
            {
                installed.Add(driver);
            }
            else
            {
                output.WriteLine($"without {driver.Name}: {driver.Program.Install}");
            }
        }

        var readers = installed.Where(driver => driver != ClientDrivers.Kcat && driver != ClientDrivers.KafkaJs).ToArray();
        ClientDriver[] writers = [ClientDrivers.ConfluentPython, ClientDrivers.KafkaPython, ClientDrivers.KafkaJava];
        return [.. writers.Where(installed.Contains)
            .Select((writer, i) => new RoundsLoad(brokers, writer, readers, plan.Seed + i, output, plan.Slowdown))];
    }

    /// <returns>Each node's resource usage before the first fault.</returns>
    private async Task<IReadOnlyList<NodeUsage>> InjectFaultsAsync(OrdersLoad orders, Task[] working, CancellationToken end)
    {
        await Pause.ForAsync(plan.FaultFreeTime, end);
        var first = MeasureNodes();
        var faults = new FaultPlan(cluster, disk, slowWrites, plan.Seed, plan.Only);
        var startedAt = Stopwatch.GetTimestamp();
        var sampling = _memory.SampleAsync(cluster.Nodes[FaultPlan.LongLivedNode - 1], plan.Time, end);
        while (Stopwatch.GetElapsedTime(startedAt) < plan.Time)
        {
            if (working.FirstOrDefault(load => load.IsCompleted) is { } ended)
            {
                await ended;
                throw new InvalidOperationException("A load has ended before its time.");
            }

            await RunFaultAsync(faults.Next(isLate: Stopwatch.GetElapsedTime(startedAt) > plan.Time / 4), orders, end);
            output.WriteLine($"resident memory: {string.Join(", ", MeasureNodes().Select(node => node.Megabytes))} MB");
        }

        await sampling;
        await Pause.ForAsync(plan.FaultFreeTime, end);
        return first;
    }

    private async Task RunFaultAsync(Fault fault, OrdersLoad orders, CancellationToken end)
    {
        var from = Stopwatch.GetTimestamp();
        await fault.BeginAsync();
        await Pause.ForAsync(fault.Time, end);
        await fault.EndAsync();
        var over = Stopwatch.GetTimestamp();
        try
        {
            await cluster.AwaitAllAsync(IsHealedAsync, $"{fault.What}: all replicas are in sync", plan.HealedWithin);
        }
        catch (MultiNodeException)
        {
            await ShowAsync();
            throw;
        }

        var wait = orders.LongestWait(from, Stopwatch.GetTimestamp());
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{fault.What}, {fault.Time.TotalSeconds:0} s; all in sync {Stopwatch.GetElapsedTime(over).TotalSeconds:0.0} s later; "
                + $"no producer waited longer than {wait.TotalSeconds:0.0} s for an acknowledgement"));
    }

    /// <summary>Lists the out-of-sync replicas, as each node sees them.</summary>
    private async Task ShowAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            using var admin = node.Admin();
            var missing = (await admin.ListTopicsAsync())
                .SelectMany(topic => topic.Partitions, (topic, partition) => (topic.Name, partition))
                .Where(each => each.partition.InSync.Length < each.partition.Replicas.Length)
                .Select(
                    each =>
                        $"{each.Name}-{each.partition.Number} led by {each.partition.Leader}: {string.Join(',', each.partition.InSync)} of "
                            + $"{string.Join(',', each.partition.Replicas)}");
            output.WriteLine($"{node.Role} sees {string.Join("; ", missing)}");
        }
    }

    private static async Task<bool> IsHealedAsync(ClusterNode node)
    {
        using var admin = node.Admin();
        var topics = await admin.DescribeTopicsAsync([.. Topics.Select(topic => topic.Name)]);
        return topics.SelectMany(topic => topic.Partitions)
            .All(partition => partition.Leader != NodeId.None && partition.InSync.Length == partition.Replicas.Length);
    }

    private async Task CreateTopicsAsync(CancellationToken end)
    {
        using var admin = cluster[1].Admin();
        foreach (var topic in Topics)
        {
            await admin.CreateTopicAsync(topic, ct: end);
        }

        await cluster.AwaitAllAsync(IsHealedAsync, "the topics are there");
    }

    /// <summary>Asserts that no node still has the first segment of any partition of the orders topic. This proves that the checks also
    /// read from the object store.</summary>
    private void CheckOrdersAreTiered()
    {
        var logs = cluster.Nodes
            .SelectMany(node => Directory.GetDirectories(node.DataFolder, $"{OrdersLoad.Topic}-?", SearchOption.AllDirectories));
        Assert.NotEmpty(logs);
        Assert.All(logs, log => Assert.False(File.Exists(Path.Combine(log, $"{0:D20}.log")), $"{log} still has its first segment"));
    }

    private NodeUsage[] MeasureNodes() => [.. cluster.Nodes.Select(node => NodeUsage.Of(node.Role, node.Process.ProcessId))];

    /// <summary>Waits for all workloads, even if one fails.</summary>
    /// <exception cref="TimeoutException">A workload does not stop.</exception>
    private static async Task EndAsync(Task[] working)
    {
        var all = Task.WhenAll(working);
        await all.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)
            .WaitAsync(EndedWithin);
        if (all.Exception is { } failures)
        {
            throw failures;
        }
    }
}

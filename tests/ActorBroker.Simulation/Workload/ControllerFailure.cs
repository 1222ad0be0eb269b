using ActorBroker.Client;
using ActorBroker.Controller;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using Akka.Actor;

namespace ActorBroker.Simulation.Workload;

/// <summary>One node's metadata log fails, which stops its controller. The node must still replicate and write transaction markers,
/// serve current metadata, and leave the leadership of partitions to other nodes.</summary>
internal sealed class ControllerFailure(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, seed % 2 == 0 ? "broker.cluster.records-per-snapshot = 10" : "")
{
    private const string Replicated = "replicated";
    private const string Unreplicated = "unreplicated";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);
    private int _commits;

    protected override string Summary => $"{_commits} transactions";

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Replicated, Nodes.Length, 3));
        await Client.Admin.CreateTopicAsync(new NewTopic(Unreplicated, Nodes.Length, 1));
        var producer = Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = $"producer-{World.Random.Next()}" });
        await CommitAsync(producer, Unreplicated, "before the failure");

        var failed = AnyNode;
        var healthy = Array.FindAll(Nodes, node => node != failed);
        var controller = (await failed.ReadyAsync()).Metadata.Controller;
        var command = new ConfigureTopic(default, Replicated, [], IsWhole: false, ValidateOnly: true);
        Task? reply = null;
        failed.Disk.Flushing = path =>
        {
            if (!path.StartsWith(Node.PartitionsFolder, StringComparison.Ordinal) && Path.GetExtension(path) == ".log")
            {
                reply ??= controller.Ask<IReply>(command, Timeout.InfiniteTimeSpan);
                throw new LogIOException("Input/output error", path);
            }
        };
        await CreateTopicAsync(healthy[0], "during");
        // Substitute is the actor that handles commands while the controller is stopped.
        await RequireAsync("the controller stops", () => failed.Metadata.Substitute is not null);
        await RequireAsync("a command queued behind the failure is answered", () => reply is { IsCompletedSuccessfully: true });
        var election = controller.Ask<IReply>(new ElectPreferred(default, []), Timeout.InfiniteTimeSpan);
        await RequireAsync("a preferred election is answered", () => election.IsCompletedSuccessfully);
        await RequireHealthyLeadersAsync(healthy, "during");
        await RequireHealthyLeadersAsync(healthy, Replicated);
        await CreateTopicAsync(healthy[0], "after");
        await RequireHealthyLeadersAsync(healthy, "after");
        await RequireAsync("the failed node serves current metadata", () => failed.Metadata.Leader == healthy[0].Metadata.Leader
            && failed.Metadata.Current.Version == healthy[0].Metadata.Current.Version);
        await CommitAsync(producer, Unreplicated, "with markers for the failed node");

        await World.Pause(TimeSpan.FromSeconds(35));    // leadership returns to the preferred replicas
        await RequireHealthyLeadersAsync(healthy, Replicated);

        healthy[0].Kill();    // the restarted node and the failed node must exchange new tickets to authenticate their peer links
        healthy[0].Start();
        await healthy[0].ReadyAsync();
        await CommitAsync(producer, Replicated, "after a peer's restart");
        healthy[1].Kill();
        await CommitAsync(producer, Replicated, "with the failed node in the majority");

        failed.Disk.Flushing = _ => { };
        failed.Kill();
        Array.ForEach(Nodes, node => node.Start());
        await AwaitReadyAsync();
        await RequireAsync("the metadata shows all leaders and full ISRs", () => !LeaderInvariant.Violations(Nodes).Any());
    }

    private async Task CreateTopicAsync(Node through, string name)
    {
        using var connection = await Calls.TryConnectAsync(through.Id.Value);
        await connection!.RequestAsync<CreateTopicsResponse>(new CreateTopicsRequest
        {
            Topics = [new() { Name = name, NumPartitions = Nodes.Length, ReplicationFactor = 3 }],
            TimeoutMs = (int)Limit.TotalMilliseconds,
        });
    }

    private Task RequireHealthyLeadersAsync(Node[] healthy, string name) => RequireAsync($"healthy nodes lead all of '{name}'", () =>
        healthy[0].Metadata.Current.Topic(name) is { } topic && topic.Partitions.All(partition => healthy.Any(node =>
            node.Id == partition.Leader && node.Directory.FindLeader(new TopicPartition(name, partition.Number)) is not null)));

    /// <summary>Commits twice, because the second transaction starts only when all markers of the first are written.</summary>
    private async Task CommitAsync(Producer<string, string> producer, string topic, string when)
    {
        var commits = TwiceAsync();
        await RequireAsync($"transactions commit {when}", () => commits.IsCompleted);
        await commits;

        async Task TwiceAsync()
        {
            for (var end = _commits + 2; _commits < end; _commits++)
            {
                await using var transaction = await producer.BeginTransactionAsync();
                await Task.WhenAll(Enumerable.Range(0, Nodes.Length).Select(partition =>
                    producer.SendAsync(new ProducerRecord<string, string>(topic, null, when) { Partition = partition })));
                await transaction.CommitAsync();
            }
        }
    }

    private async Task RequireAsync(string what, Func<bool> condition)
    {
        if (!await WithinAsync(Limit, condition))
        {
            throw new TimeoutException($"expected within {Limit.TotalSeconds} s: {what}");
        }
    }
}

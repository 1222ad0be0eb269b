using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Conducting;
using Akka.Actor;

namespace ActorBroker.MultiNode.Roles;

/// <summary>Runs a broker node as the node program does, and accepts the conductor's commands.</summary>
internal static class BrokerRole
{
    /// <summary>Waits until the node serves clients, and returns its bootstrap address.</summary>
    public const string Ready = "ready";

    /// <summary>Returns an <see cref="ImageSummary"/>.</summary>
    public const string Image = "image";

    /// <summary>Returns the addresses of the reachable Akka.Cluster members.</summary>
    public const string Members = "members";

    /// <summary>Returns the IDs of the metadata voters.</summary>
    public const string Voters = "voters";

    /// <summary>Returns how often the node has started in this process.</summary>
    public const string StartCount = "start-count";

    /// <summary>Takes a <see cref="TimeSpan"/> and sets the node's wall clock offset to it. Requires a
    /// <see cref="SteppedClock"/>.</summary>
    public const string StepClock = "step-clock";

    /// <summary>Takes a <see cref="NewTopic"/>, and returns <see cref="TopicIsReady"/> or the failure reason.</summary>
    public const string CreateTopic = "create-topic";

    public const string TopicIsReady = "ready";

    /// <summary>Takes the Akka address of a member and quarantines it, as Akka does when it has lost system messages.</summary>
    public const string Quarantine = "quarantine";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(RoleAgent agent, string config, SteppedClock? clock, Func<Task> runCommands)
    {
        using var stop = new CancellationTokenSource();
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stop.Cancel();
        });
        var runner = new NodeRunner(config, clock, stop.Token);
        agent.Register(Ready, async _ => (await runner.Node).Bootstrap);
        agent.Register(Image, async _ => Summarize((await runner.Node).Metadata));
        agent.Register(Members, async _ => MembersOf(await runner.Node));
        agent.Register(Voters, async _ => await VotersAsync((await runner.Node).Metadata));
        agent.Register(StartCount, _ => Task.FromResult<object?>(runner.Number));
        agent.Register(StepClock, args => Task.FromResult<object?>(clock!.Step = args.Deserialize<TimeSpan>()));
        agent.Register(CreateTopic, async args => await CreateAsync((await runner.Node).Metadata, args.Deserialize<NewTopic>()!));
        agent.Register(Quarantine, async args => QuarantineMember(await runner.Node, Address.Parse(args.GetString())));
        _ = runCommands();
        try
        {
            await RunAsync(runner, StoppedAsync(stop.Token));
        }
        catch (Exception failed) when (failed is NodeStartException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"the node did not start: {failed.Message}");
            return 1;
        }

        return 0;
    }

    private static async Task RunAsync(NodeRunner runner, Task stopped)
    {
        var wasDowned = true;
        while (wasDowned)
        {
            await using var node = await runner.BeginAsync();
            await Console.Out.WriteLineAsync(
                $"ready node={node.NodeId} kafka={node.Bootstrap} akka={node.AkkaAddress} data={node.DataFolder}");
            await Task.WhenAny(stopped, node.Ended);
            wasDowned = node.WasExpelled;
        }
    }

    private static Task StoppedAsync(CancellationToken cancellationToken)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cancellationToken.Register(() => stopped.TrySetResult());
        return stopped.Task;
    }

    private static ImageSummary Summarize(IClusterMetadata metadata)
    {
        var image = metadata.Current;
        return new ImageSummary(
            image.Version,
            metadata.Leader.Value,
            [.. image.Nodes.Values.OrderBy(node => node.Id.Value)
                .Select(node => new NodeSummary(node.Id.Value, node.Status.ToString(), node.Incarnation))],
            [.. image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
                .Select(topic => new TopicSummary(topic.Name, [.. topic.Partitions.Select(
                partition => new PartitionSummary(
                    partition.Number, image.LeaderOf(partition).Value, partition.Epoch.Value,
                    [.. partition.Replicas.Select(node => node.Value)], partition.IsReassigning))]))]);
    }

    private static string[] MembersOf(BrokerNode node)
    {
        var state = Akka.Cluster.Cluster.Get(node.System).State;
        return [.. state.Members.Except(state.Unreachable).Select(member => member.Address.ToString()).Order(StringComparer.Ordinal)];
    }

    /// <returns>The member's UID.</returns>
    private static int QuarantineMember(BrokerNode node, Address address)
    {
        var uid = Akka.Cluster.Cluster.Get(node.System).State.Members.Single(member => member.Address == address).UniqueAddress.Uid;
        ((Akka.Remote.IRemoteActorRefProvider)((ExtendedActorSystem)node.System).Provider).Quarantine(address, uid);
        return uid;
    }

    private static async Task<int[]> VotersAsync(IClusterMetadata metadata) =>
        await metadata.Controller.Ask<IReply>(new DescribeQuorum(new RequestId(1, 0)), TimeLimit) is QuorumDescribed quorum
            ? [.. quorum.Voters.Select(voter => voter.Node.Value).Order()]
            : [];

    private static async Task<object?> CreateAsync(IClusterMetadata metadata, NewTopic topic)
    {
        var timeout = TimeSpan.FromMilliseconds(topic.TimeoutMs);
        var command = new CreateTopic(
            new RequestId(1, 0), topic.Name, topic.Partitions, topic.Replicas, [], ImmutableDictionary<string, string>.Empty,
            ValidateOnly: false, IsInternal: false);
        return await metadata.Controller.Ask<IReply>(command, timeout + TimeSpan.FromSeconds(5)) switch
        {
            TopicReady => TopicIsReady,
            ControllerRefused refused => $"{refused.Error}: {refused.Message}",
            var other => $"an unexpected {other.GetType().Name}",
        };
    }

    /// <summary>Runs the node, and restarts it each time it is downed.</summary>
    private sealed class NodeRunner(string config, SteppedClock? clock, CancellationToken stop)
    {
        private TaskCompletionSource<BrokerNode> _node = New();

        /// <summary>The node that serves clients, or the next one that will. Thread-safe.</summary>
        public Task<BrokerNode> Node => Volatile.Read(ref _node).Task;

        public int Number { get; private set; }

        public async Task<BrokerNode> BeginAsync()
        {
            if (++Number > 1)
            {
                await Console.Out.WriteLineAsync("downed: restarting");
                Volatile.Write(ref _node, New());
            }

            try
            {
                var options = new BrokerNodeOptions { IsEmbedded = false, Config = config, Clock = clock, ChecksClock = true };
                var node = await BrokerNode.StartAsync(options, stop);
                _node.SetResult(node);
                return node;
            }
            catch (Exception failed)
            {
                _node.SetException(failed);
                throw;
            }
        }

        private static TaskCompletionSource<BrokerNode> New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>The topic to create.</summary>
/// <param name="Replicas">−1: the node's default.</param>
/// <param name="TimeoutMs">How long to wait.</param>
internal sealed record NewTopic(string Name, int Partitions, int Replicas, int TimeoutMs);

using System.Text.RegularExpressions;
using ActorBroker.Replication;
using ActorBroker.Restore;
using ActorBroker.Tests.Shares;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests;

/// <summary>An exception in any long-lived actor is either survived or stops the node. <see cref="Kill"/> makes an actor throw.</summary>
public sealed class ActorFailureTests
{
    private const string Topic = "orders";

    /// <summary>The actors that these tests do not kill. A client session's failure only closes its connection, the partitions of internal
    /// topics behave like those of "orders", a partition's flusher fails as its partition, and unnamed actors serve only one
    /// request.</summary>
    private const string Skipped =
        @"^broker/(kafka/client|partitions/shard-N/__\w+)-N$|^broker/partitions/shard-N/\w+-N/flush$|^broker/(groups|transactions)/\$N$";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    /// <summary>The actors whose failure a node survives. Any other one must stop it.</summary>
    private static readonly string[] Survived =
    [
        "cluster", "peers", "kafka-address", "broker/janitor", "broker/disk-watch", "broker/transport", "broker/transport/members",
        "broker/disk-speed", "broker/scrubber", "broker/controller/metadata", "broker/partitions/shard-N/orders-N",
        "broker/partitions/shard-N", "broker/trash", "broker/alarms", "broker/purges", "broker/disk-speed/probe",
    ];

    [Fact]
    public void The_manual_states_the_recovery_of_every_actor()
    {
        var actors = typeof(BrokerActor).Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsSubclassOf(typeof(ActorBase)));

        Assert.Equal(actors.Select(NameOf).Order(), DocumentedRecoveries.Read().Select(stated => stated.Key).Order());
    }

    /// <summary>The other tests check <see cref="Survived"/> against the node.</summary>
    [Fact]
    public Task The_manual_says_of_exactly_the_surviving_actors_that_they_restart() => WithNodeAsync((node, _) =>
    {
        var stated = DocumentedRecoveries.Read();
        Assert.All(node.Node.Actors().Where(actor => !Regex.IsMatch(KindOf(actor), Skipped)), actor =>
        {
            var recovery = stated[NameOf(((ActorRefWithCell)actor).Underlying.Props.Type)].Single();
            Assert.Equal(Survived.Contains(KindOf(actor)), recovery.StartsWith(DocumentedRecoveries.Restarts, StringComparison.Ordinal));
        });
        return Task.CompletedTask;
    });

    [Fact]
    public async Task A_failed_partition_host_stops_the_node_and_a_restart_recovers() => await AssertStopsAsync("broker/partitions");

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Every_actor_that_cannot_recover_stops_the_node()
    {
        string[] kinds = [];
        await WithNodeAsync((node, _) => Task.FromResult(kinds = [.. node.Node.Actors().Select(KindOf).Distinct().Except(Survived)]));

        kinds = [.. kinds.Where(kind => !Regex.IsMatch(kind, Skipped))];

        Assert.Superset(new HashSet<string> { "broker", "broker/bucket", "broker/partitions/disk/flush-N" }, kinds.ToHashSet());
        await Parallel.ForEachAsync(kinds, new ParallelOptions { MaxDegreeOfParallelism = 4 }, (kind, _) => new(AssertStopsAsync(kind)));
    }

    [Fact]
    public Task A_node_keeps_working_after_a_failure_of_each_actor_that_can_recover() => WithNodeAsync(async (node, _) =>
    {
        foreach (var kind in Survived)
        {
            var actor = await FindAsync(node, kind);
            actor.Tell(Kill.Instance);

            if (kind.EndsWith("/shard-N", StringComparison.Ordinal))
            {
                await actor.WatchAsync().WaitAsync(TimeLimit);
                await Eventually.TrueAsync(() => node.Node.Actors().Any(other => other.Path == actor.Path && !other.Equals(actor)));
            }
            else
            {
                Assert.Equal(actor, (await actor.Ask<ActorIdentity>(new Identify(0), TimeLimit)).Subject);
            }

            await node.UseNameAsync($"after-{kind.Replace('/', '.')}");
        }

        await Eventually.TrueAsync(async () => (await node.Client.ProduceBatchAsync(Topic, 0, KafkaRequests.Batch("last"))).ErrorCode == 0);
        Assert.Equal([Topic, "last"], await node.Client.ConsumeAsync(Topic, 0));
        Assert.Null(node.Node.Failure);
    });

    [Fact]
    public async Task An_actor_that_keeps_failing_stops_the_node()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["akka.loglevel=OFF"] });

        for (var i = 0; i < 4; i++)
        {
            node.System.ActorSelection("/user/broker/janitor").Tell(Kill.Instance);
        }

        await node.Ended.WaitAsync(TimeLimit);
        Assert.Contains("/user/broker/janitor failed more than 3 times within a minute", node.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shard_that_keeps_failing_stops_the_node()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["akka.loglevel=OFF"] });

        await Eventually.TrueAsync(() =>
        {
            node.System.ActorSelection("/user/broker/partitions/shard-1").Tell(Kill.Instance);
            return node.Failure is not null;
        });

        await node.Ended.WaitAsync(TimeLimit);
        Assert.Equal("actor /user/broker/partitions/shard-1 failed more than 3 times within a minute: Kill", node.Failure);
    }

    [Fact]
    public async Task An_exception_in_the_journal_stops_the_node()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["akka.loglevel=OFF"] });

        Akka.Persistence.Persistence.Instance.Apply(node.System).JournalFor("").Tell(new WritePassivatedStates(null!));

        await node.Ended.WaitAsync(TimeLimit);
        Assert.Contains("broker.journal failed", node.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_of_an_applications_actor_leaves_the_node_running()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["akka.loglevel=OFF"] });
        var actor = node.System.ActorOf(Akka.TestKit.TestActors.BlackHoleActor.Props, "application");

        actor.Tell(Kill.Instance);

        await actor.WatchAsync().WaitAsync(TimeLimit);
        Assert.Null(node.Failure);
    }

    private static Task AssertStopsAsync(string kind) => WithNodeAsync(async (node, folder) =>
    {
        var actor = await FindAsync(node, kind);

        actor.Tell(Kill.Instance);

        await Eventually.TrueAsync(() => node.Node.Ended.IsCompleted, TimeLimit, $"the node stops without {kind}");
        Assert.True(node.Node.WasExpelled);
        Assert.StartsWith($"actor {actor.Path.ToStringWithoutAddress()} failed", node.Node.Failure, StringComparison.Ordinal);
        await node.Node.StopAsync();
        await using var restarted = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder });
        Assert.Equal(2, (await restarted.ReadAsync(Topic)).Count);
    });

    private static async Task WithNodeAsync(Func<ShareNode, string, Task> test)
    {
        using var folder = new TemporaryFolder();
        var node = BusyNode.Create(folder.Path);
        await node.InitializeAsync();
        try
        {
            node.Node.System.ActorSelection("/user/broker").Tell(new BucketWriteStarting());
            await node.UseNameAsync(Topic);
            await test(node, folder.Path);
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    private static async Task<IActorRef> FindAsync(ShareNode node, string kind) =>
        (await Eventually.GetAsync(
            () => node.Node.Actors().FirstOrDefault(actor => KindOf(actor) == kind), actor => actor is not null, what: kind))!;

    private static string NameOf(Type actor) => actor.Name.Split('`')[0];

    /// <summary>The path below <c>/user</c>, with N for numbers and generated names.</summary>
    private static string KindOf(IActorRef actor) => Regex.Replace(string.Join('/', actor.Path.Elements.Skip(1)), @"\d+|(?<=\$)[^/]+", "N");
}

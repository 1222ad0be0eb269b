using ActorBroker.Client;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests;

/// <summary>A first seed with an empty data directory cannot tell a first start from the loss of its disk.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class EmptyFirstSeedTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-seeds-");
    private readonly int[] _ports = [FreePorts.Take(), FreePorts.Take(), FreePorts.Take()];

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task It_joins_the_seeds_that_wait_with_their_data_instead_of_forming_a_second_cluster()
    {
        using (NodeProcess first = Start(1), second = Start(2), third = Start(3))
        {
            await first.AwaitLineAsync("membership is now 1,2,3");
            using var admin = new BrokerAdmin((await first.ReadyAsync())["kafka"]);
            await admin.CreateTopicAsync(new("orders"));    // commits that membership
        }

        Directory.Delete(DataOf(1), recursive: true);
        using NodeProcess two = Start(2), three = Start(3), one = Start(1);

        using var again = new BrokerAdmin((await one.ReadyAsync())["kafka"]);
        Assert.DoesNotContain(one.Lines, line => line.Contains("bootstraps a new one", StringComparison.Ordinal));
        Assert.Contains(await again.ListTopicsAsync(), topic => topic.Name == "orders");
        await Task.WhenAll(two.ReadyAsync(), three.ReadyAsync());
    }

    [Fact]
    public async Task It_searches_again_while_a_running_seed_does_not_join_and_starts_alone_when_none_responds()
    {
        var waitingElsewhere = Start(2, seeds: [_ports[2]]);
        using var one = Start(1);
        using (waitingElsewhere)
        {
            await one.AwaitLineAsync($"restarting to join them: 127.0.0.1:{_ports[1]}");
            Assert.DoesNotContain(one.Lines, line => line.Contains("bootstraps a new one", StringComparison.Ordinal));
        }

        await one.ReadyAsync();
    }

    private string DataOf(int id) => Path.Combine(_folder.FullName, $"node-{id}");

    private NodeProcess Start(int id, int[]? seeds = null) => NodeProcess.Start(
    [
        "--data", DataOf(id), "--node-id", $"{id}", "--kafka-port", "0", "--http-port", "-1", "--akka-port", $"{_ports[id - 1]}",
        .. (seeds ?? _ports).SelectMany(port => (string[])["--seed", $"akka.tcp://ActorBroker@127.0.0.1:{port}"]),
    ]);
}

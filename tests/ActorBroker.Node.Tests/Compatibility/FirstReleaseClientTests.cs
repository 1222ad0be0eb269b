using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using ActorBroker.Samples;
using Akka.Actor;

namespace ActorBroker.Node.Tests.Compatibility;

/// <summary>Programs that were written for commit 2652e0e, with its Akka contact points. The files in FirstRelease must not
/// change.</summary>
public sealed class FirstReleaseClientTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_README_program_writes_and_reads()
    {
        await using var node = await BrokerNode.StartAsync();

        var line = await ReadmeSnippet.RunAsync(Address.Parse(node.AkkaAddress).Port!.Value).WaitAsync(TimeLimit);

        Assert.Equal("orders-0 @ 0: alice = three apples", line);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("telemetry", "archive has read 1000 of metrics, 1000 of logs, 1000 of tracking")]
    [InlineData("replay", "key-1 = value 99")]
    public async Task A_sample_runs_to_its_end(string sample, string lastLine)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var program = Start(sample, node);

        Assert.Equal(0, await program.ExitAsync(TimeLimit));
        Assert.Contains(lastLine, program.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task The_survivor_sample_continues_when_its_node_is_back_on_another_Kafka_port()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, AkkaPort = FreePorts.Take() };
        await using var first = await BrokerNode.StartAsync(options);
        await using var program = Start("survivor", first);
        int Reports() => program.Output.Split(" processed, ").Length - 1;
        await Eventually.TrueAsync(() => Reports() > 0, TimeLimit);

        await first.StopAsync();
        var before = Reports();
        await using var second = await BrokerNode.StartAsync(options);

        await Eventually.TrueAsync(() => Reports() > before + 1, TimeLimit * 2);
    }

    [Fact]
    public async Task A_client_in_the_actor_system_of_a_node_names_that_system()
    {
        var options = new BrokerNodeOptions { Config = """actorbroker.client.contact-points = ["akka://ActorBroker"]""" };
        await using var node = await BrokerNode.StartAsync(options);

        await BrokerClient.Get(node.System).Admin.CreateTopicAsync(new NewTopic("orders"));

        Assert.Contains("orders", node.Topics.Keys);
    }

    [Fact]
    public async Task An_Akka_address_without_a_node_is_named_with_the_remedy()
    {
        var address = $"akka.tcp://ActorBroker@127.0.0.1:{FreePorts.Take()}";
        using var system = ActorSystem.Create("shop", $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            actorbroker.client { contact-points = ["{{address}}"], connect-timeout = 100ms, request-timeout = 1s, first-contact-timeout = 0s }
            """);

        var failure = await Assert.ThrowsAnyAsync<BrokerException>(
            () => BrokerClient.Get(system).Admin.ListTopicsAsync(timeout: TimeLimit));

        Assert.Contains(address, failure.Message, StringComparison.Ordinal);
        Assert.Contains("no node answers at this Akka address", failure.Message, StringComparison.Ordinal);
    }

    private static ChildProcess Start(string sample, BrokerNode node) =>
        ChildProcess.Start("dotnet", ["exec", typeof(ReadmeSnippet).Assembly.Location, sample, node.AkkaAddress]);
}

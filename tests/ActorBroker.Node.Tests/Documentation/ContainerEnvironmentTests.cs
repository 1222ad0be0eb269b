namespace ActorBroker.Node.Tests.Documentation;

/// <summary>The node with the environment that its image sets.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ContainerEnvironmentTests
{
    private const string Node = "actorbroker-node --data data --kafka-port 0 --akka-port 0";
    private const string Remedy = "ACTORBROKER_UNSECURED_PORTS=kafka,akka";

    [Fact]
    public async Task An_unsecured_node_starts_only_with_the_variable_that_its_error_names()
    {
        using var terminal = new Terminal();
        terminal.Variables["ACTORBROKER_HOST"] = "0.0.0.0";

        await terminal.RunAsync($"! {Node} 2>&1", Remedy);

        await using var node = await terminal.StartNodeAsync($"env {Remedy} {Node}");
    }
}

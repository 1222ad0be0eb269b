using ActorBroker.Administration;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Doctor;

public sealed class PrintedCommandsTests
{
    [Theory]
    [InlineData("run `actorbroker topics delete a`.", "run `actorbroker topics delete a -F 'my $1'`.")]
    [InlineData("`actorbroker doctor`, `x`, `actorbroker top`", "`actorbroker doctor -F 'my $1'`, `x`, `actorbroker top -F 'my $1'`")]
    [InlineData("see `actorbroker topics --help`", null)]
    [InlineData("run `actorbroker cluster restore` on an empty cluster", null)]
    [InlineData("`actorbroker doctor --bootstrap other:9092`", null)]
    [InlineData("`actorbroker-node force-new-quorum`", null)]
    public void Only_commands_for_the_same_cluster_get_its_options(string text, string? completed) =>
        Assert.Equal(completed ?? text, PrintedCommands.Complete(text, ["-F", "my $1"]));

    [Fact]
    public async Task The_commands_of_an_error_run_as_printed()
    {
        await using var node = await BrokerNode.StartAsync();
        var refused = (await CliRun.OfAsync("topics", "describe", "orders", "-b", node.Bootstrap)).FailedWith(1);

        var commands = TrashCluster.CommandsIn(refused.Error);

        Assert.All(commands, command => Assert.EndsWith($" --bootstrap {node.Bootstrap}", command, StringComparison.Ordinal));
        foreach (var command in commands) (await CliRun.OfAsync(command.Split(' '))).Ok();
        Assert.Contains("orders", node.Topics.Keys);
    }
}

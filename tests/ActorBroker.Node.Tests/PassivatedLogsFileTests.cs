namespace ActorBroker.Node.Tests;

/// <summary>The list of passivated partitions that a node stores for its next start.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PassivatedLogsFileTests
{
    [Fact]
    public async Task The_list_of_passivated_partitions_exists_only_after_a_clean_stop()
    {
        string[] arguments = ["--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1"];
        using var first = NodeProcess.Start(arguments);
        var summaries = Path.Combine(first.Folder, "data", "partitions.asleep");
        await first.ReadyAsync();
        Assert.False(File.Exists(summaries));
        first.Signal("TERM");
        Assert.Equal((0, ""), await first.EndAsync());
        Assert.True(File.Exists(summaries));

        using var second = NodeProcess.StartIn(first.Folder, arguments);
        await second.ReadyAsync();
        Assert.False(File.Exists(summaries));
        second.Signal("KILL");
        await second.EndAsync();
        Assert.False(File.Exists(summaries));
    }
}

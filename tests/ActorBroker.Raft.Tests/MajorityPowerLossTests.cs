using ActorBroker.Raft.Tests.Simulation;

namespace ActorBroker.Raft.Tests;

/// <summary>The limit of leader completeness: a surviving copy does not save a record if the record that committed it is lost.</summary>
public sealed class MajorityPowerLossTests
{
    [Theory]
    [InlineData(1, "[2,4]")]
    [InlineData(2, "[1,3,4]")]
    public void Record_of_an_earlier_epoch_survives_only_with_the_control_record_that_committed_it(int keptByLeader, string epochs)
    {
        var world = new ScriptWorld();
        world.Checker.AcceptsLoss = keptByLeader == 1;

        // Only 1 and 4 get the record of epoch 1, and only 5 has the record of epoch 2.
        Run(world, "voters 1 2 3 4 5; appointed 1; cut 1 2; cut 1 3; cut 1 5; propose 1 1; tick 2; crash 1; isolate 4");
        Run(world, "elect 5; isolate 5; propose 5 1; crash 5");
        Assert.Contains("1 commits to 2", Run(world, "heal; isolate 4; start 1; elect 1; tick 2"));
        Assert.Contains("epochs [1]", Run(world, "show")[3], StringComparison.Ordinal);

        // Four voters keep the committed record, and 4 does not even lose power.
        Run(world, $"powercut 1 {keptByLeader}; powercut 2 1; powercut 3 1; heal; start 1; start 2; start 3; start 5");
        Run(world, "elect 5; elect 1; tick 4");

        Assert.All(Run(world, "show"), replica => Assert.Contains($"epochs {epochs}", replica, StringComparison.Ordinal));
    }

    private static string[] Run(ScriptWorld world, string script)
    {
        string[] lines = [.. script.Split("; ").SelectMany(world.Run)];
        Assert.False(world.IsBroken, string.Join('\n', lines));
        return lines;
    }
}

using ActorBroker.Log;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Raft;

namespace ActorBroker.Tests.Partitions.Repair;

/// <summary>A log ends at offset 10 after recovery, and its hard state has one control entry.</summary>
public sealed class MissingTailTests
{
    [Theory]
    [InlineData(10, 11, 86, false)]
    [InlineData(10, 12, 0, true)]
    [InlineData(11, 0, 86, true)]
    [InlineData(11, 0, 0, false)]
    public void The_hard_state_shows_a_loss_only_if_it_reaches_past_the_log(int controlAt, int commit, int cutBytes, bool isShown)
    {
        var state = HardState.New(new Raft.Membership([new ReplicaId(1)])) with
        {
            CommitHint = commit,
            Controls = new ControlEntries(0, 0, [new ControlEntry(controlAt, Epoch: 1)]),
        };
        var recovery = new RecoveryReport(WasClean: false, cutBytes, new Offset(10), null, 0, null, 1, 0, []);

        Assert.Equal(isShown, LogInspection.ReachesPast(state, recovery));
    }
}

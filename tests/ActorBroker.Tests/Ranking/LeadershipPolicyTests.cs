using ActorBroker.Messages;
using ActorBroker.Ranking;

namespace ActorBroker.Tests.Ranking;

public sealed class LeadershipPolicyTests
{
    private const int Nodes = 4;
    private static readonly NodeRank[] Ranks = Enum.GetValues<NodeRank>();

    [Fact]
    public void Every_transfer_goes_to_a_strictly_better_node_so_none_can_cycle() => ForAllInputs((ranks, preferred, inSync) =>
    {
        var next = Next(leader: 0, ranks, preferred, inSync);

        Assert.True(next == 0 || (ranks[next], next != preferred).CompareTo((ranks[0], preferred != 0)) < 0);
    });

    [Fact]
    public void Steady_ranks_need_one_transfer_and_one_more_when_the_ISR_is_complete_again() => ForAllInputs((ranks, preferred, inSync) =>
    {
        var first = Next(leader: 0, ranks, preferred, inSync);
        var second = Next(first, ranks, preferred, inSync: ~0);

        Assert.True(Next(first, ranks, preferred, inSync) == first);
        Assert.True(Next(second, ranks, preferred, inSync: ~0) == second);
        Assert.True(ranks[second] == ranks.Min());
        Assert.True(preferred < 0 || ranks[preferred] > ranks[second] || second == preferred);
    });

    [Fact]
    public void A_node_s_partitions_spread_over_equal_followers()
    {
        Candidate[] followers = [new(new NodeId(2), NodeRank.Healthy), new(new NodeId(3), NodeRank.Healthy)];

        var plans = Enumerable.Range(0, 1000).Select(spread => LeadershipPolicy.Plan(NodeRank.SlowDisk, followers, new NodeId(1), spread));

        Assert.InRange(plans.Count(plan => plan.To.Value == 2), 400, 600);
    }

    [Fact]
    public void The_cooldown_doubles_across_terms_and_is_forgotten_after_a_calm_period()
    {
        var (timer, now) = (default(TransferTimer), TimeSpan.Zero);

        Assert.Equal([0.3, 2, 4, 8, 16, 32, 60, 60], Enumerable.Range(0, 8).Select(_ => Transfer()).ToArray());
        now += TimeSpan.FromMinutes(2);
        Assert.Equal((0.3, 2.0), (Transfer(), Transfer()));

        double Transfer()
        {
            var wait = timer.DueAt(TransferReason.BetterRank, now)!.Value - now;
            timer.OnAttempt(now += wait);
            timer.OnNewTerm();
            return wait.TotalSeconds;
        }
    }

    [Fact]
    public void The_preferred_replica_must_qualify_for_30_seconds_without_a_break()
    {
        var timer = default(TransferTimer);

        Assert.Equal(30, timer.DueAt(TransferReason.PreferredReplica, TimeSpan.Zero)?.TotalSeconds);
        Assert.Equal(30, timer.DueAt(TransferReason.PreferredReplica, TimeSpan.FromSeconds(9))?.TotalSeconds);
        Assert.Null(timer.DueAt(TransferReason.None, TimeSpan.FromSeconds(10)));
        Assert.Equal(41, timer.DueAt(TransferReason.PreferredReplica, TimeSpan.FromSeconds(11))?.TotalSeconds);
    }

    /// <param name="check">Gets each node's rank, the preferred node or -1, and the ISR as a bit set that includes node 0.</param>
    private static void ForAllInputs(Action<NodeRank[], int, int> check)
    {
        foreach (var ranks in from a in Ranks from b in Ranks from c in Ranks from d in Ranks select new[] { a, b, c, d })
        {
            for (var preferred = -1; preferred < Nodes; preferred++)
            {
                for (var inSync = 1; inSync < 1 << Nodes; inSync += 2)
                {
                    check(ranks, preferred, inSync);
                }
            }
        }
    }

    private static int Next(int leader, NodeRank[] ranks, int preferred, int inSync)
    {
        Candidate[] followers = [.. Enumerable.Range(0, Nodes).Where(node => node != leader && (inSync & (1 << node)) != 0)
            .Select(node => new Candidate(new NodeId(node), ranks[node]))];
        var plan = LeadershipPolicy.Plan(ranks[leader], followers, preferred < 0 ? NodeId.None : new NodeId(preferred), spread: 7);
        return plan.Reason == TransferReason.None ? leader : plan.To.Value;
    }
}

using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Messages;
using ActorBroker.Observability;

namespace ActorBroker.Tests.Controller;

/// <summary>When the metadata leader acts on load reports. Partitions 0 and 3 are hot, and node 1 leads both.</summary>
public sealed class LoadBalancerTests
{
    private static readonly LoadSettings Settings = LoadSettings.Default;
    private static readonly Guid TopicId = new(5, 0, 0, new byte[8]);
    private readonly FakeMetadataLeader _leadership = new();
    private ReassignmentManager _manager;
    private bool _isComplete = true;

    public LoadBalancerTests()
    {
        _manager = new ReassignmentManager(_leadership);
        _leadership.Given(
            new TopicCreated(TopicId, "orders", false, [[1, 2, 3], [2, 3, 1], [3, 1, 2], [1, 3, 2], [2, 1, 3], [3, 2, 1]], []));
    }

    [Fact]
    public void One_step_follows_a_window_of_reports_and_neither_this_leader_nor_the_next_undoes_it()
    {
        Assert.Empty(Run(Settings.Window, 1, 2, 3));

        Assert.IsType<PartitionsBalanced>(Assert.Single(Run(5 * Settings.Window, 1, 2, 3)));

        _manager = new ReassignmentManager(_leadership);
        Assert.Empty(Run(2 * Settings.Window));
        Assert.Empty(Run(2 * Settings.Window, 1, 2, 3));
        Assert.NotEqual(_leadership.Partition("orders", 0).Replicas[0], _leadership.Partition("orders", 3).Replicas[0]);
    }

    [Fact]
    public void Nothing_moves_while_a_report_is_missing_stale_or_from_a_new_process()
    {
        Assert.Contains("no current measurements from nodes 1, 2, 3", Rebalance(isDryRun: true).Obstacle, StringComparison.Ordinal);
        Assert.Empty(Run(Settings.Interval, 1, 2, 3));
        Assert.Empty(Run(3 * Settings.Window, 1, 2));
        Assert.Contains("no current measurements from node 3", Rebalance(isDryRun: true).Obstacle, StringComparison.Ordinal);

        _isComplete = false;
        Assert.Empty(Run(3 * Settings.Window, 1, 2, 3));
    }

    [Fact]
    public void A_long_balance_delay_leaves_only_the_command_and_a_dry_run_changes_nothing()
    {
        var settings = _leadership.Settings;
        _leadership.Settings = settings with { Cluster = settings.Cluster with { BalanceDelay = TimeSpan.FromDays(1) } };
        Assert.Empty(Run(3 * Settings.Window, 1, 2, 3));

        var planned = Rebalance(isDryRun: true);
        Assert.Null(_leadership.Partition("orders", 0).CountedOn);

        Assert.Equal(Assert.Single(planned.Steps), Assert.Single(Rebalance(isDryRun: false).Steps));
        Assert.Equal(planned.Steps[0].To, _leadership.Partition("orders", 0).Replicas[0].Value);
        Assert.Empty(Rebalance(isDryRun: false).Steps);
    }

    [Fact]
    public void The_command_names_an_offline_node_and_running_reassignments()
    {
        Run(Settings.Interval, 1, 2, 3);
        _leadership.Given(new MovesStarted([new StartedMove(TopicId, 1, 1, 3, -1)]));
        Assert.StartsWith("1 reassignment must finish", Rebalance(isDryRun: false).Obstacle, StringComparison.Ordinal);

        _leadership.Given(new NodeStatusChanged(2, IsAlive: false, IsDrained: false, IsLeaving: false));
        Assert.StartsWith("node 2 must be online", Rebalance(isDryRun: false).Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_planned_while_a_node_has_died_but_is_not_yet_offline()
    {
        Run(Settings.Interval, 1, 2, 3);
        _leadership.Silent.Add(new NodeId(3));

        Assert.Contains("no response from node 3", Rebalance(isDryRun: false).Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Traffic_is_averaged_over_the_window_and_an_idle_partition_is_forgotten()
    {
        var (counters, history) = (new RequestCounters(), new TrafficHistory());
        counters.Count(TopicId, 7, 1200);
        counters.Count(TopicId, 7, 1200);
        Sample(1);
        Assert.Equal((240, 0.2, false), (Measured().Bytes, Measured().Requests, history.IsComplete));

        Sample(LoadSettings.Samples - 1);
        Assert.Equal((20, 0, 0, true), (Measured().Bytes, Measured().Middle, Measured().Late, history.IsComplete));
        Assert.Equal(3 * Measured().Load, Measured().Early, precision: 6);

        Sample(1);
        Assert.Empty(history.Partitions);

        Traffic Measured() => history.Partitions.Single().Traffic;

        void Sample(int count)
        {
            for (var i = 0; i < count; i++)
            {
                history.Add(counters.Take(), Settings.Interval);
            }
        }
    }

    private RebalancePlanned Rebalance(bool isDryRun)
    {
        _manager.Load.Execute(new RebalanceCluster(default, isDryRun), FakeMetadataLeader.Sender);
        _leadership.Commit();
        return _leadership.OneReply<RebalancePlanned>();
    }

    /// <returns>The events that the leader has written meanwhile.</returns>
    private List<IMetadataEvent> Run(TimeSpan length, params int[] reporting)
    {
        List<IMetadataEvent> events = [];
        var hot = Traffic.Steady(10 * LoadedCluster.MiB, 100);
        for (var end = _leadership.Now + length; _leadership.Now < end; _leadership.Now += Settings.Interval)
        {
            foreach (var node in reporting)
            {
                PartitionTraffic[] served = node == 1 ? [new(TopicId, 0, hot), new(TopicId, 3, hot)] : [];
                _manager.Reports.Add(new ReportLoad(node, Settings.Window, _isComplete, served, default, [], 0, long.MaxValue));
            }

            _manager.OnTick();
            events.AddRange(_leadership.Commit());
        }

        return events;
    }
}

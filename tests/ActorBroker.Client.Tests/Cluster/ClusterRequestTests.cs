using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Cluster;

public sealed class ClusterRequestTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly JoinGroup Join = new("g", "", "", "", [], 1000, 1000);

    [Fact]
    public async Task A_node_that_says_nothing_is_left_after_the_connect_timeout()
    {
        using var world = new SimulatedWorld(SimulatedWorld.Here, SimulatedWorld.Gone);
        world.Answer = _ => world.Got.Count == 1 ? null : FakeAnswers.Describe();
        var request = Nodes(world);
        world.Pass(world.Settings.ConnectTimeout + TimeSpan.FromMilliseconds(60));
        await SimulatedWorld.Outcome(request);

        Assert.Equal([0, 5050], world.Got.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Fact]
    public async Task An_address_where_nobody_is_costs_no_time_and_the_one_that_answered_comes_first_from_then_on()
    {
        using var world = new SimulatedWorld(SimulatedWorld.Gone, SimulatedWorld.Here);
        world.Answer = _ => FakeAnswers.Describe();

        await SimulatedWorld.Outcome(Nodes(world));

        Assert.Equal(TimeSpan.Zero, world.Got[0].At);
        Assert.Equal([SimulatedWorld.Here, SimulatedWorld.Gone], world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values).ToArray());
    }

    [Fact]
    public async Task A_node_that_is_busy_is_asked_again_after_longer_and_longer_pauses()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => world.Got.Count < 5 ? new RequestRefused(SessionError.Overloaded, "too much") : FakeAnswers.Describe();
        var request = Nodes(world);
        world.Pass(TimeSpan.FromSeconds(2));
        await SimulatedWorld.Outcome(request);

        Assert.Equal([0, 50, 150, 350, 750], world.Got.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Fact]
    public async Task A_refusal_that_says_no_is_told_at_once()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => new RequestRefused(SessionError.TopicExists, "orders is there");

        var error = await Assert.ThrowsAsync<TopicExistsException>(
            () => SimulatedWorld.Outcome(Nodes(world)));

        Assert.Contains("orders is there", error.Message, StringComparison.Ordinal);
        Assert.False(error.IsRetriable);
        Assert.Single(world.Got);
    }

    [Fact]
    public async Task The_deadline_says_what_was_tried_how_often_and_what_came_last()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => new RequestRefused(SessionError.CoordinatorLoading, "reading __consumer_offsets-7");
        var request = Nodes(world);
        world.Pass(Timeout);

        var error = await Assert.ThrowsAsync<BrokerTimeoutException>(() => SimulatedWorld.Outcome(request));

        Assert.Equal(SessionError.CoordinatorLoading, error.Error);
        Assert.True(error.IsRetriable);
        Assert.Contains($"{world.Got.Count} attempts: {SimulatedWorld.Here} ({world.Got.Count}×)", error.Message, StringComparison.Ordinal);
        Assert.Contains("reading __consumer_offsets-7", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_no_broker_has_ever_been_a_request_ends_soon_with_what_is_wrong_at_each_address()
    {
        using var world = new SimulatedWorld(SimulatedWorld.Gone, "typo:9092");
        var request = Nodes(world);
        world.Pass(TimeSpan.FromSeconds(3));
        Assert.False(request.IsCompleted);

        world.Pass(TimeSpan.FromSeconds(2));
        var error = await Assert.ThrowsAsync<BrokerUnavailableException>(() => SimulatedWorld.Outcome(request));

        Assert.Equal("No broker answers at gone:9095 (unreachable), typo:9092 (unreachable)", error.Message);
    }

    [Fact]
    public async Task A_cluster_that_is_lost_is_waited_for_with_an_early_warning_and_one_a_minute()
    {
        using var world = new SimulatedWorld();
        await SimulatedWorld.Outcome(Nodes(world));
        world.StopNode();
        var request = world.Cluster.AskAnyAsync<GroupJoined>(Join, TimeSpan.FromMinutes(10), default);
        world.Pass(TimeSpan.FromSeconds(2));
        Assert.Empty(world.Warnings);

        world.Pass(TimeSpan.FromSeconds(3));
        Assert.Contains("here:9092 (unreachable)", Assert.Single(world.Warnings), StringComparison.Ordinal);
        world.Pass(TimeSpan.FromSeconds(150));
        Assert.Equal(3, world.Warnings.Count);

        world.Answer = _ => new GroupJoined(SessionError.None, 1, "", "", "", []);
        world.StartNode();
        world.Pass(TimeSpan.FromSeconds(2));
        await SimulatedWorld.Outcome(request);
    }

    [Fact]
    public async Task A_lost_cluster_is_an_error_with_its_reason_when_the_time_is_over()
    {
        using var world = new SimulatedWorld();
        await SimulatedWorld.Outcome(Nodes(world));
        world.StopNode();
        Task[] lost = [Nodes(world), world.Cluster.RefreshAsync(["orders"], createMissing: false, -1, default)];
        world.Pass(world.Settings.RequestTimeout);

        foreach (var request in lost)
        {
            var error = await Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(request));
            Assert.Contains("here:9092 (unreachable)", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_request_that_the_node_may_hold_is_not_sent_twice_while_the_node_lives()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => null;
        var request = world.Cluster.AskAnyAsync<GroupJoined>(Join, Timeout, default);
        world.Pass(TimeSpan.FromSeconds(15));
        Assert.Single(world.Got);

        world.StopNode();
        world.Answer = _ => new GroupJoined(SessionError.None, 1, "", "", "", []);
        world.StartNode();
        world.Pass(TimeSpan.FromSeconds(1));

        await SimulatedWorld.Outcome(request);
        Assert.Equal(2, world.Got.Count);
    }

    [Fact]
    public async Task An_answer_of_another_kind_is_an_error_of_its_own()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => new GroupReply(SessionError.None);

        var error = await Assert.ThrowsAsync<BrokerException>(() => SimulatedWorld.Outcome(Nodes(world)));

        Assert.Contains("GroupReply, not ClusterDescribed", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_request_is_sent_no_more()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => new RequestRefused(SessionError.Overloaded, "");
        using var cancellation = new CancellationTokenSource();
        var request = world.Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster([], false), Timeout, cancellation.Token);

        await cancellation.CancelAsync();
        world.Pass(TimeSpan.FromSeconds(5));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => SimulatedWorld.Outcome(request));
        Assert.Single(world.Got);
    }

    [Fact]
    public async Task Everything_fails_by_name_when_the_actor_system_has_ended()
    {
        using var world = new SimulatedWorld();
        world.Answer = _ => null;
        var pending = Nodes(world);
        var refresh = world.Cluster.RefreshAsync([], false, -1, default);

        world.Dispose();

        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(pending));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(refresh));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(Nodes(world)));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(world.Cluster.RefreshAsync([], false, -1, default)));
    }

    [Fact]
    public async Task A_groups_coordinator_is_looked_for_among_all_nodes_and_in_a_new_view()
    {
        using var world = new SimulatedWorld(SimulatedWorld.Gone, SimulatedWorld.Here);
        world.Answer = request => request is DescribeCluster describe ? FakeAnswers.Describe(describe.Topics ?? [])
            : Asked(world) < 3 ? new RequestRefused(SessionError.NotCoordinator, "ask another one")
            : new GroupReply(SessionError.None);

        var request = Heartbeat(world, "g");
        world.Pass(TimeSpan.FromSeconds(1));
        await SimulatedWorld.Outcome(request);

        Assert.Equal(3, Asked(world));
        Assert.Contains(world.Got, got => got.Request is DescribeCluster);
    }

    [Fact]
    public async Task The_node_that_coordinates_a_group_is_asked_first_from_then_on_and_also_while_it_reads_the_group()
    {
        using var world = new SimulatedWorld(SimulatedWorld.Gone, SimulatedWorld.Here);
        world.Answer = _ => world.Got.Count == 1 ? new GroupReply(SessionError.CoordinatorLoading) : new GroupReply(SessionError.None);
        var request = Heartbeat(world, "g");
        world.Pass(TimeSpan.FromMilliseconds(60));
        await SimulatedWorld.Outcome(request);
        Assert.Equal([0, 50], world.Got.Select(got => (int)got.At.TotalMilliseconds));

        world.Cluster.Contacts.Remember(SimulatedWorld.Gone);
        Assert.Equal([SimulatedWorld.Here, SimulatedWorld.Gone], world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values, "g").ToArray());
        Assert.Equal([SimulatedWorld.Gone, SimulatedWorld.Here], world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values, "other").ToArray());
    }

    private static int Asked(SimulatedWorld world) => world.Got.Count(got => got.Request is HeartbeatGroup);

    private static Task<GroupReply> Heartbeat(SimulatedWorld world, string group) => world.Cluster.AskAnyAsync<GroupReply>(new HeartbeatGroup(group, 1, "", ""), Timeout, default);

    private static Task<ClusterDescribed> Nodes(SimulatedWorld world) => world.Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster([], false), Timeout, default);
}

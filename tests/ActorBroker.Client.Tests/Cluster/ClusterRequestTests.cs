using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Cluster;

public sealed class ClusterRequestTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly JoinGroup Join = new("g", "", "", "", [], 1000, 1000);

    [Fact]
    public async Task Unresponsive_node_is_abandoned_after_the_connect_timeout()
    {
        using var world = new SimulatedWorld(SimulatedWorld.LiveAddress, SimulatedWorld.DeadAddress);
        world.Response = _ => world.Received.Count == 1 ? null : FakeResponses.Describe();
        var request = DescribeClusterAsync(world);
        world.Advance(world.Settings.ConnectTimeout + TimeSpan.FromMilliseconds(60));
        await SimulatedWorld.Outcome(request);

        Assert.Equal([0, 5050], world.Received.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Fact]
    public async Task Metadata_request_passes_a_silent_broker_after_a_second_once_the_cluster_has_responded()
    {
        using var world = new SimulatedWorld(SimulatedWorld.LiveAddress, SimulatedWorld.DeadAddress);
        world.Response = _ => world.Received.Count == 2 ? null : FakeResponses.Describe();
        await SimulatedWorld.Outcome(DescribeClusterAsync(world));

        _ = DescribeClusterAsync(world);
        world.Advance(world.Settings.ConnectTimeout + TimeSpan.FromMilliseconds(60));

        Assert.Equal([0, 0, 1050], world.Received.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Fact]
    public async Task Last_broker_of_a_round_gets_the_whole_connect_timeout()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => world.Received.Count == 2 ? null : FakeResponses.Describe();
        await SimulatedWorld.Outcome(DescribeClusterAsync(world));

        _ = DescribeClusterAsync(world);
        world.Advance(world.Settings.ConnectTimeout + TimeSpan.FromMilliseconds(60));

        Assert.Equal([0, 0, 5050], world.Received.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Theory]
    [InlineData(5020, 1)]    // during the backoff
    [InlineData(6000, 2)]    // during the next attempt
    public async Task Late_response_is_accepted_and_ends_the_retries(int afterMs, int attempts)
    {
        using var world = new SimulatedWorld();
        world.Response = _ => null;
        var request = DescribeClusterAsync(world);
        world.Advance(TimeSpan.FromMilliseconds(afterMs));

        world.RespondLate(FakeResponses.Describe("late"));

        Assert.Equal("late", Assert.Single((await SimulatedWorld.Outcome(request)).Topics).Name);
        world.Advance(Timeout);
        Assert.Equal(attempts, world.Received.Count);
    }

    [Fact]
    public async Task Unreachable_address_is_skipped_at_once_and_the_responding_one_is_tried_first_afterwards()
    {
        using var world = new SimulatedWorld(SimulatedWorld.DeadAddress, SimulatedWorld.LiveAddress);
        world.Response = _ => FakeResponses.Describe();

        await SimulatedWorld.Outcome(DescribeClusterAsync(world));

        Assert.Equal(TimeSpan.Zero, world.Received[0].At);
        Assert.Equal(
            [SimulatedWorld.LiveAddress, SimulatedWorld.DeadAddress],
            world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values).ToArray());
    }

    [Fact]
    public async Task Overloaded_node_is_retried_with_exponential_backoff()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => world.Received.Count < 5 ? new RequestRefused(SessionError.Overloaded, "too much") : FakeResponses.Describe();
        var request = DescribeClusterAsync(world);
        world.Advance(TimeSpan.FromSeconds(2));
        await SimulatedWorld.Outcome(request);

        Assert.Equal([0, 50, 150, 350, 750], world.Received.Select(got => (int)got.At.TotalMilliseconds));
    }

    [Fact]
    public async Task Fatal_error_fails_the_request_at_once()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => new RequestRefused(SessionError.TopicExists, "orders is there");

        var error = await Assert.ThrowsAsync<TopicExistsException>(
            () => SimulatedWorld.Outcome(DescribeClusterAsync(world)));

        Assert.Contains("orders is there", error.Message, StringComparison.Ordinal);
        Assert.False(error.IsRetriable);
        Assert.Single(world.Received);
    }

    [Fact]
    public async Task Timeout_reports_the_attempts_and_the_last_error()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => new RequestRefused(SessionError.CoordinatorLoading, "reading __consumer_offsets-7");
        var request = DescribeClusterAsync(world);
        world.Advance(Timeout);

        var error = await Assert.ThrowsAsync<BrokerTimeoutException>(() => SimulatedWorld.Outcome(request));

        Assert.Equal(SessionError.CoordinatorLoading, error.Error);
        Assert.True(error.IsRetriable);
        Assert.Contains(
            $"{world.Received.Count} attempts: {SimulatedWorld.LiveAddress} ({world.Received.Count}×)", error.Message,
            StringComparison.Ordinal);
        Assert.Contains("reading __consumer_offsets-7", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_fails_early_before_first_contact_with_the_failure_of_each_address()
    {
        using var world = new SimulatedWorld(SimulatedWorld.DeadAddress, "typo:9092");
        var request = DescribeClusterAsync(world);
        world.Advance(TimeSpan.FromSeconds(3));
        Assert.False(request.IsCompleted);

        world.Advance(TimeSpan.FromSeconds(2));
        var error = await Assert.ThrowsAsync<BrokerUnavailableException>(() => SimulatedWorld.Outcome(request));

        Assert.Equal("No broker answers at gone:9095 (unreachable), typo:9092 (unreachable)", error.Message);
    }

    [Fact]
    public async Task Lost_cluster_is_awaited_with_an_early_warning_and_then_one_a_minute()
    {
        using var world = new SimulatedWorld();
        await SimulatedWorld.Outcome(DescribeClusterAsync(world));
        world.StopNode();
        var request = world.Cluster.AskAnyAsync<GroupJoined>(Join, TimeSpan.FromMinutes(10), default);
        world.Advance(TimeSpan.FromSeconds(2));
        Assert.Empty(world.Warnings);

        world.Advance(TimeSpan.FromSeconds(3));
        Assert.Contains("here:9092 (unreachable)", Assert.Single(world.Warnings), StringComparison.Ordinal);
        world.Advance(TimeSpan.FromSeconds(150));
        Assert.Equal(3, world.Warnings.Count);

        world.Response = _ => new GroupJoined(SessionError.None, 1, "", "", "", []);
        world.StartNode();
        world.Advance(TimeSpan.FromSeconds(2));
        await SimulatedWorld.Outcome(request);
    }

    [Fact]
    public async Task Lost_cluster_fails_the_request_at_its_timeout_with_the_reason()
    {
        using var world = new SimulatedWorld();
        await SimulatedWorld.Outcome(DescribeClusterAsync(world));
        world.StopNode();
        Task[] lost = [DescribeClusterAsync(world), world.Cluster.RefreshAsync(["orders"], createMissing: false, -1, default)];
        world.Advance(world.Settings.RequestTimeout);

        foreach (var request in lost)
        {
            var error = await Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(request));
            Assert.Contains("here:9092 (unreachable)", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Long_polling_request_is_not_resent_while_its_node_is_alive()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => null;
        var request = world.Cluster.AskAnyAsync<GroupJoined>(Join, Timeout, default);
        world.Advance(TimeSpan.FromSeconds(15));
        Assert.Single(world.Received);

        world.StopNode();
        world.Response = _ => new GroupJoined(SessionError.None, 1, "", "", "", []);
        world.StartNode();
        world.Advance(TimeSpan.FromSeconds(1));

        await SimulatedWorld.Outcome(request);
        Assert.Equal(2, world.Received.Count);
    }

    [Fact]
    public async Task Response_of_an_unexpected_type_is_an_error()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => new GroupReply(SessionError.None);

        var error = await Assert.ThrowsAsync<BrokerException>(() => SimulatedWorld.Outcome(DescribeClusterAsync(world)));

        Assert.Contains("GroupReply, not ClusterDescribed", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_request_is_sent_no_more()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => new RequestRefused(SessionError.Overloaded, "");
        using var cancellation = new CancellationTokenSource();
        var request = world.Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster([], false), Timeout, cancellation.Token);

        await cancellation.CancelAsync();
        world.Advance(TimeSpan.FromSeconds(5));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => SimulatedWorld.Outcome(request));
        Assert.Single(world.Received);
    }

    [Fact]
    public async Task Requests_fail_with_ClientClosedException_after_the_actor_system_terminates()
    {
        using var world = new SimulatedWorld();
        world.Response = _ => null;
        var pending = DescribeClusterAsync(world);
        var refresh = world.Cluster.RefreshAsync([], false, -1, default);

        world.Dispose();

        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(pending));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(refresh));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(DescribeClusterAsync(world)));
        await Assert.ThrowsAsync<ClientClosedException>(() => SimulatedWorld.Outcome(world.Cluster.RefreshAsync([], false, -1, default)));
    }

    [Fact]
    public async Task Coordinator_is_searched_among_all_nodes_and_in_refreshed_metadata()
    {
        using var world = new SimulatedWorld(SimulatedWorld.DeadAddress, SimulatedWorld.LiveAddress);
        world.Response = request => request is DescribeCluster describe ? FakeResponses.Describe(describe.Topics ?? [])
            : HeartbeatCount(world) < 3 ? new RequestRefused(SessionError.NotCoordinator, "ask another one")
            : new GroupReply(SessionError.None);

        var request = Heartbeat(world, "g");
        world.Advance(TimeSpan.FromSeconds(1));
        await SimulatedWorld.Outcome(request);

        Assert.Equal(3, HeartbeatCount(world));
        Assert.Contains(world.Received, got => got.Request is DescribeCluster);
    }

    [Fact]
    public async Task Coordinator_is_cached_and_tried_first_even_while_it_is_loading()
    {
        using var world = new SimulatedWorld(SimulatedWorld.DeadAddress, SimulatedWorld.LiveAddress);
        world.Response = _ =>
            world.Received.Count == 1 ? new GroupReply(SessionError.CoordinatorLoading) : new GroupReply(SessionError.None);
        var request = Heartbeat(world, "g");
        world.Advance(TimeSpan.FromMilliseconds(60));
        await SimulatedWorld.Outcome(request);
        Assert.Equal([0, 50], world.Received.Select(got => (int)got.At.TotalMilliseconds));

        world.Cluster.Contacts.MarkResponded(SimulatedWorld.DeadAddress);
        Assert.Equal(
            [SimulatedWorld.LiveAddress, SimulatedWorld.DeadAddress],
            world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values, "g").ToArray());
        Assert.Equal(
            [SimulatedWorld.DeadAddress, SimulatedWorld.LiveAddress],
            world.Cluster.Contacts.InOrder(world.Cluster.View.Nodes.Values, "other").ToArray());
    }

    private static int HeartbeatCount(SimulatedWorld world) => world.Received.Count(got => got.Request is HeartbeatGroup);

    private static Task<GroupReply> Heartbeat(SimulatedWorld world, string group) =>
        world.Cluster.AskAnyAsync<GroupReply>(new HeartbeatGroup(group, 1, "", ""), Timeout, default);

    private static Task<ClusterDescribed> DescribeClusterAsync(SimulatedWorld world) =>
        world.Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster([], false), Timeout, default);
}

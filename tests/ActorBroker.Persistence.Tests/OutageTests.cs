using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.MultiNode.Support;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class OutageTests(BrokerFixture broker)
{
    private const string ShortRequests = "actorbroker.client { request-timeout = 2s, first-contact-timeout = 1s }";

    [Fact]
    public async Task Live_queries_wait_for_the_broker_at_their_start_and_later_and_current_queries_fail()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-outage-");
        var options = new BrokerNodeOptions { Config = "akka.loglevel = OFF", KafkaPort = FreePorts.Take(), DataFolder = folder.FullName };
        await using var app = await broker.StartAsync(settings: ShortRequests, address: $"127.0.0.1:{options.KafkaPort}");
        var received = 0;
        var live = new[] { app.Queries.EventsByPersistenceId("a", 0, 9), app.Queries.AllEvents(Offset.NoOffset()) }
            .Select(query => app.EventsAsync(query.Where(_ => Interlocked.Increment(ref received) > 0).Take(2))).ToArray();
        var ids = app.AllAsync(app.Queries.PersistenceIds().Take(1));

        foreach (var round in new[] { 1, 2 })
        {
            Assert.IsAssignableFrom<BrokerException>(await app.FailureAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
            Assert.IsAssignableFrom<BrokerException>(await app.FailureAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, 9)));
            Assert.DoesNotContain(live, query => query.IsCompleted);
            await using var node = await BrokerNode.StartAsync(options);
            await using var writer = await broker.StartAsync(app.Name, address: node.Bootstrap);
            await writer.WriteAsync("a", round);
            await Eventually.TrueAsync(() => Volatile.Read(ref received) == 2 * round);
            Assert.Equal(["a"], await ids);
        }

        Assert.All(await Task.WhenAll(live), events => Assert.Equal([1, 2], events));
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_current_query_fails_if_its_partitions_become_unavailable_after_it_has_begun()
    {
        await using var writer = await broker.StartAsync();
        await writer.WriteAsync("a", "1");
        await using var app = await broker.StartAsync(writer.Name, ShortRequests);
        using var fetches = broker.Node.Faults.Refuse(ApiKey.Fetch, ErrorCode.LeaderNotAvailable, topic: app.Events);

        var failure = app.FailureAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()));
        await Eventually.TrueAsync(() => fetches.Felt > 0);
        using var offsets = broker.Node.Faults.Refuse(ApiKey.ListOffsets, ErrorCode.LeaderNotAvailable, topic: app.Events);

        Assert.IsAssignableFrom<BrokerException>(await failure);
    }

    [Fact]
    public async Task A_write_and_a_recovery_that_time_out_name_the_broker_and_the_cause()
    {
        const string Settings = """
            akka.persistence.journal.actorbroker.circuit-breaker.call-timeout = 12s
            akka.persistence.snapshot-store.actorbroker.circuit-breaker.call-timeout = 12s
            """;
        await using var node = await BrokerNode.StartAsync(new() { Config = "akka.loglevel = OFF" });
        await using var app = await broker.StartAsync(settings: Settings, address: node.Bootstrap);
        var entity = await app.WriteAsync("a", "1");
        await node.StopAsync();

        var (writing, recovering) = (entity.PersistAsync("2"), app.RecoverAsync("b"));

        Assert.All(
            [Assert.IsType<Failed>(await writing).Cause, (await recovering).RecoveryFailure],
            failure => Assert.Matches($"{app.Name}.*{node.Bootstrap}.*refused", Assert.IsType<TimeoutException>(failure).Message));
    }

    [Theory]
    [InlineData("events", 0)]
    [InlineData("events", 1)]
    [InlineData("deletions", 1)]
    public async Task The_health_check_names_any_partition_without_a_leader(string suffix, int partition)
    {
        await using var app = await broker.StartAsync();
        await app.WriteAsync("a", "1");
        using var lost = await broker.Node.Faults.LoseLeaderAsync($"{app.Name}.{suffix}", partition);

        var health = await Akka.Persistence.Persistence.Instance.Apply(app.System).CheckJournalHealthAsync("");

        Assert.Equal(PersistenceHealthStatus.Unhealthy, health.Status);
        Assert.Contains($"{app.Name}.{suffix}-{partition}", health.Description, StringComparison.Ordinal);
    }
}

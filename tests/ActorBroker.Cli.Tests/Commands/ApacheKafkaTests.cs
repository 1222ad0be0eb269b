using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The tool against imitations of what Apache Kafka does differently.</summary>
public sealed class ApacheKafkaTests
{
    private static readonly TimeSpan ShortLag = TimeSpan.FromMilliseconds(300);

    /// <summary>Longer than the client itself waits for a topic that it has created.</summary>
    private static readonly TimeSpan LongLag = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Create_waits_until_the_metadata_has_the_topic()
    {
        await using var kafka = await StaleMetadataProxy.StartAsync(LongLag);

        var run = await kafka.RunAsync("topics create orders --partitions 2");

        Assert.Equal(["created topic orders: 2 partitions, replication factor 1"], run.Ok().Lines);
    }

    [Fact]
    public async Task Create_says_that_the_topic_exists_if_the_metadata_never_has_it()
    {
        await using var kafka = await StaleMetadataProxy.StartAsync(TimeSpan.MaxValue);
        using var admin = new BrokerAdmin(kafka.Node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("orders"));

        var run = await kafka.RunAsync("topics create orders --if-not-exists --timeout 3");

        Assert.Contains("topic 'orders' exists, but", run.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Create_if_not_exists_waits_for_the_topic_that_another_client_just_created()
    {
        await using var kafka = await StaleMetadataProxy.StartAsync(ShortLag);
        using var admin = new BrokerAdmin(kafka.Node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("orders"));

        Assert.Equal(["topic orders exists already"], (await kafka.RunAsync("topics create orders --if-not-exists")).Ok().Lines);
    }

    [Fact]
    public async Task Added_partitions_are_there_for_the_next_command()
    {
        await using var kafka = await StaleMetadataProxy.StartAsync(ShortLag);
        (await kafka.RunAsync("topics create orders")).Ok();

        (await kafka.RunAsync("topics add-partitions orders --total 3")).Ok();

        Assert.Equal(3, (await kafka.RunAsync("topics describe orders --json")).Ok().Json[0].GetProperty("partitions").GetArrayLength());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Restore_waits_for_the_topics_that_it_creates()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await using var kafka = await StaleMetadataProxy.StartAsync(LongLag);
        await fixture.CreateAsync("orders", 2, "a", "b");
        (await fixture.BackUpAsync()).Ok();

        (await kafka.RunAsync("restore --renumber", fixture.Folder)).Ok();

        Assert.Equal(["a", "b"], (await kafka.Node.ReadAsync("orders", 0)).Select(record => record.ValueText));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("bench produce --records 100 --partitions 2", true)]
    [InlineData("bench suite --runs 1 --scale 0.001 --duration 1", false)]
    public async Task Bench_waits_for_its_topics_and_uses_only_standard_requests_and_settings(string line, bool isLagLong)
    {
        await using var kafka = await StaleMetadataProxy.StartAsync(isLagLong ? LongLag : ShortLag);

        var run = (await kafka.RunAsync(line)).Ok();

        Assert.All(run.Lines, row => Assert.DoesNotContain(" - ", row, StringComparison.Ordinal));
        Assert.Equal(
            [ApiKey.ListOffsets, ApiKey.Metadata, ApiKey.ApiVersions, ApiKey.CreateTopics, ApiKey.DeleteTopics],
            kafka.Requests.Select(each => each.Key).Distinct().Order());
        var settings = kafka.Requests.Select(each => each.Request).OfType<CreateTopicsRequest>().SelectMany(each => each.Topics[0].Configs);
        Assert.Equal(line.Contains("suite", StringComparison.Ordinal) ? ["flush.messages"] : [], settings.Select(each => each.Name));
    }

    [Fact]
    public async Task The_tool_places_the_replicas_for_a_broker_that_does_not()
    {
        await using var kafka = new FakeCluster { IsApacheKafka = true, Partitions = { [("orders", 0)] = 1, [("orders", 1)] = 2 } };

        (await kafka.RunAsync("topics alter orders --replication-factor 2 --wait")).Ok();

        Assert.Equal([1, 2], kafka.Replicated[("orders", 0)]);
        Assert.Equal([2, 1], kafka.Replicated[("orders", 1)]);
        var tooMany = await kafka.RunAsync("topics alter orders --replication-factor 3");
        Assert.Contains("3 replicas need as many brokers, and 2 are online", tooMany.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_tool_does_not_place_replicas_that_ActorBroker_has_refused()
    {
        await using var cluster = new FakeCluster { Partitions = { [("orders", 0)] = 1 } };
        cluster.Refusal = (ErrorCode.InvalidReplicaAssignment, "node 3 is drained");

        var run = await cluster.RunAsync("topics alter orders --replication-factor 3");

        Assert.Contains("node 3 is drained", run.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void New_replicas_go_to_another_rack_and_removed_ones_are_those_out_of_sync()
    {
        NodeDescription[] nodes = [new(new(1), "", 0, "a"), new(new(2), "", 0, "a"), new(new(3), "", 0, "b")];
        PartitionDescription single = new(0, new(1), default, [new(1)], [new(1)]);
        PartitionDescription lagging = new(1, new(1), default, [new(1), new(2), new(3)], [new(1), new(3)]);

        var plan = ReplicaPlacement.Plan(new("orders", Guid.Empty, false, [single, lagging]), nodes, factor: 2);

        Assert.All(plan.Values, replicas => Assert.Equal([1, 3], replicas.Select(node => node.Value)));
    }
}

using System.Collections.Concurrent;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Tests.Consuming;

/// <summary>Tests consumers whose connections break or hang. The coordinator removes a member soon after its connection closes, so a member
/// that loses its connection must send a heartbeat on a new one at once.</summary>
public sealed class LostConnectionTests
{
    [Fact]
    public async Task A_member_that_loses_its_connection_keeps_its_partitions()
    {
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions
            {
                Set = ["broker.groups.consumer.heartbeat-interval-min=40s", "broker.groups.consumer.heartbeat-interval-max=40s"],
            });
        var network = new InterceptingNetwork();
        using var system = Applications.Remote(network, "actorbroker.client.connect-timeout = 1s", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("t", 2));
        var callbacks = new ConcurrentQueue<string>();
        await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string>
        {
            GroupId = "g",
            OnAssigned = partitions => Note($"+{partitions.Length}"),
            OnRevoked = revoked => Note($"-{revoked.Partitions.Length}"),
        });
        consumer.Subscribe("t");
        await Eventually.TrueAsync(() => consumer.Assignment.Count == 2);

        var heartbeatsBefore = Heartbeats();
        // Dropping the Metadata response breaks the connection, which the heartbeats also use.
        network.Intercept = (request, response) => request is MetadataRequest ? null : response;
        await Assert.ThrowsAnyAsync<BrokerException>(
            () => client.Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster(["t"], false), TimeSpan.FromSeconds(1), default));
        network.Intercept = (_, response) => response;
        // The next regular heartbeat is due only after 40 s, so an earlier one is a reaction to the lost connection.
        await Eventually.TrueAsync(() => Heartbeats() > heartbeatsBefore, within: TimeSpan.FromSeconds(4));
        Assert.Equal(["+2"], callbacks);

        int Heartbeats() => network.Requests.Count(sent => sent.Request is ConsumerGroupHeartbeatRequest);

        Task Note(string what)
        {
            callbacks.Enqueue(what);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Lag_is_unknown_while_the_leader_is_unreachable()
    {
        await using var node = await BrokerNode.StartAsync();
        using var system = Applications.Remote("", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("t", "k", "1"));
        await using var consumer = client.CreateConsumer<string, string>();
        var partition = new TopicPartition("t", 0);
        consumer.Assign(new TopicPartitionStart(partition, Start.Earliest));
        await using var records = consumer.GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync());
        var next = records.MoveNextAsync().AsTask();
        await Eventually.TrueAsync(() => consumer.Lag(partition) == 0);

        await node.DisposeAsync();
        await Eventually.TrueAsync(() => consumer.Lag(partition) is null);
        Assert.False(next.IsCompleted);
        await consumer.DisposeAsync();
        await Task.WhenAny(next);
    }

    [Fact]
    public async Task An_ended_session_is_a_warning_only_if_its_node_stays_away()
    {
        await using var node = await BrokerNode.StartAsync();
        using var system = Applications.Remote("akka.loglevel = INFO", node.Bootstrap);
        var levels = new ConcurrentQueue<LogLevel>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new SessionLogReader(levels))), typeof(LogEvent));
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(new TopicPartitionStart(new("t", 0), Start.Earliest));
        await using var records = consumer.GetAsyncEnumerator();
        var next = records.MoveNextAsync().AsTask();
        await Eventually.TrueAsync(() => consumer.Lag(new("t", 0)) == 0);

        await node.DisposeAsync();
        await Eventually.TrueAsync(() => levels.Contains(LogLevel.WarningLevel));

        Assert.Equal([LogLevel.InfoLevel, LogLevel.WarningLevel], levels);
        await consumer.DisposeAsync();
        await Task.WhenAny(next);
    }

    /// <summary>Sequential refreshes would each wait for a longer backoff.</summary>
    [Fact]
    public async Task Leaders_of_many_topics_are_fetched_in_one_metadata_request()
    {
        const int Topics = 12;
        await using var node = await BrokerNode.StartAsync();
        var network = new InterceptingNetwork();
        using var system = Applications.Remote(network, "", node.Bootstrap);
        var client = BrokerClient.Get(system);
        var partitions = Enumerable.Range(0, Topics).Select(number => new TopicPartition($"t{number}", 0)).ToArray();
        using (var other = Applications.Remote("", node.Bootstrap))
        {
            await using var producer = BrokerClient.Get(other).CreateProducer<string, string>();
            await Task.WhenAll(partitions.Select(partition => producer.SendAsync(new(partition.Topic, "k", "v"))));
        }

        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(partitions.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = new Offset(1) }));
        var count = 0;
        await foreach (var record in consumer)
        {
            count++;
        }

        Assert.Equal(Topics, count);
        Assert.True(network.Requests.Count(sent => sent.Request is MetadataRequest) < Topics / 2);
    }

    /// <summary>Simulates a hung node, whose connections stay open without responses.</summary>
    [Fact]
    public async Task Fetch_without_a_response_is_retried_on_another_connection()
    {
        await using var node = await BrokerNode.StartAsync();
        var network = new InterceptingNetwork();
        using var system = Applications.Remote(network, "actorbroker.client.connect-timeout = 1s", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        await using var producer = client.CreateProducer<string, string>();
        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(new TopicPartitionStart(new("t", 0), Start.Earliest));
        await using var records = consumer.GetAsyncEnumerator();
        await producer.SendAsync(new("t", "k", "1"));
        Assert.True(await records.MoveNextAsync());

        network.Withhold = request => request is FetchRequest;
        await producer.SendAsync(new("t", "k", "2"));
        var next = records.MoveNextAsync().AsTask();
        var sessions = network.Requests.Count(sent => sent.Request is ApiVersionsRequest);
        await Eventually.TrueAsync(
            () => network.Requests.Count(sent => sent.Request is ApiVersionsRequest) > sessions, within: TimeSpan.FromSeconds(30));
        network.Withhold = _ => false;

        Assert.True(await next.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal("2", records.Current.Value);
    }

    /// <summary>The producer uses another client, so the consumer has to refresh the metadata itself to find the new leader.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Consumer_follows_a_failover_to_the_new_leader()
    {
        await using var node = await BrokerNode.StartAsync();
        var network = new InterceptingNetwork();
        using var system = Applications.Remote(network, "", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        const string DeadHost = "localhost";    // the same node under another name, with connections of its own
        network.Intercept = (_, response) => response is MetadataResponse metadata ? LedBy(metadata, 99) : response;
        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(new TopicPartitionStart(new("t", 0), Start.Earliest));
        await using var records = consumer.GetAsyncEnumerator();
        var next = records.MoveNextAsync().AsTask();
        await Eventually.TrueAsync(() => network.Requests.Any(sent => sent.Request is FetchRequest));

        (network.Intercept, network.DeadHost) = ((_, response) => response, DeadHost);
        using var writer = Applications.Remote("", node.Bootstrap);
        await using var producer = BrokerClient.Get(writer).CreateProducer<string, string>();
        await producer.SendAsync(new("t", "k", "1"));
        Assert.True(await next.WaitAsync(TimeSpan.FromSeconds(20)));

        static MetadataResponse LedBy(MetadataResponse metadata, int leader)
        {
            var real = metadata.Brokers[0];
            metadata.Brokers = [real, new() { NodeId = leader, Host = DeadHost, Port = real.Port }];
            foreach (var partition in metadata.Topics.SelectMany(topic => topic.Partitions))
            {
                partition.LeaderId = leader;
            }

            return metadata;
        }
    }

    /// <summary>The consumer may still be searching for its coordinator when it is disposed, and must not join afterwards.</summary>
    [Fact]
    public async Task A_consumer_that_is_disposed_of_while_it_joins_leaves_no_member_behind()
    {
        await using var node = await BrokerNode.StartAsync();
        for (var round = 0; round < 10; round++)
        {
            using var system = Applications.Remote(new InterceptingNetwork(), "", node.Bootstrap);
            var client = BrokerClient.Get(system);
            if (round == 0)
            {
                await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
            }

            for (var i = 0; i < 3; i++)
            {
                await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = $"g-{round}" });
                consumer.Subscribe("t");
                // Gives the join time to start.
                await client.Cluster.RefreshAsync(["t"], createMissing: false, newerThan: i - 1, default);
            }

            Assert.DoesNotContain(
                (await client.Admin.ListGroupsAsync()).Where(group => group.GroupId == $"g-{round}"),
                group => group.State is not ("Empty" or "Dead"));
        }
    }

    /// <summary>Terminating the actor system closes its connections without leaving the group.</summary>
    [Fact]
    public async Task A_static_member_that_was_killed_has_its_partitions_back_long_before_its_session_ends()
    {
        await using var node = await BrokerNode.StartAsync();
        for (var run = 0; run < 2; run++)
        {
            using var system = Applications.Remote("", node.Bootstrap);
            var client = BrokerClient.Get(system);
            if (run == 0)
            {
                await client.Admin.CreateTopicAsync(new NewTopic("t", 1));
            }

            var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "g", InstanceId = "i" });
            consumer.Subscribe("t");
            await Eventually.TrueAsync(() => consumer.Assignment.Count == 1, within: TimeSpan.FromSeconds(20));
            await system.Terminate();
        }
    }

    private sealed class SessionLogReader : ReceiveActor
    {
        public SessionLogReader(ConcurrentQueue<LogLevel> levels) => Receive<LogEvent>(
            line => levels.Enqueue(line.LogLevel()), line => $"{line.Message}".StartsWith("Consumer's session", StringComparison.Ordinal));
    }
}

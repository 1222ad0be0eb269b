using System.Text.Json;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Cli.Tests.Lineage;

[Trait(Tier.Name, Tier.Integration)]
public sealed class LineageCommandTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Producers_groups_share_groups_and_consumers_are_shown_with_schema_versions_and_lag()
    {
        var topic = await broker.NewTopicAsync();
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["v1.avsc"], """{"type":"record","name":"R","fields":[]}""");
        await File.WriteAllTextAsync(
            folder["v2.avsc"], """{"type":"record","name":"R","fields":[{"name":"n","type":"int","default":0}]}""");
        (await broker.RunAsync("{}\n{}\n", ["produce", topic, "--value-schema", folder["v1.avsc"]])).Ok();
        (await broker.RunAsync("consume", topic, "--group", "billing")).Ok();
        (await broker.RunAsync("{}\n", ["produce", topic, "--value-schema", folder["v2.avsc"]])).Ok();
        (await broker.RunAsync("groups", "reset-offsets", "jobs", "--share", "--topic", topic, "--to", "beginning", "--execute")).Ok();
        var (worker, tail) = (SystemOf("worker", broker.Bootstrap), SystemOf("tail", broker.Bootstrap));
        var options = new ShareConsumerOptions<byte[], byte[]> { GroupId = "jobs", Topics = [topic] };
        await using (var shared = BrokerClient.Get(worker).CreateShareConsumer(options))
        await using (var assigned = BrokerClient.Get(tail).CreateConsumer<byte[], byte[]>())
        {
            (await shared.ReceiveAsync().AsTask().WaitAsync(Patience))!.Accept();
            assigned.Assign([new TopicPartitionStart(new(topic, 0), Start.Earliest) { End = new Offset(3) }]);
            Assert.Equal(3, await assigned.CountAsync());
        }

        await Task.WhenAll(worker.Terminate(), tail.Terminate());

        var map = MapOf(await broker.RunAsync("lineage", topic, "--json"));
        var text = (await broker.RunAsync("lineage", topic)).Ok();

        Assert.Equal(
            ["Producer actorbroker", $"Topic {topic}", "Group billing", "ShareGroup jobs", "Consumer tail"],
            map.Vertices.Select(vertex => $"{vertex.Kind} {vertex.Name}"));
        Assert.Equal(1, map.Edges.Single(edge => edge.To == "group:billing").Lag);
        Assert.Equal([1, 2], map.Edges[0].Schemas!.Select(schema => schema.Version).Order());
        Assert.Contains("v1 (latest v2)", text.Output, StringComparison.Ordinal);
        Assert.Contains("can break 3 readers: consumer tail, group billing, share group jobs.", text.Output, StringComparison.Ordinal);
        Assert.Empty(text.Error);
        Assert.Matches($"\n{topic} .* actorbroker .* and 1 more ", (await broker.RunAsync("lineage")).Ok().Output);
        Assert.Equal("flowchart LR", (await broker.RunAsync("lineage", topic, "--format", "mermaid")).Ok().Lines[0]);
        Assert.Contains("does not exist", (await broker.RunAsync("lineage", "missing")).FailedWith(1).Error, StringComparison.Ordinal);
        (await broker.RunAsync("lineage", "--json", "--format", "mermaid")).FailedWith(2);
    }

    [Theory]
    [InlineData("warn", 0)]
    [InlineData("reject", 1)]
    public async Task Violations_are_shown_with_their_producer(string action, int rejected)
    {
        var topic = $"checked-{action}";
        (await broker.RunAsync(
            "topics", "create", topic, "--config", "schema.validation.value=id", "--config", $"schema.validation.action={action}")).Ok();
        await broker.RunAsync("junk\n", ["produce", topic]);

        var edge = Assert.Single(MapOf(await broker.RunAsync("lineage", topic, "--json")).Edges);

        Assert.Equal("producer:kafka/ANONYMOUS/actorbroker", edge.From);
        Assert.Equal((1, rejected), (edge.Violations!.Records, edge.Violations.Rejected));
        Assert.NotEmpty(edge.Violations.Sample!);
    }

    [Fact]
    public async Task Transactional_application_connects_its_input_to_its_output()
    {
        var (input, output) = (await broker.NewTopicAsync(), await broker.NewTopicAsync());
        (await broker.RunAsync("a\n", ["produce", input])).Ok();
        var system = SystemOf("rdkafka", broker.Bootstrap);
        var client = BrokerClient.Get(system);
        await using (var consumer = client.CreateConsumer<string, string>(
            new() { GroupId = "etl", OffsetReset = OffsetReset.Earliest, CommitMode = CommitMode.Manual }))
        await using (var producer = client.CreateProducer<string, string>(new() { TransactionalId = "etl-1" }))
        {
            consumer.Subscribe(input);
            await consumer.FirstAsync().AsTask().WaitAsync(Patience);
            await using var transaction = await producer.BeginTransactionAsync();
            await producer.SendAsync(new(output, null, "b"));
            await transaction.SendOffsetsAsync(consumer, [new(new TopicPartition(input, 0), new Offset(1))]);
            await transaction.CommitAsync();
        }

        await system.Terminate();

        var map = MapOf(await broker.RunAsync("lineage", output, "--format", "json"));

        Assert.Equal(3, map.Vertices.Single(vertex => vertex.Name == input).Upstream);
        Assert.Equal("transactions", map.Edges.Single(edge => edge.From == "group:etl").Reason);
    }

    [Fact]
    public async Task All_nodes_are_asked_and_one_that_has_stopped_is_named()
    {
        await using var first = await BrokerNode.StartAsync();
        await using var second = await BrokerNode.StartAsync(new() { NodeId = 2, Seeds = [first.AkkaAddress] });
        await using var third = await BrokerNode.StartAsync(new() { NodeId = 3, Seeds = [first.AkkaAddress] });
        using var admin = new BrokerAdmin(first.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("t", 3, 1));
        var described = await Eventually.GetAsync(
            () => admin.DescribeTopicsAsync(["t"]), found => found[0].Partitions.Select(each => each.Leader.Value).Sum() == 6);
        foreach (var partition in described[0].Partitions)
        {
            var system = SystemOf($"via-{(char)('a' + partition.Leader.Value - 1)}", first.Bootstrap);
            await using (var producer = BrokerClient.Get(system).CreateProducer<string, string>())
            {
                await producer.SendAsync(new("t", null, "v") { Partition = partition.Number });
            }

            await system.Terminate();
        }

        Assert.Equal(["via-a", "via-b", "via-c", "t"], MapOf(await RunAsync()).Vertices.Select(vertex => vertex.Name));
        await third.StopAsync();
        var partial = await RunAsync();

        Assert.Equal(["via-a", "via-b", "t"], MapOf(partial).Vertices.Select(vertex => vertex.Name));
        Assert.Contains(MapOf(partial).Warnings, warning => warning.StartsWith("Node 3 ", StringComparison.Ordinal));
        Assert.Contains("warning: Node 3 ", partial.Error, StringComparison.Ordinal);

        Task<CliRun> RunAsync() => CliRun.OfAsync("lineage", "t", "--json", "--bootstrap", first.Bootstrap);
    }

    [Fact]
    public async Task Broker_without_the_extension_is_named_and_its_rates_are_unknown()
    {
        await using var cluster = new FakeCluster();
        cluster.Partitions[("t", 0)] = 1;
        cluster.Missing.Add(Kafka.ApiKey.ListGroups);

        var run = await cluster.RunAsync("lineage --json");

        Assert.Contains("Node 1 does not report its clients", run.Error, StringComparison.Ordinal);
        Assert.Null(MapOf(run).Vertices.Single(vertex => vertex.Kind == VertexKind.Topic).Rate);
    }

    [Fact]
    public async Task Nodes_report_only_what_the_callers_ACLs_allow()
    {
        await using var node = await BrokerNode.StartAsync(new()
        {
            Config = $$"""
                broker.kafka.protocol = sasl_plaintext
                broker.security { authorization = on, administrators.admin = "{{Scram.Keep(ScramMechanism.Sha256, "pw", [1, 2, 3, 4])}}" }
                """,
        });
        using var folder = new TemporaryFolder();
        using var admin = AdminOf("admin");
        await admin.SetPasswordAsync("ann", "pw");
        await admin.CreateAclsAsync([Allow(ResourceKind.Topic, "open", AccessOperation.Write), Allow(ResourceKind.Group, "open")]);
        foreach (var topic in new[] { "open", "secret" })
        {
            await admin.CreateTopicAsync(new NewTopic(topic, 1));
            (await RunAsync("admin", "produce", topic)).Ok();
            (await RunAsync("admin", "consume", topic, "--group", "open")).Ok();
            (await RunAsync("admin", "consume", topic, "--group", "secret")).Ok();
        }

        (await RunAsync("ann", "produce", "open")).Ok();
        using var ann = AdminOf("ann");

        var report = JsonSerializer.Serialize(await ann.DescribeClientsAsync(new NodeId(node.NodeId)));
        var run = await RunAsync("ann", "lineage", "--json");

        Assert.DoesNotMatch("secret|admin", report + run.Output + run.Error);
        Assert.Equal(
            ["other clients", "actorbroker ann", "open", "open", "other clients"],
            MapOf(run).Vertices.Select(vertex => $"{vertex.Name} {vertex.User}".TrimEnd()));
        Assert.Equal(1, MapOf(run).Edges.Single(edge => edge.To == "group:open").Lag);
        Assert.Contains("your ACLs", Assert.Single(MapOf(run).Warnings), StringComparison.Ordinal);
        (await RunAsync("ann", "lineage", "secret")).FailedWith(1);
        await admin.CreateAclsAsync([Allow(ResourceKind.Cluster, AccessRule.ClusterName)]);
        Assert.Contains(MapOf(await RunAsync("ann", "lineage", "--json")).Vertices, vertex => vertex.User == "admin");

        static AccessRule Allow(ResourceKind kind, string name, AccessOperation operation = AccessOperation.Describe) =>
            new(kind, name, IsPrefix: false, "User:ann", "*", operation, IsAllowed: true);

        string ConfigOf(string user)
        {
            File.WriteAllText(
                folder[user], $"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username={user}\nsasl.password=pw\n");
            return folder[user];
        }

        BrokerAdmin AdminOf(string user) =>
            new(new AdminOptions([node.Bootstrap]) { Security = ClientConfigFile.Read(ConfigOf(user)).Security });

        Task<CliRun> RunAsync(string user, params string[] args) =>
            CliRun.WithInputAsync("v\n", [.. args, "--bootstrap", node.Bootstrap, "-F", ConfigOf(user)]);
    }

    [Fact]
    public async Task Gateway_clients_are_named_after_their_actor_system()
    {
        await using var node = await BrokerNode.StartAsync();
        var remoting = ConfigurationFactory.ParseString(
            """akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }""");
        var system = ActorSystem.Create("remote-app", remoting.WithFallback(BrokerGateway.Config));
        var gateway = system.ActorSelection(node.AkkaAddress + BrokerGateway.Path);
        await gateway.Ask<Messages.Door.Produced>(new Produce("t", "k", "v"), Patience);
        await gateway.Ask<Records>(new Read("t", 0, 0), Patience);
        await system.Terminate();

        var map = MapOf(await CliRun.OfAsync("lineage", "t", "--json", "--bootstrap", node.Bootstrap));

        Assert.Equal(
            [VertexKind.Producer, VertexKind.Consumer],
            map.Vertices.Where(vertex => vertex is { Name: "remote-app", Type: "gateway" }).Select(vertex => vertex.Kind));
    }

    private static ActorSystem SystemOf(string clientId, string bootstrap) =>
        ActorSystem.Create(clientId, $"akka.loglevel = OFF, actorbroker.client.contact-points = [\"{bootstrap}\"]");

    private static LineageMap MapOf(CliRun run) => JsonSerializer.Deserialize(run.Ok().Output, LineageJson.Default.LineageMap)!;
}

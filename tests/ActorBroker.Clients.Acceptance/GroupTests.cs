using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Consumer groups with committed offsets.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class GroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Partitions = 3;
    private const int Count = 300;

    [SkippableTheory]
    [MemberData(nameof(ClientDrivers.Names), MemberType = typeof(ClientDrivers))]
    public async Task A_restarted_member_resumes_exactly_at_the_committed_offsets(string name)
    {
        var client = await ClientDrivers.RequireAsync(name);
        var node = await fixture.NodeAsync();
        var topic = $"group-{name}";
        var sent = await ProduceAsync(client, node, topic);

        var first = await client.ConsumeInGroupAsync(node.Broker, $"{name}-members", topic, Count / 2);
        var second = await client.ConsumeInGroupAsync(node.Broker, $"{name}-members", topic, Count / 2);

        RoundTrip.IsComplete(sent, [.. first, .. second]);
    }

    [SkippableTheory]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    [InlineData("confluent-kafka")]
    [InlineData("kafka-java")]
    public async Task Committed_offsets_are_listed_and_outlive_a_killed_node(string name)
    {
        var client = (ScriptDriver)await ClientDrivers.RequireAsync(name);
        await using var node = await NodeProcess.StartAsync();
        var topic = $"committed-{name}";
        await ProduceAsync(client, node, topic);
        await client.ConsumeInGroupAsync(node.Broker, "listed", topic, Count);

        await node.KillAsync();
        await node.StartAgainAsync();

        var committed = await client.AdministerAsync(node.Broker, "action=offsets", "group=listed", $"topic={topic}");
        Assert.Equal(Enumerable.Range(0, Partitions).Select(p => $"committed {topic} {p} {Count / Partitions}"), committed.Order());
        Assert.Contains("group listed", await client.AdministerAsync(node.Broker, "action=groups"));
    }

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData("confluent-kafka", "kafka-python")]
    [InlineData("kafka-python", "confluent-kafka")]
    [InlineData("kafkajs", "kafkajs")]
    [InlineData("kafka-java", "confluent-kafka")]
    public async Task Two_members_share_the_partitions(string firstName, string secondName)
    {
        var first = (ScriptDriver)await ClientDrivers.RequireAsync(firstName);
        var second = (ScriptDriver)await ClientDrivers.RequireAsync(secondName);
        var node = await fixture.NodeAsync();
        var (topic, group) = ($"shared-{firstName}", $"{firstName}-shared");
        await node.CreateTopicAsync(topic, 4);
        await using var one = await first.JoinGroupAsync(node.Broker, group, topic, Count / 2);
        await one.AssignedAsync(4);
        await using var other = await second.JoinGroupAsync(node.Broker, group, topic, Count / 2);
        await Task.WhenAll(one.AssignedAsync(2), other.AssignedAsync(2));

        var sent = Records(topic, 4);
        await first.ProduceAsync(node.Broker, sent, new ProduceOptions(), new AckLog());

        await Task.WhenAll(one.DoneAsync(), other.DoneAsync());
        RoundTrip.IsComplete(sent, [.. await one.LeaveAsync(), .. await other.LeaveAsync()]);
    }

    [SkippableTheory]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    [InlineData("confluent-kafka")]
    public async Task A_group_reads_a_recreated_topic_from_its_beginning(string name)
    {
        var client = (ScriptDriver)await ClientDrivers.RequireAsync(name);
        var node = await fixture.NodeAsync();
        var topic = $"again-{name}";
        await ProduceAsync(client, node, topic);
        await client.ConsumeInGroupAsync(node.Broker, $"{name}-again", topic, Count);

        await client.AdministerAsync(node.Broker, "action=delete", $"topic={topic}");
        var sent = await ProduceAsync(client, node, topic);

        RoundTrip.IsComplete(sent, await client.ConsumeInGroupAsync(node.Broker, $"{name}-again", topic, Count));
    }

    [SkippableFact]
    public async Task A_static_leader_that_was_killed_comes_back_to_its_partitions_and_notices_new_ones()
    {
        const string Topic = "static";
        var client = (ScriptDriver)await ClientDrivers.RequireAsync("confluent-kafka");
        var node = await fixture.NodeAsync();
        await node.CreateTopicAsync(Topic, 2);
        Task<GroupMember> JoinAsync(string instance) =>
            client.JoinGroupAsync(node.Broker, "static-members", Topic, Count / 2, $"instance={instance}");
        await using var killed = await JoinAsync("leader");
        await killed.AssignedAsync(2);
        await using var other = await JoinAsync("other");
        await Task.WhenAll(killed.AssignedAsync(1), other.AssignedAsync(1));

        await killed.KillAsync();
        await using var back = await JoinAsync("leader");
        await back.AssignedAsync(1);
        await client.AdministerAsync(node.Broker, "action=grow", $"topic={Topic}", "partitions=4");
        await Task.WhenAll(back.AssignedAsync(2), other.AssignedAsync(2));

        var sent = Records(Topic, 4);
        await client.ProduceAsync(node.Broker, sent, new ProduceOptions(), new AckLog());
        await Task.WhenAll(back.DoneAsync(), other.DoneAsync());
        RoundTrip.IsComplete(sent, [.. await back.LeaveAsync(), .. await other.LeaveAsync()]);
    }

    private static async Task<List<KafkaRecord>> ProduceAsync(ClientDriver client, NodeProcess node, string topic)
    {
        await node.CreateTopicAsync(topic, Partitions);
        var sent = Records(topic, Partitions);
        await client.ProduceAsync(node.Broker, sent, new ProduceOptions(), new AckLog());
        return sent;
    }

    private static List<KafkaRecord> Records(string topic, int partitions) =>
        [.. Enumerable.Range(0, Count).Select(i => KafkaRecord.ToSend(topic, i % partitions, null, Encoding.UTF8.GetBytes($"value {i}")))];
}

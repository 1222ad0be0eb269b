using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.Tests.Support;

namespace ActorBroker.MultiNode.Releases;

/// <summary>What clients have stored in the fixtures of single nodes and of clusters. Each writer has a verifier.</summary>
internal static class ReleasedData
{
    public const string Reminders = "reminders";
    public const string Accounts = "accounts";
    public const string Drafts = "drafts";
    public const string People = "people";
    private const int Partitions = 2;
    private const int Orders = 40;
    private static readonly TopicPartition Payments = new("payments", 0);
    private static readonly QuotaEntity Reports = new("client-id", "reports");
    private static readonly AccessRule Rule = new(ResourceKind.Topic, "orders", false, "User:shop", "*", AccessOperation.Write, true);

    public static Dictionary<string, string> KeptForEver => new() { ["retention.ms"] = "-1" };

    /// <summary>What every release can store: records in each codec, committed offsets, and a deleted topic.</summary>
    public static async Task WriteOrdersAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(new NewTopic("gone", Configs: KeptForEver));
        await using (var writer = client.CreateProducer<string, string>())
        {
            await writer.SendAsync(new ProducerRecord<string, string>("gone", "key", "deleted"));
        }

        await admin.DeleteTopicAsync("gone");
        await admin.CreateTopicAsync(new NewTopic("orders", Partitions, Configs: KeptForEver));
        var compression = Enum.GetValues<CompressionCodec>();
        for (var order = 0; order < Orders; order++)
        {
            await using var producer = client.CreateProducer(
                new ProducerOptions<string, string> { Compression = compression[order % compression.Length] });
            await producer.SendAsync(
                new ProducerRecord<string, string>("orders", $"customer {order % 7}", $"order {order}")
                {
                    Partition = order % Partitions,
                    Timestamp = DateTimeOffset.UnixEpoch.AddDays(20_000 + order),
                });
        }

        await admin.AlterGroupOffsetsAsync(
            "billing", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(8), [new("orders", 1)] = new(12) });
    }

    public static async Task VerifyOrdersAsync(BrokerClient client, BrokerAdmin admin)
    {
        Assert.Equal("-1", (await admin.DescribeConfigsAsync("orders")).Single(config => config.Name == "retention.ms").Value);
        Assert.Equal(
            [8, 12],
            (await admin.GroupOffsetsAsync("billing")).OrderBy(each => each.Key.Partition).Select(each => each.Value.Offset.Value));
        await VerifyRecordsOfOrdersAsync(client, "orders");
    }

    public static async Task VerifyRecordsOfOrdersAsync(BrokerClient client, string topic)
    {
        var orders = await ReadAsync(client, [.. Enumerable.Range(0, Partitions).Select(number => new TopicPartition(topic, number))]);
        Assert.Equal(
            Enumerable.Range(0, Orders).Select(order => $"customer {order % 7}: order {order}"),
            orders.OrderBy(record => record.Timestamp).Select(record => $"{record.Key}: {record.Value}"));
    }

    /// <summary>What format 1 adds: a compacted topic, transactions and a quota.</summary>
    public static async Task WritePaymentsAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(new NewTopic("state", Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" }));
        await admin.CreateTopicAsync(new NewTopic(Payments.Topic, Configs: KeptForEver));
        await admin.AlterQuotaAsync([Reports], new Dictionary<string, double> { ["consumer_byte_rate"] = 1e6 });
        await using var producer = client.CreateProducer<string, string>();
        for (var order = 0; order < Orders; order++)
        {
            await producer.SendAsync(new ProducerRecord<string, string>("state", $"customer {order % 7}", $"order {order}"));
        }

        await PayAsync(client, "paid", isCommitted: true);
        await PayAsync(client, "refused", isCommitted: false);
    }

    public static async Task VerifyPaymentsAsync(BrokerClient client, BrokerAdmin admin)
    {
        Assert.Equal(1e6, Assert.Single(await admin.ListQuotasAsync()).Limits["consumer_byte_rate"]);
        var state = (await ReadAsync(client, [new("state", 0)])).GroupBy(record => record.Key)
            .Select(records => $"{records.Key}: {records.Last().Value}");
        Assert.Equal(
            Enumerable.Range(Orders - 7, 7).Select(order => $"customer {order % 7}: order {order}").Order(StringComparer.Ordinal),
            state.Order(StringComparer.Ordinal));

        var before = await ReadAsync(client, [Payments]);
        Assert.All(before, record => Assert.Equal("paid", record.Value));
        await PayAsync(client, "paid", isCommitted: true);
        Assert.Equal(before.Count + 1, (await ReadAsync(client, [Payments])).Count);
    }

    /// <summary>Writes data that the release candidate could not store. The delayed record is still pending when the node stops.</summary>
    public static async Task WriteNewerAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.SetPasswordAsync("shop", "pencil");
        await admin.CreateAclsAsync([Rule]);
        await new ConnectorCatalog(client).PutAsync(
            new ConnectorDescription("archive", "lake", new Dictionary<string, string> { ["topics"] = "orders", ["to"] = "lake" }));
        await admin.CreateTopicAsync(new NewTopic(Reminders, Configs: KeptForEver));
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(Reminders, "alice", "pay").DeliverAfter(TimeSpan.FromSeconds(20)));
        Assert.Empty(await ReadAsync(client, [new(Reminders, 0)]));
    }

    public static async Task VerifyNewerAsync(BrokerClient client, BrokerAdmin admin)
    {
        Assert.Equal("shop", Assert.Single(await admin.ListUsersAsync()).Key);
        Assert.Equal(Rule, Assert.Single(await admin.ListAclsAsync()));
        Assert.Equal("orders", (await new ConnectorCatalog(client).ListAsync())["archive"].Settings["topics"]);
        using var timeout = new CancellationTokenSource(Cluster.TimeLimit);
        await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string>());
        consumer.Assign([new TopicPartitionStart(new TopicPartition(Reminders, 0), Start.Earliest)]);
        Assert.Equal("pay", (await consumer.FirstAsync(timeout.Token)).Value);
    }

    /// <summary>The first key's only record is deleted, so its version is stored without a record.</summary>
    public static async Task WriteKeysAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(
            new NewTopic(Accounts, Configs: new Dictionary<string, string> { ["key.index"] = "true", ["retention.ms"] = "-1" }));
        var accounts = client.Keys(Accounts);
        await accounts.AppendAsync("closed"u8.ToArray(), 0, [new KeyValue("0"u8.ToArray())]);
        await accounts.AppendAsync("open"u8.ToArray(), 0, [new KeyValue("100"u8.ToArray()), new KeyValue("90"u8.ToArray())]);
        await admin.DeleteRecordsAsync(new TopicPartition(Accounts, 0), new Offset(1));
    }

    public static async Task VerifyKeysAsync(BrokerClient client, BrokerAdmin admin)
    {
        var (accounts, closed, open) = (client.Keys(Accounts), "closed"u8.ToArray(), "open"u8.ToArray());
        var history = (await accounts.ReadAsync(open, 1, 10)).Records;
        Assert.Equal(["1: 100", "2: 90"], history.Select(each => $"{each.Version}: {Encoding.UTF8.GetString(each.Value!.Value.Span)}"));
        Assert.Null(await accounts.GetAsync(closed));
        await Assert.ThrowsAsync<VersionConflictException>(() => accounts.AppendAsync(closed, 0, [new KeyValue(open)]));
        Assert.Equal(2, (await accounts.AppendAsync(closed, 1, [new KeyValue(open)])).Version);
    }

    /// <summary>The first erasure is applied. The second one is still pending when the node stops.</summary>
    public static async Task WriteErasuresAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(
            new NewTopic(People, Configs: new Dictionary<string, string> { ["key.index"] = "true", ["retention.ms"] = "-1" }));
        var people = client.Keys(People);
        foreach (var name in Array.ConvertAll<string, byte[]>(["ann", "bob", "cy"], Encoding.UTF8.GetBytes))
        {
            await people.AppendAsync(name, 0, [new KeyValue(name)]);
        }

        await (await people.EraseAsync("ann"u8.ToArray())).WaitAsync();
        await people.EraseAsync("bob"u8.ToArray());
        Assert.Equal(["bob", "cy"], (await ReadAsync(client, [new(People, 0)])).Select(record => record.Key));
    }

    public static async Task VerifyErasuresAsync(BrokerClient client, BrokerAdmin admin)
    {
        foreach (var name in (string[])["ann", "bob"])
        {
            var page = await client.Keys(People).ReadAsync(Encoding.UTF8.GetBytes(name));
            Assert.Equal((1, 1, 0), (page.Version, page.ErasedVersion, page.Records.Count));
        }

        using var timeout = new CancellationTokenSource(Cluster.TimeLimit);
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await ReadAsync(client, [new(People, 0)]) is not [{ Value: "cy" }]) await pause.WaitForNextTickAsync(timeout.Token);
    }

    /// <summary>A hidden topic and its live namesake, each with a committed offset of the same group.</summary>
    public static async Task WriteHiddenAsync(BrokerClient client, BrokerAdmin admin)
    {
        await CreateAsync("old 1", "old 2");
        await admin.DeleteTopicAsync(Drafts);
        await CreateAsync("new");

        async Task CreateAsync(params string[] values)
        {
            await admin.CreateTopicAsync(new NewTopic(Drafts, Configs: KeptForEver));
            await using var producer = client.CreateProducer<string, string>();
            foreach (var value in values) await producer.SendAsync(new ProducerRecord<string, string>(Drafts, "key", value));
            await admin.AlterGroupOffsetsAsync("editors", new Dictionary<TopicPartition, Offset> { [new(Drafts, 0)] = new(values.Length) });
        }
    }

    public static async Task VerifyHiddenAsync(BrokerClient client, BrokerAdmin admin)
    {
        using var logs = new TemporaryFolder();
        var entries = await RunToolAsync("list");
        await UndeleteAsync("gone");
        Assert.Equal("deleted", await ValuesOfAsync("gone"));
        Assert.Equal(("new", 1), (await ValuesOfAsync(Drafts), await CommittedAsync()));

        await admin.DeleteTopicAsync(Drafts);
        await UndeleteAsync(Drafts);
        Assert.Equal(("old 1, old 2", 2), (await ValuesOfAsync(Drafts), await CommittedAsync()));

        async Task UndeleteAsync(string topic)
        {
            var hidden = entries.Split(' ').Single(word => word.StartsWith($"{topic}~", StringComparison.Ordinal));
            await RunToolAsync("restore", hidden);
            Assert.Equal(hidden, $"{topic}~{(await admin.FindTopicAsync(topic))!.Id:N}");
        }

        async Task<string> RunToolAsync(params string[] words)
        {
            await using var tool = new MultiNodeProcess(
                "tool", Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"),
                ["trash", .. words, "--bootstrap", admin.Options.ContactPoints.Single()], Path.Combine(logs.Path, "tool.log"));
            tool.Start();
            Assert.True(await tool.EndAsync(Cluster.TimeLimit) == 0, tool.Tail());
            return tool.Tail();
        }

        async Task<string> ValuesOfAsync(string topic) =>
            string.Join(", ", (await ReadAsync(client, [new(topic, 0)])).Select(record => record.Value));

        async Task<long> CommittedAsync() => (await admin.GroupOffsetsAsync("editors"))[new(Drafts, 0)].Offset.Value;
    }

    private static async Task PayAsync(BrokerClient client, string value, bool isCommitted)
    {
        await using var producer = client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = "transfers" });
        await using var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new ProducerRecord<string, string>(Payments.Topic, "alice", value));
        if (isCommitted)
        {
            await transaction.CommitAsync();
        }
    }

    public static async Task<List<ConsumeResult<string, string>>> ReadAsync(BrokerClient client, TopicPartition[] partitions)
    {
        List<ConsumeResult<string, string>> records = [];
        await using var consumer = client.CreateConsumer(
            new ConsumerOptions<string, string> { IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await consumer.EndOffsetsAsync(partitions);
        consumer.Assign(partitions.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition] }));
        await foreach (var record in consumer)
        {
            records.Add(record);
        }

        return records;
    }
}

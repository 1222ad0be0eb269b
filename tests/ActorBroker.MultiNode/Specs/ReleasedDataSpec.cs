using System.IO.Compression;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Each release adds a node's data folder to the repository as <c>release-VERSION.zip</c>, and all later versions must read it.
/// After setting a new version in Directory.Build.props, run <c>ACTORBROKER_REGENERATE=1 dotnet test tests/ActorBroker.MultiNode --filter
/// ReleasedData</c>, and build again.</summary>
public sealed class ReleasedDataSpec
{
    private const string Prefix = "release-";
    private const string ReleaseCandidateZip = $"{Prefix}1.0.0-rc.1.zip";
    private const string Reminders = "reminders";
    private const string Accounts = "accounts";
    private const string Drafts = "drafts";
    private const string People = "people";
    private const int Partitions = 2;
    private const int Orders = 40;
    private static readonly TopicPartition Payments = new("payments", 0);
    private static readonly QuotaEntity Reports = new("client-id", "reports");
    private static readonly AccessRule Rule = new(ResourceKind.Topic, "orders", false, "User:shop", "*", AccessOperation.Write, true);

    public static TheoryData<string> Releases =>
        [.. typeof(ReleasedDataSpec).Assembly.GetManifestResourceNames().Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))];

    private static string Version =>
        typeof(BrokerNode).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    [Fact]
    public async Task A_data_fixture_exists_for_the_current_version()
    {
        var name = $"{Prefix}{Version}.zip";
        if (Environment.GetEnvironmentVariable("ACTORBROKER_REGENERATE") == "1")
        {
            using var folder = new TemporaryFolder();
            var data = Path.Combine(folder.Path, "data");
            await WithNodeAsync(data, WriteAsync);
            await WithNodeAsync(data, WriteKeysAsync);
            await WithNodeAsync(data, WriteNewerAsync);
            await WithNodeAsync(data, WriteHiddenAsync);
            await WithNodeAsync(data, WriteErasuresAsync);

            // The reserves only occupy space, with megabytes of random bytes that no archive can shrink.
            foreach (var reserve in new DirectoryInfo(data).GetFiles("*.reserve"))
            {
                await File.WriteAllBytesAsync(reserve.FullName, new byte[reserve.Length]);
            }

            var zip = Path.Combine(Path.GetDirectoryName(ThisFile())!, "..", "Data", name);
            File.Delete(zip);
            ZipFile.CreateFromDirectory(data, zip, CompressionLevel.SmallestSize, includeBaseDirectory: false);
            return;
        }

        Assert.Contains(name, typeof(ReleasedDataSpec).Assembly.GetManifestResourceNames());
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Data_of_each_release_is_readable_and_writable(string release)
    {
        using var folder = new TemporaryFolder();
        var data = Path.Combine(folder.Path, "data");
        await ZipFile.ExtractToDirectoryAsync(typeof(ReleasedDataSpec).Assembly.GetManifestResourceStream(release)!, data);
        string[] topics = release == ReleaseCandidateZip
            ? ["orders", "payments", "state"]
            : ["__connect.main.descriptions", .. IsAtLeast(release, 1, 3) ? [Accounts] : Array.Empty<string>(),
                .. IsAtLeast(release, 1, 5) ? [Drafts] : Array.Empty<string>(),
                "orders", "payments", .. IsAtLeast(release, 1, 4) ? [People] : Array.Empty<string>(), Reminders, "state"];
        await WithNodeAsync(data, (client, admin) => VerifyAsync(client, admin, topics));
        await WithNodeAsync(data, (client, admin) => VerifyAsync(client, admin, topics));    // rereads what this version stored
        if (release != ReleaseCandidateZip)
        {
            await WithNodeAsync(data, VerifyNewerAsync);
        }

        if (IsAtLeast(release, 1, 3))
        {
            await WithNodeAsync(data, VerifyKeysAsync);
        }

        if (IsAtLeast(release, 1, 4))
        {
            await WithNodeAsync(data, VerifyErasuresAsync);
        }

        if (IsAtLeast(release, 1, 5))
        {
            await WithNodeAsync(data, VerifyHiddenAsync);
        }
    }

    private static bool IsAtLeast(string release, int major, int minor) =>
        System.Version.Parse(Path.GetFileNameWithoutExtension(release).Split('-')[1]) >= new Version(major, minor);

    private static async Task WithNodeAsync(string data, Func<BrokerClient, BrokerAdmin, Task> work)
    {
        // The fixtures' committed offsets and trash get older than the default retentions.
        var options = new BrokerNodeOptions
        {
            DataFolder = data,
            Set = ["broker.groups.offsets-retention=3650d", "broker.cluster.trash-retention=3650d"],
        };
        await using var node = await BrokerNode.StartAsync(options);
        using var system = ActorSystem.Create(
            "application", $$"""akka.loglevel = ERROR, actorbroker.client.contact-points = ["{{node.Bootstrap}}"]""");
        using var admin = new BrokerAdmin(node.Bootstrap);
        await work(BrokerClient.Get(system), admin);
        await system.Terminate();
    }

    private static async Task WriteAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(new NewTopic("gone", Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
        await using (var writer = client.CreateProducer<string, string>())
        {
            await writer.SendAsync(new ProducerRecord<string, string>("gone", "key", "deleted"));
        }

        await admin.DeleteTopicAsync("gone");
        await admin.CreateTopicAsync(
            new NewTopic("orders", Partitions, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
        await admin.CreateTopicAsync(new NewTopic("state", Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" }));
        await admin.CreateTopicAsync(new NewTopic(Payments.Topic));
        await admin.AlterQuotaAsync([Reports], new Dictionary<string, double> { ["consumer_byte_rate"] = 1e6 });
        var compression = Enum.GetValues<CompressionCodec>();
        for (var order = 0; order < Orders; order++)
        {
            await using var producer = client.CreateProducer(
                new ProducerOptions<string, string> { Compression = compression[order % compression.Length] });
            await producer.SendAsync(
                new ProducerRecord<string, string>(
                    "orders", $"customer {order % 7}", $"order {order}")
                {
                    Partition = order % Partitions,
                    Timestamp = DateTimeOffset.UnixEpoch.AddDays(20_000 + order),
                });
            await producer.SendAsync(new ProducerRecord<string, string>("state", $"customer {order % 7}", $"order {order}"));
        }

        await admin.AlterGroupOffsetsAsync(
            "billing", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(8), [new("orders", 1)] = new(12) });
        await PayAsync(client, "paid", isCommitted: true);
        await PayAsync(client, "refused", isCommitted: false);
    }

    private static async Task VerifyAsync(BrokerClient client, BrokerAdmin admin, string[] topics)
    {
        Assert.Equal(topics, (await admin.ListTopicsAsync()).Select(topic => topic.Name).Order(StringComparer.Ordinal));
        Assert.Equal("-1", (await admin.DescribeConfigsAsync("orders")).Single(config => config.Name == "retention.ms").Value);
        Assert.Equal(1e6, Assert.Single(await admin.ListQuotasAsync()).Limits["consumer_byte_rate"]);
        Assert.Equal(
            [8, 12],
            (await admin.GroupOffsetsAsync("billing")).OrderBy(each => each.Key.Partition).Select(each => each.Value.Offset.Value));

        var orders = await ReadAsync(client, [.. Enumerable.Range(0, Partitions).Select(number => new TopicPartition("orders", number))]);
        Assert.Equal(
            Enumerable.Range(0, Orders).Select(order => $"customer {order % 7}: order {order}"),
            orders.OrderBy(record => record.Timestamp).Select(record => $"{record.Key}: {record.Value}"));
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
    private static async Task WriteNewerAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.SetPasswordAsync("shop", "pencil");
        await admin.CreateAclsAsync([Rule]);
        await new ConnectorCatalog(client)
            .PutAsync(new ConnectorDescription("archive", "lake", new Dictionary<string, string> { ["topics"] = "orders" }));
        await admin.CreateTopicAsync(new NewTopic(Reminders, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(Reminders, "alice", "pay").DeliverAfter(TimeSpan.FromSeconds(20)));
        Assert.Empty(await ReadAsync(client, [new(Reminders, 0)]));
    }

    private static async Task VerifyNewerAsync(BrokerClient client, BrokerAdmin admin)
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
    private static async Task WriteKeysAsync(BrokerClient client, BrokerAdmin admin)
    {
        await admin.CreateTopicAsync(
            new NewTopic(Accounts, Configs: new Dictionary<string, string> { ["key.index"] = "true", ["retention.ms"] = "-1" }));
        var accounts = client.Keys(Accounts);
        await accounts.AppendAsync("closed"u8.ToArray(), 0, [new KeyValue("0"u8.ToArray())]);
        await accounts.AppendAsync("open"u8.ToArray(), 0, [new KeyValue("100"u8.ToArray()), new KeyValue("90"u8.ToArray())]);
        await admin.DeleteRecordsAsync(new TopicPartition(Accounts, 0), new Offset(1));
    }

    private static async Task VerifyKeysAsync(BrokerClient client, BrokerAdmin admin)
    {
        var (accounts, closed, open) = (client.Keys(Accounts), "closed"u8.ToArray(), "open"u8.ToArray());
        var history = (await accounts.ReadAsync(open, 1, 10)).Records;
        Assert.Equal(["1: 100", "2: 90"], history.Select(each => $"{each.Version}: {Encoding.UTF8.GetString(each.Value!.Value.Span)}"));
        Assert.Null(await accounts.GetAsync(closed));
        await Assert.ThrowsAsync<VersionConflictException>(() => accounts.AppendAsync(closed, 0, [new KeyValue(open)]));
        Assert.Equal(2, (await accounts.AppendAsync(closed, 1, [new KeyValue(open)])).Version);
    }

    /// <summary>The first erasure is applied. The second one is still pending when the node stops.</summary>
    private static async Task WriteErasuresAsync(BrokerClient client, BrokerAdmin admin)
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

    private static async Task VerifyErasuresAsync(BrokerClient client, BrokerAdmin admin)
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
    private static async Task WriteHiddenAsync(BrokerClient client, BrokerAdmin admin)
    {
        await CreateAsync("old 1", "old 2");
        await admin.DeleteTopicAsync(Drafts);
        await CreateAsync("new");

        async Task CreateAsync(params string[] values)
        {
            await admin.CreateTopicAsync(new NewTopic(Drafts, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
            await using var producer = client.CreateProducer<string, string>();
            foreach (var value in values) await producer.SendAsync(new ProducerRecord<string, string>(Drafts, "key", value));
            await admin.AlterGroupOffsetsAsync("editors", new Dictionary<TopicPartition, Offset> { [new(Drafts, 0)] = new(values.Length) });
        }
    }

    private static async Task VerifyHiddenAsync(BrokerClient client, BrokerAdmin admin)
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

    private static async Task<List<ConsumeResult<string, string>>> ReadAsync(BrokerClient client, TopicPartition[] partitions)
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

    private static string ThisFile([CallerFilePath] string path = "") => path;
}

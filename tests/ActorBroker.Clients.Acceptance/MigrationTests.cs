using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Tests.Support;
using Confluent.Kafka;
using Rd = Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MigrationTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(3);
    private static readonly TopicPartition Orders = new("orders", 0), Trimmed = new("orders", 1), Stock = new("stock", 0);

    private volatile int _committed;
    private volatile bool _keepsProducing = true;

    [Fact]
    public async Task Librdkafka_continues_at_its_stored_offset_after_a_migration_during_which_nodes_of_both_clusters_were_killed()
    {
        string[] settings =
        [
            "broker.storage.retention-check-interval=1s", "broker.groups.consumer.session-timeout=12s",
            "broker.groups.offsets-partitions=2", "broker.transactions.state-partitions=2",
        ];
        await using var source = await ThreeNodes.StartAsync(balanceDelay: "1h", settings);
        await using var target = await ThreeNodes.StartAsync(balanceDelay: "1h", settings);
        using var admin = new BrokerAdmin(new AdminOptions(source.Brokers.Split(',')) { RequestTimeout = TimeLimit });
        await admin.CreateTopicAsync(new NewTopic(Orders.Topic, 2, 3));
        Dictionary<string, string> compacted = new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "2000" };
        await admin.CreateTopicAsync(new NewTopic(Stock.Topic, 1, 3, compacted));
        var started = await MigrateAsync(target.Brokers, "start", "--from", source.Brokers);
        var load = Task.Factory.StartNew(() => Produce(source.Brokers), TaskCreationOptions.LongRunning);
        try
        {
            await Eventually.TrueAsync(() => _committed > 10 || load.IsCompleted, TimeLimit);
            var worker = target[int.Parse(Regex.Match(started, @"on node (\d)").Groups[1].Value) - 1];
            var topic = await Eventually.GetAsync(() => admin.FindTopicAsync(Orders.Topic), found => found?.Partitions[0].Leader.Value > 0);
            var leader = source[topic!.Partitions[0].Leader.Value - 1];
            foreach (var node in new[] { leader, worker })
            {
                await node.KillAsync();
                var before = _committed;
                await Eventually.TrueAsync(() => _committed > before + 5 || load.IsCompleted, TimeLimit);
                await admin.DeleteRecordsAsync(new(Trimmed.Topic, 1), new Log.Offset(_committed));
            }

            _keepsProducing = false;
            await Task.WhenAll(leader.StartAgainAsync(), worker.StartAgainAsync());
        }
        finally
        {
            _keepsProducing = false;
            await load;
        }

        // Waits until compaction has removed records from the source's stock topic.
        await Eventually.TrueAsync(() => Read(source, new(Stock, Offset.Beginning)).Count < (_committed - 1) * 5, TimeLimit);
        await MigrateAsync(target.Brokers, "promote", "--verify", "-1", "--quiet-period", "1");

        var orders = Read(source, new(Orders, Offset.Beginning));
        Assert.Equal(_committed * 5, orders.Count);
        Assert.Equal(orders.Select(Text), Read(target, new(Orders, Offset.Beginning)).Select(Text));
        Assert.Equal(Read(source, new(Trimmed, Offset.Beginning)).Select(Text), Read(target, new(Trimmed, Offset.Beginning)).Select(Text));
        Assert.Equal(Latest(source), Latest(target));

        // With the source's leader epoch, librdkafka checks the offset for truncation.
        var stored = orders[^8];
        Assert.Equal(orders[^7..].Select(Text), Read(target, new(Orders, stored.Offset + 1, stored.LeaderEpoch)).Select(Text));

        // The producer moves to the target, which may assign it the same producer id that it had at the source.
        await Task.Factory.StartNew(() => Produce(target.Brokers), TaskCreationOptions.LongRunning);
        await Eventually.TrueAsync(() => Read(target, new(Orders, orders[^1].Offset + 1)).Count == 5, TimeLimit);

        static IEnumerable<string> Latest(ThreeNodes cluster) =>
            Read(cluster, new(Stock, Offset.Beginning)).GroupBy(record => record.Message.Key).Select(key => Text(key.Last())).Order();
    }

    [SkippableFact]
    public async Task A_broker_of_another_implementation_is_migrated()
    {
        await ClientPrograms.Kcat.RequireAsync();
        await using var source = await MockCluster.StartAsync();
        await using var target = await NodeProcess.StartAsync();
        await SendAsync(source.Broker, "a", "b");

        await MigrateAsync(target.Broker, "plan", "--from", source.Broker, "--topics", Orders.Topic);
        await MigrateAsync(target.Broker, "start", "--from", source.Broker, "--topics", Orders.Topic, "--set", "groups=off");
        await SendAsync(source.Broker, "c");
        await MigrateAsync(target.Broker, "promote", "--quiet-period", "0");
        await SendAsync(target.Broker, "d");

        var records = Read(target.Broker, new(Orders, Offset.Beginning));
        Assert.Equal(["0 a", "1 b", "2 c", "3 d"], records.Select(record => $"{record.Offset} {record.Message.Value}"));

        static async Task SendAsync(string broker, params string[] values)
        {
            using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = broker }).Build();
            foreach (var value in values)
            {
                await producer.ProduceAsync(Orders, new() { Value = value });
            }
        }
    }

    private static string Text(Rd.ConsumeResult<string, string> record) =>
        $"{record.Offset} {record.Message.Timestamp.UnixTimestampMs} {record.Message.Key} {record.Message.Value}";

    private static async Task<string> MigrateAsync(string target, params string[] arguments)
    {
        var (exitCode, output) = await Tool.RunAsync(["migrate", .. arguments, "-b", target, "--timeout", "120"], TimeLimit);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private static List<Rd.ConsumeResult<string, string>> Read(ThreeNodes cluster, TopicPartitionOffset from) =>
        Read(cluster.Brokers, from);

    private static List<Rd.ConsumeResult<string, string>> Read(string brokers, TopicPartitionOffset from)
    {
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = brokers,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
            CheckCrcs = true,
            FetchWaitMaxMs = 10,
        }).Build();
        consumer.Assign(from);
        List<Rd.ConsumeResult<string, string>> records = [];
        while ((consumer.Consume(TimeLimit) ?? throw new TimeoutException($"no end of {from}")) is { IsPartitionEOF: false } record)
        {
            records.Add(record);
        }

        return records;
    }

    /// <summary>Aborts one transaction and commits the next, at least once.</summary>
    private void Produce(string brokers)
    {
        var config =
            new ProducerConfig { BootstrapServers = brokers, TransactionalId = "shop", TransactionTimeoutMs = 300_000, LingerMs = 20 };
        using var producer = new ProducerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(TimeLimit);
        do
        {
            Send("aborted");
            producer.AbortTransaction(TimeLimit);
            Send($"{_committed}");
            producer.CommitTransaction(TimeLimit);
            _committed++;
        }
        while (_keepsProducing);

        void Send(string value)
        {
            producer.BeginTransaction();
            var sent = from partition in new[] { Orders, Trimmed, Stock }
                       from number in Enumerable.Range(_committed, 5)
                       select producer.ProduceAsync(partition, new() { Key = $"key-{number % 50}", Value = value });
            Task.WaitAll([.. sent]);
        }
    }
}

using System.Globalization;
using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>A transaction's records become visible atomically when it commits.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TransactionTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Partitions = 3;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    /// <summary>After a broker restart, librdkafka may send no TxnOffsetCommit although AddOffsetsToTxn has succeeded, and wait without any
    /// request under way (confluentinc/librdkafka#5511). The pipeline then replaces that instance, as it does after an error.</summary>
    private static readonly TimeSpan HungAfter = TimeSpan.FromSeconds(15);

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData("confluent-kafka")]
    [InlineData("confluent-net")]
    [InlineData("kafkajs")]
    [InlineData("kcat")]
    [InlineData("kafka-java")]
    public async Task Every_client_reads_what_was_committed_and_nothing_that_was_aborted(string name)
    {
        var producer = await ClientDrivers.RequireAsync(name);
        var node = await fixture.NodeAsync();
        var topic = $"committed-{name}";
        await node.CreateTopicAsync(topic, Partitions);
        KafkaRecord[] sent =
            [.. Enumerable.Range(0, 500).Select(
                i => KafkaRecord.ToSend(topic, i % Partitions, Encoding.UTF8.GetBytes($"key {i % 7}"), Encoding.UTF8.GetBytes($"{i}")))];

        await producer.ProduceAsync(node.Broker, sent, new ProduceOptions(IsIdempotent: true, TransactionalId: name), new AckLog());

        foreach (var reader in new[] { "confluent-kafka", "confluent-net", "kafkajs", "kcat", "kafka-java" })
        {
            RoundTrip.IsCompleteAllowingGaps(sent, await (await ClientDrivers.RequireAsync(reader)).ConsumeAsync(node.Broker, [topic]));
        }
    }

    /// <summary>A pipeline reads, writes and commits its offsets in transactions, while the node is killed and instances occasionally crash
    /// mid-transaction.</summary>
    [SkippableFact]
    public async Task A_pipeline_writes_each_record_exactly_once_whatever_is_killed()
    {
        const int Count = 3000;
        await ClientDrivers.RequireAsync("confluent-net");
        await using var node = await NodeProcess.StartAsync();
        await node.CreateTopicAsync("input", Partitions);
        await node.CreateTopicAsync("output", Partitions);
        KafkaRecord[] input =
            [.. Enumerable.Range(0, Count).Select(i => KafkaRecord.ToSend("input", i % Partitions, null, Encoding.UTF8.GetBytes($"{i}")))];
        await ClientDrivers.ConfluentNet.ProduceAsync(node.Broker, input, new ProduceOptions(IsIdempotent: true), new AckLog());

        var (written, instances) = (0, 0);
        var working = Task.Run(() =>
        {
            for (var random = new Random(1); written < Count; instances++)
            {
                written += Work(node.Broker, Count - written, giveUpAfter: random.Next(200, 900));
            }

        });
        for (var kill = 0; kill < 3 && !working.IsCompleted; kill++)
        {
            var seen = written;
            await Tests.Support.Eventually.TrueAsync(() => written > seen || working.IsCompleted, TimeLimit);
            await node.KillAsync();
            await node.StartAgainAsync();
        }

        await working.WaitAsync(TimeLimit * 2);
        Assert.True(instances > 2);
        var output = await ClientDrivers.ConfluentNet.ConsumeAsync(node.Broker, ["output"]);
        Assert.Equal(
            Enumerable.Range(0, Count),
            output.Select(record => int.Parse(Encoding.UTF8.GetString(record.Value!), CultureInfo.InvariantCulture)).Order());
    }

    /// <summary>Runs one instance, until it abandons a transaction or fails.</summary>
    /// <returns>Records of the transactions that it has committed.</returns>
    private static int Work(string broker, int left, int giveUpAfter)
    {
        var committed = 0;
        var read = new List<ConsumeResult<Ignore, string>>();
        using var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig
        {
            BootstrapServers = broker,
            GroupId = "pipeline",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            SessionTimeoutMs = 6000,
            ReconnectBackoffMaxMs = 500,
        }).SetPartitionsRevokedHandler((_, _) => read.Clear()).Build();    // uncommitted records are delivered again
        var sending = Task.CompletedTask;
        var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker, TransactionalId = "pipeline", ReconnectBackoffMaxMs = 500 }).Build();
        try
        {
            producer.InitTransactions(TimeLimit);
            consumer.Subscribe("input");
            while (committed < left)
            {
                read.Clear();
                while (read.Count < 50 && committed + read.Count < left && consumer.Consume(TimeLimit) is { } next) read.Add(next);
                producer.BeginTransaction();
                foreach (var record in read)
                {
                    producer.Produce(
                        new TopicPartition("output", record.Partition), new Message<Null, string> { Value = record.Message.Value });
                }

                producer.Flush(TimeLimit);
                if (committed + read.Count > giveUpAfter) break;
                var positions = read.GroupBy(record => record.TopicPartition)
                    .Select(partition => new TopicPartitionOffset(partition.Key, partition.Max(record => record.Offset.Value) + 1));
                var group = consumer.ConsumerGroupMetadata;
                sending = Task.Factory.StartNew(
                    () => producer.SendOffsetsToTransaction(positions, group, TimeLimit), TaskCreationOptions.LongRunning);
                if (Task.WaitAny([sending], HungAfter) < 0) break;
                sending.GetAwaiter().GetResult();
                producer.CommitTransaction(TimeLimit);
                committed += read.Count;
            }
        }
        catch (KafkaException)
        {
            // The node was killed or the group rebalanced. The next instance resumes from the committed offsets.
        }

        if (sending.IsCompleted) producer.Dispose();    // a hung producer is not disposed; the next instance fences it
        consumer.Close();
        return committed;
    }
}

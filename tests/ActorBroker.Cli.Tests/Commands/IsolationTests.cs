using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class IsolationTests
{
    private const long Aborting = 7;
    private const long Committing = 8;

    /// <summary>Two interleaved transactions, and an aborted one followed by a committed one of the same producer. The log ends with a
    /// marker, which is not printed, and reading must still end.</summary>
    [Theory]
    [InlineData("lost kept plain late ", "--isolation", "uncommitted")]
    [InlineData("kept plain late ")]
    public async Task Aborted_records_are_skipped_by_default(string expected, params string[] options)
    {
        byte[][] batches =
        [
            Batch(0, Aborting, "lost"), Batch(1, Committing, "kept"), Marker(2, Aborting, isCommit: false), Batch(3, -1, "plain"),
            Batch(4, Aborting, "late"), Marker(5, Committing, isCommit: true), Marker(6, Aborting, isCommit: true),
        ];
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1 },
            Records = ([.. batches.SelectMany(batch => batch)], batches.Length),
            Aborted = [new FetchResponse.AbortedTransaction { ProducerId = Aborting, FirstOffset = 0 }],
        };

        Assert.Equal(
            expected,
            (await CliRun.OfAsync(["consume", "orders", .. options, "--format", "%v ", "--bootstrap", cluster.Bootstrap])).Ok().Output);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Reading_waits_for_an_open_transaction_and_fails_if_that_stays_open()
    {
        await using var node = await BrokerNode.StartAsync();
        var system = ActorSystem.Create("writer", $"actorbroker.client.contact-points = [\"{node.Bootstrap}\"]");
        try
        {
            var client = BrokerClient.Get(system);
            await client.Admin.CreateTopicAsync(new NewTopic("orders", 1));
            await using var plain = client.CreateProducer<string, string>();
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
            await plain.SendAsync(new("orders", "k", "before"));
            await using var open = await producer.BeginTransactionAsync();
            await producer.SendAsync(new("orders", "k", "open"));
            await plain.SendAsync(new("orders", "k", "behind"));

            var blocked = await CliRun.OfAsync("consume", "orders", "--format", "%v ", "--bootstrap", node.Bootstrap);
            Assert.Equal((1, "before "), (blocked.ExitCode, blocked.Output));
            Assert.Contains("hides orders-0 from offset 1", blocked.Error, StringComparison.Ordinal);
            Assert.Equal("before open behind ", await ConsumeAsync("--isolation", "uncommitted"));

            var (whole, rest) = (ConsumeAsync(), ConsumeAsync("--offset", "2"));
            var followed = ConsumeAsync("--follow", "--count", "3");
            await open.CommitAsync();
            Assert.Equal(["before open behind ", "behind ", "before open behind "], await Task.WhenAll(whole, rest, followed));
        }
        finally
        {
            await system.Terminate();
        }

        async Task<string> ConsumeAsync(params string[] options) =>
            (await CliRun.OfAsync(["consume", "orders", .. options, "--format", "%v ", "--bootstrap", node.Bootstrap])).Ok().Output;
    }

    private static byte[] Batch(long offset, long producer, string value)
    {
        var batch = new BatchWriter
        {
            BaseOffset = new Offset(offset),
            ProducerId = producer,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = producer >= 0,
        };
        batch.Add(1000, (byte[]?)null, System.Text.Encoding.UTF8.GetBytes(value));
        return batch.ToArray();
    }

    private static byte[] Marker(long offset, long producer, bool isCommit)
    {
        var batch = new BatchWriter
        {
            BaseOffset = new Offset(offset),
            ProducerId = producer,
            ProducerEpoch = 0,
            IsTransactional = true,
            IsControl = true,
        };
        batch.Add(1000, new byte[] { 0, 0, 0, (byte)(isCommit ? 1 : 0) }, new byte[6]);
        return batch.ToArray();
    }
}

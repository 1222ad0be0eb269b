using System.Globalization;
using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;

namespace ActorBroker.Clients.Acceptance;

/// <summary>The retry of a request that was written but not acknowledged.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class LostResponseTests
{
    private const int Partitions = 4;
    private const int Count = 6_000;
    private const int RecordsPerSecond = 2_000;

    /// <summary>Forces at least 300 requests. The tests drop some of the responses by number.</summary>
    private const int BatchRecordsMax = 20;

    [SkippableTheory]
    [InlineData("confluent-kafka", "none")]
    [InlineData("kafka-java", "lz4")]
    public Task A_retry_of_a_written_request_is_not_written_again(string name, string codec) =>
        RunAsync(name, codec, new HashSet<int> { 10, 50, 120, 200 }, killNode: false);

    [SkippableTheory]
    [InlineData("confluent-kafka", "snappy")]
    [InlineData("kafka-java", "none")]
    public Task A_retry_is_not_written_again_by_a_node_that_was_killed_in_between(string name, string codec) =>
        RunAsync(name, codec, new HashSet<int> { 40, 160 }, killNode: true);

    /// <summary>librdkafka gives the aborted batch's sequence number to the next one. The Java client finishes its retry first.</summary>
    [SkippableTheory]
    [InlineData("confluent-kafka", true)]
    [InlineData("kafka-java", false)]
    public async Task The_transaction_after_an_abort_with_a_lost_response_is_stored_whole(string name, bool reusesSequence)
    {
        var client = (ScriptDriver)await ClientDrivers.RequireAsync(name);
        await using var proxy = new ResponseDroppingProxy(new HashSet<int> { 1 });
        await using var node = await NodeProcess.StartAsync(
            string.Create(CultureInfo.InvariantCulture, $"broker.kafka.advertised-port={proxy.Port}"));
        proxy.PassTo(node.Port, whenLost: () => Task.CompletedTask);
        await node.CreateTopicAsync("aborted", 1);
        var broker = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{proxy.Port}");

        var output = await client.AbortAndCommitAsync(broker, "aborted");

        var received = await client.ConsumeAsync(broker, ["aborted"], countMin: 1);
        Assert.Equal(["first", "second"], received.Select(record => Encoding.UTF8.GetString(record.Value!)));
        Assert.Equal(1, proxy.ResponsesLost);
        Assert.Equal(reusesSequence, output.Contains("refused UNKNOWN_PRODUCER_ID", StringComparison.Ordinal));
    }

    private static async Task RunAsync(string name, string codec, HashSet<int> lose, bool killNode)
    {
        var producer = await ClientDrivers.RequireAsync(name);
        await using var proxy = new ResponseDroppingProxy(lose);
        await using var node = await NodeProcess.StartAsync(
            string.Create(CultureInfo.InvariantCulture, $"broker.kafka.advertised-port={proxy.Port}"));
        proxy.PassTo(node.Port, whenLost: async () =>
        {
            if (!killNode) return;
            await node.KillAsync();
            await node.StartAgainAsync();
        });
        await node.CreateTopicAsync("retried", Partitions);
        var sent = (await PackageIndex.EntriesAsync()).Take(Count)
            .Select((entry, i) => KafkaRecord.ToSend("retried", i % Partitions, entry.Name, entry.Stanza)).ToList();
        var acks = new AckLog();
        var broker = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{proxy.Port}");

        var options = new ProduceOptions(codec, "all", IsIdempotent: true, RecordsPerSecond, BatchRecordsMax);
        await producer.ProduceAsync(broker, sent, options, acks);

        Assert.Equal(lose.Count, proxy.ResponsesLost);
        var received = await producer.ConsumeAsync(broker, ["retried"]);
        RoundTrip.IsComplete(sent, received);
        RoundTrip.HasAllAcknowledged(sent, acks, received);
    }
}

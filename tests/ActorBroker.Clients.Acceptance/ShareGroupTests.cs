using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Clients.Acceptance;

/// <summary>librdkafka's share consumer, alone and in one group with ours.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ShareGroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private static readonly string[] Values = [.. Enumerable.Range(0, 40).Select(i => $"{i:00}")];

    private NodeProcess _node = null!;
    private ActorSystem _system = null!;

    private BrokerClient Client => BrokerClient.Get(_system);

    public async Task InitializeAsync()
    {
        _node = await fixture.NodeAsync();
        _system = ActorSystem.Create("share", $$"""actorbroker.client { contact-points = ["{{_node.Broker}}"], connect-timeout = 20s }""");
    }

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Librdkafka_gets_the_records_that_our_consumer_does_not_hold()
    {
        await CreateAsync("mixed", CompressionCodec.Lz4);
        await using var ours = Client.CreateShareConsumer(
            new ShareConsumerOptions<string, string> { GroupId = "mixed", Topics = ["mixed"], MaxUnacked = 1 });
        var held = await ours.ReceiveAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(Values[1..], await ConsumeAsync("mixed", "implicit", lag: 1, (_, _) => null));

        held!.Accept();
        Assert.True(await ours.CommitAsync());
    }

    [Fact]
    public async Task Librdkafka_gets_order_per_key_back_off_and_dead_letters_without_a_change()
    {
        await CreateAsync(
            "keyed", CompressionCodec.None, (ShareSettingNames.Ordering, "key"), (ShareSettingNames.Backoff, "50"),
            (ShareSettingNames.DeliveryLimit, "2"));

        var seen = await ConsumeAsync("keyed", "explicit", lag: 0, (value, delivery) => (value, delivery) switch
        {
            ("03", 1) or ("15", _) => RdKafkaShareConsumer.Release,
            ("25", _) => RdKafkaShareConsumer.Reject,
            _ => RdKafkaShareConsumer.Accept,
        });

        Assert.Equal(Values.Concat(["03", "15"]).Order().OrderBy(value => value[1]), seen.OrderBy(value => value[1]));
        var letters = await Client.Admin.ReadDeadLettersAsync("dlq.keyed").ToListAsync();
        Assert.Equal([("keyed-0@15", 2), ("keyed-0@25", 1)], letters.Select(letter => (letter.Origin, letter.Attempts)));
        await Eventually.TrueAsync(async () => (await Client.Admin.DescribeGroupAsync("keyed")).State == "Empty");
    }

    /// <summary>With the back-off of our consumer, the five deliveries would take longer than this test may.</summary>
    [Fact]
    public async Task Librdkafka_keeps_the_timing_of_Kafka_and_its_exhausted_record_is_copied()
    {
        await CreateAsync("plain", CompressionCodec.None);

        var seen = await ConsumeAsync(
            "plain", "explicit", lag: 0, (value, _) => value == "07" ? RdKafkaShareConsumer.Release : RdKafkaShareConsumer.Accept);

        Assert.Equal(5, seen.Count(value => value == "07"));
        Assert.Equal("07"u8.ToArray(), (await Client.Admin.ReadDeadLettersAsync("dlq.plain").SingleAsync()).Value);
    }

    /// <summary>Writes one batch, in which a value's last digit is its key.</summary>
    private async Task CreateAsync(string name, CompressionCodec codec, params (string, string)[] settings)
    {
        await _node.CreateTopicAsync(name, 1);
        settings = [.. settings, (ShareSettingNames.OffsetReset, "earliest"), (ShareSettingNames.AssignmentInterval, "0")];
        await Client.Admin.AlterGroupConfigsAsync(name, settings.ToDictionary());
        var batch = new BatchWriter { Codec = codec };
        foreach (var value in Values.Select(System.Text.Encoding.UTF8.GetBytes))
        {
            batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), value[1..], value);
        }

        await new PartitionBatches(Client.Admin, new(name, 0)).AppendAsync([batch.ToArray()]);
    }

    private async Task<string[]> ConsumeAsync(string name, string mode, int lag, Func<string, int, int?> acknowledge)
    {
        var seen = new ConcurrentQueue<string>();
        using var consumer = new RdKafkaShareConsumer(
            name, ("bootstrap.servers", _node.Broker), ("group.id", name), ("share.acknowledgement.mode", mode));
        await Eventually.TrueAsync(
            async () =>
            {
                consumer.Poll((value, delivery) =>
                {
                    seen.Enqueue(value);
                    return acknowledge(value, delivery);
                });
                return (await Client.Admin.ShareGroupOffsetsAsync(name)).Values.Any(offset => offset.Lag == lag);
            },
            TimeSpan.FromSeconds(60));
        return [.. seen];
    }
}

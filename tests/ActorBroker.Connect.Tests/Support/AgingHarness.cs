using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A node with the default retention, on which days can pass.</summary>
internal sealed class AgingHarness(ConnectHarness connect, ShiftedClock clock) : IAsyncDisposable
{
    private int _witnesses;

    public ConnectHarness Connect => connect;

    public static async Task<AgingHarness> StartAsync(params string[] settings)
    {
        var clock = new ShiftedClock();
        var node = new BrokerNodeOptions { Clock = clock, Set = ["broker.storage.retention-check-interval=200ms", .. settings] };
        return new(await ConnectHarness.StartAsync(broker: node), clock);
    }

    /// <summary>Returns once retention has deleted the record of an ordinary topic.</summary>
    public async Task SkipAsync(int days)
    {
        var witness = new TopicPartition($"witness{_witnesses++}", 0);
        await connect.ProduceAsync(witness.Topic, (null, "old"));
        clock.Skip(TimeSpan.FromDays(days));
        await Eventually.TrueAsync(async () => await StartOfAsync(witness.Topic) > 0, ConnectHarness.TimeLimit);
    }

    public async Task<long> StartOfAsync(string topic) =>
        (await connect.Client.Admin.OffsetsAsync([new(topic, 0)], OffsetSpec.Earliest)).Single().Value.Offset.Value;

    /// <summary>The topic's own settings about what it keeps, in the order of their names.</summary>
    public async Task<string> RetentionOfAsync(string topic) => string.Join(' ',
        from entry in await connect.Client.Admin.DescribeConfigsAsync(topic)
        where entry is { IsDefault: false, Name: "cleanup.policy" or "retention.ms" or "min.compaction.lag.ms" }
        orderby entry.Name
        select $"{entry.Name}={entry.Value}");

    public ValueTask DisposeAsync() => connect.DisposeAsync();
}

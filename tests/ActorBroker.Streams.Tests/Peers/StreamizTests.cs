using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Peers;

/// <summary>Runs an exactly-once word count with Streamiz, the .NET port of Kafka Streams on Confluent.Kafka.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class StreamizTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Streamiz_word_count_runs_exactly_once()
    {
        var (lines, counts) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        var folder = Directory.CreateTempSubdirectory("actorbroker-streamiz-").FullName;
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "word-count",
            BootstrapServers = node.Bootstrap,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            StateDir = folder,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
        };
        var builder = new StreamBuilder();
        builder.Stream<string, string>(lines)
            .FlatMapValues((_, line, _) => line.Split(' ').AsEnumerable())
            .GroupBy((_, word, _) => word)
            .Count(InMemory.As<string, long>("counted"))
            .ToStream()
            .MapValues((_, count, _) => $"{count}")
            .To(counts);
        await using (var producer = node.Client.CreateProducer<string, string>())
        {
            await WithTimeout(
                Task.WhenAll(Enumerable.Range(0, 100).Select(i => producer.SendAsync(new(lines, $"{i}", "to be or not to be")))));
        }

        var streams = new KafkaStream(builder.Build(), config);
        await WithTimeout(streams.StartAsync());
        await Eventually.TrueAsync(async () => (await LastAsync()) is { Count: 4 } last && last.Values.Sum() == 600);
        streams.Dispose();
        Directory.Delete(folder, recursive: true);
        Assert.Equal(
            [("be", 200), ("not", 100), ("or", 100), ("to", 200)], (await LastAsync()).Select(count => (count.Key, count.Value)).Order());

        async Task<Dictionary<string, int>> LastAsync() =>
            (await node.ReadAsync<string, string>(counts)).GroupBy(count => count.Key)
                .ToDictionary(word => word.Key, word => int.Parse(word.Last().Value));
    }
}

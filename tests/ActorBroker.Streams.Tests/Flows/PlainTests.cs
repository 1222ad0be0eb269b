using ActorBroker.Client;
using ActorBroker.Streams.Tests.Support;
using Akka.Streams.Dsl;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>The plain source and the producer sink.</summary>
public sealed class PlainTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Source_reads_the_records_of_a_completed_sink_in_order()
    {
        var topic = await node.NewTopicAsync();
        string[] values = [.. Enumerable.Range(0, 200).Select(i => $"{i}")];

        await WithTimeout(
            Source.From(values).Select(value => new ProducerRecord<string, string>(topic, "key", value))
                .RunWith(node.Client.ProducerSink<string, string>(), node.Materializer));
        Assert.Equal(values, await node.ReadAsync(topic));

        var read = await WithTimeout(
            node.Client.PlainSource(new ConsumerOptions<string, string> { GroupId = "plain" }, consumer => consumer.Subscribe(topic))
            .Take(values.Length).Select(record => record.Value).RunWith(Sink.Seq<string>(), node.Materializer));
        Assert.Equal(values, read);
    }

    [Fact]
    public void No_source_accepts_a_consumer_that_commits_by_itself()
    {
        ConsumerOptions<string, string> group = new() { GroupId = "plain" };
        ConsumerOptions<string, string>[] committing =
            [group with { CommitMode = CommitMode.Periodic(TimeSpan.FromSeconds(1)) }, group with { Delivery = Delivery.AtMostOnce }];

        Assert.All(committing, options =>
        {
            Assert.Throws<ArgumentException>(() => node.Client.PlainSource(options, _ => { }));
            Assert.Throws<ArgumentException>(() => node.Client.StrictCommittableSource(options, "orders"));
            Assert.Throws<ArgumentException>(() => node.Client.StrictPartitionedSource(options, "orders"));
        });
    }
}

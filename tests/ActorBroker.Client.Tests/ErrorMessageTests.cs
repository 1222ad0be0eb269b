using ActorBroker.Client.Tests.Consuming;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Tests;

/// <summary>Tests that permanent errors explain their cause.</summary>
public sealed class ErrorMessageTests
{
    private const string LongTimeouts = "actorbroker.client { connect-timeout = 20s, first-contact-timeout = 60s }";

    [Theory]
    [InlineData("orders,payments")]
    [InlineData("orders.*")]
    [InlineData("")]
    public async Task Invalid_topic_name_fails_at_once(string name)
    {
        await using var store = await RecordStore.StartAsync();
        await using var consumer = store.Consumer(new() { GroupId = "g" });

        var reading = Assert.Throws<ArgumentException>(() => consumer.Subscribe("t", name));
        var processing = await Assert.ThrowsAsync<ArgumentException>(() => RecordStore.Outcome(
            store.Client.ProcessAsync<string, string>(
                new() { Topics = [name], Consumer = new() { GroupId = "g" } }, (_, _) => Task.CompletedTask)));

        Assert.StartsWith($"'{name}' is not a valid topic name", reading.Message, StringComparison.Ordinal);
        Assert.Equal(reading.Message, processing.Message);
    }

    [Fact]
    public async Task Producer_without_write_permission_gets_an_authorization_error_and_not_an_outage()
    {
        await using var node = await BrokerNode.StartAsync();
        using var refused = node.Faults.Refuse(ApiKey.InitProducerId, ErrorCode.ClusterAuthorizationFailed);
        using var system = Applications.Remote(LongTimeouts, node.Bootstrap);
        await using var producer = BrokerClient.Get(system).CreateProducer<string, string>();

        var error = await Assert.ThrowsAsync<ProduceException>(() => RecordStore.Outcome(producer.SendAsync(new("t", "k", "v"))));

        Assert.Contains("that needs Write on a topic", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ErrorCode.TopicAuthorizationFailed, "needs Write on it", "needs Describe on it")]
    [InlineData(ErrorCode.InvalidTopicException, "1 to 249 letters", "1 to 249 letters")]
    public async Task Topic_error_in_metadata_names_the_requirement(ErrorCode code, string ofWriting, string ofDescribing)
    {
        await using var node = await BrokerNode.StartAsync();
        var network = new InterceptingNetwork
        {
            Intercept = (_, response) =>
            {
                (response as MetadataResponse)?.Topics.ForEach(topic => (topic.ErrorCode, topic.Partitions) = ((short)code, []));
                return response;
            },
        };
        using var system = Applications.Remote(network, LongTimeouts, node.Bootstrap);
        var client = BrokerClient.Get(system);
        await using var producer = client.CreateProducer<string, string>();

        var writing = await Assert.ThrowsAsync<BrokerException>(() => RecordStore.Outcome(producer.SendAsync(new("t", "k", "v"))));
        var describing = await Assert.ThrowsAsync<BrokerException>(() => client.Admin.DescribeTopicsAsync(["t"]));

        Assert.Contains(ofWriting, writing.Message, StringComparison.Ordinal);
        Assert.Contains(ofDescribing, describing.Message, StringComparison.Ordinal);
    }
}

using ActorBroker.Client.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Cluster;

/// <summary>Tests a client that has never reached a broker.</summary>
public sealed class FirstContactTests : IDisposable
{
    private readonly FakeNetwork _brokers = new() { Gone = { 1, 2 } };
    private readonly ActorSystem _system;

    public FirstContactTests() =>
        _system = Applications.Remote(_brokers, "actorbroker.client { request-timeout = 1h, first-contact-timeout = 200ms }", "n:1", "n:2");

    public void Dispose() => Assert.True(_system.Terminate().Wait(TimeSpan.FromMinutes(1)));

    [Fact]
    public async Task All_callers_fail_early_with_the_reason_before_first_contact()
    {
        Assert.All(
            await Callers.FailAsync(_system),
            error => Assert.Equal("No broker answers at n:1 (connection refused), n:2 (connection refused)", error.Message));
    }

    [Fact]
    public async Task Restarted_enumeration_fails_again()
    {
        await using var consumer = BrokerClient.Get(_system).CreateConsumer(new ConsumerOptions<string, string> { GroupId = "billing" });
        consumer.Subscribe("orders");

        for (var i = 0; i < 2; i++)
        {
            await using var records = consumer.GetAsyncEnumerator();
            await Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(records.MoveNextAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Records_that_wait_for_the_first_broker_fail_together()
    {
        var producer = BrokerClient.Get(_system).CreateProducer<string, string>();

        var sent = Enumerable.Range(0, 1000).Select(i => producer.SendAsync(new ProducerRecord<string, string>("orders", $"{i}", "")))
            .ToArray();

        foreach (var one in sent)
        {
            await Assert.ThrowsAsync<BrokerUnavailableException>(() => one.WaitAsync(TimeSpan.FromSeconds(30)));
        }
    }
}

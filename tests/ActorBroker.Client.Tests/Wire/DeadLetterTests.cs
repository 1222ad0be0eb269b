using System.Collections.Concurrent;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Tests.Wire;

/// <summary>Harmless messages that reach a stopped client actor must not be logged as dead letters.</summary>
public sealed class DeadLetterTests : IDisposable
{
    private readonly FakeNetwork _brokers = new() { Response = (_, request) => request is MetadataRequest ? new MetadataResponse() : null };
    private readonly ConcurrentQueue<AllDeadLetters> _letters = new();
    private readonly ActorSystem _system;

    public DeadLetterTests()
    {
        _system = Applications.Remote(_brokers, "actorbroker.client { connect-timeout = 1m, first-contact-timeout = 0s }", "n:1");
        _system.EventStream.Subscribe(_system.ActorOf(Props.Create(() => new Reader(_letters))), typeof(AllDeadLetters));
    }

    public void Dispose() => Assert.True(_system.Terminate().Wait(TimeSpan.FromMinutes(1)));

    [Fact]
    public async Task Close_of_a_connection_by_its_own_actor_is_suppressed()
    {
        var client = _system.ActorOf(Props.Create(() => new SessionStopper()));

        BrokerClient.Get(_system).Cluster.RouteTo("n:1").Tell(OpenConsumer.Instance, client);

        await AssertSuppressedAsync<ConnectionLostException>();
    }

    [Fact]
    public async Task Unreachable_broker_reply_to_a_failed_request_is_suppressed()
    {
        _brokers.Gone.Add(1);
        await Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(AskAsync()));
        var stopped = _system.ActorOf(Props.Empty);
        await stopped.GracefulStop(TimeSpan.FromSeconds(30));

        BrokerClient.Get(_system).Cluster.RouteTo("n:1").Tell(OpenConsumer.Instance, stopped);

        await AssertSuppressedAsync<BrokerUnreachable>();
    }

    [Fact]
    public async Task Second_disposal_of_a_consumer_is_suppressed()
    {
        var consumer = BrokerClient.Get(_system).CreateConsumer<string, string>();

        await consumer.DisposeAsync();
        await consumer.DisposeAsync();

        await AssertSuppressedAsync<CloseCommand>();
    }

    private Task<ClusterDescribed> AskAsync() =>
        BrokerClient.Get(_system).Cluster.AskAnyAsync<ClusterDescribed>(new DescribeCluster([], false), TimeSpan.FromMinutes(1), default);

    private async Task AssertSuppressedAsync<T>()
    {
        await Eventually.TrueAsync(() => _letters.Any(letter => letter.Message is T));
        Assert.All(_letters.Where(letter => letter.Message is T), letter => Assert.IsType<SuppressedDeadLetter>(letter));
    }

    private sealed class SessionStopper : ReceiveActor
    {
        public SessionStopper() => Receive<ConsumerOpened>(_ => Context.Stop(Sender));
    }

    private sealed class Reader : ReceiveActor
    {
        public Reader(ConcurrentQueue<AllDeadLetters> letters) => Receive<AllDeadLetters>(letters.Enqueue);
    }
}

using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Streams;

namespace ActorBroker.Streams.Tests.Support;

/// <summary>An application with its own actor system, whose warnings are kept.</summary>
internal sealed class StreamApplication : IAsyncDisposable
{
    private readonly ActorSystem _system;

    /// <param name="clock">Null for the system's.</param>
    public StreamApplication(StreamNode node, TimeProvider? clock = null)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka { loggers = [], loglevel = WARNING, stdout-loglevel = OFF }
            actorbroker.client { contact-points = ["{{node.Bootstrap}}"], first-contact-timeout = 60s }
            """);
        _system = ActorSystem.Create("app", BootstrapSetup.Create().WithConfig(config).And(new ClientSetup(null, clock)));
        _system.EventStream.Subscribe(_system.ActorOf(Props.Create(() => new Recorder(Warnings))), typeof(Warning));
    }

    public ConcurrentQueue<string> Warnings { get; } = [];

    public BrokerClient Client => BrokerClient.Get(_system);

    public IMaterializer Materializer => _system.Materializer();

    public bool HasWarned(string text) => Warnings.Any(line => line.Contains(text, StringComparison.Ordinal));

    public Task UntilWarnedAsync(string text) => Eventually.TrueAsync(() => HasWarned(text), what: text);

    public ValueTask DisposeAsync() => new(_system.Terminate());

    private sealed class Recorder : ReceiveActor
    {
        public Recorder(ConcurrentQueue<string> lines) => Receive<Warning>(warning => lines.Enqueue($"{warning.Message}"));
    }
}

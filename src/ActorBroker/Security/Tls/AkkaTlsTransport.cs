using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorBroker.Security.Tls;

/// <summary>Akka.Remote's TCP transport, for which a handshake that fails is a connection that fails, and no more.</summary>
/// <remarks>That transport ends its actor system when a handshake that it has begun fails (akka.net, pull requests 7839 and 7939), and no setting says otherwise: a node
/// that is killed at that moment, or has an old certificate, would take all with it that dial it. So it gets an actor system of its own, which does not end that way, and
/// has nothing to do but to pass the log on.</remarks>
internal sealed class AkkaTlsTransport : Transport
{
    /// <summary>Puts this one in the place of Akka's.</summary>
    public const string Setting = "akka.remote.dot-netty.tcp.transport-class = \"ActorBroker.Security.Tls.AkkaTlsTransport, ActorBroker\"";

    /// <summary>As Akka.Remote's own defaults name it.</summary>
    private const string TcpTransport = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private const string Small = $$"""
        {{SmallSystem.Settings}}
        akka { loggers = [], stdout-loglevel = OFF, scheduler.tick-duration = 500ms }
        """;

    private readonly ActorSystem _standIn;
    private readonly Transport _tcp;

    public AkkaTlsTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        var small = ConfigurationFactory.ParseString($"{Small}\nakka.loglevel = {system.Settings.LogLevel}");
        _standIn = ActorSystem.Create(system.Name, system.Settings.Setup.And(BootstrapSetup.Create().WithConfig(small)));
        _ = system.WhenTerminated.ContinueWith(_ => _standIn.Terminate(), TaskScheduler.Default);
        _standIn.EventStream.Subscribe(_standIn.ActorOf(Props.Create(() => new LogRelayActor(system.EventStream))), typeof(LogEvent));
        _tcp = (Transport)Activator.CreateInstance(Type.GetType(TcpTransport, throwOnError: true)!, _standIn, config)!;
        (SchemeIdentifier, MaximumPayloadBytes) = (_tcp.SchemeIdentifier, _tcp.MaximumPayloadBytes);
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => _tcp.Listen();

    public override bool IsResponsibleFor(Address remote) => _tcp.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _tcp.Associate(remoteAddress);

    public override Task<bool> Shutdown() => _tcp.Shutdown();

    private sealed class LogRelayActor(EventStream events) : UntypedActor
    {
        protected override void OnReceive(object message) => events.Publish(message);
    }
}

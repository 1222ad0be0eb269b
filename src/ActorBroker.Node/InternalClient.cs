using ActorBroker.Client;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Node;

/// <summary>The process's internal client. It runs in a small separate actor system, which is created on first use.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="config">Supplies <c>actorbroker.client</c> and the log level.</param>
/// <param name="bootstrap">Comma-separated contact points, used if none are configured.</param>
/// <param name="name">The name of the actor system and the client.</param>
internal sealed class InternalClient(Config config, string bootstrap, string name) : IAsyncDisposable
{
    private const string SystemConfig = $$"""
        {{AuxiliarySystem.Settings}}
        akka { stdout-logger-class = "ActorBroker.Observability.NodeLogLines, ActorBroker", scheduler.tick-duration = 25ms }
        akka.scheduler.implementation = "ActorBroker.Scheduling.TicklessScheduler, ActorBroker"
        """;

    private readonly Lock _lock = new();
    private ActorSystem? _system;
    private bool _hasEnded;

    /// <summary>Used instead of the contact point, because the advertised address may be unreachable from inside a container.</summary>
    public string? LocalAddress { get; init; }

    /// <summary>The clock for record timestamps.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <exception cref="ObjectDisposedException">The process is shutting down.</exception>
    public ActorSystem System
    {
        get
        {
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_hasEnded, this);
                return _system ??= ActorSystem.Create(
                    name, ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(Settings()), Setup()));
            }
        }
    }

    /// <exception cref="ConfigurationException">A setting of the client cannot be used.</exception>
    public BrokerClient Client => BrokerClient.Get(System);

    /// <summary><c>a:1,b:2</c> as a setting.</summary>
    public static string ContactPoints(string bootstrap) =>
        $"{ClientSettings.Path}.contact-points = "
            + $"[{string.Join(", ", bootstrap.Split(',', StringSplitOptions.TrimEntries).Select(point => $"\"{point}\""))}]";

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _hasEnded = true;
            return new(_system?.Terminate() ?? Task.CompletedTask);
        }
    }

    private ClientSetup Setup() => LocalAddress is not null && BrokerAddress.Parse(LocalAddress) is { } local
        ? new(new LocalRedirectNetwork(new ClientSetup().Network, BrokerAddress.Parse(bootstrap), local), Clock)
        : new(network: null, Clock);

    private Config Settings()
    {
        var defaults = ConfigurationFactory.ParseString(
            $"{SystemConfig}\nakka.loglevel = {config.GetString("akka.loglevel")}\n{ContactPoints(bootstrap)}");
        return config.Root.GetChildObject("actorbroker") is { } given
            ? new Config(
                new HoconRoot(new HoconValue([new HoconObject { Items = { ["actorbroker"] = given } }], adoptedFromFallback: false)))
                    .WithFallback(defaults)
            : defaults;
    }

    private sealed class LocalRedirectNetwork(IBrokerNetwork network, BrokerAddress? advertised, BrokerAddress local) : IBrokerNetwork
    {
        public Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken) =>
            network.ConnectAsync(address == advertised ? local : address, cancellationToken);
    }
}

using ActorBroker.Client;
using ActorBroker.Client.Wire;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Hosting;

/// <summary>A broker node, and clients of brokers, in an application that hosts its actor system with Akka.Hosting.</summary>
public static class ActorBrokerHostingExtensions
{
    /// <summary>Disables Akka's SIGTERM hook, which would stop the system and its clients while the host's services still run. The host
    /// stops it instead. Also logs to <c>ILogger</c>, unless the application configures Akka's loggers.</summary>
    private static readonly Config EndedByHost = ConfigurationFactory.ParseString("""
        akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
        akka.loggers = ["Akka.Hosting.Logging.LoggerFactoryLogger, Akka.Hosting"]
        """);

    /// <summary>Effectively disables the client's timeout for reaching its first broker. The timeout is meant to detect a wrong address,
    /// but the embedded node may only be busy with a long log recovery.</summary>
    private static readonly Config WaitsForNode = ConfigurationFactory.ParseString($"{ClientSettings.Path}.first-contact-timeout = 24d");

    /// <summary>Runs a broker node in its own actor system, and stops it after the application's actor system. A
    /// <see cref="NodeStartException"/> fails the host's startup. Builder steps after this one run once the node is ready.</summary>
    /// <remarks>The application's client uses this node unless <c>actorbroker.client.contact-points</c> is set. Adds the health check
    /// <c>actorbroker.node</c>.</remarks>
    /// <param name="options">Null: free ports, and the data folder <c>actorbroker-data</c> in the host's content root.</param>
    public static AkkaConfigurationBuilder WithActorBroker(this AkkaConfigurationBuilder builder, BrokerNodeOptions? options = null) =>
        WithNode(builder, new HostedNode(options ?? new BrokerNodeOptions(), isTemporary: false));

    /// <summary>As <see cref="WithActorBroker"/>, but for tests: the node's data is deleted when it stops.</summary>
    /// <param name="options">Null: free ports. A data folder that they name is kept.</param>
    public static AkkaConfigurationBuilder WithTemporaryActorBroker(
        this AkkaConfigurationBuilder builder, BrokerNodeOptions? options = null) =>
        WithNode(builder, new HostedNode(options ?? new BrokerNodeOptions(), isTemporary: true));

    /// <summary>Creates the <see cref="BrokerClient"/> at startup, and flushes its producers at shutdown.</summary>
    /// <remarks>Adds the health check <c>actorbroker.client</c>, which is unhealthy while no broker responds. For dependency injection, see
    /// <see cref="AddActorBrokerClient"/>.</remarks>
    /// <param name="contactPoints">Bootstrap servers, as <c>host:port</c> or comma-separated. If empty, uses those of the HOCON, the node
    /// of <see cref="WithActorBroker"/>, or <c>ConnectionStrings:kafka</c>, in that order.</param>
    public static AkkaConfigurationBuilder WithActorBrokerClient(this AkkaConfigurationBuilder builder, params string[] contactPoints)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(contactPoints);
        if (contactPoints.Length > 0)
        {
            builder.AddHocon(ContactPoints(contactPoints), HoconAddMode.Prepend);
        }

        return builder
            .AddHocon(EndedByHost, HoconAddMode.Append)
            .StartActors((system, _, services) =>
            {
                var client = ClientConfiguration.ClientOf(system, services.GetService<IConfiguration>());
                CoordinatedShutdown.Get(system)
                    .AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "actorbroker-producers", async () =>
                {
                    await client.CloseProducersAsync(CancellationToken.None).ConfigureAwait(false);
                    return Done.Instance;
                });
            })
            .WithHealthCheck(ClientHealth.Name, new ClientHealthCheck(), tags: ClientHealth.Tags);
    }

    /// <summary>Registers <see cref="BrokerClient"/>, and one <see cref="Producer{TKey,TValue}"/> per key and value type, configured by any
    /// registered or configured <see cref="ProducerOptions{TKey,TValue}"/>. The client belongs to the application's actor system.</summary>
    /// <remarks>Calls made before the embedded node is ready wait for it.</remarks>
    public static IServiceCollection AddActorBrokerClient(this IServiceCollection services)
    {
        ClientServices.Add(
            services,
            provider => ClientConfiguration.ClientOf(provider.GetRequiredService<ActorSystem>(), provider.GetService<IConfiguration>()));
        return services;
    }

    /// <summary>The node that <see cref="WithActorBroker"/> started beside this system; completed when it serves clients.</summary>
    /// <exception cref="InvalidOperationException">The system has no embedded node.</exception>
    public static Task<BrokerNode> GetBrokerNodeAsync(this ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        var node = system.Settings.Setup.Get<HostedNode>();
        return node.HasValue
            ? node.Value.Serving
            : throw new InvalidOperationException(
                $"No broker node is hosted beside actor system {system.Name}: call {nameof(WithActorBroker)} where it is configured.");
    }

    private static AkkaConfigurationBuilder WithNode(AkkaConfigurationBuilder builder, HostedNode node)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .AddSetup(node)
            .AddSetup(new ClientSetup(new HostedNodeNetwork(node)))
            .AddHocon(
                ContactPoints([HostedNodeNetwork.ContactPoint]).WithFallback(WaitsForNode).WithFallback(EndedByHost), HoconAddMode.Append)
            .StartActors(node.StartAsync)
            .WithHealthCheck("actorbroker.node", new NodeHealthCheck(node), tags: ClientHealth.Tags);
    }

    private static Config ContactPoints(IEnumerable<string> points) => ConfigurationFactory.ParseString(
        $"{ClientConfiguration.ContactPoints} = [{string.Join(", ", points.Select(ClientConfiguration.Quote))}]");
}

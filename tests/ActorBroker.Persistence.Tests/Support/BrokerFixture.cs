using ActorBroker.Hosting;
using ActorBroker.Node;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Persistence.Tests.Support;

/// <summary>One node with the services of the node program. Tests run one at a time, each with its own topics.</summary>
#pragma warning disable CA1001 // xunit calls DisposeAsync
public sealed class BrokerFixture : IAsyncLifetime
#pragma warning restore CA1001
{
    public const string Name = "broker";

    private const string Defaults = """
        akka.loglevel = OFF
        akka.stdout-loglevel = OFF
        akka.persistence.journal.actorbroker.partitions = 2
        akka.persistence.snapshot-store.actorbroker.partitions = 1
        akka.persistence.query.journal.actorbroker.refresh-interval = 10ms
        """;

    private NodeHttpServer _http = null!;
    private EmbeddedServices _services = null!;
    private int _journals;

    public BrokerNode Node { get; private set; } = null!;

    public Uri Http => new($"http://{_http.Address}/");

    public async Task InitializeAsync()
    {
        Node = await BrokerNode.StartAsync(new()
        {
            Config = "akka.loglevel = ERROR",
            HttpPort = 0,
            Prepare = async settings => _http = (await NodeHttpServer.StartAsync(settings))!,
        });
        _services = new EmbeddedServices(Node, _http, new ConnectSettings());
    }

    public async Task DisposeAsync()
    {
        await _services.DisposeAsync();
        await Node.DisposeAsync();
        await _http.DisposeAsync();
    }

    /// <param name="name">That of another application, to share its topics; null for new ones.</param>
    internal async Task<Application> StartAsync(
        string? name = null, string settings = "", Action<AkkaPersistenceJournalBuilder>? journal = null,
        Action<AkkaConfigurationBuilder>? more = null, string? address = null)
    {
        name ??= $"journal-{++_journals}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("application", akka =>
        {
            akka.AddHocon($"{Defaults}\n{settings}", HoconAddMode.Prepend)
                .WithActorBrokerPersistence(name, address ?? Node.Bootstrap, journal)
                .WithJsonEvents(typeof(Paid))
                .WithJsonEvents(typeof(Unserializable));
            more?.Invoke(akka);
        });
        var host = builder.Build();
        await host.StartAsync();
        return new Application(name, host.Services.GetRequiredService<ActorSystem>(), host);
    }
}

[CollectionDefinition(BrokerFixture.Name)]
public sealed class BrokerFixtureDefinition : ICollectionFixture<BrokerFixture>;

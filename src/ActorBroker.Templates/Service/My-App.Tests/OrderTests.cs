using ActorBroker;
using ActorBroker.Client.Schemas;
using Akka.Actor;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Samples.Orders.Tests;

public sealed class OrderTests
{
    [Fact]
    public async Task Posted_order_is_stored_and_billed()
    {
        await using var broker = await BrokerNode.StartAsync();    // on free ports, with a temporary directory
        using var system = ActorSystem.Create("registry", $"actorbroker.client.contact-points = \"{broker.Bootstrap}\"");
        using var registry = new SchemaRegistryClient(new() { Url = "http://embedded" }, new EmbeddedRegistry(new(system)));
        await using var app = new WebApplicationFactory<Program>().WithWebHostBuilder(host => host
            .UseSetting("ConnectionStrings:kafka", broker.Bootstrap)
            .UseSetting("ActorBroker:Client:FirstContactTimeout", "1m")
            .ConfigureTestServices(services => services.AddSingleton(registry)));

        using var response = await app.CreateClient().PostAsJsonAsync("/orders", new { customer = "ann", total = 20 });

        response.EnsureSuccessStatusCode();
        Assert.Equal("ann", Assert.Single(await broker.ReadAsync("sample-orders")).KeyText);

        // The group commits an offset only after Billing has handled the record.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await broker.CommittedAsync("sample-billing", "sample-orders", 0) != 1) await poll.WaitForNextTickAsync(timeout.Token);
    }
}

using System.Net;
using ActorBroker;
using Microsoft.AspNetCore.Mvc.Testing;

namespace ActorBroker.Samples.Carts.Tests;

public sealed class CartTests
{
    [Fact]
    public async Task Cart_is_recovered_after_a_restart_without_the_refused_item()
    {
        const int Events = CartActor.SnapshotInterval + 5;
        await using var broker = await BrokerNode.StartAsync();    // on free ports, with a temporary directory
        await using (var app = Start(broker))
        {
            using var http = app.CreateClient();
            for (var i = 0; i < Events; i++) Assert.Equal(HttpStatusCode.OK, await AddAsync(http, new("tea", 2)));
            Assert.Equal(HttpStatusCode.BadRequest, await AddAsync(http, new("tea", -1)));
        }

        await using var restarted = Start(broker);
        var cart = await restarted.CreateClient().GetFromJsonAsync<CartState>("/carts/ann");

        Assert.Equal(2 * Events, cart!.Items["tea"]);
        Assert.Equal(Events, (await broker.ReadAsync("sample-carts.events")).Count);
    }

    private static WebApplicationFactory<Program> Start(BrokerNode broker) => new WebApplicationFactory<Program>()
        .WithWebHostBuilder(host => host.UseSetting("ConnectionStrings:kafka", broker.Bootstrap));

    private static async Task<HttpStatusCode> AddAsync(HttpClient http, Item item)
    {
        using var response = await http.PostAsJsonAsync("/carts/ann/items", item);
        return response.StatusCode;
    }
}

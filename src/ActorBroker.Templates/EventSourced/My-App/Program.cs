using ActorBroker.Hosting;
using ActorBroker.Samples.Carts;
using Akka.Actor;
using Akka.Hosting;

// Shopping carts whose events are in a topic. Start a node and this program, then fill a cart and read its history:
//   curl --json '{"product": "tea", "quantity": 2}' http://localhost:5000/carts/ann/items
//   actorbroker get sample-carts.events cart-ann --history
var builder = WebApplication.CreateBuilder(args);
builder.Services.AddHealthChecks();
builder.Services.AddAkka("carts", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithActorBrokerPersistence("sample-carts", journal: journal => journal.WithHealthCheck())
    .WithJsonEvents(typeof(ItemAdded), typeof(CartState))
    .WithActors((system, registry) => registry.Register<CartsActor>(system.ActorOf<CartsActor>("carts"))));

// Longer than the 25 s for which a write waits through a broker's failover.
var timeout = TimeSpan.FromSeconds(30);

var app = builder.Build();
app.MapGet("/carts/{id}", (string id, IRequiredActor<CartsActor> carts, CancellationToken ct) =>
    carts.ActorRef.Ask<CartState>(new GetCart(id), timeout, ct));
app.MapPost("/carts/{id}/items", async (string id, Item item, IRequiredActor<CartsActor> carts, CancellationToken ct) =>
    await carts.ActorRef.Ask<object>(new AddItem(id, item), timeout, ct) switch
    {
        AddItemRefused refused => Results.BadRequest(refused),
        var cart => Results.Ok(cart),
    });
app.MapHealthChecks("/health");
await app.RunAsync();

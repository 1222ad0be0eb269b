using ActorBroker.Client;
using ActorBroker.Hosting;
using ActorBroker.Samples.Shop;
using Akka.Hosting;

// A web application with an embedded broker. Start it, then order something:
//   dotnet run --project src/Samples/Shop
//   curl -d 'three apples' http://localhost:5000/orders/alice
var builder = WebApplication.CreateBuilder(args);
builder.Services
    .AddAkka("shop", (akka, _) => akka
        .WithActorBroker(new() { DataFolder = "data/shop" })
        .WithActorBrokerClient())
    .AddActorBrokerClient()
    .AddHostedService<Shipping>()
    .AddHealthChecks();

var app = builder.Build();
app.MapPost("/orders/{customer}", async (string customer, HttpRequest request, Producer<string, string> producer) =>
{
    using var body = new StreamReader(request.Body);
    var written = await producer.SendAsync(new("orders", customer, await body.ReadToEndAsync()));
    return $"{written.TopicPartition} @ {written.Offset}\n";
});
app.MapHealthChecks("/health");
await app.RunAsync();

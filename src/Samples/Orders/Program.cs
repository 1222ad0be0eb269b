using ActorBroker.Client;
using ActorBroker.Hosting;
using ActorBroker.Samples.Orders;
using OpenTelemetry;

// A web application that produces and consumes an Avro record. Start a node and this program, then order something:
//   curl --json '{"customer": "ann", "total": 20}' http://localhost:5000/orders
// Traces and metrics go to OTEL_EXPORTER_OTLP_ENDPOINT, if it is set.
var builder = WebApplication.CreateBuilder(args);
builder.AddActorBrokerClient("kafka")
    .AddSchemaRegistry("schema-registry")
    .AddConsumer<string, Order, Billing>("sample-billing", "sample-orders");
var telemetry = builder.Services.AddOpenTelemetry()
    .WithTracing(tracing => tracing.AddSource("Microsoft.AspNetCore", BrokerClient.ActivitySourceName))
    .WithMetrics(metrics => metrics.AddMeter(BrokerClient.MeterName));
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null) telemetry.UseOtlpExporter();

var app = builder.Build();
app.MapPost("/orders", async (Order order, Producer<string, Order> producer, CancellationToken ct) =>
    (await producer.SendAsync(new("sample-orders", order.Customer, order), ct)).Offset.Value);
app.MapHealthChecks("/health");
await app.RunAsync();

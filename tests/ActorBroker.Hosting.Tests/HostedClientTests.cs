using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Hosting.Tests.Protos;
using ActorBroker.Hosting.Tests.Support;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Samples.Orders;
using ActorBroker.Streams;
using ActorBroker.Tests.Support;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorBroker.Hosting.Tests;

/// <summary>Applications that have only a client: their configuration, consumers, log and shutdown.</summary>
[Collection(nameof(RegistryNode))]
public sealed class HostedClientTests(RegistryNode node)
{
    public static TheoryData<string, string?, string> Mistakes => new()
    {
        { "ConnectionStrings:kafka", null, "ConnectionStrings:kafka is not set" },
        { "ConnectionStrings:kafka", "a:9092,b:99999", "\"b:99999\" is not a broker address" },
        { "ConnectionStrings:schema-registry", null, "ConnectionStrings:schema-registry is not set" },
        { "ActorBroker:SchemaRegistry:AutoRegistr", "false", "AutoRegistr" },
        { "ActorBroker:Client:Producer:Lingr", "5ms", "Producer:Lingr is not a setting. Use one of: Acks, Idempotence, Linger" },
        { "ActorBroker:Client:Producer:Compression", "zip", "compression = zip" },
        { "ActorBroker:Client:Consumer:OffsetReset", "first", "offset-reset = first" },
        { "Producer:MaxInFlight", "9", "MaxInFlight" },
        { "Processing:ConcurrencyByKey", "0", "ConcurrencyByKey is 0" },
        { "Share:MaxUnacked", "1", "workers" },
    };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task A_mistake_fails_the_startup(string key, string? value, string message)
    {
        var builder = node.Application((key, value));
        builder.AddActorBrokerClient().AddSchemaRegistry().AddSingleton<Seen<string>>()
            .Configure<ProducerOptions<string, string>>(builder.Configuration.GetSection("Producer"))
            .Configure<ProcessingOptions<string, string>>("mistakes", builder.Configuration.GetSection("Processing"))
            .Configure<ShareConsumerOptions<string, string>>(builder.Configuration.GetSection("Share"))
            .AddConsumer<string, string, Handler<string>>("mistakes", "mistakes")
            .AddShareWorker<string, string, Handler<string>>(new() { GroupId = "shared-mistakes", Topics = ["mistakes"] }, workers: 2);
        using var host = builder.Build();

        var failed = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());

        Assert.Contains(message, failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handler_with_a_missing_dependency_fails_the_startup()
    {
        var builder = node.Application();
        builder.AddActorBrokerClient().AddConsumer<string, string, Handler<string>>("incomplete", "incomplete");
        using var host = builder.Build();

        Assert.Contains(
            "Seen", (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_duration_without_a_unit_fails_the_startup()
    {
        var builder = node.Application(("Producer:Linger", "5"));
        builder.AddActorBrokerClient().Configure<ProducerOptions<string, string>>(builder.Configuration.GetSection("Producer"));
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.StartsWith("Linger is configured as 5 days", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Settings_come_from_the_configuration(bool hasOwnSystem)
    {
        var builder = node.Application(
            ("ActorBroker:Client:ClientId", "a \"shop\" ${x}"), ("actorbroker:client:requesttimeout", "00:00:47"),
            ("ActorBroker:Client:ConnectTimeout", "21s"), ("ActorBroker:Client:Consumer:IsolationLevel", "ReadCommitted"),
            ("ActorBroker:Client:Producer:Idempotence", "True"), ("Producer:TransactionalId", $"configured-{hasOwnSystem}"));
        var services = hasOwnSystem
            ? builder.Services.AddAkka("shop", (akka, _) => akka.WithActorBrokerClient()).AddActorBrokerClient()
            : builder.AddActorBrokerClient();
        services.Configure<ProducerOptions<string, double>>(builder.Configuration.GetSection("Producer"))
            .AddProducer<string, double>(options => options with { Compression = CompressionCodec.Gzip });
        using var host = builder.Build();
        await host.StartAsync();

        var settings = host.Services.GetRequiredService<BrokerClient>().Settings;
        Assert.Equal([node.Node.Bootstrap], settings.ContactPoints.ToArray());
        Assert.Equal("a \"shop\" ${x}", settings.ClientId);
        Assert.Equal((47, 21), (settings.RequestTimeout.TotalSeconds, settings.ConnectTimeout.TotalSeconds));
        await using (var transaction = await host.Services.GetRequiredService<Producer<string, double>>().BeginTransactionAsync())
        {
            await transaction.CommitAsync();
        }

        await host.StopAsync();
    }

    [Fact]
    public async Task Consumers_get_typed_records_in_scopes_and_commit_when_the_application_stops()
    {
        var builder = node.Application(("ActorBroker:Client:Consumer:CommitInterval", "1h"));
        builder.AddActorBrokerClient().AddSchemaRegistry().AddSingleton(typeof(Seen<>))
            .AddConsumer<string, Order, Handler<Order>>("typed", "typed-avro")
            .AddConsumer<string, Sale, Handler<Sale>>("typed-sales", "typed-json")
            .AddShareWorker<string, Invoice, Handler<Invoice>>(new() { GroupId = "typed-jobs", Topics = ["typed-proto"] }, workers: 2);
        await node.ShareFromStartAsync("typed-jobs");
        await node.WriteAsync("typed-json", null, """{"city":"Rome","total":20}""");
        using var host = builder.Build();
        var (order, invoice) = (new Order { Customer = "ann", Total = 1 }, new Invoice { Customer = "bob" });
        await SendAsync(host, "typed-avro", order, order, order);
        await SendAsync(host, "typed-proto", invoice);
        await host.StartAsync();

        Assert.Equal([order, order, order], await SeenAsync<Order>(host, 3));
        Assert.Equal([new Sale("Rome", 20)], await SeenAsync<Sale>(host, 1));
        Assert.Equal([invoice], await SeenAsync<Invoice>(host, 1));
        var health = await Eventually.GetAsync(
            () => host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(),
            report => report.Status == HealthStatus.Healthy);
        Assert.Equal(["actorbroker.client", "actorbroker.schema-registry"], health.Entries.Keys.Order(StringComparer.Ordinal));
        await host.StopAsync();

        Assert.Equal(3, host.Services.GetRequiredService<Seen<Order>>().Handlers.Distinct().Count(handler => handler.IsDisposed));
        Assert.Equal(3, await node.CommittedAsync("typed", "typed-avro"));
        Assert.Equal(0, (await node.Client.Admin.ShareGroupOffsetsAsync("typed-jobs")).Values.Single().Lag);
    }

    [Fact]
    public async Task A_hosted_topology_reads_Avro_and_writes_Protobuf()
    {
        using var registry = node.NewRegistry();
        await node.WriteAsync("avro-in", registry.Avro<Order>(), new Order { Customer = "ann", Total = 2 });
        await node.WriteAsync<string>("proto-out", null);
        var builder = node.Application();
        builder.AddActorBrokerClient().AddSchemaRegistry().AddTopology("invoicing", topology => topology.Stream<string, Order>("avro-in")
            .Select(order => new Invoice { Customer = order.Value.Customer }).To("proto-out"));
        using var host = builder.Build();
        await host.StartAsync();

        Assert.Equal("ann", Assert.Single(await node.ReadAsync("proto-out", registry.Protobuf<Invoice>(), 1)).Value.Customer);
        await host.StopAsync();
        Assert.Equal(1, await node.CommittedAsync("invoicing", "avro-in"));
    }

    [Fact]
    public async Task Stopping_fails_if_the_last_commit_does()
    {
        await node.WriteAsync("refused", null, "a");
        var builder = node.Application(("ActorBroker:Client:Consumer:CommitInterval", "1h"));
        builder.AddActorBrokerClient().AddSingleton<Seen<string>>().AddConsumer<string, string, Handler<string>>("refused", "refused");
        using var host = builder.Build();
        await host.StartAsync();
        await SeenAsync<string>(host, 1);
        using var fault = node.Node.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.GroupAuthorizationFailed, topic: "refused");

        await Assert.ThrowsAsync<GroupException>(() => host.StopAsync());
    }

    [Fact]
    public async Task A_failed_handler_stops_the_application_with_its_exception()
    {
        await node.WriteAsync("failing", null, "a", "fail");
        var builder = node.Application();
        using var log = new RecordedLog();
        builder.Logging.AddProvider(log);
        builder.AddActorBrokerClient().AddSingleton<Seen<string>>().AddConsumer<string, string, Handler<string>>("failing", "failing");

        await Assert.ThrowsAsync<FormatException>(() => builder.Build().RunAsync().WaitAsync(RegistryNode.TimeLimit));

        await log.UntilAsync("ActorBroker.Client Critical: The consumer of group failing failed");
        Assert.Equal(1, await node.CommittedAsync("failing", "failing"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Warnings_about_a_misspelt_topic_and_the_log_of_an_embedded_node_reach_ILogger()
    {
        using var log = new RecordedLog();
        var (plain, embedding) = (node.Application(), node.Application());
        plain.AddActorBrokerClient()
            .AddShareWorker<string, string, Handler<string>>(new() { GroupId = "shared-typo", Topics = ["jbos"] });
        embedding.Services.AddAkka("shop", (akka, _) => akka.WithTemporaryActorBroker().WithActorBrokerClient()).AddActorBrokerClient()
            .AddConsumer<string, string, Handler<string>>("typo", "ordres");
        Array.ForEach([plain, embedding], builder => builder.Logging.AddProvider(log).Services.AddSingleton<Seen<string>>());
        using var one = plain.Build();
        using var other = embedding.Build();
        await Task.WhenAll(one.StartAsync(), other.StartAsync());

        var embedded = await other.Services.GetRequiredService<Akka.Actor.ActorSystem>().GetBrokerNodeAsync();
        Akka.Event.Logging.GetLogger(embedded.System, typeof(BrokerNode)).Log(Akka.Event.LogLevel.WarningLevel, null, "from the node");
        await log.UntilAsync("ActorBroker.Node Warning: from the node");
        await log.UntilAsync("ActorBroker.Client Warning: Topic jbos does not exist. Group shared-typo waits");
        await log.UntilAsync("Topic ordres does not exist. Group typo waits");
        Assert.NotEqual(
            (await node.Client.Admin.DescribeClusterAsync()).ClusterId,
            (await other.Services.GetRequiredService<BrokerClient>().Admin.DescribeClusterAsync()).ClusterId);
        await Task.WhenAll(one.StopAsync(), other.StopAsync());
    }

    private static async Task SendAsync<T>(IHost host, string topic, params T[] values)
    {
        await host.Services.GetRequiredService<BrokerClient>().Admin.EnsureTopicAsync(new NewTopic(topic, 1));
        var producer = host.Services.GetRequiredService<Producer<string, T>>();
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, "k", value))));
    }

    private static Task<T[]> SeenAsync<T>(IHost host, int count) => Eventually.GetAsync(
        host.Services.GetRequiredService<Seen<T>>().Values.ToArray, values => values.Length >= count, RegistryNode.TimeLimit);

    private sealed record Sale(string City, decimal Total);

    private sealed class Seen<T>
    {
        public ConcurrentQueue<T> Values { get; } = new();

        public ConcurrentQueue<Handler<T>> Handlers { get; } = new();
    }

    private sealed class Handler<T>(Seen<T> seen) : IRecordHandler<string, T>, IShareRecordHandler<string, T>, IDisposable
    {
        public bool IsDisposed { get; private set; }

        public Task HandleAsync(ConsumeResult<string, T> record, CancellationToken ct)
        {
            seen.Handlers.Enqueue(this);
            seen.Values.Enqueue(record.Value is "fail" ? throw new FormatException("expected") : record.Value);
            return Task.CompletedTask;
        }

        public Task HandleAsync(ShareRecord<string, T> record, CancellationToken ct) => HandleAsync(record.Record, ct);

        public void Dispose() => IsDisposed = true;
    }
}

using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Messages.Configuration;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Hosting.Tests;

/// <summary>Applications with a node, with clients, with both.</summary>
public sealed class HostedBrokerTests
{
    private const string Topic = "orders";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Service_created_before_the_node_is_ready_produces_and_consumes()
    {
        using var host = Application(
            akka => akka.WithTemporaryActorBroker().WithActorBrokerClient(),
            services => services.AddSingleton<RoundTripService>()
                .AddHostedService(provider => provider.GetRequiredService<RoundTripService>()));
        await host.StartAsync();

        Assert.Equal("three apples", await host.Services.GetRequiredService<RoundTripService>().Read.WaitAsync(TimeLimit));
        await host.StopAsync();
    }

    [Fact]
    public async Task Health_checks_report_the_state_of_node_and_client()
    {
        using var host = Application(akka => akka.WithTemporaryActorBroker().WithActorBrokerClient());
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Contains(
            "it is starting", (await checks.CheckHealthAsync(check => check.Name == "actorbroker.node")).Entries.Single().Value.Description,
            StringComparison.Ordinal);

        await host.StartAsync();
        var node = await NodeOf(host);
        var report = await checks.CheckHealthAsync();
        Assert.Equal(["actorbroker.client", "actorbroker.node"], report.Entries.Keys.Order(StringComparer.Ordinal));
        Assert.All(report.Entries.Values, entry => Assert.Equal(HealthStatus.Healthy, entry.Status));

        await node.StopAsync();
        report = await checks.CheckHealthAsync();
        Assert.All(report.Entries.Values, entry => Assert.Equal(HealthStatus.Unhealthy, entry.Status));
        Assert.Contains("it has ended", report.Entries["actorbroker.node"].Description, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task Injected_producers_are_flushed_before_the_node_stops()
    {
        using var host = Application(
            akka => akka.WithTemporaryActorBroker().WithActorBrokerClient(),
            services => services.AddSingleton(new ProducerOptions<string, string> { Linger = TimeSpan.FromMinutes(1) }));
        await host.StartAsync();
        var node = await NodeOf(host);
        var producer = host.Services.GetRequiredService<Producer<string, string>>();
        var sent = producer.SendAsync(new ProducerRecord<string, string>(Topic, "alice", "three apples"));

        await host.StopAsync();

        Assert.Equal(0, (await sent).Offset.Value);
        Assert.True(node.Ended.IsCompleted);
        Assert.False(Directory.Exists(node.DataFolder));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_keeps_its_records_in_the_content_root_unless_a_setting_names_a_folder(bool isNamed)
    {
        var root = Directory.CreateTempSubdirectory("actorbroker-host-");
        var folder = Path.Combine(root.FullName, isNamed ? "named" : "actorbroker-data");
        var options = isNamed ? new BrokerNodeOptions { Set = [$"broker.data-dir={folder}"] } : null;
        try
        {
            Assert.Equal((0, 1), (await SendAsync(), await SendAsync()));
            Assert.Equal(folder, Assert.Single(root.GetDirectories()).FullName);
        }
        finally
        {
            root.Delete(recursive: true);
        }

        async Task<long> SendAsync()
        {
            using var host = Application(akka => akka.WithActorBroker(options).WithActorBrokerClient(), contentRoot: root.FullName);
            await host.StartAsync();
            var written = await host.Services.GetRequiredService<Producer<string, string>>().SendAsync(new(Topic, "alice", "apples"));
            await host.StopAsync();
            return written.Offset.Value;
        }
    }

    [Fact]
    public async Task Applications_with_nodes_live_side_by_side_and_reach_each_other()
    {
        using var one = Application(akka => akka.WithTemporaryActorBroker().WithActorBrokerClient());
        using var other = Application(akka => akka.WithTemporaryActorBroker().WithActorBrokerClient());
        await Task.WhenAll(one.StartAsync(), other.StartAsync());
        var node = await NodeOf(one);
        using var guest = Application(akka => akka.WithActorBrokerClient(node.Bootstrap));
        await guest.StartAsync();

        Assert.NotEqual(node.Bootstrap, (await NodeOf(other)).Bootstrap);
        await guest.Services.GetRequiredService<BrokerClient>().Admin.CreateTopicAsync(new NewTopic(Topic, 1));
        Assert.Single(await one.Services.GetRequiredService<BrokerClient>().Admin.ListTopicsAsync());
        Assert.Empty(await other.Services.GetRequiredService<BrokerClient>().Admin.ListTopicsAsync());
        Assert.Throws<InvalidOperationException>(() => { _ = guest.Services.GetRequiredService<ActorSystem>().GetBrokerNodeAsync(); });
        await Task.WhenAll(guest.StopAsync(), one.StopAsync(), other.StopAsync());
    }

    [Fact]
    public async Task A_host_whose_node_cannot_start_fails_with_the_reason()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using var host = Application(akka => akka.WithTemporaryActorBroker(new() { KafkaPort = port }).WithActorBrokerClient());

        var failed = await Assert.ThrowsAsync<NodeStartException>(() => host.StartAsync());

        Assert.Contains($"{port}", failed.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failed.Message);
        Assert.True(host.Services.GetRequiredService<ActorSystem>().WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_client_without_node_and_contact_points_says_what_to_set()
    {
        using var host = Application(akka => akka.WithActorBrokerClient());

        var failed = await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync());

        Assert.Contains("actorbroker.client.contact-points is empty", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Downed_node_is_restarted()
    {
        using var host = Application(akka => akka.WithTemporaryActorBroker().WithActorBrokerClient());
        await host.StartAsync();
        var node = await NodeOf(host);

        await CoordinatedShutdown.Get(node.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance).WaitAsync(TimeLimit);
        await host.Services.GetRequiredService<BrokerClient>().Admin.CreateTopicAsync(new NewTopic(Topic, 1));

        Assert.NotSame(node, await NodeOf(host));
        await host.StopAsync();
    }

    private static Task<BrokerNode> NodeOf(IHost host) =>
        host.Services.GetRequiredService<ActorSystem>().GetBrokerNodeAsync().WaitAsync(TimeLimit);

    private static IHost Application(
        Action<AkkaConfigurationBuilder> configure, Action<IServiceCollection>? add = null, string? contentRoot = null)
    {
        var builder = new HostApplicationBuilder(
            new HostApplicationBuilderSettings { DisableDefaults = true, ContentRootPath = contentRoot });
        add?.Invoke(builder.Services);
        builder.Services.AddAkka("shop", (akka, _) => configure(akka)).AddActorBrokerClient().AddHealthChecks();
        return builder.Build();
    }

    /// <summary>Writes one record and reads it. It is made, and started, before the application's actor system.</summary>
    private sealed class RoundTripService(Producer<string, string> producer, BrokerClient client) : BackgroundService
    {
        private readonly TaskCompletionSource<string> _read = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> Read => _read.Task;

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(Topic, "alice", "three apples"), stoppingToken);
            await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "billing" });
            consumer.Subscribe(Topic);
            await foreach (var record in consumer.WithCancellation(stoppingToken))
            {
                _read.SetResult(record.Value);
                return;
            }
        }
    }
}

using ActorBroker.Client;
using ActorBroker.Hosting.Tests.Support;
using ActorBroker.Kafka;
using ActorBroker.Streams;
using ActorBroker.Tests.Support;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Supervision;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting.Tests;

/// <summary><c>AddStream</c>: restarts, health and shutdown.</summary>
[Collection(nameof(RegistryNode))]
public sealed class HostedStreamTests(RegistryNode node)
{
    private static readonly BackoffSettings Backoff = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(50));

    [Fact]
    public async Task A_stream_that_keeps_failing_is_unhealthy_until_it_commits_again()
    {
        await node.WriteAsync<string>("restarting", null, "1", "2", "3");
        using var log = new RecordedLog();
        var isBroken = true;
        using var host = Build("restarting", value => Volatile.Read(ref isBroken) && value == "2"
            ? Task.FromException(new FormatException("not now"))
            : Task.CompletedTask, log);
        await host.StartAsync();

        var health = await HealthAsync(host, "restarting", HealthStatus.Unhealthy);
        Assert.Contains("failures in a row: not now", health.Description, StringComparison.Ordinal);
        await log.UntilAsync("Error: Stream restarting failed, and restarts");
        Assert.Equal(1, await node.CommittedAsync("restarting", "restarting"));

        Volatile.Write(ref isBroken, false);
        await HealthAsync(host, "restarting", HealthStatus.Healthy);
        await Eventually.TrueAsync(async () => await node.CommittedAsync("restarting", "restarting") == 3);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_shutdown_waits_for_the_records_in_the_stream_and_commits_them()
    {
        await node.WriteAsync<string>("draining", null, "1");
        var (taken, mayContinue) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var host = Build("draining", _ => taken.TrySetResult() ? mayContinue.Task : Task.CompletedTask);
        await host.StartAsync();
        await taken.Task.WaitAsync(RegistryNode.TimeLimit);

        var stopping = host.StopAsync();
        Assert.False(stopping.IsCompleted);
        mayContinue.SetResult();

        await stopping;
        Assert.Equal(1, await node.CommittedAsync("draining", "draining"));
    }

    [Fact]
    public async Task A_stream_whose_commits_wait_is_degraded_and_fails_the_shutdown()
    {
        await node.WriteAsync<string>("waiting", null, "1");
        using var refused = node.Node.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.UnknownTopicOrPartition, topic: "waiting");
        using var host = Build("waiting", _ => Task.CompletedTask);
        await host.StartAsync();

        var health = await HealthAsync(host, "waiting", HealthStatus.Degraded);

        Assert.Contains("Offsets of group waiting are not committed yet", health.Description, StringComparison.Ordinal);
        await Assert.ThrowsAsync<GroupException>(() => host.StopAsync());
    }

    [Fact]
    public async Task The_warnings_of_the_stages_reach_the_log_of_the_host()
    {
        await node.WriteAsync<string>("skipping", null, "{", "[1]");
        using var log = new RecordedLog();
        var builder = node.Application();
        builder.Logging.AddProvider(log);
        builder.AddActorBrokerClient().AddStream("skipping", (client, _) => client
            .StrictCommittableSource<string, int[]>(new() { GroupId = "skipping" }, "skipping")
            .Select(each => (new ProducerRecord<string, string>("", null, "no topic"), each.Offset))
            .Via(client.ProducerFlow<string, string, CommittableOffset>()).Select(written => written.With)
            .ToMaterialized(client.CommitSink(), Keep.Both)
            .WithAttributes(ActorAttributes.CreateSupervisionStrategy(Deciders.ResumingDecider)));
        using var host = builder.Build();

        await host.StartAsync();

        await log.UntilAsync("Warning: The stream's supervision skips a record: ");
        await log.UntilAsync("Warning: The stream's supervision skips a record that was not written");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_stream_is_degraded_before_its_topic_is_created_and_after_it_is_deleted(GroupProtocol protocol)
    {
        var name = $"deleted-{protocol}";
        using var log = new RecordedLog();
        using var host = Build(name, _ => Task.CompletedTask, log, protocol);
        await host.StartAsync();
        await log.UntilAsync($"Warning: Topic {name} does not exist");
        await HealthAsync(host, name, HealthStatus.Degraded);
        await node.WriteAsync<string>(name, null, "1");
        await Eventually.TrueAsync(async () => await node.CommittedAsync(name, name) == 1);
        await HealthAsync(host, name, HealthStatus.Healthy);

        await node.Client.Admin.DeleteTopicAsync(name);

        var health = await HealthAsync(host, name, HealthStatus.Degraded);
        Assert.Contains($"Topic {name} does not exist", health.Description, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task Mistakes_fail_the_startup()
    {
        var builder = node.Application();
        var services = builder.AddActorBrokerClient().AddStream("one", (client, _) => Graph(client, new(), "t", _ => Task.CompletedTask));

        Assert.Throws<ArgumentException>("name", () => services.AddStream("one", (_, _) => null!));
        Assert.Throws<ArgumentException>("backoff", () => services.AddStream("two", (_, _) => null!, new(TimeSpan.Zero, TimeSpan.Zero)));
        using var host = builder.Build();
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => host.StartAsync());
        Assert.Contains("GroupId", failure.Message, StringComparison.Ordinal);
    }

    private static IRunnableGraph<(SourceControl, Task<Akka.Done>)> Graph(
        BrokerClient client, ConsumerOptions<string, string> options, string topic, Func<string, Task> handle) =>
        client.StrictCommittableSource(options, topic)
            .SelectAsync(1, async each =>
            {
                await handle(each.Record.Value);
                return each.Offset;
            })
            .ToMaterialized(client.CommitSink(), Keep.Both);

    private static Task<HealthReportEntry> HealthAsync(IHost host, string name, HealthStatus wanted) => Eventually.GetAsync(
        async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[$"actorbroker.stream.{name}"],
        entry => entry.Status == wanted, RegistryNode.TimeLimit);

    private IHost Build(string name, Func<string, Task> handle, ILoggerProvider? log = null, GroupProtocol? protocol = null)
    {
        var builder = node.Application();
        if (log is not null) builder.Logging.AddProvider(log);
        var options = new ConsumerOptions<string, string> { GroupId = name, GroupProtocol = protocol };
        builder.AddActorBrokerClient().AddStream(name, (client, _) => Graph(client, options, name, handle), Backoff);
        return builder.Build();
    }
}

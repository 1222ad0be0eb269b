using System.Text.Json;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Tests that <c>actorbroker bench</c> can measure another broker that speaks the Kafka protocol, in this case librdkafka's mock
/// cluster.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class BenchSuiteTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    [SkippableFact]
    public async Task Another_implementation_is_measured_with_what_it_has()
    {
        await ClientPrograms.Kcat.RequireAsync();
        await using var mock = await MockCluster.StartAsync();

        var (exitCode, output) = await RunAsync(
            "bench", "suite", "--peer", $"mock={mock.Broker}", "--runs", "1", "--scale", "0.001", "--duration", "1", "--json");

        Assert.True(exitCode == 0, output);
        Assert.Contains("serves no CreateTopics: topic ", output, StringComparison.Ordinal);
        Assert.Contains("serves no DeleteTopics: topic ", output, StringComparison.Ordinal);
        Assert.Contains("and without flush.messages=1", output, StringComparison.Ordinal);
        var medians = output.Split('\n').Where(line => line.StartsWith('{')).Select(line => JsonElement.Parse(line))
            .Where(line => line.TryGetProperty("median", out _))
            .ToDictionary(line => line.GetProperty("load").GetString()!, line => line.GetProperty("median"));
        Assert.Equal(
            [
                "batches-16k", "end-to-end", "fetch", "idle-connections", "large-batches", "many-batches", "many-clients",
                "many-clients-acks-all", "one-in-flight", "replicated-acks-1", "replicated-clients", "replicated-durable",
                "replicated-end-to-end", "replicated-light", "requests", "small-records",
            ],
            medians.Keys.Order(StringComparer.Ordinal));
        Assert.All(["requests", "fetch", "end-to-end"], load => Assert.True(medians[load].GetProperty("records").GetInt64() > 0));
    }

    private static Task<(int ExitCode, string Output)> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync("dotnet", [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"), .. arguments], TimeLimit);
}

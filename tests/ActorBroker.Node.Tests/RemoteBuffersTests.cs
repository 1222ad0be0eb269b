using System.Globalization;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests;

[Trait(Tier.Name, Tier.Integration)]
public sealed class RemoteBuffersTests
{
    private const long PoolChunkBytes = 16 * 1024 * 1024;

    [Fact]
    public async Task Accepting_an_Akka_connection_allocates_no_buffer_pool()
    {
        var (akkaPort, httpPort) = (FreePorts.Take(), FreePorts.Take());
        string[] common = ["--data", "{folder}/data", "--kafka-port", "0", "--seed", $"akka.tcp://ActorBroker@127.0.0.1:{akkaPort}"];
        using var seed = NodeProcess.Start([.. common, "--akka-port", $"{akkaPort}", "--http-port", $"{httpPort}"]);
        await seed.ReadyAsync();
        using var http = new HttpClient();
        var before = await AllocatedAsync();

        using var other = NodeProcess.Start([.. common, "--node-id", "2", "--akka-port", "0", "--http-port", "-1"]);
        await other.ReadyAsync();

        Assert.InRange(await AllocatedAsync() - before, 1, PoolChunkBytes - 1);

        async Task<double> AllocatedAsync()
        {
            var page = await http.GetStringAsync(new Uri($"http://127.0.0.1:{httpPort}/metrics"));
            var line = page.Split('\n').Single(line => line.StartsWith("dotnet_gc_heap_total_allocated", StringComparison.Ordinal));
            return double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
        }
    }
}

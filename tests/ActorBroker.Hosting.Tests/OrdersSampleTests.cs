using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Hosting.Tests.Support;
using ActorBroker.Tests.Conventions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Hosting.Tests;

/// <summary>Runs the sample application as a process.</summary>
[Collection(nameof(RegistryNode))]
public sealed class OrdersSampleTests(RegistryNode node)
{
    private const string Listening = "Now listening on: ";

    [Fact]
    public void The_whole_program_has_at_most_15_lines_and_ships_no_broker_or_native_library()
    {
        var lines = Repository.Read("src/Samples/Orders/Program.cs").Code.Split('\n')
            .Where(line => !string.IsNullOrWhiteSpace(line) && !line.StartsWith("using ", StringComparison.Ordinal));
        var dependencies = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "ActorBroker.Samples.Orders.deps.json"));

        Assert.InRange(lines.Count(), 1, 15);
        Assert.Contains("\"ActorBroker.Client.dll\"", dependencies, StringComparison.Ordinal);
        Assert.DoesNotMatch("\"ActorBroker.dll\"|\"native\"|/native/", dependencies);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Sample_bills_an_order_in_the_trace_of_its_request_and_commits_on_SIGTERM()
    {
        const string Trace = "0af7651916cd43dd8448eb211c80319c";
        await node.WriteAsync("orders", null, "the README writes text here");
        await node.WriteAsync<string>("sample-orders", null);
        using var sample = Start();
        try
        {
            using var timeout = new CancellationTokenSource(RegistryNode.TimeLimit);
            var output = new StringBuilder();
            var address = await ShopSampleTests.ReadUntilAsync(sample, output, Listening, timeout.Token);
            using var http = new HttpClient { BaseAddress = new Uri(address.Split(Listening)[1]) };
            http.DefaultRequestHeaders.Add("traceparent", $"00-{Trace}-b7ad6b7169203331-01");
            using var response = await http.PostAsJsonAsync("orders", new { customer = "ann", total = 20 }, timeout.Token);
            Assert.Equal("0", await response.Content.ReadAsStringAsync(timeout.Token));
            await ShopSampleTests.ReadUntilAsync(sample, output, $"ann pays 20, in trace {Trace}", timeout.Token);
            await Eventually.TrueAsync(async () =>
            {
                using var health = await http.GetAsync(new Uri("health", UriKind.Relative), timeout.Token);
                return await health.Content.ReadAsStringAsync(timeout.Token) == "Healthy";
            });

            sample.Signal(PosixSignal.SIGTERM);
            output.Append(await sample.StandardOutput.ReadToEndAsync(timeout.Token));
            await sample.WaitForExitAsync(timeout.Token);
            Assert.True(sample.ExitCode == 0, output.ToString());
            Assert.Equal(1, await node.CommittedAsync("sample-billing", "sample-orders"));
            string[] exported = ["send sample-orders", "process sample-orders", "messaging.process.duration"];
            await Eventually.TrueAsync(
                () => exported.All(name => node.Telemetry.Any(body => body.Contains(name, StringComparison.Ordinal))));
        }
        finally
        {
            sample.Kill(entireProcessTree: true);
            await sample.WaitForExitAsync();
        }
    }

    private Process Start() => TestProcess.Start(new ProcessStartInfo(
        "dotnet", ["ActorBroker.Samples.Orders.dll", "--urls", "http://127.0.0.1:0"])
    {
        WorkingDirectory = AppContext.BaseDirectory,
        RedirectStandardOutput = true,
        Environment =
        {
            ["ConnectionStrings__kafka"] = node.Node.Bootstrap,
            ["ConnectionStrings__schema-registry"] = node.Url,
            ["ActorBroker__Client__FirstContactTimeout"] = "1m",
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = node.Url,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
        },
    });
}

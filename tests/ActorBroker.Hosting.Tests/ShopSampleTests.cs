using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Hosting.Tests;

/// <summary>Runs the sample application as a process.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ShopSampleTests
{
    private const string Listening = "Now listening on: ";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Sample_takes_orders_and_stops_cleanly_on_SIGTERM()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-shop-").FullName;
        var start = new ProcessStartInfo(
            "dotnet", [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Samples.Shop.dll"), "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
        };
        using var shop = TestProcess.Start(start);
        try
        {
            using var timeout = new CancellationTokenSource(TimeLimit);
            var output = new StringBuilder();
            var address = await ReadUntilAsync(shop, output, Listening, timeout.Token);
            using var http = new HttpClient { BaseAddress = new Uri(address.Split(Listening)[1]) };
            Assert.Equal("Healthy", await http.GetStringAsync(new Uri("health", UriKind.Relative), timeout.Token));
            using var order = new StringContent("three apples");
            using var response = await http.PostAsync(new Uri("orders/alice", UriKind.Relative), order, timeout.Token);
            Assert.Equal("orders-0 @ 0\n", await response.Content.ReadAsStringAsync(timeout.Token));
            await ReadUntilAsync(shop, output, "alice gets three apples", timeout.Token);

            shop.Signal(PosixSignal.SIGTERM);
            output.Append(await shop.StandardOutput.ReadToEndAsync(timeout.Token));
            await shop.WaitForExitAsync(timeout.Token);
            Assert.Equal(0, shop.ExitCode);
            Assert.DoesNotMatch("fail:|crit:|warn:|WARNING|ERROR", output.ToString());
        }
        finally
        {
            shop.Kill(entireProcessTree: true);
            await shop.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <returns>The line that has the text.</returns>
    internal static async Task<string> ReadUntilAsync(Process process, StringBuilder output, string text, CancellationToken end)
    {
        while (await process.StandardOutput.ReadLineAsync(end) is { } line)
        {
            output.AppendLine(line);
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return line;
            }
        }

        throw new InvalidOperationException($"The program ended before it said \"{text}\":\n{output}");
    }
}

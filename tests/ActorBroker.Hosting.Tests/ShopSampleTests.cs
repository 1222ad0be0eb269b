using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace ActorBroker.Hosting.Tests;

/// <summary>Runs the sample application as a process.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ShopSampleTests
{
    private const string Listening = "Now listening on: ";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task It_takes_orders_and_ends_without_complaints_when_it_is_told_to()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-shop-").FullName;
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Samples.Shop.dll"), "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
        };
        using var shop = Process.Start(start)!;
        try
        {
            using var patience = new CancellationTokenSource(Patience);
            var said = new StringBuilder();
            var address = await SaidAsync(shop, said, Listening, patience.Token);
            using var http = new HttpClient { BaseAddress = new Uri(address.Split(Listening)[1]) };
            Assert.Equal("Healthy", await http.GetStringAsync(new Uri("health", UriKind.Relative), patience.Token));
            using var order = new StringContent("three apples");
            using var answer = await http.PostAsync(new Uri("orders/alice", UriKind.Relative), order, patience.Token);
            Assert.Equal("orders-0 @ 0\n", await answer.Content.ReadAsStringAsync(patience.Token));
            await SaidAsync(shop, said, "alice gets three apples", patience.Token);

            using var kill = Process.Start("kill", ["-TERM", shop.Id.ToString(CultureInfo.InvariantCulture)]);
            said.Append(await shop.StandardOutput.ReadToEndAsync(patience.Token));
            await shop.WaitForExitAsync(patience.Token);
            Assert.Equal(0, shop.ExitCode);
            Assert.DoesNotMatch("fail:|crit:|warn:|WARNING|ERROR", said.ToString());
        }
        finally
        {
            shop.Kill(entireProcessTree: true);
            await shop.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <returns>The line that has the text.</returns>
    private static async Task<string> SaidAsync(Process process, StringBuilder said, string text, CancellationToken end)
    {
        while (await process.StandardOutput.ReadLineAsync(end) is { } line)
        {
            said.AppendLine(line);
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return line;
            }
        }

        throw new InvalidOperationException($"The program ended before it said \"{text}\":\n{said}");
    }
}

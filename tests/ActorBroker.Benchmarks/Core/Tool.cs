using System.Diagnostics;
using System.Text.Json.Nodes;

namespace ActorBroker.Benchmarks.Core;

/// <summary>Runs the published <c>actorbroker</c> tool. Its errors go to the console, and a failed run has no result.</summary>
internal sealed class Tool(string path, CancellationToken end)
{
    /// <param name="command">Words without spaces of their own.</param>
    /// <returns>Its lines of JSON, without the summaries of several runs.</returns>
    public async Task<JsonNode[]> RunAsync(string command, params IEnumerable<string> more)
    {
        await Peer.RunAsync("sync");    // or the writeback of earlier runs would stall this one
        var start = new ProcessStartInfo(Path.GetFullPath(path), [.. command.Split(' '), .. more, "--json"]);
        start.RedirectStandardOutput = true;
        using var process = TestProcess.Start(start);
        using var stop = end.Register(process.Kill);
        var lines = (await process.StandardOutput.ReadToEndAsync(end)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await process.WaitForExitAsync(end);
        return [.. lines.Select(line => JsonNode.Parse(line)!).Where(line => line["median"] is null)];
    }

    /// <summary>Runs loads of the suite, which alternates between the servers.</summary>
    public Task<JsonNode[]> SuiteAsync(IEnumerable<Server> servers, string options, params IEnumerable<string> more) => RunAsync(
        $"bench suite {options}", servers.SelectMany(PeerOptions).Concat(more));

    private static string[] PeerOptions(Server server) =>
    [
        "--peer", $"{server.Name}={server.Address},{string.Join('+', server.ProcessIds)}",
        .. server.FlushPolicy is { } policy ? ["--config", $"{server.Name}:flush.policy={policy}"] : Array.Empty<string>(),
    ];
}

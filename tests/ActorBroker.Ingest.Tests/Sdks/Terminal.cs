using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Node.Tests;
using ActorBroker.WebConsole.Tests.Support;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>A reader's shell in an empty folder, with the programs of this build on the PATH, and the nodes that it has started.</summary>
internal sealed class Terminal : IDisposable
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    private readonly TemporaryFolder _folder = new();

    public Terminal()
    {
        Install("actorbroker", "ActorBroker.Cli", "ActorBroker.Cli");
        Install("actorbroker-query", "ActorBroker.Query", "actorbroker-query");
        Variables = new()
        {
            ["PATH"] = $"{PathOf("bin")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["ACTORBROKER_CLIENT_CONFIG"] = PathOf("client.properties"),
            ["NODE_PATH"] = JavaScript.Modules,
            ["no_proxy"] = "127.0.0.1",

            // A build server would outlive the test.
            ["MSBUILDDISABLENODEREUSE"] = "1",
            ["UseSharedCompilation"] = "false",
        };
    }

    public Dictionary<string, string> Variables { get; }

    public List<NodeProcess> Nodes { get; } = [];

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public string Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
        return PathOf(name);
    }

    /// <summary>Starts nodes with free ports instead of the usual ones, and points the tool at them.</summary>
    /// <returns>The fields of their ready lines.</returns>
    public async Task<Dictionary<string, string>[]> StartNodesAsync(int count, string settings, string clientConfig = "")
    {
        var config = Write("broker.hocon", Regex.Replace(settings, @"(?<=port = )431[78]", "0"));
        List<Dictionary<string, string>> ready = [];
        for (var id = 1; id <= count; id++)
        {
            string[] seed = id == 1 ? [] : ["--seed", ready[0]["akka"]];
            Nodes.Add(NodeProcess.Start(
                ["--config", config, "--data", "{folder}/data", "--node-id", $"{id}", "--kafka-port", "0", "--akka-port", "0", .. seed]));
            ready.Add(await Nodes[^1].ReadyAsync());
        }

        Write("client.properties", $"bootstrap.servers={string.Join(',', ready.Select(node => node["kafka"]))}\n{clientConfig}");
        return [.. ready];
    }

    public ChildProcess Start(string script, Action<string>? onLine = null) =>
        ChildProcess.Start("bash", ["-ec", script], onLine, environment: Variables, workingFolder: _folder.Path);

    /// <returns>Its standard output, with one space between columns.</returns>
    public async Task<string> RunAsync(string script)
    {
        List<string> lines = [];
        await using var shell = Start(script, lines.Add);
        Assert.True(await shell.ExitAsync(TimeLimit) == 0, $"{script}: {shell.Output}");
        return Compact(string.Join('\n', lines));
    }

    /// <summary>Runs a section's commands until they print what the page shows.</summary>
    public Task ExpectAsync(string page, string heading) =>
        ExpectOutputAsync(Manual.Block(page, heading, "sh"), Manual.Block(page, heading, "text"));

    public Task ExpectOutputAsync(string script, string expected) =>
        Eventually.GetAsync(() => RunAsync(script), output => output == Compact(expected), TimeLimit, script, expected);

    public void Dispose()
    {
        Nodes.ForEach(node => node.Dispose());
        _folder.Dispose();
    }

    private void Install(string name, string project, string assembly)
    {
        var built = AppContext.BaseDirectory.Replace("ActorBroker.Ingest.Tests", project, StringComparison.Ordinal);
        var path = Write($"bin/{name}", $"#!/bin/sh\nexec dotnet '{built}{assembly}.dll' \"$@\"\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private static string Compact(string text) => Regex.Replace(Regex.Replace(text, " +", " "), "(?m)^ | $", "").Trim();
}

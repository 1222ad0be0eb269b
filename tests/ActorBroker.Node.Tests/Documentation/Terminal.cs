using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>A reader's shell in an empty folder, with the programs of this build on the PATH, and the nodes that it has started.</summary>
/// <remarks>Free ports stand in for the usual ones of three nodes: in every script, and as the defaults of the node and the tool.</remarks>
internal sealed class Terminal : IDisposable
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    private const string Failed = "failed: ";
    private static readonly int[] UsualPorts = [9092, 9093, 9094, 2551, 2552, 2553, 9644, 9645, 9646];

    private readonly TemporaryFolder _folder = new();

    public Terminal()
    {
        Install("actorbroker", "ActorBroker.Cli", "ActorBroker.Cli");
        Install("actorbroker-query", "ActorBroker.Query", "actorbroker-query");
        Install("actorbroker-node", "ActorBroker.Node", "actorbroker-node");
        Write("broker.hocon", Localize("broker { kafka.port = 9092, http.port = 9644 }\nakka.remote.dot-netty.tcp.port = 2551"));
        Write("client.properties", Localize("bootstrap.servers=127.0.0.1:9092"));
        Variables = new()
        {
            ["PATH"] = $"{PathOf("bin")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["ACTORBROKER_CLIENT_CONFIG"] = PathOf("client.properties"),
            ["no_proxy"] = "127.0.0.1,localhost",

            // A build server would outlive the test.
            ["MSBUILDDISABLENODEREUSE"] = "1",
            ["UseSharedCompilation"] = "false",
        };
    }

    public Dictionary<string, string> Variables { get; }

    /// <summary>The words of a page, such as ports and hosts, and what replaces each of them here.</summary>
    public Dictionary<string, string> Replacements { get; } = UsualPorts.ToDictionary(port => $"{port}", _ => $"{FreePorts.Take()}");

    public List<NodeProcess> Nodes { get; } = [];

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public string Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
        return PathOf(name);
    }

    public string Localize(string text) => Regex.Replace(
        text, $@"\b({string.Join('|', Replacements.Keys.Select(Regex.Escape))})\b", word => Replacements[word.Value]);

    /// <summary>Applies <see cref="Localize"/> to the node and client configurations that a command has generated.</summary>
    public void LocalizeFiles(string folder)
    {
        foreach (var file in Directory.GetFiles(PathOf(folder), "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) is ".hocon" or ".properties"))
        {
            File.WriteAllText(file, Localize(File.ReadAllText(file)));
        }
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
        ChildProcess.Start("bash", ["-ec", Localize(script)], onLine, environment: Variables, workingFolder: _folder.Path);

    /// <summary>Starts a script that keeps running, and waits until it has printed a text.</summary>
    public async Task<ChildProcess> StartAsync(string script, string text)
    {
        var process = Start(script);
        try
        {
            await Eventually.GetAsync(() => process.Output, IsAwaited, TimeLimit, script, text);
            Assert.False(process.HasExited, $"{script}: {process.Output}");
            return process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }

        bool IsAwaited(string output) => process.HasExited || output.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>Runs a command that starts a node, and waits until the node is ready.</summary>
    public Task<ChildProcess> StartNodeAsync(string command) => StartAsync(command, "ready node=");

    /// <returns>Its standard output, with one space between columns.</returns>
    public async Task<string> RunAsync(string script)
    {
        List<string> lines = [];
        await using var shell = Start(script, lines.Add);
        shell.EndInput();
        Assert.True(await shell.ExitAsync(TimeLimit) == 0, $"{script}: {shell.Output}");
        return Compact(string.Join('\n', lines));
    }

    /// <summary>Runs a script once. It must succeed, and print something that matches a regular expression.</summary>
    public async Task RunAsync(string script, string pattern) => Assert.Matches(pattern, await RunAsync(script));

    /// <summary>Repeats a script until it succeeds, and prints something that matches a regular expression.</summary>
    public Task RetryAsync(string script, string pattern) => Eventually.GetAsync(
        () => RunAsync($"output=$({{\n{script}\n}} 2>&1) && echo \"$output\" || echo \"{Failed}$output\""),
        output => !output.StartsWith(Failed, StringComparison.Ordinal) && Regex.IsMatch(output, pattern), TimeLimit, script, pattern);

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
        var built = AppContext.BaseDirectory.Replace(typeof(Terminal).Assembly.GetName().Name!, project, StringComparison.Ordinal);
        var path = Write($"bin/{name}", $"#!/bin/sh\nexec dotnet '{built}{assembly}.dll' \"$@\"\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private static string Compact(string text) => Regex.Replace(Regex.Replace(text, " +", " "), "(?m)^ | $", "").Trim();
}

using System.Diagnostics;

namespace ActorBroker.Samples.Bookshop;

/// <summary>One of the shop's nodes, as a separate process so that it can be killed.</summary>
/// <param name="folder">Shared by all nodes. The node that runs the lake connector writes to <c>connect/lake</c> in it, and its subfolder
/// <c>bucket</c> stands in for S3.</param>
internal sealed class NodeProcess(int id, string folder, int kafkaPort, int httpPort, int akkaPort) : IDisposable
{
    private Process? _process;

    public int Id => id;

    public string Kafka { get; } = $"127.0.0.1:{kafkaPort}";

    public Uri Http { get; } = new($"http://127.0.0.1:{httpPort}/");

    private string Akka { get; } = $"akka.tcp://ActorBroker@127.0.0.1:{akkaPort}";

    /// <summary>Completes when the node is ready for clients.</summary>
    public async Task StartAsync(IEnumerable<NodeProcess> cluster, CancellationToken ct)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll"), "--node-id", $"{id}", "--data", $"node-{id}",
            "--kafka-port", $"{kafkaPort}", "--http-port", $"{httpPort}", "--akka-port", $"{akkaPort}",
            "--set", "broker.object-store.url=bucket",
            .. cluster.SelectMany(node => (string[])["--seed", node.Akka]),
        ];
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder, RedirectStandardOutput = true };
        start.Environment["DOTNET_EnableDiagnostics"] = "0";    // a killed process would leave its diagnostics files behind
        var ready = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.StartsWith("ready ", StringComparison.Ordinal) != false)
            {
                ready.TrySetResult(line.Data is not null);
            }
        };
        _process.BeginOutputReadLine();
        if (!await ready.Task.WaitAsync(ct))
        {
            throw new ShopException($"Node {id} has not started.");
        }
    }

    /// <summary>Kills the node, like <c>kill -9</c>. It can be started again.</summary>
    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose() => Kill();
}

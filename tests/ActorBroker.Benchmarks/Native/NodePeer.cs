using ActorBroker.Log.Files;

namespace ActorBroker.Benchmarks.Native;

/// <summary>A node in a separate process, which exits when its standard input closes.</summary>
internal static class NodePeer
{
    public static async Task<int> RunAsync()
    {
        var node = await BrokerNode.StartAsync(new() { Files = new DiskFiles() });    // with fsync, as in production
        await using (node)
        {
            Console.WriteLine($"{node.Bootstrap} {node.AkkaAddress}");
            await Console.In.ReadToEndAsync();
        }

        return 0;
    }
}

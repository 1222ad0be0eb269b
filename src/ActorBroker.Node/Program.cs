using ActorBroker.Node.Memory;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Node;

/// <summary>Not top-level statements, whose class ASP.NET Core would make public.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        NativeHeap.LimitArenas();
        InlineCompletions.EnableForBrokerSocketsOnly();
        RemoteBuffers.DisablePooling();
        using var reclaimer = new MemoryReclaimer(new ProcessMemory(), TimeProvider.System);
        return await NodeCommand.RunAsync(args, Console.Out, Console.Error).ConfigureAwait(false);
    }
}

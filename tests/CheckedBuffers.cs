using System.Runtime.CompilerServices;

namespace ActorBroker;

/// <summary>Turns on the checks of pooled buffers in every test program, and in the processes that it starts.</summary>
file static class CheckedBuffers
{
    [ModuleInitializer]
    internal static void Enable() => Environment.SetEnvironmentVariable("ACTORBROKER_CHECK_BUFFERS", "1");
}

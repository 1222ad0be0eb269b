using System.Runtime.InteropServices;

namespace ActorBroker.Node.Memory;

/// <summary>glibc's allocator, which the JIT compiler and OpenSSL use. With another C library, nothing happens.</summary>
internal static class NativeHeap
{
    /// <summary>M_ARENA_MAX of mallopt(3).</summary>
    private const int ArenaMaxOption = -8;

    private delegate int MallocTrim(nuint padding);

    private delegate int MallocOption(int option, int value);

    /// <summary>Allows one arena per core instead of eight, unless MALLOC_ARENA_MAX is set. Call before threads start.</summary>
    /// <remarks>Each new thread takes another arena, and memory that is free in one is of no use to the others. The compiler's
    /// thread and those for disk work come and go, so each arena grows to their peak in turn.</remarks>
    public static void LimitArenas()
    {
        if (Environment.GetEnvironmentVariable("MALLOC_ARENA_MAX") is null)
        {
            Find<MallocOption>("mallopt")?.Invoke(ArenaMaxOption, Environment.ProcessorCount);
        }
    }

    /// <summary>Returns free pages to the system.</summary>
    public static void Trim() => Find<MallocTrim>("malloc_trim")?.Invoke(0);

    private static T? Find<T>(string name)
        where T : Delegate =>
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out var address)
            ? Marshal.GetDelegateForFunctionPointer<T>(address)
            : null;
}

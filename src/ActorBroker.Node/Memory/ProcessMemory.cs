using System.Runtime.InteropServices;

namespace ActorBroker.Node.Memory;

/// <summary>The garbage collector and the C library's allocator.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    private const int Old = 2, LargeObjects = 3;

    /// <summary>Only glibc has it.</summary>
    private readonly MallocTrim? _trim = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address)
        ? Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)
        : null;

    private delegate int MallocTrim(nuint padding);

    public long ResidentBytes => Environment.WorkingSet;

    public (long LiveBytes, long FragmentedBytes) OldGenerations
    {
        get
        {
            var generations = GC.GetGCMemoryInfo().GenerationInfo;
            var fragmented = generations[Old].FragmentationAfterBytes + generations[LargeObjects].FragmentationAfterBytes;
            return (generations[Old].SizeAfterBytes + generations[LargeObjects].SizeAfterBytes - fragmented, fragmented);
        }
    }

    public void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    public void TrimNativeHeap() => _trim?.Invoke(0);
}

using System.Buffers;
using System.Runtime.InteropServices;

namespace ActorBroker.Node.Memory;

/// <summary>The garbage collector and the C library's allocator.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    /// <summary>Only glibc has it.</summary>
    private readonly MallocTrim? _trim = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address)
        ? Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)
        : null;

    private delegate int MallocTrim(nuint padding);

    public long ResidentBytes => Environment.WorkingSet;

    public (long LiveBytes, long CommittedBytes) Heap
    {
        get
        {
            var heap = GC.GetGCMemoryInfo();
            return (heap.HeapSizeBytes - heap.FragmentedBytes, heap.TotalCommittedBytes);
        }
    }

    public void DiscardPooledBuffers() => PooledBuffers.Discard(ArrayPool<byte>.Shared);

    public void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    public void TrimNativeHeap() => _trim?.Invoke(0);
}

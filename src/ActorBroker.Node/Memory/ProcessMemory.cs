namespace ActorBroker.Node.Memory;

/// <summary>The garbage collector and the C library's allocator.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    public long ResidentBytes => Environment.WorkingSet;

    public long AllocatedBytes => GC.GetTotalAllocatedBytes();

    public (long LiveBytes, long CommittedBytes) Heap
    {
        get
        {
            var heap = GC.GetGCMemoryInfo();
            return (heap.HeapSizeBytes - heap.FragmentedBytes, heap.TotalCommittedBytes);
        }
    }

    public void DiscardPooledBuffers() => PooledBuffers.Discard(BufferPool<byte>.Shared);

    public void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    public void TrimNativeHeap() => NativeHeap.Trim();
}

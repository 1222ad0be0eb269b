using ActorBroker.Node.Memory;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Node.Tests;

public sealed class MemoryReclaimerTests
{
    private const long MiB = 1024 * 1024;

    private readonly FakeTimeProvider _clock = new();
    private readonly FakeMemory _memory = new() { ResidentBytes = 150 * MiB };

    [Fact]
    public void A_process_that_does_not_grow_is_collected_only_twice_after_its_start()
    {
        _memory.Heap = (15 * MiB, 33 * MiB);

        Run(TimeSpan.FromHours(1), growthPerTick: 0);

        Assert.Equal((2, 2, 2, 0), (_memory.Discards, _memory.Collections, _memory.Trims, _memory.Compactions));
    }

    [Theory]
    [InlineData(15, 60, 10, 10)]
    [InlineData(15, 33, 15, 0)]
    [InlineData(400, 600, 15, 0)]
    public void Only_a_small_and_mostly_unused_heap_is_compacted_and_at_most_once_a_minute(
        int live, int committed, int collections, int compactions)
    {
        _memory.Heap = (live * MiB, committed * MiB);

        Run(TimeSpan.FromMinutes(10), growthPerTick: 5 * MiB);

        Assert.Equal((collections, compactions), (_memory.Collections, _memory.Compactions));
    }

    [Fact]
    public void What_a_burst_left_is_returned_although_the_process_no_longer_grows()
    {
        _memory.Heap = (15 * MiB, 60 * MiB);
        _memory.OnCompact = () => _memory.Heap = (15 * MiB, 16 * MiB);

        Run(TimeSpan.FromHours(1), growthPerTick: 0);

        Assert.Equal(1, _memory.Compactions);
    }

    [Fact]
    public void A_busy_node_is_never_stopped_for_a_compaction()
    {
        _memory.Heap = (15 * MiB, 60 * MiB);

        Run(TimeSpan.FromMinutes(10), growthPerTick: 5 * MiB, allocatedPerTick: 800 * MiB);

        Assert.Equal((15, 0), (_memory.Collections, _memory.Compactions));
    }

    private void Run(TimeSpan time, long growthPerTick, long allocatedPerTick = 20 * MiB)
    {
        using var reclaimer = new MemoryReclaimer(_memory, _clock);
        for (var tick = 0; tick < time / MemoryReclaimer.Interval; tick++)
        {
            _memory.ResidentBytes += growthPerTick;
            _memory.AllocatedBytes += allocatedPerTick;
            _clock.Advance(MemoryReclaimer.Interval);
        }
    }

    private sealed class FakeMemory : IProcessMemory
    {
        public long ResidentBytes { get; set; }

        public long AllocatedBytes { get; set; }

        public (long LiveBytes, long CommittedBytes) Heap { get; set; }

        public Action? OnCompact { get; set; }

        public int Collections { get; private set; }

        public int Compactions { get; private set; }

        public int Discards { get; private set; }

        public int Trims { get; private set; }

        public void DiscardPooledBuffers() => Discards++;

        public void CollectInBackground() => Collections++;

        public void Compact()
        {
            Compactions++;
            OnCompact?.Invoke();
        }

        public void TrimNativeHeap() => Trims++;
    }
}

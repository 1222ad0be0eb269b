using ActorBroker.Node.Memory;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Node.Tests;

public sealed class MemoryReclaimerTests
{
    private const long MiB = 1024 * 1024;

    private readonly FakeTimeProvider _clock = new();
    private readonly FakeMemory _memory = new() { ResidentBytes = 150 * MiB };

    [Fact]
    public void A_process_that_does_not_grow_is_collected_once()
    {
        _memory.OldGenerations = (15 * MiB, 14 * MiB);

        Run(TimeSpan.FromHours(1), growthPerTick: 0);

        Assert.Equal((1, 1, 0), (_memory.Collections, _memory.Trims, _memory.Compactions));
    }

    [Theory]
    [InlineData(15, 14, 5)]
    [InlineData(15, 1, 0)]
    [InlineData(400, 100, 0)]
    public void Only_a_small_and_fragmented_heap_is_compacted_and_at_most_every_two_minutes(int live, int fragmented, int compactions)
    {
        _memory.OldGenerations = (live * MiB, fragmented * MiB);

        Run(TimeSpan.FromMinutes(10), growthPerTick: 5 * MiB);

        Assert.Equal((15, compactions), (_memory.Collections, _memory.Compactions));
    }

    private void Run(TimeSpan time, long growthPerTick)
    {
        using var reclaimer = new MemoryReclaimer(_memory, _clock);
        for (var tick = 0; tick < time / MemoryReclaimer.Interval; tick++)
        {
            _memory.ResidentBytes += growthPerTick;
            _clock.Advance(MemoryReclaimer.Interval);
        }
    }

    private sealed class FakeMemory : IProcessMemory
    {
        public long ResidentBytes { get; set; }

        public (long LiveBytes, long FragmentedBytes) OldGenerations { get; set; }

        public int Collections { get; private set; }

        public int Compactions { get; private set; }

        public int Trims { get; private set; }

        public void CollectInBackground() => Collections++;

        public void Compact() => Compactions++;

        public void TrimNativeHeap() => Trims++;
    }
}

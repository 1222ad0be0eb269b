using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Testing;
using ActorBroker.Versions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Storage;

/// <summary>The simulation checks the alarm that follows from a lost stamp.</summary>
public sealed class DiskStampsTests
{
    private static readonly string Folder = MemoryDisk.Native("/data"), FilePath = Path.Combine(Folder, DiskStamps.FileName);

    private readonly MemoryDisk _disk = new();
    private readonly FakeTimeProvider _clock = new();

    public DiskStampsTests() => _disk.CreateFolder(Folder);

    [Fact]
    public void An_older_copy_has_lost_the_later_stamp_even_after_it_has_written_its_own()
    {
        var first = Start();
        Probe(first);
        var snapshot = _disk.ReadAll(FilePath)!;
        var known = Probe(first);
        _disk.Replace(FilePath, snapshot);

        var restored = Start();
        var own = Probe(restored);

        Assert.Equal((true, false), (restored.WasLost(known), restored.WasLost(own)));
        Assert.False(restored.WasLost(known with { Folder = Guid.NewGuid() }));    // as from a start on the empty mount point
        Assert.False(Start().WasLost(known));
    }

    [Fact]
    public void A_restart_loses_no_stamp_although_the_clock_has_gone_back()
    {
        var first = Start();
        var earlier = Probe(first);
        _clock.AdjustTime(_clock.GetUtcNow().AddDays(-1));
        var last = Probe(first);

        Assert.DoesNotContain([earlier, last], Start().WasLost);
    }

    [Fact]
    public void A_stamp_that_the_previous_release_has_overwritten_shows_nothing()
    {
        var known = Probe(Start());
        using (var file = _disk.Open(FilePath)) file.Write("\n"u8, position: 0);

        Assert.False(Start().WasLost(known));
    }

    private DiskStamps Start()
    {
        var identity = new DataIdentity(_disk, Folder, new NodeId(1), Guid.AllBitsSet, BrokerRelease.Current);
        var stamps = new NodeStorage(_disk, Folder, _clock) { Identity = identity }.Stamps;
        stamps.Load();
        return stamps;
    }

    private DiskStamp Probe(DiskStamps stamps)
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        stamps.Write();
        return stamps.Last!;
    }
}

using ActorBroker.Log;
using ActorBroker.Migration;
using ActorBroker.Storage;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Migration;

/// <summary>Reading the hard state file of an earlier version.</summary>
public sealed class LegacyStateFileTests
{
    private const int HeaderBytes = 16;
    private readonly MemoryDisk _disk = new();
    private readonly NodeStorage _storage;

    public LegacyStateFileTests() => _storage = new NodeStorage(_disk, "data", TimeProvider.System);

    private static string Path => System.IO.Path.Combine("data", "metadata", LegacyStateFile.Name);

    [Fact]
    public void Full_state_and_later_events_are_applied()
    {
        Assert.Empty(Read([]));
        Assert.Equal([5L], Read(LegacyStateWriter.File(3, Event(4), Event(5))));
        Assert.Equal([5L, 6], Read(LegacyStateWriter.File(3, Event(4), Event(5), Event(6, "handed-over-1"))));
        Assert.Equal([7L], Read(LegacyStateWriter.File(3, Event(5), Event(6, "handed-over-1"), Event(7))));
    }

    [Fact]
    public void Torn_last_write_is_ignored_wherever_it_ends()
    {
        var first = LegacyStateWriter.File(0, Event(1));
        var whole = LegacyStateWriter.File(0, Event(1), Event(2));
        for (var length = first.Length; length < whole.Length; length++)
        {
            Assert.Equal([1L], Read(whole[..length]));
        }

        whole[^1] ^= 1;
        Assert.Equal([1L], Read(whole));
        Assert.Equal([1L], Read([.. first, .. new byte[100]]));    // the file had grown, but its data was not written yet
    }

    [Theory]
    [InlineData(0, 0)]                              // the magic bytes
    [InlineData(8, 8)]    // the header's deleted-up-to number, so that it covers an event that is present
    [InlineData(HeaderBytes + 2, HeaderBytes)]      // a length that reaches beyond the file
    [InlineData(HeaderBytes + 3, HeaderBytes)]    // an invalid length
    [InlineData(HeaderBytes + 30, HeaderBytes)]     // an event
    public void Corruption_of_acknowledged_state_is_rejected(int at, int position)
    {
        var bytes = LegacyStateWriter.File(0, Event(1), Event(2), Event(3));
        bytes[at] ^= 1;
        Assert.Equal(position == 8 ? HeaderBytes : position, Assert.Throws<LogCorruptException>(() => Read(bytes)).Position);
    }

    private static (long, string, byte[]) Event(long number, string manifest = "term-started-1") => (number, manifest, [1, 2, 3]);

    private long[] Read(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            _disk.Replace(Path, bytes);
        }

        return [.. LegacyStateFile.Read(_storage, NodeStorage.MetadataId).Select(each => each.SequenceNr)];
    }
}

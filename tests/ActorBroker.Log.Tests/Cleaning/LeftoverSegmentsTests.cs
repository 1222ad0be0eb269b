using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Cleaning;

/// <summary>A copy of a compacted log has kept the files that compaction has replaced since an earlier copy.</summary>
public sealed class LeftoverSegmentsTests
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    public void Leftover_segments_are_set_aside_and_change_no_record(int seed, bool isClosed)
    {
        var keyed = new KeyedLog(seed);
        var disk = keyed.Fixture.Disk;
        AppendAndCompact(keyed);
        var earlier = disk.Contents();
        AppendAndCompact(keyed);
        AppendAndCompact(keyed);
        var expected = keyed.Read();
        if (isClosed) keyed.Log.Close();
        keyed.Log.Dispose();
        foreach (var (path, bytes) in earlier.Where(file => !disk.FileExists(file.Key))) disk.Replace(path, bytes);

        keyed.Log = PartitionLog.Open(disk, Folder, keyed.Fixture.Settings, keyed.Fixture.Clock, new RecoveryOptions());

        Assert.NotEmpty(keyed.Log.Recovery.SetAside);
        Assert.Empty(keyed.Log.Damage.Ranges);
        Assert.Equal(expected, keyed.Read());
    }

    private static void AppendAndCompact(KeyedLog keyed)
    {
        keyed.Append(60);
        keyed.EndTransaction(isCommitted: true);
        keyed.Clean();
    }
}

using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Producers;

/// <summary>Once a producer's batches are deleted, only a snapshot recognizes its retries.</summary>
public sealed class DeletedProducerTests
{
    private const int BatchesPerSegment = 40;

    private readonly LogFixture _fixture = new();

    [Theory]
    [InlineData(true, false, 0)]
    [InlineData(false, false, 0)]
    [InlineData(false, true, 0)]
    [InlineData(true, false, 3)]
    public void A_retry_is_a_duplicate_after_deletion_and_a_power_failure(bool isFlushed, bool isReopened, int laterSegments)
    {
        var log = Rolled();
        if (isFlushed)
        {
            log.Flush();
        }

        if (isReopened)
        {
            log.Dispose();
            log = _fixture.Open();
        }

        log.Offsets.Committed(log.Offsets.End);
        log.DeleteBefore(log.ActiveSegmentStart);
        Append(log, laterSegments * BatchesPerSegment);
        _fixture.Disk.FlushFolder(Folder);
        _fixture.Crash(CrashKind.LoseUnflushed);

        using var recovered = _fixture.Open();
        Assert.Equal(AppendVerdict.Duplicate, recovered.Append(Produced(7, 0, 0), Epoch(1)).Verdict);
    }

    [Fact]
    public void The_flush_after_a_roll_leaves_deletion_nothing_to_flush()
    {
        using var log = Rolled();
        log.Flush();
        log.Offsets.Committed(log.Offsets.End);
        var before = _fixture.Disk.Calls[DiskOperation.Flush];

        log.DeleteBefore(log.ActiveSegmentStart);

        Assert.Equal((1, before), (log.SegmentCount, _fixture.Disk.Calls[DiskOperation.Flush]));
    }

    private static void Append(PartitionLog log, int batches)
    {
        for (var i = 0; i < batches; i++)
        {
            log.Append(Hundred(i), Epoch(1));
        }
    }

    private PartitionLog Rolled()
    {
        var log = _fixture.Open();
        log.Append(Produced(7, 0, 0), Epoch(1));
        Append(log, BatchesPerSegment + 2);
        Assert.Equal(2, log.SegmentCount);
        return log;
    }
}

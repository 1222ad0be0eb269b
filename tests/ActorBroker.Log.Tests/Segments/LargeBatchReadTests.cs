using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Segments;

public sealed class LargeBatchReadTests
{
    [Theory]
    [InlineData(150_000, 1)]
    [InlineData(200_000, 1)]
    [InlineData(399_999, 1)]
    [InlineData(400_000, 2)]
    [InlineData(400_100, 3)]
    public void A_large_batch_that_does_not_fit_is_not_read(int bytesMax, int expectedBatches)
    {
        var fixture = new LogFixture { Settings = LogSettings.Default };
        using var log = fixture.Open();
        Array.ForEach([200_000, 200_000, 200_000, 100], bytes => log.Append(BatchOf(bytes), Epoch(1)));
        log.Read(At(0), At(4), 1, firstBatchWhole: true).Batches!.Dispose();
        var before = fixture.Disk.BytesRead;

        using var batches = log.Read(At(1), At(4), bytesMax, firstBatchWhole: true).Batches!;

        Assert.Equal(expectedBatches, Records(batches.Bytes.Span).Count);
        Assert.InRange(fixture.Disk.BytesRead - before - batches.Length, 0, BatchView.HeaderBytes);
    }
}

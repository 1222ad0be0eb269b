using ActorBroker.Client.Producing;

namespace ActorBroker.Client.Tests.Producing;

public sealed class BatchPoolTests
{
    private const int BatchBytes = 1024;

    [Fact]
    public void Buffers_of_small_batches_that_grew_to_the_full_size_do_not_accumulate()
    {
        var pool = new BatchPool(BatchBytes);
        List<byte[]> returned = [pool.Rent(BatchBytes), .. Enumerable.Range(0, 10).Select(_ => new byte[BatchBytes])];
        returned.ForEach(pool.Return);

        var reused = Enumerable.Range(0, returned.Count).Select(_ => pool.Rent(BatchBytes)).Count(returned.Contains);

        Assert.Equal(1, reused);
    }

    [Fact]
    public void In_tests_a_released_buffer_is_overwritten_and_cannot_be_released_again()
    {
        var pool = new BatchPool(BatchBytes);
        var buffer = pool.Rent(BatchBytes);
        Array.Clear(buffer);

        pool.Return(buffer);

        Assert.DoesNotContain((byte)0, buffer);
        Assert.Throws<InvariantException>(() => pool.Return(buffer));
    }
}

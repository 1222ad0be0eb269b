namespace ActorBroker.Log.Tests.Batches;

public sealed class BufferPoolTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public void In_tests_a_released_buffer_is_overwritten_and_cannot_be_released_again(int length)
    {
        foreach (var pool in new[] { BufferPool<byte>.Shared, BufferPool<byte>.Create(1 << 20, 1) })
        {
            var buffer = pool.Rent(length);
            Array.Clear(buffer);

            pool.Return(buffer);

            Assert.False(buffer.AsSpan().Contains((byte)0));
            Assert.Throws<InvariantException>(() => pool.Return(buffer));
            pool.Return(pool.Rent(length));
        }
    }

    [Fact]
    public void Two_leases_cannot_both_own_one_buffer()
    {
        var buffer = BufferPool<byte>.Shared.Rent(64);
        var (first, second) = (BatchLease.Over(buffer, 64), BatchLease.Over(buffer, 64));

        first.Dispose();

        Assert.Throws<InvariantException>(second.Dispose);
    }
}

using System.Buffers;
using ActorBroker.Node.Memory;

namespace ActorBroker.Node.Tests;

public sealed class PooledBuffersTests
{
    [Theory]
    [InlineData(4 * 1024, 20)]
    [InlineData(32 * 1024, 0)]
    [InlineData(1024 * 1024, 0)]
    public void Only_small_buffers_stay_in_the_pool(int size, int kept)
    {
        var pool = ArrayPool<byte>.Create(maxArrayLength: 4 * 1024 * 1024, maxArraysPerBucket: 20);
        var burst = Rent();
        burst.ForEach(buffer => pool.Return(buffer));

        PooledBuffers.Discard(pool);

        Assert.Equal(kept, Rent().Intersect(burst).Count());

        List<byte[]> Rent() => [.. Enumerable.Range(0, 20).Select(_ => pool.Rent(size))];
    }
}

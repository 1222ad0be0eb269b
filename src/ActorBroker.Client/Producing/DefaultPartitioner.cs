using System.Collections.Concurrent;
using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>Partitions keys by murmur2, like the Java client. Records without a key stick to one partition until its batch is closed, then
/// move to the next.</summary>
internal sealed class DefaultPartitioner : IPartitioner
{
    private static int _instances;
    private readonly ConcurrentDictionary<string, StickyPartition> _sticky = new(StringComparer.Ordinal);
    private readonly int _start = Interlocked.Increment(ref _instances) & 0xffff;    // so that producers start at different partitions

    /// <inheritdoc/>
    public int Choose(string topic, NullableBytes key, int partitionCount) => key.IsNull
        ? _sticky.GetOrAdd(topic, static (_, start) => new StickyPartition(start), _start).Of(partitionCount)
        : Murmur2.PartitionOf(key.Span, partitionCount);

    /// <inheritdoc/>
    public void BatchClosed(string topic, int partition)
    {
        if (_sticky.TryGetValue(topic, out var sticky))
        {
            sticky.Leave(partition);
        }
    }

    private sealed class StickyPartition(int number)
    {
        private int _number = number;
        private int _partitionCount = 1;

        public int Of(int partitionCount)
        {
            Volatile.Write(ref _partitionCount, partitionCount);
            return (int)((uint)Volatile.Read(ref _number) % (uint)partitionCount);
        }

        /// <summary>Advances to the next partition, unless that has already happened.</summary>
        public void Leave(int partition)
        {
            var number = Volatile.Read(ref _number);
            if ((int)((uint)number % (uint)Volatile.Read(ref _partitionCount)) == partition)
            {
                Interlocked.CompareExchange(ref _number, unchecked(number + 1), number);
            }
        }
    }
}

using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>Chooses a partition for each record that specifies none. Must be thread-safe.</summary>
public interface IPartitioner
{
    /// <param name="key">The serialized key.</param>
    /// <param name="partitionCount">The topic's partition count: at least 1, and it may grow.</param>
    /// <returns>0 … <paramref name="partitionCount"/> − 1.</returns>
    int Choose(string topic, NullableBytes key, int partitionCount);

    /// <summary>Called when a batch of this partition is closed, so that a sticky partitioner can switch.</summary>
    void BatchClosed(string topic, int partition);
}

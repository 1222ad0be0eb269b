using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Streams.Topologies;

/// <summary>The client's default partitioner, except that all windows of a key go to that key's partition.</summary>
internal sealed class KeyPartitioner : IPartitioner
{
    private readonly DefaultPartitioner _default = new();
    private readonly ConcurrentDictionary<string, int> _suffixBytes = new(StringComparer.Ordinal);

    /// <param name="suffixBytes">The number of trailing key bytes to ignore in that topic.</param>
    public void Register(string topic, int suffixBytes) => _suffixBytes[topic] = suffixBytes;

    public int Choose(string topic, NullableBytes key, int partitionCount) =>
        !key.IsNull && _suffixBytes.TryGetValue(topic, out var suffix) && suffix > 0 && key.Span.Length >= suffix
        ? Murmur2.PartitionOf(key.Span[..^suffix], partitionCount)
        : _default.Choose(topic, key, partitionCount);

    public void BatchClosed(string topic, int partition) => _default.BatchClosed(topic, partition);
}

using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>A whole topic in the memory of everybody who runs the topology: the newest value of each key, to be looked up by any. For what is small and changes seldom.</summary>
public sealed class GlobalTable<TKey, TValue>
{
    internal GlobalTable(Topology topology, StoreNode store) => (Topology, Store, Key, Value) = (topology, store, topology.SerdeOf<TKey>(), topology.SerdeOf<TValue>());

    internal Topology Topology { get; }

    internal StoreNode Store { get; }

    internal Serde<TKey> Key { get; }

    internal Serde<TValue> Value { get; }
}

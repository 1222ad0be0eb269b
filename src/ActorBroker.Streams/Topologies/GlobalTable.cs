using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>A table that every instance holds completely in memory, for small and rarely changing data.</summary>
public sealed class GlobalTable<TKey, TValue>
{
    internal GlobalTable(Topology topology, StoreNode store) =>
        (Topology, Store, Key, Value) = (topology, store, topology.SerdeOf<TKey>(), topology.SerdeOf<TValue>());

    internal Topology Topology { get; }

    internal StoreNode Store { get; }

    internal Serde<TKey> Key { get; }

    internal Serde<TValue> Value { get; }
}

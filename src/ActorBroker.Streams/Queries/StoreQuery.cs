namespace ActorBroker.Streams.Queries;

/// <summary>A query for the key range [From, End) of one store partition, in byte order.</summary>
/// <param name="End">Null for no upper bound.</param>
internal sealed record StoreQuery(string Store, int Partition, byte[] From, byte[]? End, int Limit);

/// <summary>Executes a query against the local stores.</summary>
/// <returns>The committed entries; null if the partition is not local or is still being restored.</returns>
internal delegate Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> StoreReader(StoreQuery query);

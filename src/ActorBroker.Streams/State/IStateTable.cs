using ActorBroker.Log;

namespace ActorBroker.Streams.State;

/// <summary>A store's committed state: keys and values as bytes, in unsigned byte order of the keys.</summary>
/// <remarks>Not thread-safe.</remarks>
internal interface IStateTable
{
    /// <summary>The offset in the store's topic at which restoration continues. Null if the table must be restored from the
    /// beginning.</summary>
    Offset? Next { get; }

    byte[]? Get(byte[] key);

    /// <summary>Lazily enumerates [from, end) in key order. The table must not be modified during the enumeration.</summary>
    /// <param name="end">Null for no upper bound.</param>
    IEnumerable<KeyValuePair<byte[], byte[]>> Range(byte[] from, byte[]? end);

    /// <summary>Applies the changes atomically.</summary>
    /// <param name="changes">Each key once. A null value deletes the key.</param>
    /// <param name="next">The new <see cref="Next"/>; null leaves it unchanged.</param>
    void Write(IReadOnlyCollection<KeyValuePair<byte[], byte[]?>> changes, Offset? next);

    /// <summary>Deletes all entries and resets <see cref="Next"/>.</summary>
    void Clear();
}

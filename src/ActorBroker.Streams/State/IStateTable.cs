using ActorBroker.Log;

namespace ActorBroker.Streams.State;

/// <summary>What is committed of a store: keys and values as bytes, in the order of the keys, each byte from 0 to 255.</summary>
/// <remarks>One thread at a time.</remarks>
internal interface IStateTable
{
    /// <summary>Where the store's topic is to be read on from, to bring it up to date. Null: from the beginning, as it is empty.</summary>
    Offset? Next { get; }

    byte[]? Get(byte[] key);

    /// <summary>From a key to before another one, in order, as they are asked for. Nothing may be written meanwhile.</summary>
    /// <param name="end">Null: to the last one.</param>
    IEnumerable<KeyValuePair<byte[], byte[]>> Range(byte[] from, byte[]? end);

    /// <summary>Writes all of it, or nothing.</summary>
    /// <param name="changes">Each key once. A null value deletes the key.</param>
    /// <param name="next">Null: as it was.</param>
    void Write(IReadOnlyCollection<KeyValuePair<byte[], byte[]?>> changes, Offset? next);

    /// <summary>Forgets everything.</summary>
    void Clear();
}

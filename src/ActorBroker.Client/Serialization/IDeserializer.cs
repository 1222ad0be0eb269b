namespace ActorBroker.Client;

/// <summary>Deserializes keys or values. Must be thread-safe.</summary>
public interface IDeserializer<out T>
{
    /// <param name="bytes">Valid only during the call. A null key or value bypasses the deserializer, and is an error unless
    /// <typeparamref name="T"/> is nullable.</param>
    /// <exception cref="RecordFormatException">The bytes are not a valid value.</exception>
    T Deserialize(ReadOnlySpan<byte> bytes);
}

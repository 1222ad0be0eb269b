using System.Buffers;

namespace ActorBroker.Client;

/// <summary>Serializes keys or values. Must be thread-safe.</summary>
public interface ISerializer<in T>
{
    /// <param name="value">Never null: a null key or value bypasses the serializer.</param>
    /// <exception cref="RecordFormatException">The value cannot be serialized.</exception>
    void Serialize(T value, IBufferWriter<byte> to);
}

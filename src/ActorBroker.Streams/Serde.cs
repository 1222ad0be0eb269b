using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>A type's serializer and deserializer.</summary>
public sealed record Serde<T>(ISerializer<T> Serializer, IDeserializer<T> Deserializer)
{
    private static readonly bool HasNull = default(T) is null;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _written;

    /// <summary>The number of trailing key bytes that the partitioner ignores.</summary>
    internal int SuffixBytes { get; init; }

    /// <summary>Returns the function that aggregates a key's first event. Each call gets a copy of the seed, because aggregators may mutate
    /// it.</summary>
    internal Func<TEvent, T> First<TEvent>(T seed, Func<T, TEvent, T> add)
    {
        if (!RuntimeHelpers.IsReferenceOrContainsReferences<T>() || seed is null or string)
        {
            return value => add(seed, value);
        }

        var bytes = Write(seed);
        return value => add(Read(bytes), value);
    }

    /// <summary>The name of the format, for compatibility checks and errors: Utf8, Int64, Json.</summary>
    internal string Format => Serializer.GetType().Name.Split('`')[0].Replace("Serde", "", StringComparison.Ordinal);

    /// <summary>The client library's serde for the type, or JSON if it has none.</summary>
    internal static Serde<T> Default()
    {
        try
        {
            return new Serde<T>(Serializers.Default<T>(), Deserializers.Default<T>());
        }
        catch (ArgumentException)
        {
            return new Serde<T>(Serializers.Json<T>(SerdeOptions.Json), Deserializers.Json<T>(SerdeOptions.Json));
        }
    }

    /// <summary>Serializes a value; null stays null.</summary>
    internal byte[]? Write(T value)
    {
        if (value is null)
        {
            return null;
        }

        var to = _written ??= new ArrayBufferWriter<byte>(256);
        to.ResetWrittenCount();
        Serializer.Serialize(value, to);
        return to.WrittenSpan.ToArray();
    }

    /// <summary>Whether the bytes can be deserialized. Null is always accepted, as a tombstone.</summary>
    internal bool IsReadable(byte[]? bytes)
    {
        try
        {
            _ = bytes is null ? default : Deserializer.Deserialize(bytes);
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return false;
        }
    }

    /// <exception cref="RecordFormatException">The bytes are invalid, or they are null and the type is not nullable.</exception>
    internal T Read(byte[]? bytes) =>
        bytes is not null ? Deserializer.Deserialize(bytes)
        : HasNull ? default!
        : throw new RecordFormatException(
            $"it is null, and {typeof(T).Name} is not nullable: read it as a type that can be null, such as {typeof(T).Name}?");
}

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

    /// <summary>Bytes at the end of a key that do not count when its partition is chosen.</summary>
    internal int SuffixBytes { get; init; }

    /// <summary>What a first event makes of a seed. Each has one of its own: operators may change what they get.</summary>
    internal Func<TEvent, T> First<TEvent>(T seed, Func<T, TEvent, T> add)
    {
        if (!RuntimeHelpers.IsReferenceOrContainsReferences<T>() || seed is null or string)
        {
            return value => add(seed, value);
        }

        var bytes = Write(seed);
        return value => add(Read(bytes), value);
    }

    /// <summary>For people, who are told when it has changed: Utf8, Int64, Json.</summary>
    internal string Form => Serializer.GetType().Name.Split('`')[0].Replace("Serde", "", StringComparison.Ordinal);

    /// <summary>The one that the client library has for the type; JSON, where it has none.</summary>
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

    /// <summary>Null for a null.</summary>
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

    /// <summary>A null always is: it deletes a key.</summary>
    internal bool IsReadable(byte[]? bytes)
    {
        try
        {
            _ = bytes is null ? default : Deserializer.Deserialize(bytes);
            return true;
        }
        catch (Exception refused) when (refused is not OutOfMemoryException)
        {
            return false;
        }
    }

    /// <exception cref="RecordFormatException">The bytes are no such value, or there are none, and the type has no null.</exception>
    internal T Read(byte[]? bytes) =>
        bytes is not null ? Deserializer.Deserialize(bytes)
        : HasNull ? default!
        : throw new RecordFormatException($"it is null, and {typeof(T).Name} is not nullable: read it as a type that can be null, such as {typeof(T).Name}?");
}

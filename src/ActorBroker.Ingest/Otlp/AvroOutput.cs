using System.Buffers.Binary;
using System.Text;
using ActorBroker.Registry.Codecs;
using Google.Protobuf;

namespace ActorBroker.Ingest.Otlp;

/// <summary>Writes the values of the types in <see cref="AvroFields"/>.</summary>
internal static class AvroOutput
{
    /// <summary>Writes the branch of a union whose first type is null.</summary>
    /// <returns>Whether the value must follow.</returns>
    public static bool Optional(this WireOutput to, bool isPresent)
    {
        to.ZigZag(isPresent ? 1 : 0);
        return isPresent;
    }

    public static void String(this WireOutput to, ReadOnlySpan<byte> utf8)
    {
        to.ZigZag(utf8.Length);
        to.Bytes(utf8);
    }

    public static void String(this WireOutput to, string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        to.ZigZag(length);
        Encoding.UTF8.GetBytes(text, to.Next(length));
    }

    /// <summary>Protobuf does not tell an empty string from an absent one, so both are null.</summary>
    public static void OptionalString(this WireOutput to, string? text)
    {
        if (to.Optional(text is [_, ..])) to.String(text!);
    }

    /// <summary>Writes a trace's or span's ID in hexadecimal, or null if it is invalid.</summary>
    public static void OptionalId(this WireOutput to, ByteString id, int size)
    {
        if (!to.Optional(OtlpRow.IsValidId(id, size))) return;
        to.ZigZag(2 * size);
        Check.That(Convert.TryToHexStringLower(id.Span, to.Next(2 * size), out _));
    }

    public static void Double(this WireOutput to, double value) => BinaryPrimitives.WriteDoubleLittleEndian(to.Next(sizeof(double)), value);

    public static void OptionalDouble(this WireOutput to, double? value)
    {
        if (to.Optional(value is not null)) to.Double(value!.Value);
    }

    public static void OptionalLong(this WireOutput to, long? value)
    {
        if (to.Optional(value is not null)) to.ZigZag(value!.Value);
    }

    public static void OptionalTime(this WireOutput to, ulong unixNanoseconds) =>
        to.OptionalLong(OtlpRow.IsTime(unixNanoseconds) ? (long)(unixNanoseconds / 1000) : null);

    public static void OptionalArray<T>(this WireOutput to, IReadOnlyList<T>? items, Action<WireOutput, T> write)
    {
        if (!to.Optional(items is not null)) return;
        if (items!.Count > 0) to.ZigZag(items.Count);
        for (var i = 0; i < items.Count; i++) write(to, items[i]);
        to.ZigZag(0);
    }
}

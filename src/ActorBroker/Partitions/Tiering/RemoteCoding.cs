using System.Buffers.Binary;
using ActorBroker.Log;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The envelope of all tiering metadata: a version byte, numbers as LEB128, and a little-endian CRC-32C of both.</summary>
internal static class RemoteCoding
{
    private const byte Version = 1;

    public static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Version);
        write(writer);
        writer.Write(Crc32C.Of(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    /// <returns>Null if the bytes are damaged, or of another version.</returns>
    public static T? Decode<T>(byte[] bytes, Func<BinaryReader, T> read)
        where T : class
    {
        if (bytes is not [Version, _, _, _, _, ..]
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^sizeof(uint))) != Crc32C.Of(bytes.AsSpan(..^sizeof(uint))))
        {
            return null;
        }

        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes, 1, bytes.Length - 1 - sizeof(uint)));
            return read(reader);
        }
        catch (Exception cause) when (cause is EndOfStreamException or FormatException or OverflowException)
        {
            return null;
        }
    }

    public static void Numbers(this BinaryWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            writer.Write7BitEncodedInt64(number);
        }
    }

    public static void Items<T>(this BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.Numbers(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    public static long Long(this BinaryReader reader) => reader.Read7BitEncodedInt64();

    public static int Int(this BinaryReader reader) => checked((int)reader.Long());

    public static T[] Items<T>(this BinaryReader reader, Func<BinaryReader, T> read)
    {
        List<T> items = [];
        for (var left = reader.Long(); left > 0; left--)
        {
            items.Add(read(reader));
        }

        return [.. items];
    }
}

using System.Buffers.Binary;

namespace ActorBroker.Log;

/// <summary>The layout of one sector of the shared log. One write is a group of sectors, whose payloads hold its entries.</summary>
/// <remarks>Big endian; also drawn in README, "The shared log". Each sector has its own checksum, because a disk writes a sector
/// atomically: one that a power failure has kept from being written can be told from one that has changed since.</remarks>
internal static class SharedLogSector
{
    public const int Bytes = 512, PayloadBytes = 496;

    /// <summary>A group is whole pages, so that no write touches what an earlier one has made durable.</summary>
    public const int PerPage = 8;

    /// <summary>An entry's token, its position in the segment, and its length. Zeros end a group's entries.</summary>
    public const int EntryHeaderBytes = 16;

    private const int IndexAt = PayloadBytes, CountAt = IndexAt + 2, CrcAt = CountAt + 2, NumberAt = CrcAt + 4;

    /// <summary>The sectors of a group with this much payload.</summary>
    public static int CountFor(int payloadBytes) => (payloadBytes + (PerPage * PayloadBytes) - 1) / (PerPage * PayloadBytes) * PerPage;

    /// <param name="sectors">As many as <see cref="CountFor"/> says.</param>
    /// <param name="first">The number of the group's first sector.</param>
    public static void WriteGroup(Span<byte> sectors, ReadOnlySpan<byte> payload, long first)
    {
        var count = checked((ushort)(sectors.Length / Bytes));
        for (ushort index = 0; index < count; index++)
        {
            var sector = sectors.Slice(index * Bytes, Bytes);
            var part = payload[..Math.Min(PayloadBytes, payload.Length)];
            part.CopyTo(sector);
            sector[part.Length..PayloadBytes].Clear();
            payload = payload[part.Length..];

            BinaryPrimitives.WriteUInt16BigEndian(sector[IndexAt..], index);
            BinaryPrimitives.WriteUInt16BigEndian(sector[CountAt..], count);
            BinaryPrimitives.WriteUInt32BigEndian(sector[CrcAt..], CrcOf(sector, first + index));
            BinaryPrimitives.WriteInt64BigEndian(sector[NumberAt..], first + index);
        }
    }

    /// <returns>The sector's place in its group; null unless it is intact and has this number.</returns>
    public static (int Index, int Count)? Read(ReadOnlySpan<byte> sector, long number)
    {
        int index = BinaryPrimitives.ReadUInt16BigEndian(sector[IndexAt..]);
        int count = BinaryPrimitives.ReadUInt16BigEndian(sector[CountAt..]);
        return index < count && BinaryPrimitives.ReadUInt32BigEndian(sector[CrcAt..]) == CrcOf(sector, number) ? (index, count) : null;
    }

    /// <summary>Whether a sector still ends as it did before this number's write: with zeros, or as in an earlier lap.</summary>
    public static bool IsUnwritten(ReadOnlySpan<byte> sector, long number, long sectorsPerLap) =>
        BinaryPrimitives.ReadInt64BigEndian(sector[NumberAt..]) is var found
        && (found == 0 || (found > 0 && found < number && (number - found) % sectorsPerLap == 0));

    public static void WriteEntryHeader(Span<byte> header, long token, int position, int length)
    {
        BinaryPrimitives.WriteInt64BigEndian(header, token);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], position);
        BinaryPrimitives.WriteInt32BigEndian(header[12..], length);
    }

    public static (long Token, int Position, int Length) ReadEntryHeader(ReadOnlySpan<byte> header) => (
        BinaryPrimitives.ReadInt64BigEndian(header),
        BinaryPrimitives.ReadInt32BigEndian(header[8..]),
        BinaryPrimitives.ReadInt32BigEndian(header[12..]));

    /// <summary>It starts from the number, so a sector of an earlier lap is invalid.</summary>
    private static uint CrcOf(ReadOnlySpan<byte> sector, long number) => Crc32C.Append(unchecked((uint)number), sector[..CrcAt]);
}

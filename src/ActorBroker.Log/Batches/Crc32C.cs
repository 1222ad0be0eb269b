using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ActorBroker.Log;

/// <summary>CRC-32C (Castagnoli, reflected 0x82f63b78, initial and final xor all ones): the checksum of record batches.</summary>
/// <remarks>The CPU instruction processes eight bytes with a latency of three cycles and a throughput of one per cycle. Long input is
/// therefore split into three interleaved lanes, which are combined by advancing each lane's checksum over zero bytes.</remarks>
public static class Crc32C
{
    private const int LaneBytes = 512;
    private const int StepBytes = sizeof(ulong);

    /// <summary>For each of a checksum's four bytes and its values: what <see cref="LaneBytes"/> zero bytes make of it.</summary>
    private static readonly uint[] OverLane = BuildOverLane();

    /// <summary>Checksum of <paramref name="bytes"/>; 0 for no bytes. Allocates nothing.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        while (bytes.Length >= 3 * LaneBytes)
        {
            crc = ThreeLanes(crc, bytes[..(3 * LaneBytes)]);
            bytes = bytes[(3 * LaneBytes)..];
        }

        for (; bytes.Length >= StepBytes; bytes = bytes[StepBytes..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var last in bytes) crc = BitOperations.Crc32C(crc, last);
        return ~crc;
    }

    // The loop is too short for on-stack replacement, so it would run unoptimized for as long as other methods are being compiled.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint ThreeLanes(uint crc, ReadOnlySpan<byte> bytes)
    {
        var first = bytes[..LaneBytes];
        var second = bytes.Slice(LaneBytes, LaneBytes);
        var third = bytes.Slice(2 * LaneBytes, LaneBytes);
        uint b = 0, c = 0;
        for (var at = 0; at <= LaneBytes - StepBytes; at += StepBytes)
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(first[at..]));
            b = BitOperations.Crc32C(b, BinaryPrimitives.ReadUInt64LittleEndian(second[at..]));
            c = BitOperations.Crc32C(c, BinaryPrimitives.ReadUInt64LittleEndian(third[at..]));
        }

        return MoveOverLane(MoveOverLane(crc) ^ b) ^ c;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint MoveOverLane(uint crc)
    {
        var table = OverLane;
        return table[(int)(crc & 255)]
            ^ table[256 + (int)((crc >> 8) & 255)]
            ^ table[512 + (int)((crc >> 16) & 255)]
            ^ table[768 + (int)(crc >> 24)];
    }

    private static uint[] BuildOverLane()
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            var crc = (uint)(i & 255) << (8 * (i >> 8));
            for (var at = 0; at < LaneBytes; at += StepBytes) crc = BitOperations.Crc32C(crc, 0UL);
            table[i] = crc;
        }

        return table;
    }
}

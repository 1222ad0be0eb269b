using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Log;

/// <summary>CRC-32C (Castagnoli, reflected 0x82f63b78, initial and final xor all ones): the checksum of record batches.</summary>
/// <remarks>The CPU instruction processes eight bytes with a latency of three cycles and a throughput of one per cycle. Long input is
/// therefore split into three interleaved stripes, which are combined by advancing each stripe's checksum over zero bytes.</remarks>
internal static class Crc32C
{
    private const int StripeBytes = 256;
    private const int StepBytes = sizeof(ulong);

    private static readonly CrcShift OverStripe = new(StripeBytes);

    /// <summary>Checksum of <paramref name="bytes"/>; 0 for no bytes. Allocates nothing.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>Continues the checksum of earlier bytes with these.</summary>
    internal static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var crc = ~checksum;
        for (; bytes.Length >= WideCrc.BlockBytes && WideCrc.IsSupported; bytes = bytes[WideCrc.BlockBytes..])
        {
            crc = WideCrc.Append(crc, bytes);
        }

        while (BitConverter.IsLittleEndian && bytes.Length >= 3 * StripeBytes)
        {
            crc = ThreeStripes(crc, bytes[..(3 * StripeBytes)]);
            bytes = bytes[(3 * StripeBytes)..];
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
    private static uint ThreeStripes(uint crc, ReadOnlySpan<byte> bytes)
    {
        // With a constant length, the loop needs no bounds checks, which would take as long as the checksum.
        const int Steps = StripeBytes / StepBytes;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes)[..(3 * Steps)];
        uint b = 0, c = 0;
        for (var at = 0; at < Steps; at++)
        {
            crc = BitOperations.Crc32C(crc, words[at]);
            b = BitOperations.Crc32C(b, words[Steps + at]);
            c = BitOperations.Crc32C(c, words[(2 * Steps) + at]);
        }

        return OverStripe.Apply(OverStripe.Apply(crc) ^ b) ^ c;
    }
}

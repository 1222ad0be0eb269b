using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace ActorBroker.Log;

/// <summary>CRC-32C of large blocks, on processors that multiply polynomials in 256-bit vectors. That unit and the CRC instruction work
/// at the same time: the first takes four of a block's seven stripes, and the second the other three.</summary>
/// <remarks>The vectors hold 128 bytes that have the same checksum as everything that they have taken so far. Each round moves them 128
/// bytes on by a multiplication, and adds the next bytes.</remarks>
internal static class WideCrc
{
    public const int BlockBytes = 7 * StripeBytes;

    private const int StripeBytes = 2 * ByteSizes.KiB, StripeWords = StripeBytes / sizeof(ulong);
    private const int RoundBits = 4 * 256;
    private const uint Polynomial = 0x82f63b78;

    private static readonly CrcShift OverStripe = new(StripeBytes);

    /// <summary>For the two words of a 128-bit lane. A product of reflected polynomials comes out 33 bits higher in its lane.</summary>
    private static readonly Vector256<ulong> OverRound = Vector256.Create(Vector128.Create(Power(RoundBits + 31), Power(RoundBits - 33)));

    public static bool IsSupported => Pclmulqdq.V256.IsSupported && Sse42.X64.IsSupported;

    /// <param name="crc">The running value, without the final inversion.</param>
    /// <param name="block">Its first <see cref="BlockBytes"/> are read.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Append(uint crc, ReadOnlySpan<byte> block)
    {
        // References need no bounds checks, which would take as long as the checksum. The slice has checked the length.
        ref var vectors = ref Unsafe.As<byte, ulong>(ref MemoryMarshal.GetReference(block[..BlockBytes]));
        ref var words = ref Unsafe.Add(ref vectors, 4 * StripeWords);
        Vector256<ulong> factor = OverRound, w = default, x = default, y = default, z = default;
        ulong a = 0, b = 0, c = 0;
        for (nuint at = 0; at < StripeWords; at += 4)
        {
            w = Fold(w, factor) ^ Vector256.LoadUnsafe(ref vectors, 4 * at);
            x = Fold(x, factor) ^ Vector256.LoadUnsafe(ref vectors, (4 * at) + 4);
            y = Fold(y, factor) ^ Vector256.LoadUnsafe(ref vectors, (4 * at) + 8);
            z = Fold(z, factor) ^ Vector256.LoadUnsafe(ref vectors, (4 * at) + 12);
            a = FourWords(a, ref Unsafe.Add(ref words, at));
            b = FourWords(b, ref Unsafe.Add(ref words, at + StripeWords));
            c = FourWords(c, ref Unsafe.Add(ref words, at + (2 * StripeWords)));
        }

        var folded = 0u;
        foreach (var word in MemoryMarshal.Cast<Vector256<ulong>, ulong>([w, x, y, z])) folded = BitOperations.Crc32C(folded, word);
        foreach (var stripe in (ReadOnlySpan<ulong>)[0, 0, 0, folded, a, b, c]) crc = OverStripe.Apply(crc) ^ (uint)stripe;
        return crc;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Fold(Vector256<ulong> value, Vector256<ulong> factor) =>
        Pclmulqdq.V256.CarrylessMultiply(value, factor, 0x00) ^ Pclmulqdq.V256.CarrylessMultiply(value, factor, 0x11);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong FourWords(ulong crc, ref ulong first)
    {
        crc = Sse42.X64.Crc32(Sse42.X64.Crc32(crc, first), Unsafe.Add(ref first, 1));
        return Sse42.X64.Crc32(Sse42.X64.Crc32(crc, Unsafe.Add(ref first, 2)), Unsafe.Add(ref first, 3));
    }

    /// <summary>A power of x modulo the polynomial, with reflected bits.</summary>
    private static ulong Power(int exponent)
    {
        var power = 1u << 31;
        for (var i = 0; i < exponent; i++) power = (power >> 1) ^ ((power & 1) * Polynomial);
        return power;
    }
}

using System.Numerics;
using System.Runtime.CompilerServices;

namespace ActorBroker.Log;

/// <summary>Advances a CRC-32C over a fixed number of zero bytes. The checksum of two parts is that of the first, advanced over the length
/// of the second, xor that of the second.</summary>
internal readonly struct CrcShift
{
    /// <summary>The effect of each value of each of a checksum's four bytes.</summary>
    private readonly uint[] _table = new uint[4 * 256];

    /// <param name="bytes">A multiple of 8.</param>
    public CrcShift(int bytes)
    {
        for (var i = 0; i < _table.Length; i++)
        {
            var crc = (uint)(i & 255) << (8 * (i >> 8));
            for (var at = 0; at < bytes; at += sizeof(ulong)) crc = BitOperations.Crc32C(crc, 0UL);
            _table[i] = crc;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public uint Apply(uint crc) =>
        _table[(byte)crc] ^ _table[256 + (byte)(crc >> 8)] ^ _table[512 + (byte)(crc >> 16)] ^ _table[768 + (crc >> 24)];
}

using System.Runtime.CompilerServices;

namespace ActorBroker.Registry.Validation;

/// <summary>Reads the variable-length numbers of Avro and Protobuf without exceptions.</summary>
internal static class Varints
{
    public const int BytesMax = 10;

    /// <returns>False if the data ends inside the number, or the number has more than 64 bits.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> data, ref int at, out ulong value)
    {
        if ((uint)at < (uint)data.Length && data[at] < 0x80)
        {
            value = data[at++];
            return true;
        }

        return TryReadLong(data, ref at, out value);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadZigZag(ReadOnlySpan<byte> data, ref int at, out long value)
    {
        var isRead = TryRead(data, ref at, out var raw);
        value = (long)(raw >> 1) ^ -(long)(raw & 1);
        return isRead;
    }

    /// <summary>Why <see cref="TryRead"/> has failed at this position.</summary>
    public static string Describe(ReadOnlySpan<byte> data, int at) => data.Length - at >= BytesMax ? "a number of more than 64 bits"
        : at == data.Length ? "no data left" : "an unfinished number at the end of the data";

    private static bool TryReadLong(ReadOnlySpan<byte> data, ref int at, out ulong value)
    {
        var (sum, next) = (0UL, at);
        for (var shift = 0; shift < 64 && (uint)next < (uint)data.Length; shift += 7)
        {
            var part = data[next++];
            sum |= (ulong)(part & 0x7F) << shift;
            if (part < (shift == 63 ? 2 : 0x80))
            {
                (value, at) = (sum, next);
                return true;
            }
        }

        value = 0;
        return false;
    }
}

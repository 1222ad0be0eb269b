namespace ActorBroker;

/// <summary>Coalesces short segments into few TLS records.</summary>
internal static class TlsRecords
{
    /// <summary>The maximum payload of a record (RFC 8446, 5.1).</summary>
    public const int BytesMax = 16 * ByteSizes.KiB;

    /// <param name="record">A scratch buffer of at least <see cref="BytesMax"/>, reusable once the call completes.</param>
    /// <param name="write">Writes one non-empty chunk.</param>
    public static async ValueTask WriteAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> segments, byte[] record, Func<ReadOnlyMemory<byte>, ValueTask> write)
    {
        var filled = 0;
        for (var i = 0; i < segments.Count; i++)
        {
            var segment = segments[i];
            if (filled > 0 && filled + segment.Length > BytesMax)
            {
                await write(record.AsMemory(0, filled)).ConfigureAwait(false);
                filled = 0;
            }

            if (segment.Length > BytesMax)
            {
                await write(segment).ConfigureAwait(false);
            }
            else
            {
                segment.CopyTo(record.AsMemory(filled));
                filled += segment.Length;
            }
        }

        if (filled > 0)
        {
            await write(record.AsMemory(0, filled)).ConfigureAwait(false);
        }
    }
}

using System.Buffers.Binary;

namespace ActorBroker.Streams.State;

/// <summary>Orders the updates of a table's key that is in several partitions of its topic: by offset within a partition, and by timestamp
/// between partitions.</summary>
/// <remarks>The table has an entry with the partition and time of each key's last update, once a record of that key was moved.</remarks>
internal static class RowOrigins
{
    /// <summary>Begins each entry's key. Alone, it marks a table that has such entries.</summary>
    private static readonly byte[] Prefix = [.. SourcePosition.Prefix, .. "origin"u8];

    /// <param name="from">The partition that the update was written to.</param>
    /// <param name="own">The partition of the table.</param>
    /// <returns>False if another partition had a newer update.</returns>
    public static bool TryAdvance(StateStore table, byte[] key, int from, int own, long timeMs)
    {
        if (table.Get(Prefix) is null)
        {
            if (from == own) return true;
            table.Put(Prefix, Row.Of([], timeMs).Stored);
        }

        byte[] at = [.. Prefix, 0, .. key];
        var origin = table.GetRow(at);
        var (partition, last) = origin.Exists ? (BinaryPrimitives.ReadInt32BigEndian(origin.Span), origin) : (own, table.GetRow(key));
        if (partition != from && last.Exists && last.TimeMs > timeMs)
        {
            return false;
        }

        if (from != own || origin.Exists)
        {
            var bytes = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(bytes, from);
            table.Put(at, Row.Of(bytes, timeMs).Stored);
        }

        return true;
    }
}

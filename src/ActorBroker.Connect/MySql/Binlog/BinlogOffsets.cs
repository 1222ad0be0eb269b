namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>Counts the offsets of one connection's events in 64 bits. Their headers have only 32, and a file exceeds 4 GiB if one group of
/// transactions does.</summary>
/// <param name="reached">No transaction of the connection is before this place. The server skips those silently.</param>
internal sealed class BinlogOffsets(BinlogPlace reached)
{
    private const long Wrap = 1L << 32;
    private BinlogPlace _last = BinlogPlace.None;

    /// <param name="next">With the offset of its header.</param>
    public long EndOf(in BinlogEvent next)
    {
        if (next.End == 0 && (_last.Offset + next.Size) % Wrap != 0)
        {
            if (next.Type == EventType.Rotate) _last = BinlogPlace.Of(next);
            return 0;
        }

        var last = next.BeginsTransaction && reached.File == _last.File && reached.Offset >= Wrap
            ? Math.Max(_last.Offset, reached.Offset)
            : _last.Offset;
        var end = (last / Wrap * Wrap) + next.End;

        // A small step back is no wrap: a connection begins with the first event of its file.
        if (last - end > Wrap / 2) end += Wrap;
        _last = next.Type == EventType.Rotate ? BinlogPlace.Of(next) : _last with { Offset = end };
        return end;
    }
}

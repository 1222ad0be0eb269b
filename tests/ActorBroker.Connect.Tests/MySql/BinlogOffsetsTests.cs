using System.Text;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.Tests.MySql;

public sealed class BinlogOffsetsTests
{
    private const long GiB = 1L << 30;

    [Fact]
    public void Offsets_keep_growing_beyond_4_GiB_until_the_next_file()
    {
        var offsets = new BinlogOffsets(BinlogPlace.None);
        offsets.EndOf(Rotate("binlog.000001", 0));
        long[] ends = [GiB, 2 * GiB, 3 * GiB, 4 * GiB, 5 * GiB, 6 * GiB, 7 * GiB, (7 * GiB) + 7, (8 * GiB) + 7];

        Assert.Equal(ends, Array.ConvertAll(ends, end => offsets.EndOf(Event(EventType.WriteRows, end, GiB))));
        Assert.Equal((8 * GiB) + 50, offsets.EndOf(Rotate("binlog.000002", (8 * GiB) + 50)));
        Assert.Equal(256, offsets.EndOf(Event(EventType.FormatDescription, 256, 252)));
    }

    [Fact]
    public void A_transaction_after_those_that_the_server_has_skipped_is_beyond_the_stored_place()
    {
        var offsets = new BinlogOffsets(new("binlog.000001", 5 * GiB));
        offsets.EndOf(Rotate("binlog.000001", 0));

        Assert.Equal(256, offsets.EndOf(Event(EventType.FormatDescription, 256, 252)));
        Assert.Equal((5 * GiB) + 42, offsets.EndOf(Event(EventType.MariaDbGtid, (5 * GiB) + 42, 42)));
    }

    private static BinlogEvent Event(EventType type, long end, long size) => new(type, 0, 1, (uint)size, unchecked((uint)end), 0, default);

    private static BinlogEvent Rotate(string file, long end) =>
        Event(EventType.Rotate, end, 43) with { Body = (byte[])[.. BitConverter.GetBytes(4L), .. Encoding.UTF8.GetBytes(file)] };
}

using System.IO.Hashing;
using ActorBroker.Connect.MySql.Binlog;
using ZstdSharp;

namespace ActorBroker.Connect.Tests.MySql;

public sealed class TransactionPayloadTests
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Packets_of_any_size_give_the_same_events_and_a_wrong_checksum_gives_no_commit(bool isCompressed, bool hasChecksum)
    {
        var rows = new byte[5000];
        new Random(1).NextBytes(rows.AsSpan(0, 1000));
        byte[] events = [.. EventOf(EventType.WriteRows, rows), .. EventOf(EventType.Xid, [7])];
        using var compressor = new Compressor();
        byte[] body = isCompressed ? [2, 1, 0, 0, .. compressor.Wrap(events)] : [0, .. events];
        var whole = EventOf(EventType.TransactionPayload, [.. body, .. new byte[hasChecksum ? 4 : 0]]);
        if (hasChecksum) Crc32.Hash(whole.AsSpan(..^4), whole.AsSpan(^4));

        for (var size = 100; size <= whole.Length; size++)
        {
            List<byte[]> bodies = [];
            Read(whole, size, bodies);
            Assert.True(bodies is [var first, [7]] && first.SequenceEqual(rows), $"packets of {size} bytes");
            if (!hasChecksum) continue;
            bodies.Clear();
            Assert.Throws<InvalidDataException>(() => Read([.. whole[..^1], (byte)~whole[^1]], size, bodies));
            Assert.DoesNotContain(bodies, each => each is [7]);
        }

        void Read(byte[] bytes, int size, List<byte[]> bodies)
        {
            using var payload = new TransactionPayload(bytes.AsSpan(0, size), hasChecksum);
            for (var at = size; ; at += size)
            {
                while (payload.TryRead(out var next)) bodies.Add(next.Body.ToArray());
                if (!payload.AwaitsPacket) return;

                // A packet arrives in many reads, and the connection asks again after each.
                for (var read = 0; read < 20; read++) Assert.False(payload.TryRead(out _));
                payload.Add(bytes.AsSpan(at, Math.Min(size, bytes.Length - at)), isLast: bytes.Length - at < size);
            }
        }
    }

    private static byte[] EventOf(EventType type, byte[] body) =>
        [0, 0, 0, 0, (byte)type, 0, 0, 0, 0, .. BitConverter.GetBytes(BinlogEvent.HeaderBytes + body.Length), .. new byte[6], .. body];
}

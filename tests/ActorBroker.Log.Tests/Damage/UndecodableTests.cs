using System.Buffers.Binary;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Damage;

/// <summary>Batches with a valid CRC whose records cannot be decoded.</summary>
public sealed class UndecodableTests
{
    private const int Batches = 100;

    [Fact]
    public void Exactly_the_undecodable_batches_are_found_withheld_and_given_up()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var (fixture, random) = (new LogFixture(), new Random(seed));
            long[] broken = [.. Enumerable.Range(0, Batches).Where(_ => random.Next(49) < seed).Select(each => (long)each)];
            var log = Write(fixture, broken);
            var intact = log.Readable().ExceptBy(broken, each => each.Key).ToArray();

            Assert.Empty(Scrub(log, decodesRecords: false));
            var found = Scrub(log, decodesRecords: true);
            found.ForEach(range => log.Damage.Verify(range.From, range.End));
            log.Damage.Save();

            Assert.Equal(found, log.Damage.Ranges);
            Assert.Equal(intact, log.Readable());
            log.Dispose();
            using var reopened = fixture.OpenRepairable();
            Assert.Equal(found, reopened.Damage.Ranges);

            reopened.RepairFrom(source: null);

            Assert.Empty(Scrub(reopened, decodesRecords: true));
            Assert.Equal(intact, reopened.Readable().Where(each => BatchView.Trust(each.Value).RecordCount > 0));
        }
    }

    [Fact]
    public void Only_a_decodable_copy_repairs_them()
    {
        using var log = Write(new LogFixture(), [5]);
        using var intact = Write(new LogFixture(), []);
        var same = log.Readable()[5];
        log.Damage.Verify(At(5), At(6));

        using var repair = log.Damage.BeginRepair(Assert.Single(log.Damage.Ranges));
        Assert.False(repair.TryAdd(same, Offset.Zero));

        log.RepairFrom(intact);
        Assert.Equal(intact.Readable(), log.Readable());
    }

    private static PartitionLog Write(LogFixture fixture, long[] broken)
    {
        var log = fixture.OpenRepairable();
        for (var i = 0; i < Batches; i++)
        {
            var batch = Hundred(i);
            if (broken.Contains(i))
            {
                batch.AsSpan(BatchView.HeaderBytes).Clear();
                var crc = Crc32C.Of(batch.AsSpan(BatchHeaderLayout.CrcFrom));
                BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(BatchHeaderLayout.CrcAt), crc);
            }

            log.Append(batch, Epoch(1));
        }

        log.Flush();
        return log;
    }

    private static List<DamagedRange> Scrub(PartitionLog log, bool decodesRecords)
    {
        List<DamagedRange> found = [];
        for (var from = log.Offsets.Start; from < log.Offsets.End;)
        {
            using var check = SegmentCheck.Of(log, from);
            for (var hasMore = true; hasMore;) hasMore = check.Advance(250, decodesRecords);
            found.AddRange(check.Damaged);
            from = check.End;
        }

        return found;
    }
}

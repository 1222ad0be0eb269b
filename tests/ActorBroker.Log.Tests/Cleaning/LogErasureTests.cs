using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActorBroker.Testing;

namespace ActorBroker.Log.Tests.Cleaning;

public sealed class LogErasureTests
{
    private static readonly string[] Erased = ["key 3", "transactional 1"];

    public static TheoryData<CrashKind> CrashKinds => [.. Enum.GetValues<CrashKind>()];

    [Theory]
    [MemberData(nameof(CrashKinds))]
    public void An_erasure_continues_after_a_crash_at_any_change_of_the_disk(CrashKind kind)
    {
        for (var (changes, isDone) = (0, false); !isDone; changes++)
        {
            var keyed = WithErasure(changes % 7, out var expected);
            keyed.Log.DefersMaintenance = true;
            keyed.Fixture.Disk.FailAfter(changes);
            var failure = Xunit.Record.Exception(() => Apply(keyed.Log));
            Assert.True(failure is null or LogIOException, $"{failure}");
            isDone = failure is null;

            keyed.Reopen(kind);
            Apply(keyed.Log);

            Assert.Equal(expected, keyed.Read());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repair_from_a_replica_that_has_not_erased_brings_nothing_back(bool hasIndex)
    {
        var (keyed, source) = (WithErasure(1, out var expected), WithErasure(1, out _));
        keyed.Log.Close();
        keyed.Log = PartitionLog.Open(keyed.Fixture.Disk, LogFixture.Folder, keyed.Fixture.Settings, keyed.Fixture.Clock, new(true));
        var (log, at) = (keyed.Log, new Offset(keyed.Read().First(each => Erased.Contains(each.Key)).Offset));
        Apply(log);
        log.Erasures.IsErased = hasIndex ? (key, _, _) => Erased.Contains(Encoding.UTF8.GetString(key.Span)) : null;
        var (file, position) = log.PlaceOf(at);
        keyed.Fixture.Damage(file, position + BatchView.HeaderBytes - 1);
        log.Damage.Verify(at, at + 1);

        using var repair = log.Damage.BeginRepair(Assert.Single(log.Damage.Ranges));
        using var copy = source.Log.ReadBatch(at);
        Assert.True(repair.TryAdd(copy!.Bytes.Span, Offset.Zero));
        while (repair.NextStep() is { } step) step.Run();
        if (!hasIndex) Apply(log);

        Assert.Equal(expected, keyed.Read());
    }

    [Fact]
    public void More_keys_than_a_pass_can_hold_take_several_passes()
    {
        var keyed = new KeyedLog(2);
        keyed.Append(60);
        keyed.Log.Settings = keyed.Log.Settings with { SegmentBytes = 1 << 26 };
        foreach (var keys in Enumerable.Range(0, 251_000).Select(number => $"other {number}").Append("key 3").Chunk(1000))
        {
            keyed.Log.Append(Erasure(keyed.Log.Offsets.End.Value, keys), new LeaderEpoch(0));
        }

        var expected = keyed.Read().FindAll(each => each.Key != "key 3");
        Apply(keyed.Log);

        Assert.Equal(expected, keyed.Read());
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void A_dropped_tail_is_erased_beyond_the_offset_only_if_its_epoch_is_older(int epoch, bool isErased)
    {
        var (keys, erasure) = (new ErasedKeys(), Erasure(10, ["ann"]));
        BatchView.Stamp(erasure, new Offset(10), new LeaderEpoch(5));
        keys.Map(erasure, Offset.Zero);
        var tail = new BatchWriter { BaseOffset = new Offset(12), Epoch = new LeaderEpoch(epoch) };
        tail.Add(0, "ann"u8, "tea"u8);

        Assert.Equal(isErased, keys.Rewrite(tail.ToArray(), Offset.Zero, new ArrayBufferWriter<byte>()));
    }

    /// <summary>The keys are written again after their erasure, and those records stay.</summary>
    private static KeyedLog WithErasure(int seed, out List<(long Offset, string Key, string? Value)> expected)
    {
        var keyed = new KeyedLog(seed);
        keyed.Append(40);
        var end = keyed.Log.Offsets.End.Value;
        keyed.Log.Append(Erasure(end, Erased), new LeaderEpoch(0));
        keyed.Append(10);
        keyed.EndTransaction(isCommitted: false);
        keyed.Log.Flush();
        expected = keyed.Read();
        Assert.NotEqual(0, expected.RemoveAll(each => each.Offset < end && Erased.Contains(each.Key)));
        return keyed;
    }

    /// <summary>Has only the fields that a log reads, at the positions that docs/development/erasure.md gives.</summary>
    private static byte[] Erasure(long end, string[] keys)
    {
        var value = new byte[18 + (60 * keys.Length)];
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(2), -1);
        foreach (var (at, key) in keys.Index())
        {
            var hash = System.IO.Hashing.XxHash128.Hash(Encoding.UTF8.GetBytes(key));
            ((byte[])[.. hash[..8], .. hash[12..]]).CopyTo(value, 18 + (60 * at));
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(18 + (60 * at) + 32), end);
        }

        return ControlRecord.Batch(ControlType.KeyVersions, value, 0);
    }

    private static void Apply(PartitionLog log)
    {
        if (!log.Erasures.IsPending) return;

        log.Erasures.BeginPass();
        log.Flush();
        log.Offsets.Committed(log.Offsets.End);
        while (log.Erasures.NextStep() is { } step)
        {
            for (var hasMore = true; hasMore;) hasMore = step.Advance(500);
            log.Erasures.CompleteStep(step);
        }

        Assert.False(log.Erasures.IsPending);
    }
}

using ActorBroker.Log.Tests.Cleaning;
using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Damage;

/// <summary>A log that is opened as repairable keeps corrupt ranges in place instead of truncating them. It never serves them, and it
/// restores them from another replica's log.</summary>
public sealed class RepairTests
{
    private const int Batches = 12;

    public enum DamageTime
    {
        WhileOpen,
        AfterClose,
        AfterCrash,
        AfterPowerFailure,
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(DamageTime.WhileOpen, 0)]
    [InlineData(DamageTime.AfterClose, 0)]
    [InlineData(DamageTime.AfterClose, 65536)]
    [InlineData(DamageTime.AfterCrash, 0)]
    [InlineData(DamageTime.AfterPowerFailure, 0)]
    public void A_flip_of_any_byte_fails_only_its_batch_until_it_is_repaired(DamageTime damageTime, int smallLogBytes)
    {
        var segmentBytes = smallLogBytes > 0 ? 4096 : 500;
        var settings = Small with { SegmentBytes = segmentBytes, IndexIntervalBytes = 150, SmallLogBytes = smallLogBytes };
        using var source = Write(new LogFixture { Settings = settings }, hasOneEpoch: smallLogBytes > 0);
        var expected = source.Readable();
        foreach (var (offset, batch) in expected)
        {
            var (file, position) = source.PlaceOf(At(offset));
            for (var at = 0; at < batch.Length; at++)
            {
                var fixture = new LogFixture { Settings = settings };
                var log = Write(fixture, hasOneEpoch: smallLogBytes > 0);
                log = Reopen(fixture, log, damageTime, () => fixture.Damage(file, position + at));

                var readable = log.Readable();

                Assert.Equal((offset, at, source.Offsets.End), (offset, at, log.Offsets.End));
                var isOffsetOrEpoch = at is < 8 or (>= 12 and < 16);
                var mayHideLastEpoch = damageTime >= DamageTime.AfterCrash && offset == expected.Keys.Last() && isOffsetOrEpoch;
                Assert.False(log.Recovery.MayLackTail && !mayHideLastEpoch, $"byte {at} of offset {offset}");
                Assert.True(readable.Count == Batches - 1 && !readable.ContainsKey(offset), $"byte {at} of offset {offset}");
                Assert.All(readable, each => Assert.Equal(expected[each.Key], each.Value));
                log = RepairAndReopenIfAsked(fixture, log, source);
                Assert.Equal(expected, log.Readable());
                Assert.Equal(source.Epochs, log.Epochs);
                Assert.Equal(source.FindMaxTimestamp(source.Offsets.End), log.FindMaxTimestamp(log.Offsets.End));
            }
        }
    }

    [Theory]
    [InlineData(DamageTime.WhileOpen)]
    [InlineData(DamageTime.AfterClose)]
    [InlineData(DamageTime.AfterCrash)]
    public void Lost_and_misdirected_writes_are_never_served(DamageTime damageTime)
    {
        for (var seed = 0; seed < 150; seed++)
        {
            var (fixture, copy, other, random) = (new LogFixture(), new LogFixture(), new LogFixture(), new Random(seed));
            var log = Fill(fixture, "mine", 100);
            using var source = Fill(copy, "mine", 100);
            Fill(other, "other", 100).Dispose();
            var (path, from) = (LogPath(40 * random.Next(3)), random.Next(3000));
            var foreign = other.Disk.Contents()[LogPath(0)];
            var bytes = seed % 2 == 0 ? new byte[512] : foreign.AsSpan(from, 512).ToArray();
            var position = random.Next(1300);
            if (seed % 2 == 1 && (position - from) % 100 == 0) continue;    // batches with the very same offsets cannot be told apart

            log = Reopen(fixture, log, damageTime, () => Write(fixture, path, position, bytes));

            var expected = source.Readable();
            Assert.Equal(At(100), log.Offsets.End);
            Assert.InRange(log.Readable().Count, 90, 96);
            Assert.All(log.Readable(), each => Assert.Equal(expected[each.Key], each.Value));
            log.RepairFrom(source);
            Assert.Equal(copy.Disk.Contents()[path], fixture.Disk.Contents()[path]);
        }
    }

    [Fact]
    public void Dense_flips_hardly_ever_take_an_intact_batch_with_them()
    {
        var (flipped, hidden) = (0, 0);
        for (var seed = 0; seed < 20; seed++)
        {
            var (fixture, random) = (new LogFixture { Settings = LogSettings.Default }, new Random(seed));
            using var log = Fill(fixture, "mine", 1000);
            var positions = Enumerable.Range(0, 200).Select(_ => random.Next(100_000)).Distinct().ToArray();
            Array.ForEach(positions, position => fixture.Damage(LogPath(0), position));
            var damaged = positions.Select(position => (long)(position / 100)).ToHashSet();

            var readable = log.Readable();

            Assert.DoesNotContain(readable.Keys, damaged.Contains);
            (flipped, hidden) = (flipped + damaged.Count, hidden + 1000 - damaged.Count - readable.Count);
        }

        Assert.InRange(hidden, 0, flipped / 500);
    }

    [Theory]
    [InlineData(0, -1)]
    [InlineData(40, -1)]
    [InlineData(80, -1)]
    [InlineData(40, 0)]
    [InlineData(40, 1200)]
    [InlineData(40, 1234)]
    [InlineData(80, 0)]
    [InlineData(80, 1234)]
    public void A_segment_that_is_missing_or_cut_off_is_restored(long segment, int length)
    {
        var fixture = new LogFixture();
        using var source = Fill(new LogFixture(), "mine", 100);
        var log = Fill(fixture, "mine", 100);
        log.Offsets.Committed(At(100));
        log.DeleteBefore(At(1));
        log = Reopen(fixture, log, DamageTime.AfterClose, () =>
        {
            if (length < 0) fixture.Disk.DeleteFile(LogPath(segment));
            else fixture.Cut(LogPath(segment), length);
        });

        Assert.Equal((At(1), At(100), segment == 80), (log.Offsets.Start, log.Offsets.End, log.Recovery.MayLackTail));
        log.Append(Hundred(100), Epoch(1));
        source.Append(Hundred(100), Epoch(1));
        log = Reopen(fixture, log, DamageTime.AfterCrash, () => { });
        Assert.Contains(100, log.Readable().Keys);
        log.RepairFrom(source);

        Assert.Equal(source.Readable().Skip(1), log.Readable());
    }

    [Theory]
    [InlineData(20, 0, new[] { 0 })]
    [InlineData(20, 65536, new[] { 0 })]
    [InlineData(200, 0, new[] { 0 })]
    [InlineData(200, 0, new[] { 0, 40 })]
    [InlineData(200, 0, new[] { 40, 80, 120 })]
    [InlineData(200, 0, new[] { 0, 40, 80, 120, 160 })]
    public void Missing_segments_are_restored_as_segments_of_the_usual_size(int count, int smallLogBytes, int[] missing)
    {
        var fixture = new LogFixture { Settings = Small with { SmallLogBytes = smallLogBytes } };
        using var source = Fill(new LogFixture(), "mine", count);
        var log = Reopen(
            fixture, Fill(fixture, "mine", count), DamageTime.AfterClose,
            () => Array.ForEach(missing, segment => fixture.Disk.DeleteFile(LogPath(segment))));

        log.RepairFrom(source);

        Assert.Equal(source.Readable(), log.Readable());
        Assert.All(fixture.Disk.Contents().Values, bytes => Assert.InRange(bytes.Length, 0, Small.SegmentBytes + 300));
        Assert.Equal(source.Readable(), Reopen(fixture, log, DamageTime.AfterPowerFailure, () => { }).Readable());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repaired_batch_is_known_as_aborted_as_soon_as_it_can_be_read(bool isCopied)
    {
        var fixture = new LogFixture();
        using var source = WriteTransactions(new LogFixture());
        var log = WriteTransactions(fixture);
        var (file, later) = log.PlaceOf(At(2));
        log = Reopen(fixture, log, DamageTime.AfterCrash, () => Array.ForEach([62, later + 62], at => fixture.Damage(file, at)));

        if (isCopied)
        {
            using var repair = log.Damage.BeginRepair(log.Damage.Ranges[0]);
            Assert.True(repair.TryAdd(source.Readable()[0], Offset.Zero));
            repair.NextStep()!.Run();
        }
        else
        {
            fixture.Damage(file, 62);
            log.Damage.Verify(At(0), At(1));
        }

        Assert.Contains(0, log.Readable().Keys);
        Assert.Equal([new AbortedTransaction(7, At(0), At(1))], log.AbortedBetween(At(0), At(1)));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void A_last_batch_whose_epoch_is_lost_is_reported_unless_only_one_epoch_is_possible(int lastEpoch, bool isReported)
    {
        var fixture = new LogFixture();
        var log = Fill(fixture, "mine", 2);
        log.Append(Hundred(2), Epoch(lastEpoch));
        var (file, position) = log.PlaceOf(At(2));
        log.Dispose();
        Write(fixture, file, (int)position, fixture.Disk.Contents()[file][..(int)(position / 2)]);

        log = fixture.OpenRepairable(epochMax: lastEpoch);

        Assert.Equal((At(3), isReported), (log.Offsets.End, log.Recovery.MayLackTail));
    }

    [Fact]
    public void Damage_that_ends_in_the_last_batch_s_base_offset_does_not_lengthen_the_log()
    {
        var fixture = new LogFixture();
        var log = Fill(fixture, "mine", 2);
        log.Append(Hundred(2), Epoch(1));
        log.Append(Hundred(3), Epoch(1));
        var (file, position) = log.PlaceOf(At(2));
        log.Dispose();
        Write(fixture, file, (int)position, [.. Enumerable.Repeat((byte)0xAB, 100), 0, 0, 0, 0, 0, 0x20, 0]);

        log = fixture.OpenRepairable(epochMax: 1);

        Assert.Equal((At(2), true), (log.Offsets.End, log.Recovery.MayLackTail));
    }

    [Theory]
    [InlineData(80)]
    [InlineData(9)]
    public void A_log_without_repair_remembers_that_it_cut_off_a_damaged_last_batch(int damagedByte)
    {
        var fixture = new LogFixture();
        var log = Fill(fixture, "mine", 2);
        log.Append(Hundred(2), Epoch(1));
        var (file, position) = log.PlaceOf(At(2));
        log.Dispose();
        Write(fixture, file, (int)position + damagedByte, [0x01]);

        fixture.Open().Dispose();
        using var reopened = fixture.Open();

        Assert.Equal((At(2), true), (reopened.Offsets.End, reopened.Recovery.MayLackTail));
    }

    [Fact]
    public void A_lost_tail_is_reported_until_the_next_append()
    {
        var fixture = new LogFixture();
        Fill(fixture, "mine", 10).Dispose();
        Write(fixture, LogPath(0), 700, new byte[300]);

        fixture.OpenRepairable().Dispose();
        var log = fixture.OpenRepairable();

        Assert.Equal((At(7), true), (log.Offsets.End, log.Recovery.MayLackTail));
        log.Append(Hundred(7), Epoch(2));
        log.Dispose();
        Assert.False(fixture.OpenRepairable().Recovery.MayLackTail);
    }

    [Theory]
    [InlineData(CrashKind.LoseUnflushed)]
    [InlineData(CrashKind.TearWrites)]
    [InlineData(CrashKind.LoseSectors)]
    public void A_power_failure_is_not_taken_for_damage(CrashKind kind)
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var fixture = new LogFixture();
            var log = Fill(fixture, "mine", 1 + (seed % 50));
            for (var i = 0; i < 50; i++) log.Append(Batch(new string('v', seed * i % 900)), Epoch(2));
            log.Dispose();
            fixture.Crash(kind, seed);

            log = fixture.OpenRepairable(hasKeptPower: false);

            log.Damage.Verify(Offset.Zero, log.Offsets.End);
            Assert.Empty(log.Damage.Ranges);
            Assert.True(log.Offsets.End > At(seed % 50));
        }
    }

    [Fact]
    public void Replicas_that_are_compacted_differently_repair_each_other()
    {
        for (var seed = 0; seed < 120; seed++)
        {
            var (damaged, other, random) = (new KeyedLog(seed), new KeyedLog(seed), new Random(seed));
            damaged.Log.Dispose();
            damaged.Log = damaged.Fixture.OpenRepairable();
            for (var round = 0; round < 3; round++)
            {
                foreach (var each in new[] { damaged, other })
                {
                    each.Append(30);
                    each.EndTransaction(isCommitted: round != 1);
                    if (random.Next(2) == 0) each.Clean();
                }
            }

            for (var flips = 0; flips < 3; flips++)
            {
                var (file, position) = damaged.Log.PlaceOf(At(random.NextInt64(damaged.Log.Offsets.End.Value)));
                damaged.Fixture.Damage(file, position + random.Next(BatchView.HeaderBytes));
            }

            damaged.Log.RepairFrom(other.Log);

            damaged.Check();
            damaged.Clean();
            damaged.Reopen(CrashKind.LoseUnflushed);
            damaged.Check();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crash_at_any_point_of_a_repair_leaves_the_range_damaged_or_replaced(bool hasCopy)
    {
        using var source = Fill(new LogFixture(), "mine", 100);
        var expected = source.Readable();
        for (var (changes, isDone) = (0, false); !isDone; changes++)
        {
            var fixture = new LogFixture();
            var log = Fill(fixture, "mine", 100);
            fixture.Damage(LogPath(80), 580);
            fixture.Disk.FailAfter(changes);
            isDone = Xunit.Record.Exception(() => log.RepairFrom(hasCopy ? source : null)) is null;
            fixture.Disk.ClearFaults();
            log.Dispose();
            fixture.Crash(CrashKind.LoseSectors, changes);

            log = fixture.OpenRepairable(hasKeptPower: false);

            Assert.Equal(expected.Where(each => each.Key != 85), log.Readable().Where(each => each.Key != 85));
            Assert.True(!isDone || log.Damage.Ranges.Count == 0);
            log.RepairFrom(hasCopy ? source : null);
            Assert.Equal(hasCopy ? 100 : 99, ValuesFrom(log, Offset.Zero).Length);
        }
    }

    [Fact]
    public void A_damaged_abort_marker_keeps_its_transaction_undecided_until_it_is_repaired()
    {
        var fixture = new LogFixture();
        using var source = WriteTransactions(new LogFixture());
        var log = WriteTransactions(fixture);
        var (file, position) = log.PlaceOf(At(1));

        log = Reopen(fixture, log, DamageTime.AfterCrash, () => fixture.Damage(file, position + 70));
        log = Reopen(fixture, log, DamageTime.AfterClose, () => { });
        log.Offsets.Committed(log.Offsets.End);

        Assert.Equal((true, At(0)), (log.LacksProducerState, log.LastStable));
        log.RepairFrom(source);
        Assert.Equal((false, At(4)), (log.LacksProducerState, log.LastStable));
        Assert.Equal([new AbortedTransaction(7, At(0), At(1))], log.AbortedBetween(At(0), At(4)));
    }

    [Fact]
    public void Accepting_a_loss_writes_the_markers_again()
    {
        var fixture = new LogFixture();
        var log = WriteTransactions(fixture);
        foreach (var (file, position) in new[] { log.PlaceOf(At(1)), log.PlaceOf(At(3)) }) fixture.Damage(file, position + 70);

        log.RepairFrom(source: null);

        using var rebuilt = new LogFixture().Open();
        foreach (var batch in log.Readable().Values) rebuilt.StageReplicated(batch);
        rebuilt.WriteStaged();
        Assert.Equal([new AbortedTransaction(7, At(0), At(1))], rebuilt.AbortedBetween(At(0), At(4)));
        Assert.Equal(Offset.None, rebuilt.FirstOpenTransaction);
    }

    [Fact]
    public void A_late_duplicate_of_an_abort_that_was_written_again_is_still_recognized()
    {
        var fixture = new LogFixture();
        using var log = WriteTransactions(fixture);
        var abort = ControlRecord.EndMarker(ControlType.Abort, 7, 0, 0, 1000, number: 2);
        log.Append(NextTransaction(), Epoch(1));
        log.Append(abort, Epoch(1));
        var (file, position) = log.PlaceOf(At(5));
        fixture.Damage(file, position + 70);

        log.RepairFrom(source: null);

        using var rebuilt = new LogFixture().Open();
        foreach (var batch in log.Readable().Values) rebuilt.StageReplicated(batch);
        rebuilt.WriteStaged();
        Assert.Equal(AppendVerdict.Duplicate, rebuilt.Stage(abort, Epoch(1)).Verdict);

        static byte[] NextTransaction()
        {
            var batch = new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 2, IsTransactional = true };
            batch.Add(1000, "key"u8, "value"u8);
            return batch.ToArray();
        }
    }

    [Theory]
    [InlineData(0, true)]    // a data batch, but the log cannot read it to rule out an older commit marker
    [InlineData(1, false)]
    [InlineData(3, false)]
    public void Only_remembered_markers_are_known_to_survive_a_loss(int damaged, bool mayLoseMarker)
    {
        var fixture = new LogFixture();
        var log = WriteTransactions(fixture);
        var (file, position) = log.PlaceOf(At(damaged));
        fixture.Damage(file, position + 65);
        log.Readable();

        using var repair = log.Damage.BeginRepair(Assert.Single(log.Damage.Ranges));

        Assert.Equal(mayLoseMarker, repair.MayLoseMarker(repair.Range.End));
    }

    [Fact]
    public void A_damaged_length_allocates_no_buffer_of_that_size_and_large_batches_stay_readable()
    {
        const int Large = 9 * ByteSizes.MiB;
        var fixture = new LogFixture { Settings = Small with { SegmentBytes = ByteSizes.GiB } };
        using var log = Fill(fixture, "small", 1);
        for (var i = 0; i < 2; i++) log.Append(Batch(new string('x', Large)), Epoch(1));
        Write(fixture, LogPath(0), 8, [1]);    // the first batch's length grows by 16 MiB

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        using var check = SegmentCheck.Of(log, At(0));
        check.Advance(1);
        Assert.Throws<LogCorruptException>(() => log.Read(At(0), log.Offsets.End, 1000, firstBatchWhole: true));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, Large);
        Assert.Equal((At(0), At(1)), (check.Damaged[0].From, check.Damaged[0].End));
        Assert.Equal([1, 2], log.Readable().Keys);
    }

    [Fact]
    public void Truncating_inside_a_damaged_range_keeps_its_earlier_part_and_voids_its_repair()
    {
        var fixture = new LogFixture();
        using var source = Fill(new LogFixture(), "mine", 20);
        var log = Fill(fixture, "mine", 20);
        Write(fixture, LogPath(0), 500, new byte[600]);
        log.Readable();
        using var repair = log.Damage.BeginRepair(log.Damage.Ranges[0]);

        log.TruncateTo(At(8));
        log.Append(Hundred(8), Epoch(2));

        Assert.True(repair.IsVoid);
        Assert.Equal([0, 1, 2, 3, 4, 8], log.Readable().Keys);
        log.RepairFrom(source);
        Assert.Equal(source.Readable().Take(8), log.Readable().Take(8));
    }

    [Fact]
    public void Checks_slices_and_compaction_find_the_same_damage_and_a_saved_list_survives_a_restart()
    {
        var fixture = new LogFixture();
        var log = Fill(fixture, "mine", 100);
        log.Offsets.Committed(At(100));
        fixture.Damage(LogPath(0), 515);    // the epoch of offset 5
        using var slice = new LogSlice(log, Offset.Zero, At(100));

        using var check = SegmentCheck.Of(log, Offset.Zero);
        var steps = Enumerable.Range(0, 100).TakeWhile(_ => check.Advance(250)).Count();

        Assert.InRange(steps, 10, 16);
        Assert.Equal((4000, At(5), At(6)), (check.BytesChecked, Assert.Single(check.Damaged).From, check.Damaged[0].End));
        Assert.Equal(500, slice.ReadBatches(0, new byte[4096]));
        Assert.True(log.Damage.Locate(Assert.Throws<LogCorruptException>(() => slice.ReadBatches(500, new byte[4096]))));
        Assert.False(log.IsCleaningDue(KeyedLog.AtOnce));
        log.Damage.Save();
        log.Close();
        using var closed = SegmentCheck.OfFile(fixture.Disk, Folder, Offset.Zero, At(40));
        Assert.True(closed.Advance(int.MaxValue));
        Assert.Equal(check.Damaged, closed.Damaged);
        Assert.Equal(check.Damaged, fixture.OpenRepairable().Damage.Ranges);
    }

    [Fact]
    public void Compaction_stops_at_a_batch_whose_epoch_has_become_that_of_its_predecessor()
    {
        var fixture = new LogFixture();
        var log = Fill(fixture, "mine", 5);
        log.Append(Hundred(5), Epoch(1 ^ 0x40));
        log.Roll();
        log.Flush();
        log.Offsets.Committed(log.Offsets.End);
        fixture.Damage(LogPath(0), 515);

        using var step = log.BeginCleaning(KeyedLog.AtOnce, keysMax: 10)!.Next()!;

        Assert.True(log.Damage.Locate(Assert.Throws<LogCorruptException>(() => step.Advance(int.MaxValue))));
        Assert.Equal(At(5), Assert.Single(log.Damage.Ranges).From);
    }

    private static PartitionLog RepairAndReopenIfAsked(LogFixture fixture, PartitionLog log, PartitionLog source)
    {
        try
        {
            log.RepairFrom(source);
            return log;
        }
        catch (LogIOException cause) when (cause.Message.Contains("corrected its leader epochs", StringComparison.Ordinal))
        {
            return Reopen(fixture, log, DamageTime.AfterCrash, () => { });
        }
    }

    private static PartitionLog Reopen(LogFixture fixture, PartitionLog log, DamageTime damageTime, Action damage)
    {
        if (damageTime == DamageTime.AfterClose) log.Close();
        else if (damageTime != DamageTime.WhileOpen) log.Dispose();
        if (damageTime == DamageTime.AfterPowerFailure) fixture.Crash(CrashKind.LoseUnflushed);
        damage();
        return damageTime == DamageTime.WhileOpen ? log : fixture.OpenRepairable(damageTime != DamageTime.AfterPowerFailure, epochMax: 9);
    }

    /// <summary>Writes batches in one or three leader epochs. The third epoch begins after the recovery point.</summary>
    private static PartitionLog Write(LogFixture fixture, bool hasOneEpoch)
    {
        var log = fixture.OpenRepairable();
        for (var i = 0; i < Batches; i++)
        {
            log.Append(Batch(1000 + (i * 7 % 5), [.. Enumerable.Repeat($"v{i}", 1 + (i % 3))]), Epoch(hasOneEpoch ? 1 : 1 + (i / 5)));
            if (i is 7 or Batches - 1) log.Flush();
        }

        return log;
    }

    private static PartitionLog Fill(LogFixture fixture, string value, int count)
    {
        var log = fixture.OpenRepairable();
        for (var i = 0; i < count; i++) log.Append(Batch($"{value} {i}".PadRight(32, '.')), Epoch(1));
        log.Flush();
        return log;
    }

    /// <summary>An aborted and a committed transaction of one producer, with one record each.</summary>
    private static PartitionLog WriteTransactions(LogFixture fixture)
    {
        var log = fixture.OpenRepairable();
        for (var i = 0; i < 2; i++)
        {
            var writer = new BatchWriter { IsTransactional = true, ProducerId = 7, ProducerEpoch = 0, BaseSequence = i };
            writer.Add(-1, NullableBytes.Null, new byte[] { 1 });
            log.Append(writer.ToArray(), Epoch(1));
            log.Append(ControlRecord.EndMarker(i == 0 ? ControlType.Abort : ControlType.Commit, 7, 0, 0, 1000, i), Epoch(1));
        }

        return log;
    }

    private static void Write(LogFixture fixture, string path, int position, byte[] bytes)
    {
        using var file = fixture.Disk.Open(path);
        file.Write(bytes, position);
    }
}

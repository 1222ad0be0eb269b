using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Recovery;

/// <summary>A log that notes the end of each write knows what it has lost, and never claims a loss that did not happen.</summary>
public sealed class WrittenEndTests
{
    private static readonly string OutsidePath = Folder + ".end";

    private readonly LogFixture _fixture = new();

    [Fact]
    public void Every_cut_of_an_unflushed_log_becomes_a_damaged_range_up_to_the_written_end()
    {
        _ = Written(3);
        _fixture.Crash();
        var crashed = _fixture.Disk;
        for (var length = 0; length < 300; length++)
        {
            _fixture.Disk = crashed.Copy();
            _fixture.Cut(LogPath(0), length);

            using var log = Open();

            var range = Assert.Single(log.Damage.Ranges);
            Assert.Equal((At(length / 100), At(3), At(3), Epoch(1)), (range.From, range.End, log.Offsets.End, log.LastEpoch));
        }
    }

    [Fact]
    public void Every_cut_of_a_replicated_log_is_reported_with_the_end_that_it_had()
    {
        _ = Written(3);
        _fixture.Crash();
        var crashed = _fixture.Disk;
        for (var length = 0; length < 300; length++)
        {
            _fixture.Disk = crashed.Copy();
            _fixture.Cut(LogPath(0), length);

            using var log = Open(keepsLostOffsets: false);

            Assert.Equal((At(length / 100), At(3), true), (log.Offsets.End, log.Recovery.LostEnd, log.Recovery.MayLackTail));
            Assert.Empty(log.Damage.Ranges);
        }
    }

    [Fact]
    public void The_lost_end_is_reported_after_crashes_and_clean_closes_until_the_next_append()
    {
        _ = Written(3);
        _fixture.Crash();
        _fixture.Cut(LogPath(0), 100);
        _ = Open(keepsLostOffsets: false);
        _fixture.Crash(CrashKind.LoseUnflushed);
        Open(hasKeptPower: false).Close();

        var reopened = Open();
        reopened.Append(Hundred(1), Epoch(2));
        _fixture.Crash();
        using var continued = Open();

        Assert.Equal((At(3), null), (reopened.Recovery.LostEnd, continued.Recovery.LostEnd));
    }

    [Theory]
    [InlineData(200, null)]
    [InlineData(100, 2L)]
    public void After_a_reboot_only_flushed_records_count_as_damage(int length, long? lostEnd)
    {
        var log = Written(2);
        log.Flush();
        log.Append(Hundred(2), Epoch(1));
        _fixture.Crash();
        _fixture.Cut(LogPath(0), length);

        using var rebooted = Open(hasKeptPower: false);

        Assert.Equal((lostEnd, lostEnd is not null), (rebooted.Recovery.LostEnd?.Value, rebooted.Recovery.MayLackTail));
    }

    [Fact]
    public void After_a_reboot_the_loss_is_reported_once_and_is_no_damaged_range()
    {
        _ = Written(3);
        _fixture.Crash();
        _fixture.Cut(LogPath(0), 100);

        var rebooted = Open(hasKeptPower: false);
        _fixture.Crash();
        using var killed = Open();

        Assert.Equal((true, At(1)), (rebooted.Recovery.HasLostWrites, rebooted.Offsets.End));
        Assert.Equal((false, At(1)), (killed.Recovery.HasLostWrites, killed.Offsets.End));
        Assert.Empty(killed.Damage.Ranges);
    }

    [Fact]
    public void Writes_that_a_failed_flush_has_dropped_are_reported()
    {
        var log = Written(3);
        _fixture.Disk.Fail(DiskOperation.Flush, SegmentFileName.Log);
        Assert.Throws<LogIOException>(log.Flush);
        log.Dispose();
        _fixture.Disk.ClearFaults();
        _fixture.Cut(LogPath(0), 200);

        using var reopened = Open();

        Assert.Equal((true, At(2)), (reopened.Recovery.HasLostWrites, reopened.Offsets.End));
    }

    [Fact]
    public void Truncation_is_no_loss()
    {
        Written(3).TruncateTo(At(1));
        _fixture.Crash();

        using var log = Open();

        Assert.Equal((false, At(1)), (log.Recovery.HasLostWrites, log.Offsets.End));
        Assert.Empty(log.Damage.Ranges);
    }

    [Fact]
    public void A_closed_log_leaves_neither_the_file_nor_a_handle()
    {
        Written(3).Close();

        Assert.Equal((false, 0), (_fixture.Disk.FileExists(PathOf(WrittenEnd.FileName)), _fixture.Disk.OpenFiles));
    }

    [Fact]
    public void Damage_that_was_cut_off_is_reported_again_until_the_owner_has_stored_it()
    {
        _ = _fixture.Written(3, flush: false);
        _fixture.Crash();
        _fixture.Disk.Corrupt(LogPath(0), 200, Enumerable.Repeat((byte)0xAB, 100).ToArray());
        Assert.True(Open().Recovery.HasCutDamage);
        _fixture.Crash();

        var again = Open();
        again.Damage.SetCutTail(again.Recovery.End);
        _fixture.Crash(CrashKind.LoseUnflushed);
        using var stored = Open(hasKeptPower: false);

        Assert.True(again.Recovery.HasCutDamage);
        Assert.Equal((false, At(2)), (stored.Recovery.HasCutDamage, stored.Damage.CutTail));
    }

    [Fact]
    public void A_damaged_record_of_a_cut_tail_still_counts()
    {
        var log = Written(3);
        log.Damage.SetCutTail(At(2));
        log.Close();
        _fixture.Damage(PathOf(LogDamage.CutTailFileName), 10);

        using var reopened = Open();

        Assert.Equal(Offset.Zero, reopened.Damage.CutTail);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public void A_commit_offset_stays_untracked_through_restarts_until_the_next_write(bool isWrittenAgain, long committed)
    {
        var options = new RecoveryOptions(HasKeptPower: true) { WrittenEndPath = OutsidePath };
        WriteBeforeItHasAPath();
        _fixture.Crash();
        var restarted = Open(options);
        restarted.Offsets.Committed(At(2));
        if (isWrittenAgain) restarted.Append(Hundred(3), Epoch(1));
        _fixture.Crash();

        using var reopened = Open(options);

        Assert.Equal((At(committed), !isWrittenAgain), (reopened.Recovery.Committed, reopened.Recovery.HasUntrackedCommit));
    }

    [Theory]
    [InlineData("first write")]
    [InlineData("truncation")]
    [InlineData("reset")]
    public void No_interrupted_change_loses_the_commit_offset_or_claims_a_loss(string change)
    {
        var options = new RecoveryOptions(HasKeptPower: true) { WrittenEndPath = OutsidePath };
        var (batches, committed) = change == "first write" ? (0, 0) : (3, 1);
        var isComplete = false;
        for (var changes = 0; !isComplete; changes++)
        {
            _fixture.Disk = new();
            var log = Open(options);
            for (var i = 0; i < batches; i++)
            {
                if (i > committed) log.Offsets.Committed(At(committed));
                log.Append(Hundred(i), Epoch(1));
            }

            _fixture.Disk.FailAfter(changes);
            isComplete = Xunit.Record.Exception(change switch
            {
                "first write" => new Action(() => log.Append(Hundred(0), Epoch(1))),
                "truncation" => () => log.TruncateTo(At(2)),
                _ => () => log.StartOver(At(100), Epoch(2)),
            }) is not LogIOException;
            _fixture.Crash();

            using var reopened = Open(options);

            var (report, hasRecords) = (reopened.Recovery, reopened.Offsets.End > reopened.Offsets.Start);
            Assert.False(report.HasLostWrites || report.LostEnd is not null, $"a loss after {changes} changes");
            if (hasRecords) Assert.Equal((changes, false, At(committed)), (changes, report.HasUntrackedCommit, report.Committed));
        }
    }

    [Fact]
    public void A_power_failure_after_a_truncation_brings_back_neither_the_end_nor_the_commit_offset()
    {
        var options = new RecoveryOptions(HasKeptPower: true) { WrittenEndPath = OutsidePath };
        var first = Open(options);
        for (var i = 0; i < 3; i++) first.Append(Hundred(i), Epoch(1));
        first.Offsets.Committed(At(3));
        first.Flush();
        _fixture.Crash();
        _fixture.Disk = _fixture.Disk.Copy();
        Open(options).TruncateTo(At(1));
        _fixture.Crash(CrashKind.LoseUnflushed);

        using var rebooted = Open(options with { HasKeptPower = false });

        Assert.Equal((At(1), At(1), false), (rebooted.Offsets.End, rebooted.Recovery.Committed, rebooted.Recovery.MayLackTail));
    }

    /// <summary>Three batches, of which two are committed.</summary>
    private void WriteBeforeItHasAPath()
    {
        var log = Open(new RecoveryOptions());
        for (var i = 0; i < 3; i++) log.Append(Hundred(i), Epoch(1));
        log.Offsets.Committed(At(2));
    }

    private PartitionLog Open(RecoveryOptions options) =>
        PartitionLog.Open(_fixture.Disk, Folder, _fixture.Settings with { TracksWrittenEnd = true }, _fixture.Clock, options);

    private PartitionLog Open(bool hasKeptPower = true, bool keepsLostOffsets = true) =>
        Open(new RecoveryOptions(hasKeptPower) { KeepsLostOffsets = keepsLostOffsets });

    private PartitionLog Written(int count)
    {
        var log = Open();
        for (var i = 0; i < count; i++) log.Append(Hundred(i), Epoch(1));
        return log;
    }
}

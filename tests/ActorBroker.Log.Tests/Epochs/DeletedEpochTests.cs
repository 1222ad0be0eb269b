using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Epochs;

public sealed class DeletedEpochTests
{
    [Theory]
    [InlineData(CrashKind.LoseNothing, true)]
    [InlineData(CrashKind.LoseUnflushed, true)]
    [InlineData(CrashKind.LoseUnflushed, false)]
    public void The_last_epoch_survives_the_deletion_of_all_records_and_a_crash(CrashKind crash, bool byRetention)
    {
        var fixture = new LogFixture();
        using (var log = fixture.Written(2))
        {
            log.Append(Hundred(2), Epoch(5));
            log.Offsets.Committed(At(3));
            fixture.Clock.Advance(TimeSpan.FromDays(1));
            if (byRetention) log.ApplyRetention(TimeSpan.FromHours(1), bytes: null, At(3));
            else log.DeleteBefore(At(3));
        }

        fixture.Crash(crash);

        using var reopened = fixture.Open();
        Assert.Equal((At(3), At(3), Epoch(5)), (reopened.Offsets.Start, reopened.Offsets.End, reopened.LastEpoch));
    }

    [Theory]
    [InlineData(CrashKind.LoseNothing)]
    [InlineData(CrashKind.LoseUnflushed)]
    public void A_crash_at_any_step_of_a_log_reset_keeps_the_old_or_the_new_epoch(CrashKind crash)
    {
        var isComplete = false;
        for (var changes = 0; !isComplete; changes++)
        {
            var fixture = new LogFixture();
            using (var log = fixture.Open())
            {
                log.Append(Hundred(0), Epoch(5));
                log.Flush();
                fixture.Disk.FailAfter(changes);

                // StartOver empties the log and continues it at a given offset, as after InstallSnapshot.
                isComplete = Xunit.Record.Exception(() => log.StartOver(At(100), Epoch(7))) is not LogIOException;
            }

            fixture.Disk.ClearFaults();
            fixture.Crash(crash);

            using var reopened = fixture.Open();
            Assert.Contains(reopened.LastEpoch, isComplete ? [Epoch(7)] : (LeaderEpoch[])[Epoch(5), Epoch(7)]);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_last_epoch_of_an_empty_log_survives_an_older_epoch_file(bool isReset)
    {
        var fixture = new LogFixture();
        var options = new RecoveryOptions(EpochMax: 5) { WrittenEndPath = Folder + ".end" };
        using (var log = Open())
        {
            log.Append(Hundred(0), Epoch(1));
            log.Append(Hundred(1), Epoch(5));
            log.Offsets.Committed(At(2));
            fixture.Clock.Advance(TimeSpan.FromDays(1));
            if (isReset) log.StartOver(At(100), Epoch(5));
            else log.ApplyRetention(TimeSpan.FromHours(1), bytes: null, At(2));
        }

        var older = new EpochHistory(fixture.Disk, Folder) { WritesChecksum = true };
        older.Assign(Epoch(1), At(0));
        older.Save();

        using var reopened = Open();
        Assert.Equal((Epoch(5), false), (reopened.LastEpoch, reopened.Recovery.MayLackTail));

        PartitionLog Open() =>
            PartitionLog.Open(fixture.Disk, Folder, fixture.Settings with { TracksWrittenEnd = true }, fixture.Clock, options);
    }

    [Fact]
    public void A_crash_that_leaves_no_segment_keeps_the_last_epoch()
    {
        var fixture = new LogFixture();
        using (var log = fixture.Open())
        {
            log.Append(Hundred(0), Epoch(5));
            fixture.Disk.Fail(DiskOperation.Open, LogName(100));
            Assert.Throws<LogIOException>(() => log.StartOver(At(100), Epoch(7)));
        }

        fixture.Crash(CrashKind.LoseNothing);
        Assert.False(fixture.Disk.FileExists(LogPath(0)));

        using var reopened = fixture.Open();
        Assert.Equal((At(100), At(100), Epoch(5)), (reopened.Offsets.Start, reopened.Offsets.End, reopened.LastEpoch));
    }
}

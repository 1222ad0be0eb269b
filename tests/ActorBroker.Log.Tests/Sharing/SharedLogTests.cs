using System.Text;
using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;
using static ActorBroker.Log.Tests.Sharing.SharingNode;

namespace ActorBroker.Log.Tests.Sharing;

public sealed class SharedLogTests
{
    private const int FirstGroupAt = SharedLogFile.HeaderBytes, GroupBytes = SharedLogFile.HeaderBytes;

    private readonly SharingNode _node = Enrolled();

    private MemoryDisk Disk => _node.Disk;

    [Fact]
    public void One_flush_makes_the_records_of_all_logs_durable()
    {
        var flushed = new List<string>();
        Disk.Syncing = flushed.Add;
        _node.Append(0, "a");
        _node.Append(1, "b");

        Assert.Equal(2, _node.MakeDurable(0, 1));

        Assert.Equal([SharedPath], flushed);
        Assert.Equal((At(3), At(4)), (_node[0].Offsets.Flushed, _node[0].Offsets.Durable));
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal(["0", "1", "2", "a"], _node.ValuesOf(0));
        Assert.Equal(["0", "1", "2", "b"], _node.ValuesOf(1));
        Assert.False(_node[0].Recovery.MayLackTail);
    }

    [Fact]
    public void Small_records_reach_their_segment_in_large_pieces_and_survive_the_process_meanwhile()
    {
        var writes = 0;
        Disk.Fails = (operation, path) => operation == DiskOperation.Write && path == SegmentOf(0) && ++writes < 0;
        string[] values = ["0", "1", "2", .. Enumerable.Range(3, 12).Select(i => $"{i}".PadRight(7000, '.'))];
        foreach (var value in values[3..]) _node.Append(0, value, mayBuffer: true);
        Assert.Equal(1, writes);
        Assert.Equal(values, _node.ValuesOf(0));

        _node.MakeDurable(0);
        _node.Append(0, "durable", mayBuffer: true);
        Assert.Equal(1, _node.MakeDurable(0));
        _node.Append(0, "not durable", mayBuffer: true);
        _node.Restart(CrashKind.LoseNothing);

        Assert.Equal([.. values, "durable"], _node.ValuesOf(0));
        Assert.False(_node[0].Recovery.MayLackTail);
    }

    [Fact]
    public void A_buffered_record_that_the_shared_log_has_lost_is_reported_without_a_reboot_too()
    {
        _node.Append(0, "a", mayBuffer: true);
        _node.MakeDurable(0);
        Disk.Crash(CrashKind.LoseNothing, new Random(1));
        Disk.DeleteFile(SharedPath);
        _node.Start();

        Assert.Equal(At(4), _node[0].Recovery.LostEnd);
    }

    [Fact]
    public void Buffered_records_that_a_full_disk_refuses_stay_readable_and_are_replayed()
    {
        _node.Append(0, "a", mayBuffer: true);
        _node.MakeDurable(0);
        Disk.BytesMax = Disk.BytesUsed;

        Assert.Throws<LogIOException>(() => _node.Append(0, "b"));
        Assert.Equal("a", _node.ValuesOf(0)[^1]);
        _node.Close(0, isClean: false);
        Disk.BytesMax = long.MaxValue;
        Assert.Equal(["0", "1", "2", "a"], _node.ValuesOf(0));
    }

    [Fact]
    public void Records_are_lost_if_that_flush_does_nothing()
    {
        Disk.IgnoresFlushesIn = SharedPath;
        _node.Write(0, "a");
        _node.Restart(CrashKind.LoseUnflushed);

        Assert.Equal(["0", "1", "2"], _node.ValuesOf(0));
    }

    [Fact]
    public void A_large_write_flushes_its_own_segment_and_the_next_small_one_does_not()
    {
        _node[0].Settings = _node.Settings with { BatchBytesMax = SharedLogBytes };

        Assert.False(_node.Write(0, new string('x', SharedLogBytes / 8)));
        Assert.True(_node.Write(0, "a"));
    }

    [Fact]
    public void A_full_ring_declines_until_it_is_reclaimed_and_then_wraps()
    {
        var shared = Enumerable.Range(3, 20).Count(i => _node.Write(0, $"{i}"));
        Assert.Equal((SharedLogBytes / GroupBytes) - 1, shared);

        Assert.True(_node.RunJobs());
        Assert.True(_node.Write(0, "23"));
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal(Enumerable.Range(0, 24).Select(i => $"{i}"), _node.ValuesOf(0));
    }

    [Fact]
    public void A_replay_does_not_bring_back_truncated_records()
    {
        _node.Write(0, "truncated");
        _node[0].TruncateTo(At(3));
        _node.Restart(CrashKind.LoseUnflushed);

        Assert.Equal(["0", "1", "2"], _node.ValuesOf(0));
    }

    [Fact]
    public void A_flush_from_before_a_truncation_makes_nothing_durable()
    {
        _node.Append(0, "old");
        var flush = _node[0].TryBeginSharedFlush()!;
        _node.Run(flush);
        _node[0].TruncateTo(At(3));
        _node.Append(0, "new");

        Assert.False(_node[0].CompleteSharedFlush(flush));
        Assert.Equal(At(3), _node[0].Offsets.Durable);
    }

    [Fact]
    public void A_new_log_in_the_same_folder_gets_no_entries_of_the_old_one()
    {
        _node.Write(0, "old");
        _node.Close(0, isClean: false);
        LogFolders.Delete(Disk, FolderOf(0));
        Array.ForEach(["a", "b", "c"], value => _node.Write(0, value));
        _node.Restart(CrashKind.LoseUnflushed);

        Assert.Equal(["a", "b", "c"], _node.ValuesOf(0));
    }

    [Fact]
    public void A_wipe_leaves_no_record_in_the_file_and_loses_none()
    {
        _node.Write(0, "secret");
        var mark = _node.Shared.RequestWipe();
        Assert.Equal((false, true), (_node.Shared.HasWiped(mark), Holds("secret")));

        Assert.True(_node.RunJobs());

        Assert.Equal((true, false), (_node.Shared.HasWiped(mark), Holds("secret")));
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal("secret", _node.ValuesOf(0)[^1]);
    }

    [Fact]
    public void A_sweep_wipes_a_ring_that_does_not_overwrite_itself()
    {
        _node.Write(0, "secret");
        _node.Writer.Sweep();
        _node.RunJobs();

        Assert.Equal((false, false), (Holds("secret"), _node.Writer.HasRecords));
    }

    [Fact]
    public void After_a_failed_flush_the_logs_flush_by_themselves_and_the_file_is_replaced()
    {
        _node.Write(1, "a");
        (Disk.DropsPagesOfFailedFlush, var flushes) = (true, 0);
        Disk.Fails = (operation, path) => operation == DiskOperation.Flush && path == SharedPath && ++flushes > 0;

        Assert.False(_node.Write(0, "b"));
        Assert.False(_node.Write(0, "c"));
        Assert.True(_node.RunJobs());
        Assert.Equal(1, flushes);

        Disk.Fails = null;
        Assert.True(_node.Write(0, "d"));
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal(["b", "c", "d"], _node.ValuesOf(0)[3..]);
        Assert.Equal(["a"], _node.ValuesOf(1)[3..]);
    }

    [Fact]
    public void A_power_failure_before_a_failed_file_is_replaced_costs_no_tail()
    {
        Disk.Fail(DiskOperation.Flush, SharedLog.FileName);
        _node.Write(0, "a");
        _node.RunJobs(mayCreate: false);
        _node.Restart(CrashKind.LoseUnflushed);

        Assert.Equal(("a", false), (_node.ValuesOf(0)[^1], _node[0].Recovery.MayLackTail));
    }

    [Fact]
    public void A_log_whose_own_flush_fails_keeps_its_entries_until_it_is_reopened()
    {
        _node.Write(0, "a");
        Disk.DropsPagesOfFailedFlush = true;
        Disk.Fail(DiskOperation.Flush, LogName(0));
        var mark = _node.Shared.RequestWipe();

        Assert.False(_node.RunJobs());
        Assert.Throws<LogIOException>(() => _node.Append(0, "b"));
        _node.Close(0, isClean: false);
        Assert.False(_node.RunJobs());

        Disk.Shorten(SegmentOf(0), 3 * Batch("0").Length);    // the kernel has evicted the page that it could not write
        Assert.Equal(["0", "1", "2", "a"], _node.ValuesOf(0));
        Assert.Equal((true, true), (_node.RunJobs(), _node.Shared.HasWiped(mark)));
    }

    [Fact]
    public void A_log_that_the_start_cannot_write_to_is_replayed_when_it_is_opened()
    {
        _node.Write(0, "a");
        _node.Write(1, "b");
        Disk.Fails = (operation, path) => operation == DiskOperation.Write && path == SegmentOf(0);
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal(("b", false), (_node.ValuesOf(1)[^1], _node.RunJobs()));

        Disk.Fails = null;

        Assert.Equal(("a", true), (_node.ValuesOf(0)[^1], _node.RunJobs()));
        Assert.False(_node.Shared.MayHaveRecords);
    }

    [Theory]
    [InlineData("flip in the first group")]
    [InlineData("flip in the last group")]
    [InlineData("zeros in the first group")]
    [InlineData("both headers")]
    [InlineData("shortened")]
    [InlineData("deleted")]
    [InlineData("that of a clean stop")]
    [InlineData("that of another process")]
    [InlineData("flip in the log's file")]
    public void Damage_counts_as_a_lost_tail_only_after_a_reboot(string damage)
    {
        foreach (var kind in (CrashKind[])[CrashKind.LoseNothing, CrashKind.LoseUnflushed])
        {
            var node = Enrolled();
            node.Write(0, "a");
            node.Write(0, "b");
            node.Disk.Crash(kind, new Random(1));
            Apply(damage, node.Disk);
            node.Start();
            node.Restart(CrashKind.LoseNothing);    // the finding outlasts the file

            Assert.Equal(kind != CrashKind.LoseNothing, node[0].Recovery is { MayLackTail: true, HasCutDamage: true });
            Assert.Equal(kind == CrashKind.LoseNothing, node.ValuesOf(0).Length == 5);
        }
    }

    [Theory]
    [InlineData(10)]
    [InlineData(SharedLogSector.Bytes + 10)]
    public void One_copy_of_the_header_is_enough(int position)
    {
        _node.Write(0, "a");
        Disk.Corrupt(SharedPath, position, [0xFF]);
        _node.Restart(CrashKind.LoseUnflushed);

        Assert.Equal(("a", false), (_node.ValuesOf(0)[^1], _node[0].Recovery.MayLackTail));
    }

    [Fact]
    public void An_older_copy_of_a_segment_gets_no_entries_that_do_not_continue_it()
    {
        _node.Write(0, "a");
        Disk.Crash(CrashKind.LoseUnflushed, new Random(1));
        Disk.Shorten(SegmentOf(0), Batch("0").Length);
        _node.Start();

        Assert.Equal(["0"], _node.ValuesOf(0));
        Assert.True(_node[0].Recovery.MayLackTail);
    }

    [Fact]
    public void A_clean_stop_leaves_a_header_and_no_open_file()
    {
        _node.Write(0, "a");
        _node.Close(0);
        _node.Close(1);
        _node.Writer.BeginClose();
        Assert.True(_node.RunJobs());

        Assert.Equal((0, 2 * SharedLogSector.Bytes), (Disk.OpenFiles, Disk.Peek(SharedPath).Length));
        _node.Restart(CrashKind.LoseUnflushed);
        Assert.Equal((null, true), (_node.Replay, _node[0].Recovery.WasClean));
    }

    [Fact]
    public void The_file_is_not_created_on_a_disk_that_is_short_of_space()
    {
        var node = new SharingNode();
        node.Disk.Size = 10 * SharedLogBytes;
        node.Write(0, "a");

        Assert.False(node.RunJobs());
        Assert.Equal(2 * SharedLogSector.Bytes, node.Disk.Peek(SharedPath).Length);
    }

    private static void Apply(string damage, MemoryDisk disk) => (damage switch
    {
        "flip in the first group" => () => disk.Corrupt(SharedPath, FirstGroupAt + 40, [0x55]),
        "flip in the last group" => () => disk.Corrupt(SharedPath, FirstGroupAt + GroupBytes + 40, [0x55]),
        "zeros in the first group" => () => disk.Corrupt(SharedPath, FirstGroupAt, new byte[GroupBytes]),
        "both headers" => () => disk.Corrupt(SharedPath, 0, new byte[SharedLogFile.HeaderBytes]),
        "shortened" => () => disk.Shorten(SharedPath, FirstGroupAt + GroupBytes),
        "that of a clean stop" => () => SharedLogFile.Empty(disk, SharedPath, process: 0),
        "that of another process" => () => SharedLogFile.Create(disk, SharedPath, SharedLogBytes, process: 99).Dispose(),
        "deleted" => () => disk.DeleteFile(SharedPath),
        _ => (Action)(() => disk.Corrupt(Path.Combine(FolderOf(0), SharedTailFile.FileName), 10, [0x55])),
    })();

    private bool Holds(string value) => Disk.Peek(SharedPath, isDurable: true).AsSpan().IndexOf(Encoding.UTF8.GetBytes(value)) >= 0;
}

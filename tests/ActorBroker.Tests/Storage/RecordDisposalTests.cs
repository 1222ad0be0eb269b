using ActorBroker.Log;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;
using Akka.Event;

namespace ActorBroker.Tests.Storage;

public sealed class RecordDisposalTests
{
    private const int CopyBytes = 10_000;

    [Theory]
    [InlineData(false, false, 0, 0)]
    [InlineData(false, true, 1, 0)]
    [InlineData(true, false, 2, 2)]
    [InlineData(true, true, 2, 1)]
    public void A_suspended_node_sets_aside_each_deleted_log_that_the_trash_does_not_take(
        bool isSuspended, bool hasTrash, int copies, int alarms)
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "data", TimeProvider.System);
        var (disposal, folder) = (storage.Disposal, storage.FolderOf(new("orders", 0)));
        disposal.Connect(new FixedDecisions(hasTrash ? TopicFate.Trashed : TopicFate.Deleted), TimeSpan.Zero, NoLogger.Instance);
        if (isSuspended) disposal.Suspend("a test has gone back in time");

        for (var deletions = 0; deletions < 2; deletions++)
        {
            disk.CreateFolder(folder);
            disk.Replace(Path.Combine(folder, TrashFolder.NameOf(0, TrashFolder.SegmentSuffix)), new byte[CopyBytes]);
            disposal.RemoveFolder(folder, Removal.Unassigned, Guid.AllBitsSet);
        }

        Assert.False(disk.FolderExists(folder));
        Assert.Equal(copies, disk.BytesUsed / CopyBytes);
        Assert.Equal(alarms, disposal.SetAside.Entries.Count(entry => entry.Kind == SetAsideKind.Records));
    }

    [Fact]
    public void A_suspended_node_with_a_full_disk_keeps_a_deleted_log_until_it_has_noticed_the_shortage()
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "data", TimeProvider.System);
        var (disposal, folder) = (storage.Disposal, storage.FolderOf(new("orders", 0)));
        var segment = Path.Combine(folder, TrashFolder.NameOf(0, TrashFolder.SegmentSuffix));
        disposal.Connect(new FixedDecisions(TopicFate.Deleted), TimeSpan.Zero, NoLogger.Instance);
        disposal.Suspend("a test has gone back in time");
        disk.CreateFolder(folder);
        disk.Replace(segment, new byte[CopyBytes]);
        disk.BytesMax = disk.BytesUsed;

        Assert.Throws<LogIOException>(() => disposal.RemoveFolder(folder, Removal.Unassigned, Guid.AllBitsSet));
        Assert.True(disk.FileExists(segment));

        storage.Space.Shortage = "the disk is full";
        disposal.RemoveFolder(folder, Removal.Unassigned, Guid.AllBitsSet);
        Assert.Equal(disk.BytesMax - CopyBytes, disk.BytesUsed);
    }

    [Theory]
    [InlineData(false, "Tail Unflushed")]
    [InlineData(true, "Records Rollback")]
    public void A_dropped_tail_without_a_commit_offset_raises_one_alarm(bool isSuspended, string kinds)
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "data", TimeProvider.System);
        var (disposal, folder) = (storage.Disposal, storage.FolderOf(new("orders", 0)));
        disposal.Connect(new FixedDecisions(TopicFate.Exists), TimeSpan.FromDays(1), NoLogger.Instance);
        if (isSuspended) disposal.Suspend("a test has gone back in time");
        using var log = PartitionLog.Open(disk, folder, LogSettings.Default, TimeProvider.System, new RecoveryOptions());
        var batch = new BatchWriter();
        batch.Add(1, NullableBytes.Null, new byte[1]);
        log.Append(batch.ToArray(), LeaderEpoch.Zero);

        disposal.Truncate(log, Offset.Zero, Removal.UntrackedTail);

        Assert.Equal(kinds.Split(' '), disposal.SetAside.Entries.Select(entry => $"{entry.Kind}").Order());
    }

    [Fact]
    public void A_dropped_tail_keeps_its_damaged_batch_beside_the_intact_ones()
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "data", TimeProvider.System);
        var (disposal, folder) = (storage.Disposal, storage.FolderOf(new("orders", 0)));
        var segment = Path.Combine(folder, TrashFolder.NameOf(0, TrashFolder.SegmentSuffix));
        using var log = PartitionLog.Open(disk, folder, LogSettings.Default, TimeProvider.System, new RecoveryOptions());
        for (byte value = 0; value < 3; value++)
        {
            var batch = new BatchWriter();
            batch.Add(1, NullableBytes.Null, new[] { value });
            log.Append(batch.ToArray(), LeaderEpoch.Zero);
        }

        var size = disk.Peek(segment).Length / 3;
        disk.Corrupt(segment, (2 * size) - 1, [0xff]);
        var before = disk.Peek(segment);
        log.Damage.Verify(Offset.Zero, log.Offsets.End);

        disposal.Truncate(log, Offset.Zero, Removal.CommittedTail);

        var entry = disposal.SetAside.PathOf(disposal.SetAside.Entries.Single());
        var intact = Path.Combine(entry, "orders-0", Path.GetFileName(segment));
        Assert.Equal([.. before[..size], .. before[(2 * size)..]], disk.Peek(intact));
        Assert.Equal(before[size..(2 * size)], disk.Peek(Path.Combine(entry, TrashFolder.NameOf(1, RecordDisposal.CutSuffix))));
    }
}

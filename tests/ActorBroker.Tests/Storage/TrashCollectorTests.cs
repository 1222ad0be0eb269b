using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;
using Akka.Event;

namespace ActorBroker.Tests.Storage;

public sealed class TrashCollectorTests
{
    private const int CopyBytes = 10_000;

    private readonly MemoryDisk _disk = new();
    private readonly NodeStorage _storage;
    private readonly string _older, _newer;

    public TrashCollectorTests()
    {
        _storage = new NodeStorage(_disk, "data", TimeProvider.System);
        _newer = Fill(_storage.Disposal.Trash.LogOf($"{Guid.Empty:N}-10", 0));
        _older = Fill(_storage.Disposal.Trash.RemovedOf($"{Guid.AllBitsSet:N}-9", 0));
        _storage.Disposal.RemoveFolder(Fill(_storage.FolderOf(new("unknown", 0))), Removal.Unknown);
    }

    private TrashCollector Collector => new(_storage, NoLogger.Instance);

    [Fact]
    public void A_shortage_takes_the_oldest_deliberate_deletion_first_and_never_what_has_an_alarm()
    {
        Collector.Evict(needsSpace: () => _disk.BytesUsed >= 3 * CopyBytes);
        Assert.Equal((false, true), (_disk.FolderExists(_older), _disk.FolderExists(_newer)));

        Collector.Evict(needsSpace: () => true);
        Assert.Equal(1, _disk.BytesUsed / CopyBytes);
        Assert.False(_disk.FolderExists(_newer));
    }

    [Fact]
    public void A_suspension_outlasts_a_power_failure_and_a_damaged_note_and_keeps_everything()
    {
        var disposal = _storage.Disposal;
        disposal.Suspend("a test has gone back in time");
        _disk.Crash(CrashKind.LoseUnflushed, new Random(1));
        _disk.Replace(Path.Combine(disposal.SetAside.PathOf(disposal.SetAside.Entries[^1]), "reason.txt"), [0xff]);
        disposal.SetAside.Load();

        Collector.Collect(new FixedDecisions(TopicFate.Deleted), (_, _) => 0);
        Assert.Equal(3, _disk.BytesUsed / CopyBytes);

        disposal.Purge(disposal.SetAside.Entries.Single(entry => entry.Kind == SetAsideKind.Rollback));
        Collector.Collect(new FixedDecisions(TopicFate.Deleted), (_, _) => 0);
        Assert.Equal(1, _disk.BytesUsed / CopyBytes);
    }

    /// <summary>The metadata lists neither the deleted log nor the removed segments. A trashed topic has another entry.</summary>
    [Theory]
    [InlineData("Deleted", false, 0)]
    [InlineData("Exists", false, 1)]
    [InlineData("Trashed", false, 1)]
    [InlineData("Unknown", false, 2)]
    [InlineData("Exists", true, 2)]
    [InlineData("Trashed", true, 2)]
    [InlineData("Unknown", true, 2)]
    public void A_directory_without_an_entry_is_set_aside_unless_it_was_purged(string fate, bool isSuspended, int kept)
    {
        var disposal = _storage.Disposal;
        disposal.Purge(disposal.SetAside.Entries.Single());
        if (isSuspended) disposal.Suspend("a test has gone back in time");

        Collector.Collect(new FixedDecisions(Enum.Parse<TopicFate>(fate)), (_, _) => 0);

        Assert.Empty(disposal.Trash.List());
        Assert.Equal(kept, _disk.BytesUsed / CopyBytes);
        Assert.Equal(kept, disposal.SetAside.Entries.Count(entry => entry.Kind == SetAsideKind.Records));
    }

    [Fact]
    public void The_mark_of_the_metadata_is_durable_before_the_trash_takes_segments()
    {
        var (trash, path) = (_storage.Disposal.Trash, Path.Combine(_storage.DataFolder, DataFolder.MarkName));
        _disk.Replace(path, [1]);
        using (var mark = _disk.Open(path)) mark.Write([2], 0);

        trash.Create(trash.RemovedOf($"{Guid.Empty:N}-11", 0));
        _disk.Crash(CrashKind.LoseUnflushed, new Random(1));

        Assert.Equal([2], _disk.ReadAll(path));
    }

    private string Fill(string folder)
    {
        _disk.CreateFolder(folder);
        _disk.Replace(Path.Combine(folder, TrashFolder.NameOf(0, TrashFolder.SegmentSuffix)), new byte[CopyBytes]);
        return folder;
    }
}

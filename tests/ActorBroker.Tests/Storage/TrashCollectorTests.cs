using System.Collections.Immutable;
using ActorBroker.Messages;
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

    private TrashCollector Collector => new(_storage, NoLogger.Instance, RestoreSources.None);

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
    public void A_shortage_spares_the_entries_and_tails_that_are_being_restored()
    {
        var (setAside, node) = (_storage.Disposal.SetAside, new NodeId(1));
        var tail = setAside.Add(SetAsideKind.Tail, "orders", "it is being restored");
        setAside.Add(SetAsideKind.Tail, "orders", "it is not");

        new TrashCollector(_storage, NoLogger.Instance, new([$"{Guid.AllBitsSet:N}-9", tail.IdOn(node)], node)).Evict(() => true);

        Assert.Equal((true, false), (_disk.FolderExists(_older), _disk.FolderExists(_newer)));
        Assert.Equal([tail], setAside.Entries.Where(entry => entry.Kind == SetAsideKind.Tail));
    }

    /// <summary>The trash has segments that were written 30, 20, 10 and 0 hours ago, and the log has one more.</summary>
    [Theory]
    [InlineData("retention.ms", 15 * TimeSpan.MillisecondsPerHour, false, 20)]
    [InlineData("retention.ms", 40 * TimeSpan.MillisecondsPerHour, false, 0)]
    [InlineData("retention.bytes", 4 * CopyBytes, false, 10)]
    [InlineData("retention.bytes", 0, false, 30)]
    [InlineData("retention.bytes", 0, true, 0)]
    public void Removed_segments_leave_when_the_earlier_retention_would_have_removed_them(
        string setting, long value, bool isRestored, long start)
    {
        var clock = new Microsoft.Extensions.Time.Testing.FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        var (disk, entry) = (new MemoryDisk { Clock = clock }, $"{Guid.Empty:N}-1");
        var storage = new NodeStorage(disk, "data", clock);
        var (trash, live) = (storage.Disposal.Trash, storage.FolderOf(new("orders", 0)));
        var removed = trash.RemovedOf(entry, 0);
        Array.ForEach([removed, live], disk.CreateFolder);
        disk.Replace(Path.Combine(removed, TrashFolder.NameOf(0, TrashFolder.StartSuffix)), []);
        disk.Replace(Path.Combine(live, TrashFolder.NameOf(40, TrashFolder.SegmentSuffix)), new byte[CopyBytes]);
        for (var offset = 0; offset < 40; offset += 10)
        {
            clock.Advance(TimeSpan.FromHours(10));
            using var segment = disk.Open(Path.Combine(removed, TrashFolder.NameOf(offset, TrashFolder.SegmentSuffix)));
            segment.Write(new byte[CopyBytes], 0);
        }

        var collector = new TrashCollector(storage, NoLogger.Instance, new(isRestored ? [entry] : [], new NodeId(1)));
        var defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults;
        var before = defaults.With(ImmutableDictionary<string, string>.Empty.Add(setting, $"{value}"));
        collector.ApplyEarlierRetention(entry, 0, before, live);
        collector.Collect(new FixedDecisions(TopicFate.Trashed), (_, _) => 0);

        Assert.Equal([start], trash.OffsetsIn(removed, TrashFolder.StartSuffix));
        Assert.Equal(start, trash.OffsetsIn(removed, TrashFolder.SegmentSuffix)[0]);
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

using System.IO.Compression;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Migration;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Testing;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Migration;

/// <summary>The migration of the directories that the releases have written, on a disk that can lose its power.</summary>
public sealed class DataMigrationTests
{
    private const string Folder = "node-1", WithStatesBesideLogs = "cluster-format-0.zip", WithOneCopy = "cluster-1.2.0.zip";

    public static TheoryData<string> Fixtures => [.. typeof(DataMigrationTests).Assembly.GetManifestResourceNames()];

    [Theory]
    [MemberData(nameof(Fixtures))]
    public void A_power_failure_at_any_step_leads_to_the_same_directory(string fixture) => AssertSurvivesEachStep(Unpack(fixture));

    [Theory]
    [MemberData(nameof(Fixtures))]
    public void No_old_file_is_left_and_every_log_keeps_its_bytes_and_has_a_state(string fixture)
    {
        var disk = Unpack(fixture);
        var (segments, format) = (SegmentsOf(disk), NodeProperties.Read(disk, Folder)!.Format);

        Migrate(disk);

        var stored = StoredHardStates.Read(StorageOn(disk));
        Assert.Equal(segments, SegmentsOf(disk));
        Assert.DoesNotContain(disk.Contents().Keys, path => Path.GetFileName(path) is LegacyStateFile.Name or "partitions.asleep");
        Assert.Equal((false, null), (stored.NeedsRewrite, stored.Damage));
        Assert.Contains(NodeStorage.MetadataId, stored.States.Keys);
        Assert.Empty(LostIn(disk));
        var properties = NodeProperties.Read(disk, Folder)!;
        Assert.Equal((format == 8 ? 8 : 9, false), (properties.Format, properties.IsMigrating));
    }

    [Fact]
    public void Each_state_beside_a_log_is_taken_as_it_is()
    {
        var disk = Unpack(WithStatesBesideLogs);
        var files = disk.Contents().Where(file => Path.GetFileName(file.Key) == LegacyStateFile.Name).ToArray();

        Migrate(disk);

        var states = StoredHardStates.Read(StorageOn(disk)).States.Values;
        Assert.InRange(files.Length, 2, states.Count);
        Assert.All(files, file => Assert.Contains(states, events => file.Value.AsSpan().EndsWith(events[^1].Payload)));
    }

    [Fact]
    public void A_state_that_1_5_0_has_left_beside_a_log_counts_only_without_a_newer_one()
    {
        var disk = Unpack("cluster-1.5.0.zip");
        var (storage, topic) = (StorageOn(disk), Guid.AllBitsSet);
        var idle = NodeStorage.PersistenceIdOf("idle-0", topic);
        disk.CreateFolder(storage.LogFolderOf(idle));
        disk.Replace(Path.Combine(storage.LogFolderOf(idle), FolderTopic.FileName), FolderTopic.Encode(topic));
        var old = LegacyStateWriter.File(2, (3, "term-started-1", [3]));
        Array.ForEach([idle, NodeStorage.MetadataId], id => disk.Replace(LegacyStateFile.PathOf(storage, id), old));
        var before = StatesOf(disk);

        AssertSurvivesEachStep(disk.Copy());
        Migrate(disk);

        Assert.Equal([$"{idle} 3 term-started-1 03"], StatesOf(disk).Except(before));
        Assert.Empty(before.Except(StatesOf(disk)));
    }

    [Fact]
    public void A_damaged_state_beside_a_log_is_lost_and_its_file_is_kept()
    {
        var disk = Unpack(WithStatesBesideLogs);
        var path = disk.Contents().Keys.First(path => path.Contains("orders-") && Path.GetFileName(path) == LegacyStateFile.Name);
        disk.Corrupt(path, 0, [0xFF]);

        AssertSurvivesEachStep(disk.Copy());
        Migrate(disk);

        Assert.Contains("orders-", Assert.Single(LostIn(disk)));
        Assert.True(disk.FileExists(path));
    }

    /// <summary>An earlier state must never stand in for a damaged one, because it may lack a vote.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_damaged_single_copy_loses_only_the_state_that_was_hit(bool wasSetAside)
    {
        var disk = Unpack(WithOneCopy);
        var path = HardStates.PathIn(StorageOn(disk));
        disk.Corrupt(path, disk.Peek(path).AsSpan().IndexOf("partition:orders-0"u8), [0xFF]);
        if (wasSetAside) disk.Rename(path, HardStatesMigration.SetAsidePathIn(StorageOn(disk)));

        AssertSurvivesEachStep(disk.Copy());
        Migrate(disk);

        Assert.StartsWith("partition:orders-0", Assert.Single(LostIn(disk)), StringComparison.Ordinal);
        Assert.False(disk.FileExists(HardStatesMigration.SetAsidePathIn(StorageOn(disk))));
    }

    private static void AssertSurvivesEachStep(MemoryDisk original)
    {
        var (expected, before) = (original.Copy(), FilesOf(original));
        var oldFormat = NodeProperties.Read(original, Folder)!.Format;
        Migrate(expected);
        var (files, states) = (FilesOf(expected), StatesOf(expected));
        var isComplete = false;
        for (var changes = 0; !isComplete; changes++)
        {
            foreach (var kind in Enum.GetValues<CrashKind>())
            {
                var disk = original.Copy();
                disk.FailAfter(changes);
                isComplete = Xunit.Record.Exception(() => Migrate(disk)) is not LogIOException;
                disk.Crash(kind, new Random(changes));

                // As long as the earlier release would start, it finds what it has left.
                if (oldFormat < 8 && NodeProperties.Read(disk, Folder)!.Format == oldFormat) Assert.Equal(before, FilesOf(disk));
                Migrate(disk);
                disk.Crash(CrashKind.LoseUnflushed, new Random(changes));

                Assert.Equal(files, FilesOf(disk));
                Assert.Equal(states, StatesOf(disk));
            }
        }
    }

    private static void Migrate(MemoryDisk disk) => DataMigration.Run(new NodeStorage(disk, Folder, TimeProvider.System)
    {
        Identity = new DataIdentity(disk, Folder, new NodeId(1), Guid.AllBitsSet, BrokerRelease.Current),
    });

    private static NodeStorage StorageOn(MemoryDisk disk) => new(disk, Folder, TimeProvider.System);

    /// <summary>Without temporary files, and without the hard states, whose generation counts the attempts.</summary>
    private static string[] FilesOf(MemoryDisk disk) =>
    [
        .. disk.Contents().Where(file => !file.Key.EndsWith(".tmp", StringComparison.Ordinal))
            .Where(file => Path.GetFileName(file.Key) is not (HardStates.FileName or $"{HardStates.FileName}.copy"))
            .Select(file => $"{file.Key} {file.Value.Length} {Crc32C.Of(file.Value)}"),
    ];

    private static uint[] SegmentsOf(MemoryDisk disk) =>
        [.. disk.Contents().Where(file => Path.GetExtension(file.Key) == ".log").Select(file => Crc32C.Of(file.Value)).Order()];

    private static string[] StatesOf(MemoryDisk disk) =>
    [
        .. StoredHardStates.Read(StorageOn(disk)).States.Values.SelectMany(events => events)
            .Select(each => $"{each.Id} {each.SequenceNr} {each.Manifest} {Convert.ToHexString(each.Payload)}")
            .Order(StringComparer.Ordinal),
    ];

    private static IEnumerable<string> LostIn(MemoryDisk disk) =>
        StatesOf(disk).Where(state => state.Contains(StoredHardStates.LostManifest, StringComparison.Ordinal));

    private static MemoryDisk Unpack(string fixture)
    {
        var disk = new MemoryDisk();
        using var zip = new ZipArchive(typeof(DataMigrationTests).Assembly.GetManifestResourceStream(fixture)!);
        foreach (var entry in zip.Entries.Where(IsNeeded))
        {
            using var content = new MemoryStream();
            entry.Open().CopyTo(content);
            disk.CreateFolder(Path.GetDirectoryName(MemoryDisk.Native(entry.FullName))!);
            disk.Replace(entry.FullName, content.ToArray());
        }

        return disk.Copy();

        static bool IsNeeded(ZipArchiveEntry entry) => entry.FullName.StartsWith(Folder, StringComparison.Ordinal)
            && entry.Name.Length > 0 && !entry.Name.EndsWith(".reserve", StringComparison.Ordinal);
    }
}

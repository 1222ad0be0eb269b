using System.Buffers.Binary;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Replication;

public sealed class HardStatesTests
{
    private static readonly Guid Topic = new(1, 2, 3, new byte[8]);
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void Full_state_replaces_earlier_entries_and_events_add_to_it()
    {
        using (var states = Open(_disk, partitions: 2))
        {
            states.Write([Event(0, 1), Event(1, 1)]);
            states.Write([Event(0, 2), Event(1, 2, isWhole: false)]);
            Assert.Equal(["2", "1 2", ""], Texts(states, 3));
        }

        using var again = Open(_disk, partitions: 2);
        Assert.Equal(["2", "1 2", ""], Texts(again, 3));
        again.Write([Event(2, 1)]);
        Assert.Equal(["2", "1 2", "1"], Texts(again, 3));
        Assert.Equal(2, _disk.OpenFiles);
    }

    [Fact]
    public void Batched_writes_share_one_flush_per_copy()
    {
        using var states = Open(_disk, partitions: 1000);
        states.Write([Event(0, 1)]);
        var flushes = _disk.Calls[DiskOperation.Flush];
        states.Write([.. Enumerable.Range(0, 1000).Select(partition => Event(partition, 2))]);
        Assert.Equal(flushes + 2, _disk.Calls[DiskOperation.Flush]);
    }

    /// <summary>Writes until the file is rewritten once more, crashing after each disk operation in turn, in every crash mode.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public void Written_state_survives_a_crash_at_any_step()
    {
        foreach (var kind in Enum.GetValues<CrashKind>())
        {
            var hasEnded = false;
            for (var step = 0; !hasEnded; step++)
            {
                var disk = new MemoryDisk();
                var states = Open(disk, partitions: 3);
                disk.FailAfter(step);
                var written = new long[3];
                var tried = new long[3];
                try
                {
                    for (var number = 1; number <= 8; number++)
                    {
                        tried = [number, Math.Max(tried[1], number - 4), number];
                        states.Write([Event(0, number, bytes: 400_000), Event(2, number)]);
                        (written[0], written[2]) = (number, number);
                        if (number > 4)
                        {
                            states.Write([Event(1, number - 4)]);
                            written[1] = number - 4;
                        }
                    }

                    states.Close();
                    hasEnded = true;
                }
                catch (LogIOException)
                {
                    // The injected failure ends the writes. The crash and the recovery follow.
                }

                states.Dispose();
                disk.Crash(kind, new Random(step));
                using var reopened = Open(disk, partitions: 3);
                Assert.Null(reopened.Damage);
                for (var partition = 0; partition < 3; partition++)
                {
                    var found = reopened.Find(IdOf(partition)) is [.., var last] ? last.SequenceNr : 0;
                    Assert.True(
                        written[partition] <= found && found <= tried[partition],
                        $"{kind}, step {step}: {partition} has {found}, wrote {written[partition]}, tried {tried[partition]}");
                }
            }
        }
    }

    [Fact]
    public void Write_after_a_failure_rewrites_the_file_and_loses_nothing()
    {
        foreach (var operation in new[] { DiskOperation.Write, DiskOperation.Flush })
        {
            var disk = new MemoryDisk();
            using var states = Open(disk, partitions: 2);
            states.Write([Event(0, 1), Event(1, 1)]);
            disk.Fail(operation, HardStates.FileName, bytesWritten: 20);

            Assert.Throws<LogIOException>(() => states.Write([Event(0, 2)]));
            Assert.Equal(["1", "1"], Texts(states, 2));
            states.Write([Event(1, 2)]);
            disk.Crash(CrashKind.LoseUnflushed, new Random(1));

            using var reopened = Open(disk, partitions: 2);
            Assert.Equal(["1", "2"], Texts(reopened, 2));
        }
    }

    [Fact]
    public void Grown_file_is_compacted_without_deleted_partitions()
    {
        using var states = Open(_disk, partitions: 3);
        states.Write([Event(0, 1), Event(1, 1, bytes: 100_000), Event(NodeStorage.MetadataId, 1)]);
        _disk.DeleteFolder(FolderOf(0));
        states.WritePassivated([(IdOf(0), null)]);
        for (var number = 1; number < 40; number++)
        {
            states.Write([Event(2, number, bytes: 100_000)]);
        }

        Assert.Equal(["", "1", "39"], Texts(states, 3));
        Assert.Single(states.Find(NodeStorage.MetadataId));
        Assert.InRange(_disk.ReadAll(Path)!.Length, 200_000, 2_000_000);
    }

    [Fact]
    public void State_outlives_a_deleted_directory_unless_it_is_released()
    {
        using var states = Open(_disk, partitions: 1);
        states.Write([Event(0, 1)]);
        _disk.DeleteFolder(FolderOf(0));

        states.Close();

        Assert.Single(states.Find(IdOf(0)));
    }

    [Fact]
    public void A_new_topic_of_the_same_name_has_no_state()
    {
        using var states = Open(_disk, partitions: 1);
        states.Write([Event(0, 5)]);
        var newId = NodeStorage.PersistenceIdOf(new TopicPartition("t", 0), new Guid(9, 9, 9, new byte[8]));
        Assert.Empty(states.Find(newId));

        states.Write([Event(newId, 1)]);
        Assert.Single(states.Find(newId));
        Assert.Empty(states.Find(IdOf(0)));
    }

    [Theory]
    [InlineData("")]
    [InlineData(".copy")]
    public void No_flipped_byte_of_one_copy_loses_a_state(string copy)
    {
        WriteHistory();
        var whole = _disk.ReadAll(Path)!;
        for (var at = 0; at < whole.Length; at++)
        {
            var disk = _disk.Copy();
            disk.Corrupt(Path + copy, at, [(byte)(whole[at] ^ 4)]);
            AssertRepaired(disk);
        }
    }

    /// <summary>Within one copy, a lost last write looks like a write that was never acknowledged, so only the other copy can reveal the
    /// loss.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(".copy")]
    public void No_lost_or_misdirected_write_of_one_copy_loses_a_state(string copy)
    {
        WriteHistory();
        var whole = _disk.ReadAll(Path)!;
        int[] starts = [.. HardStatesFile.Read(whole).Events.Select(each => (int)each.Position)];
        var size = starts[1] - starts[0];
        foreach (var at in starts)
        {
            foreach (var bytes in starts.Except([at]).Select(from => whole[from..(from + size)]).Append(new byte[size]))
            {
                var disk = _disk.Copy();
                disk.Corrupt(Path + copy, at, bytes);
                AssertRepaired(disk);
            }

            var shorter = _disk.Copy();
            shorter.Replace(Path + copy, whole.AsSpan(0, at));
            AssertRepaired(shorter);
        }

        _disk.DeleteFile(Path + copy);
        AssertRepaired(_disk);
    }

    [Fact]
    public void Copies_that_are_damaged_in_different_places_repair_each_other()
    {
        WriteHistory();
        var events = HardStatesFile.Read(_disk.ReadAll(Path)).Events;
        for (var i = 0; i < events.Count; i++)
        {
            _disk.Corrupt(i % 2 == 0 ? Path : Path + ".copy", (int)events[i].Position + 20, [0xFF]);
        }

        AssertRepaired(_disk);
    }

    /// <summary>A checksum can fit by chance, so neither copy is preferred. Not even the last write can be torn in this way.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(".copy")]
    public void Copies_with_different_valid_entries_lose_the_state(string copy)
    {
        var states = Open(_disk, partitions: 1);
        states.Write([Event(0, 1)]);
        states.Write([Event(0, 2)]);
        var position = (int)states.Find(IdOf(0))[0].Position;
        states.Dispose();
        using var other = new MemoryStream();
        HardStatesFile.Append(other, [Event(0, 1)], position, position, HardStatesFile.Read(_disk.ReadAll(Path)).Generation);
        _disk.Corrupt(Path + copy, position, other.ToArray());

        using var reopened = Open(_disk, partitions: 1);

        Assert.Equal(position, reopened.Damage?.DamagedAt);
        Assert.Equal([0], Lost(reopened, 1));
    }

    [Fact]
    public void Shifted_entry_is_rejected_even_if_its_damage_cancels_the_shift_in_its_checksum()
    {
        var (whole, placed) = HardStatesFile.Write([Event(0, 1), Event(1, 1, bytes: 8)]);
        var position = (int)placed[1].Position;
        for (var shift = 1; shift < 1000; shift++)
        {
            byte[] damaged = [.. whole[..position], .. new byte[shift], .. whole[position..]];
            BinaryPrimitives.WriteInt64LittleEndian(damaged.AsSpan(^8), position ^ (position + shift));

            var read = HardStatesFile.Read(damaged);

            Assert.Equal([IdOf(0)], read.Events.Select(each => each.Id));
            Assert.Equal(position, read.DamagedAt);
        }
    }

    /// <summary>Damages each subset of the entries before the last write, which nothing could tell from a torn one.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_combination_of_damaged_entries_brings_an_earlier_state_back(bool isCopyMissing)
    {
        WriteHistory();
        var events = HardStatesFile.Read(_disk.ReadAll(Path)).Events[..^1];
        string[] latest = ["1", "4", "2"];
        for (var subset = 0; subset < 1 << events.Count; subset++)
        {
            var disk = _disk.Copy();
            foreach (var each in events.Where((_, index) => (subset & (1 << index)) != 0))
            {
                disk.Corrupt(Path, (int)each.Position + 20, [0xFF]);
                disk.Corrupt(Path + ".copy", (int)each.Position + 20, [0xFF]);
            }

            if (isCopyMissing) disk.DeleteFile(Path + ".copy");
            using var states = Open(disk, partitions: 3);
            Assert.DoesNotContain(1, Lost(states, 3));
            Assert.All(Enumerable.Range(0, 3).Except(Lost(states, 3)), kept => Assert.Equal(latest[kept], Texts(states, 3)[kept]));
        }
    }

    [Fact]
    public void Scrub_rewrites_both_copies_from_memory()
    {
        using var states = Open(_disk, partitions: 1);
        states.Write([Event(0, 1)]);
        Assert.Null(states.Scrub());
        var position = (int)states.Find(IdOf(0))[0].Position;
        _disk.Corrupt(Path, position, new byte[20]);
        _disk.Corrupt(Path + ".copy", position, new byte[20]);

        Assert.Equal(new HardStatesDamage(Path, position), states.Scrub());

        Assert.Null(states.Scrub());
        using var reopened = Open(_disk, partitions: 1);
        Assert.Equal(["1"], Texts(reopened, 1));
    }

    /// <summary>Corrupts each byte of the atomically written part in both copies.</summary>
    [Fact]
    public void Entry_that_is_corrupt_in_both_copies_loses_only_its_own_state()
    {
        using (var states = Open(_disk, partitions: 5))
        {
            states.Write([.. Enumerable.Range(0, 5).Select(partition => Event(partition, 1))]);
            states.Close();
        }

        var whole = _disk.ReadAll(Path)!;
        for (var at = HardStatesFile.HeaderBytes; at < whole.Length; at++)
        {
            var disk = _disk.Copy();
            disk.Corrupt(Path, at, [(byte)(whole[at] ^ 4)]);
            disk.Corrupt(Path + ".copy", at, [(byte)(whole[at] ^ 4)]);
            for (var start = 0; start < 2; start++)
            {
                using var states = Open(disk, partitions: 5);
                Assert.Equal([(at - HardStatesFile.HeaderBytes) * 5 / (whole.Length - HardStatesFile.HeaderBytes)], Lost(states, 5));
                states.Write([Event(NodeStorage.MetadataId, start + 1)]);
            }
        }
    }

    /// <summary>An earlier state must never stand in for a damaged one, because the earlier state may lack a vote.</summary>
    [Fact]
    public void Corruption_of_both_copies_loses_the_states_that_it_may_have_superseded()
    {
        var states = Open(_disk, partitions: 3);
        states.Write([Event(0, 1), Event(1, 1), Event(2, 1)]);
        states.Write([Event(2, 2)]);
        var damaged = (int)states.Find(IdOf(2))[0].Position;
        states.Write([Event(0, 2)]);
        states.Dispose();    // as a crash would
        _disk.Corrupt(Path, damaged + 30, [0xFF]);
        _disk.Corrupt(Path + ".copy", damaged + 30, [0xFF]);

        using var reopened = Open(_disk, partitions: 3);

        Assert.Equal(damaged, reopened.Damage!.DamagedAt);
        Assert.Equal("2", Text(reopened.Find(IdOf(0))));
        Assert.Equal([1, 2], Lost(reopened, 3));
        reopened.Write([Event(1, 2)]);
        using var rebuilt = Open(_disk, partitions: 3);
        Assert.Equal([2], Lost(rebuilt, 3));
        Assert.Null(rebuilt.Damage);
    }

    private static string Path => System.IO.Path.Combine("data", "metadata", HardStates.FileName);

    private static HardStates Open(MemoryDisk disk, int partitions)
    {
        for (var partition = 0; partition < partitions; partition++)
        {
            FolderIdentity.Claim(new NodeStorage(disk, "data", TimeProvider.System), FolderOf(partition), Topic);
        }

        disk.FlushFolder("data");
        return HardStates.Open(StorageOn(disk));
    }

    private static NodeStorage StorageOn(MemoryDisk disk) => new(disk, "data", TimeProvider.System);

    private static string FolderOf(int partition) => System.IO.Path.Combine("data", "partitions", $"t-{partition}");

    private static string IdOf(int partition) => NodeStorage.PersistenceIdOf(new TopicPartition("t", partition), Topic);

    private static StateEvent Event(int partition, long number, bool isWhole = true, int bytes = 3) =>
        Event(IdOf(partition), number, isWhole, bytes);

    private static StateEvent Event(string id, long number, bool isWhole = true, int bytes = 3) =>
        new(id, number, isWhole, 4711, "term-started-1", new byte[bytes]);

    /// <summary>Leaves a compacted part and three appended writes, as a crash would.</summary>
    private void WriteHistory()
    {
        using var states = Open(_disk, partitions: 3);
        states.Write([Event(2, 1), Event(1, 1), Event(0, 1)]);
        states.Close();
        states.Write([Event(1, 2)]);
        states.Write([Event(1, 3), Event(2, 2)]);
        states.Write([Event(1, 4)]);
    }

    private static void AssertRepaired(MemoryDisk disk)
    {
        using var states = HardStates.Open(StorageOn(disk));
        Assert.Equal(["1", "4", "2"], Texts(states, 3));
        Assert.Empty(Lost(states, 3));
        states.Repair();
        Assert.Equal(disk.ReadAll(Path), disk.ReadAll(Path + ".copy"));
        Assert.Equal([2, 4, 1], HardStatesFile.Read(disk.ReadAll(Path)).Events.Select(each => each.SequenceNr));
    }

    private static int[] Lost(HardStates states, int partitions) =>
        [.. Enumerable.Range(0, partitions).Where(partition => states.Find(IdOf(partition))[^1].Manifest == StoredHardStates.LostManifest)];

    private static string[] Texts(HardStates states, int partitions) =>
        [.. Enumerable.Range(0, partitions).Select(partition => Text(states.Find(IdOf(partition))))];

    private static string Text(IEnumerable<StateEvent> events) => string.Join(' ', events.Select(each => each.SequenceNr));
}

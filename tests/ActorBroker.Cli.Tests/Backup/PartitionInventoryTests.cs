using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class PartitionInventoryTests : IDisposable
{
    private const long OneFile = long.MaxValue;
    private readonly StoredFiles _stored = new();

    public void Dispose() => _stored.Dispose();

    [Fact]
    public async Task Data_beyond_the_catalog_is_kept_up_to_the_last_whole_batch()
    {
        await _stored.WriteAsync(OneFile, StoredFiles.Batch(10, ["a", "b"]));
        var known = _stored.Partition.Copy();
        var last = StoredFiles.Batch(13, ["d"]);
        await _stored.WriteAsync(OneFile, StoredFiles.Batch(12, ["c"]));
        var whole = new FileInfo(_stored.FileOf(0)).Length;
        for (var cut = 0; cut < last.Length; cut++)
        {
            await using (var file = new FileStream(_stored.FileOf(0), FileMode.Append)) file.Write(last.AsSpan(0, cut));
            _stored.ForgetSince(known.Copy());

            Assert.Equal(cut, await _stored.TakeInventoryAsync());
            PartitionInventory.Truncate(_stored.Folder, _stored.Partition);

            Assert.Equal(whole, new FileInfo(_stored.FileOf(0)).Length);
            Assert.Equal((13, 3, whole), (_stored.Partition.End, _stored.Partition.Records, _stored.Partition.Bytes));
        }
    }

    [Fact]
    public async Task Unknown_files_are_adopted_up_to_the_first_torn_one()
    {
        await _stored.WriteAsync(
            1, StoredFiles.Batch(0, ["a"]), StoredFiles.Batch(1, ["b"]), StoredFiles.Batch(2, ["c"]), StoredFiles.Batch(3, ["d"]));
        var torn = new FileInfo(_stored.FileOf(2)).Length - 1 + new FileInfo(_stored.FileOf(3)).Length;
        await using (var file = new FileStream(_stored.FileOf(2), FileMode.Open)) file.SetLength(file.Length - 1);
        _stored.ForgetSince(new BackedUpPartition());

        Assert.Equal(torn, await _stored.TakeInventoryAsync());
        PartitionInventory.Truncate(_stored.Folder, _stored.Partition);

        Assert.Equal([0, 1], _stored.Partition.Files.Select(file => file.From));
        Assert.Equal(2, _stored.Partition.End);
        Assert.Equal(2, Directory.GetFiles(_stored.Folder).Length);
    }

    [Theory]
    [InlineData(0)]      // the offset, which the batch's CRC does not cover
    [InlineData(9)]
    [InlineData(16)]
    [InlineData(18)]
    [InlineData(70)]
    public async Task Thorough_check_finds_a_changed_byte_and_names_the_file_and_the_remedy(int at)
    {
        await _stored.WriteAsync(OneFile, StoredFiles.Batch(0, ["a", "b", "c"]), StoredFiles.Batch(3, ["d"]));
        Assert.Equal(0, await _stored.TakeInventoryAsync(isThorough: true));
        var bytes = await File.ReadAllBytesAsync(_stored.FileOf(0));
        bytes[at] ^= 1;
        await File.WriteAllBytesAsync(_stored.FileOf(0), bytes);

        var damage = await Assert.ThrowsAsync<DamagedBackupException>(() => _stored.TakeInventoryAsync(isThorough: true));

        Assert.Contains(_stored.FileOf(0), damage.Message, StringComparison.Ordinal);
        Assert.Contains("copies that topic again", damage.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("foo.log")]
    [InlineData("0.log")]
    [InlineData("99999999999999999999.log")]
    [InlineData("00000000000000000000.index")]
    [InlineData("notes.txt")]
    public async Task A_foreign_file_is_named_and_left_as_it_is(string name)
    {
        await _stored.WriteAsync(OneFile, StoredFiles.Batch(0, ["a"]));
        var foreign = Path.Combine(_stored.Folder, name);
        await File.WriteAllTextAsync(foreign, "mine");

        Assert.Equal(0, await _stored.TakeInventoryAsync(isThorough: true));
        PartitionInventory.Truncate(_stored.Folder, _stored.Partition);

        Assert.Equal([$"'{foreign}' is not part of the backup, and is left as it is"], _stored.Notices);
        Assert.Equal("mine", await File.ReadAllTextAsync(foreign));
        Assert.Equal(1, _stored.Partition.Records);
    }

    [Fact]
    public async Task A_file_that_is_missing_or_too_short_is_found_without_reading_any()
    {
        await _stored.WriteAsync(1, StoredFiles.Batch(0, ["a"]), StoredFiles.Batch(1, ["b"]), StoredFiles.Batch(2, ["c"]));
        var (middle, last) = (_stored.FileOf(1), _stored.FileOf(2));
        File.Delete(middle);
        Assert.Contains(
            $"'{middle}'", (await Assert.ThrowsAsync<DamagedBackupException>(() => _stored.TakeInventoryAsync())).Message,
            StringComparison.Ordinal);

        await File.WriteAllBytesAsync(middle, StoredFiles.Batch(1, ["b"]));
        await File.WriteAllBytesAsync(last, []);
        Assert.Contains(
            $"'{last}'", (await Assert.ThrowsAsync<DamagedBackupException>(() => _stored.TakeInventoryAsync())).Message,
            StringComparison.Ordinal);
    }
}

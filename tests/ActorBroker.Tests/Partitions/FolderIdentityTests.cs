using System.Text;
using ActorBroker.Partitions.Disk;
using ActorBroker.Storage;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Partitions;

public sealed class FolderIdentityTests
{
    private static readonly Guid Topic = Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e");
    private static readonly string Folder = Path.Combine("data", "t-0"), File = Path.Combine(Folder, FolderTopic.FileName);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_flipped_bit_sets_the_records_of_a_known_replica_aside(bool hasFormatOfRelease1_2_0)
    {
        var whole = hasFormatOfRelease1_2_0 ? Encoding.UTF8.GetBytes($"version: 0\ntopic_id: {Topic}\n") : FolderTopic.Encode(Topic);
        Assert.Equal(Topic, FolderTopic.Decode(whole));
        for (var bit = 0; bit < 8 * whole.Length; bit++)
        {
            var disk = DiskWith(whole);
            disk.Corrupt(File, bit / 8, [(byte)(whole[bit / 8] ^ (1 << (bit % 8)))]);

            Assert.True(FolderIdentity.Claim(new NodeStorage(disk, "node", TimeProvider.System), Folder, Topic, hasState: true));

            Assert.Equal(["t-0"], disk.ListFolders("data"));
            Assert.Equal(Topic, FolderIdentity.Read(disk, Folder));
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Folder_that_may_be_another_topics_is_set_aside(bool hasState, bool isDamaged)
    {
        var disk = DiskWith(isDamaged ? [1, 2, 3] : FolderTopic.Encode(Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950f")));

        Assert.False(FolderIdentity.Claim(new NodeStorage(disk, "node", TimeProvider.System), Folder, Topic, hasState));

        Assert.Single(disk.Contents().Keys, path =>
            path.Contains("set-aside", StringComparison.Ordinal) && path.EndsWith(FolderTopic.FileName, StringComparison.Ordinal));
    }

    private static MemoryDisk DiskWith(byte[] content)
    {
        var disk = new MemoryDisk();
        disk.CreateFolder(Folder);
        disk.Replace(File, content);
        return disk;
    }
}

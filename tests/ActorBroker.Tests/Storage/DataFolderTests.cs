using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Storage;

public sealed class DataFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Identity => Path.Combine(_folder.Path, "node.properties");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Data_directory_keeps_its_identity()
    {
        var id = Claim(1);

        Assert.NotEqual(Guid.Empty, id);
        Assert.Equal(id, Claim(1));
    }

    [Fact]
    public void Legacy_directory_without_an_id_gets_one()
    {
        File.WriteAllText(Identity, "node.id=1\n");

        var id = Claim(1);

        Assert.NotEqual(Guid.Empty, id);
        Assert.Equal(id, Claim(1));
        Assert.Contains("node.id=1", File.ReadAllLines(Identity));
        Assert.Contains("format=9", File.ReadAllLines(Identity));
    }

    [Fact]
    public void Directory_keeps_its_id_when_it_gets_a_format_version()
    {
        File.WriteAllText(Identity, "node.id=1\nfolder.id=0f8fad5b-d9cb-469f-a165-70867728950e\n");

        Assert.Equal(new Guid("0f8fad5b-d9cb-469f-a165-70867728950e"), Claim(1));
        Assert.Contains("format=9", File.ReadAllLines(Identity));
    }

    [Fact]
    public void Directory_of_a_newer_version_is_rejected_and_untouched()
    {
        const string Content = "node.id=1\nfolder.id=0f8fad5b-d9cb-469f-a165-70867728950e\nformat=999\n";
        File.WriteAllText(Identity, Content);

        Assert.Contains(
            "written by a newer version of the broker (format 999; this one reads up to 9)", Refusal(1), StringComparison.Ordinal);
        Assert.Equal(Content, File.ReadAllText(Identity));
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(13, 8)]
    [InlineData(14, 9)]
    public void The_format_follows_the_cluster_version_and_never_decreases(int clusterVersion, int format)
    {
        foreach (var version in new[] { clusterVersion, 0 })
        {
            using var folder = DataFolder.Claim(_folder.Path, new NodeId(1), deleteAtEnd: false);
            folder.Identity.Require(version);

            Assert.Contains($"format={format}", File.ReadAllLines(Identity));
        }
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void An_identity_that_an_editor_has_saved_is_read(string encoding)
    {
        var id = Claim(1);
        File.WriteAllText(Identity, File.ReadAllText(Identity).ReplaceLineEndings("\r\n"), System.Text.Encoding.GetEncoding(encoding));

        Assert.Equal(id, Claim(1));
    }

    [Fact]
    public void Leftovers_of_a_crashed_first_start_are_harmless()
    {
        File.WriteAllText(Identity + ".tmp", "node.id=9\nfold");

        Assert.Equal(Claim(1), Claim(1));
    }

    [Fact]
    public void Directory_of_another_node_is_rejected()
    {
        Claim(1);

        Assert.Contains("node.id=1", Refusal(2), StringComparison.Ordinal);
    }

    /// <summary>A new id would tell the cluster that everything in the folder is lost.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    [InlineData("\0\0\0\0\0\0\0\0")]
    [InlineData("node.id=")]
    [InlineData("node.id=one\nfolder.id=0f8fad5b-d9cb-469f-a165-70867728950e\n")]
    [InlineData("node.id=1\nfolder.id=\n")]
    [InlineData("node.id=1\nfolder.id=0f8fad5b-d9cb\n")]
    [InlineData("node.id=1\nfolder.id=00000000-0000-0000-0000-000000000000\n")]
    [InlineData("folder.id=0f8fad5b-d9cb-469f-a165-70867728950e\n")]
    [InlineData("node.id=1\nfolder.id=0f8fad5b-d9cb-469f-a165-70867728950e\nformat=one\n")]
    public void Corrupt_identity_is_rejected_and_untouched(string content)
    {
        File.WriteAllText(Identity, content);

        Assert.Contains("node.properties", Refusal(1), StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(Identity));
    }

    [Fact]
    public void A_folder_in_use_is_refused_until_it_is_free()
    {
        using (DataFolder.Claim(_folder.Path, new NodeId(1), deleteAtEnd: false))
        {
            Assert.Contains("another node uses it", Refusal(1), StringComparison.Ordinal);
        }

        Claim(1);
    }

    private Guid Claim(int node)
    {
        using var folder = DataFolder.Claim(_folder.Path, new NodeId(node), deleteAtEnd: false);
        return folder.Id;
    }

    private string Refusal(int node) =>
        Assert.Throws<NodeStartException>(() => DataFolder.Claim(_folder.Path, new NodeId(node), deleteAtEnd: false)).Message;
}

using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The simulation changes every file of the partitions and the metadata. This changes all others of a real node, which include
/// those that a simulated node does not have: its identity, its lock, its reserves and its audit log.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class NodeFilesTests : IDisposable
{
    private readonly Support.TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("delete")]
    [InlineData("empty")]
    [InlineData("shorten")]
    [InlineData("age")]
    public async Task A_node_with_a_changed_file_has_the_same_records_or_says_why_not(string edit)
    {
        await UseAsync("first");
        Copy("data", "older");
        await UseAsync("second");
        Copy("data", "newer");
        var files = FilesOf("newer").FindAll(file => file.Split(Path.DirectorySeparatorChar)[0] is not ("partitions" or "metadata"));
        Assert.Contains("node.properties", files);

        await Assert.AllAsync(files, async file =>
        {
            Directory.Delete(_folder["data"], recursive: true);
            Copy("newer", "data");
            Change(file, edit);
            try
            {
                await using var node = await StartAsync();
                Assert.Equal(["first", "second"], (await node.ReadAsync("t")).Select(record => record.ValueText));
            }
            catch (NodeStartException refusal)
            {
                Assert.Contains(Path.GetFileName(file), refusal.Message, StringComparison.Ordinal);
            }
        });
    }

    [Fact]
    public async Task The_remedy_for_a_deleted_identity_brings_the_records_back()
    {
        await UseAsync("first");
        var path = Path.Combine(_folder["data"], "node.properties");
        File.Delete(path);
        var remedy = Regex.Match((await Assert.ThrowsAsync<NodeStartException>(StartAsync)).Message, @"folder\.id=\S+").Value;

        await File.WriteAllTextAsync(path, Regex.Replace(await File.ReadAllTextAsync(path), @"folder\.id=\S+", remedy));

        await using var node = await StartAsync();
        Assert.Equal("first", Assert.Single(await node.ReadAsync("t")).ValueText);
    }

    private void Change(string file, string edit)
    {
        var (path, older) = (Path.Combine(_folder["data"], file), Path.Combine(_folder["older"], file));
        if (edit is "delete" or "age")
        {
            File.Delete(path);
            if (edit == "age" && File.Exists(older)) File.Copy(older, path);
        }
        else
        {
            using var stream = File.OpenWrite(path);
            stream.SetLength(edit == "empty" ? 0 : stream.Length / 2);
        }
    }

    private async Task UseAsync(string word)
    {
        await using var node = await StartAsync();
        if (!node.Topics.ContainsKey("t")) (await CliRun.OfAsync("topics", "create", "t", "--bootstrap", node.Bootstrap)).Ok();
        (await CliRun.WithInputAsync($"{word}\n", "produce", "t", "--bootstrap", node.Bootstrap)).Ok();
        (await CliRun.OfAsync("cluster", "scrub", "--wait", "--bootstrap", node.Bootstrap)).Ok();
    }

    private Task<BrokerNode> StartAsync() => BrokerNode.StartAsync(new BrokerNodeOptions
    {
        DataFolder = _folder["data"],
        Config = "broker.security.audit = on, akka.loglevel = OFF",
    });

    private List<string> FilesOf(string name) =>
        [.. Directory.GetFiles(_folder[name], "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(_folder[name], file))];

    private void Copy(string from, string to)
    {
        foreach (var file in FilesOf(from))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder[to], file))!);
            File.Copy(Path.Combine(_folder[from], file), Path.Combine(_folder[to], file));
        }
    }
}

using ActorBroker.Log.Files;
using ActorBroker.Objects;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Objects;

public sealed class LocalStoreTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private FolderObjectStore Store => new(Path.Combine(_folder.Path, "store"), isDurable: false);

    [Fact]
    public Task Folder_meets_the_contract() => StoreContract.VerifyAsync(Store);

    [Fact]
    public Task Memory_meets_the_contract() => StoreContract.VerifyAsync(new MemoryObjectStore());

    [Fact]
    public async Task Failed_upload_keeps_the_old_object_and_leaves_no_partial_file()
    {
        using var truncated = new DiskFiles().Open(Path.Combine(_folder.Path, "segment"));
        await Store.PutAsync("a", new byte[] { 1 }, default);

        await Assert.ThrowsAsync<ObjectStoreException>(() => Store.PutAsync("a", new LogFileStream(truncated, 0, 10), default));

        Assert.Equal([1], await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(Path.Combine(_folder.Path, "store")))));
    }

    [Fact]
    public async Task Partial_files_are_not_listed_and_abandoned_ones_are_deleted()
    {
        var root = Directory.CreateDirectory(Path.Combine(_folder.Path, "store")).FullName;
        string[] parts = [Path.Combine(root, ".old.part"), Path.Combine(root, ".new.part")];
        Array.ForEach(parts, path => File.WriteAllText(path, "x"));
        File.SetLastWriteTimeUtc(parts[0], DateTime.UtcNow.AddDays(-2));

        Assert.Empty(await Store.ListAsync("", default).ToListAsync());
        Assert.Equal(parts[1..], Directory.GetFiles(root));
    }

    [Theory]
    [InlineData("url = \"gs://bucket\"", "broker.object-store.url is neither")]
    [InlineData("url = \"s3://id:hunter2@bucket\"", "broker.object-store.url is neither")]
    [InlineData("url = \"s3://b\", endpoint = \"http://127.0.0.1:1\", secret-key = hunter2", "broker.object-store.access-key is missing")]
    [InlineData("url = \"az://c\", endpoint = \"http://127.0.0.1:1\"", "broker.object-store.connection-string is missing")]
    public void Invalid_setting_is_reported_without_its_secret(string settings, string expected)
    {
        var config = NodeConfig.Build(new() { Config = $"broker.object-store {{ {settings} }}" });

        var message = Assert.Throws<ActorBroker.Messages.Configuration.SettingsException>(() => BrokerSettings.Read(config)).Message;

        Assert.StartsWith(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_does_not_start_without_its_folder()
    {
        var refused = await Assert.ThrowsAsync<NodeStartException>(
            () => BrokerNode.StartAsync(new() { Set = [$"broker.object-store.url={_folder.Path}/unmounted"] }));

        Assert.Contains("unmounted does not exist. Create or mount it", refused.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();
}

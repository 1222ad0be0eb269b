using ActorBroker.Cli.Tests.Support;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>A crashed node whose data directory was copied without its shared log.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class LostSharedLogTests : IAsyncLifetime
{
    private readonly TrashCluster _cluster = new()
    {
        Options = new() { Files = new FailingFiles(isDurable: false), Set = ["broker.storage.shared-log-size=1m"] },
    };

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Doctor_names_that_file_and_no_node_to_start_and_its_remedy_works()
    {
        await _cluster.SucceedAsync("cluster upgrade finalize");
        await _cluster.CreateOrdersAsync();
        var copy = "";
        await Eventually.TrueAsync(async () =>
        {
            copy = _cluster.Folder[$"{Guid.NewGuid():N}"];
            await _cluster.WriteAsync(copy);
            return TryCopyWithoutSharedLog(copy) && !Directory.GetFiles(Path.Combine(copy, "partitions", "orders-0"), "*.log")
                .Any(segment => File.ReadAllText(segment).Contains(copy, StringComparison.Ordinal));
        });
        await _cluster.StopAsync();
        Directory.Delete(_cluster.Node.DataFolder, recursive: true);
        Directory.Move(copy, _cluster.Node.DataFolder);
        await _cluster.StartAsync();
        var user = new DoctorUser("--bootstrap", _cluster.Node.Bootstrap);

        var finding = await user.ExpectAsync("damage", "orders", "topics repair orders");

        Assert.Contains(Path.Combine(_cluster.Node.DataFolder, SharedLog.FileName), finding.Finding, StringComparison.Ordinal);
        Assert.DoesNotContain("start", finding.Remedy, StringComparison.Ordinal);
        await (finding with { Command = $"{finding.Command} --accept-loss" }).RunAsync();
        await user.ExpectQuietAsync();
    }

    /// <returns>False if the running node has replaced a file meanwhile.</returns>
    private bool TryCopyWithoutSharedLog(string target)
    {
        try
        {
            foreach (var file in _cluster.FilesIn("").Where(file => Path.GetFileName(file) is not (SharedLog.FileName or "node.lock")))
            {
                var copy = Path.Combine(target, Path.GetRelativePath(_cluster.Node.DataFolder, file));
                Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                File.Copy(file, copy);
            }

            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}

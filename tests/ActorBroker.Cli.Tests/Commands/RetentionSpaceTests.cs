using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>How soon <c>retention.bytes</c> frees a <see cref="SmallDisk"/>.</summary>
public sealed class RetentionSpaceTests : IAsyncLifetime
{
    /// <summary>No periodic check comes during a test, as with the default of five minutes.</summary>
    private readonly SmallDisk _disk = new("broker.storage.retention-check-interval=1h");

    private TrashCluster Cluster => _disk.Cluster;

    public Task InitializeAsync() => Cluster.FoundAsync();

    public Task DisposeAsync() => Cluster.DisposeAsync();

    [Fact]
    public async Task A_shortened_retention_frees_a_full_disk_at_once()
    {
        await _disk.CreateAsync("orders", mebibytes: 10);
        _disk.LeaveFree(mebibytes: 1);
        await Eventually.TrueAsync(async () => await Cluster.RemedyAsync("disk-full") is not null);

        await Cluster.FollowRemedyAsync("disk-full", "topics alter orders");

        await Eventually.TrueAsync(() => _disk.FreeMiB >= 4);
    }
}

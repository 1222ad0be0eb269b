using ActorBroker.Client;
using ActorBroker.Objects;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Cli.Tests.Remedies;

[Trait(Tier.Name, Tier.Integration)]
public sealed class ObjectStoreRemedyTests : RemedyFixture, IDisposable
{
    /// <summary>The node keeps no uploaded record, so the last read of each test shows what the store has.</summary>
    private const string Tiered =
        "--config remote.storage.enable=true --config remote.log.upload.interval.ms=100 --config local.retention.bytes=0";

    private readonly ShiftedClock _nodeClock = new();
    private readonly FakeTimeProvider _storeClock = new(TimeProvider.System.GetUtcNow());
    private readonly MemoryObjectStore _store;

    public ObjectStoreRemedyTests()
    {
        _store = new(_storeClock);
        Adjust = (_, options) => options with { ObjectStore = _store, Clock = _nodeClock };
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    [Trait("Remedy", "object-store")]
    public async Task Uploads_catch_up_once_the_store_works()
    {
        await StartUploadedAsync();
        _store.Faults = (_, _) => new(TimeSpan.Zero, ObjectOutcome.Fails);
        await Cluster.WriteAsync("d");
        var finding = await User.ExpectAsync("object-store", "1", "doctor");

        _store.Faults = null;

        await AwaitUploadAsync();
        await ExpectRecoveredAsync($"{Orders}3=d ");
        await finding.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "upload-lag")]
    public async Task Uploads_catch_up_once_the_store_is_fast()
    {
        var delay = TimeSpan.FromMinutes(6);
        await StartUploadedAsync();
        _store.Faults = (operation, name) =>
            new(operation == ObjectOperation.Put && IsSegment(name) ? delay : TimeSpan.Zero);
        await Cluster.WriteAsync("d");
        await Eventually.GetAsync(ReplicaAsync, replica => replica.UploadLag > TimeSpan.Zero);
        _nodeClock.Skip(delay);

        Assert.Contains("orders", await User.FollowAsync("upload-lag", "1", "top"), StringComparison.Ordinal);
        _store.Faults = null;
        _storeClock.Advance(delay);

        await AwaitUploadAsync();
        await ExpectRecoveredAsync($"{Orders}3=d ");
    }

    [Fact]
    [Trait("Remedy", "object-lost")]
    public async Task The_object_that_is_named_is_put_back()
    {
        await StartUploadedAsync();
        var (name, bytes) = _store.Objects.First(each => IsSegment(each.Key));
        _store.Remove(name);
        await Cluster.RunAsync("cluster scrub orders --wait");
        var finding = await User.ExpectAsync("object-lost", "orders", "doctor");

        Assert.Contains(name, finding.Finding, StringComparison.Ordinal);
        _store.Set(name, bytes);

        await ExpectRecoveredAsync();
        await finding.RunAsync();
    }

    private static bool IsSegment(string name) => name.Contains("/segments/", StringComparison.Ordinal);

    private async Task StartUploadedAsync()
    {
        await StartAsync(topicOptions: Tiered);
        await AwaitUploadAsync();
    }

    private Task<ReplicaMetrics> AwaitUploadAsync() =>
        Eventually.GetAsync(ReplicaAsync, replica => replica is { RemoteBytes: > 0, Bytes: 0 });

    private async Task<ReplicaMetrics> ReplicaAsync() =>
        (await Cluster.Admin.DescribeMetricsAsync(new(1)))!.Topics.Single(topic => topic.Name == "orders").Replicas[0];
}

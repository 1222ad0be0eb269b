using System.Text;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Restore;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Objects;

public sealed class SnapshotTests
{
    [Fact]
    public async Task Snapshots_of_the_first_format_stay_readable()
    {
        var metadata = await ReadAsync(SnapshotJson.Default.ClusterSnapshot, """
            ABJSON1 3d0aae92
            {"Settings":{"ClusterId":"00000000-0000-0000-0000-000000000007","ProducerIdsEnd":1000,"MoveNumbersEnd":1,
            "Nodes":[],"Topics":[],"TopicDefaults":{"segment.ms":"60000"}},"NodeDefaults":{"retention.ms":"-1"},
            "Topics":[{"Id":"00000000-0000-0000-0000-000000000007","Name":"orders","Partitions":2,"Replicas":3,"IsTiered":true,
            "Configs":{"remote.storage.enable":"true"}}]}
            """);
        var offsets = await ReadAsync(SnapshotJson.Default.SnapshotOffsetArray, """
            ABJSON1 c074856e
            [{"Group":"g","TopicId":"00000000-0000-0000-0000-000000000007","Partition":1,"Offset":5,"Metadata":"m","IsShare":true}]
            """);
        var schemas = await ReadAsync(SnapshotJson.Default.SnapshotRecordArray, """
            ABJSON1 deac9871
            [{"Timestamp":1,"Key":"aw==","Value":null}]
            """);

        Assert.True(metadata is { Settings: { ProducerIdsEnd: 1000, TopicDefaults.Count: 1 }, NodeDefaults.Count: 1 });
        Assert.True(metadata.Topics is [{ Name: "orders", Partitions: 2, Replicas: 3, IsTiered: true, Configs.Count: 1 }]);
        Assert.Equal([new("g", metadata.Topics[0].Id, 1, 5, "m", IsShare: true)], offsets);
        Assert.True(schemas is [{ Timestamp: 1, Key: [(byte)'k'], Value: null }]);
    }

    [Fact]
    public async Task Deposed_coordinator_does_not_replace_its_successors_snapshot()
    {
        var store = new MemoryObjectStore();
        foreach (var epoch in (byte[])[8, 10, 9])
        {
            await new SnapshotWriter(store, default).WriteAsync("offsets", new LeaderEpoch(epoch), [epoch]);
        }

        Assert.Equal([9, 10], (await store.NamesAsync("offsets", default)).Select(name => (int)store.Objects[name][0]));
    }

    [Fact]
    public async Task Leader_deletes_only_the_objects_of_topics_whose_deletion_is_recorded()
    {
        var (store, published, created) = (new MemoryObjectStore(), new PublishedImage(), Guid.AllBitsSet);
        var unknown = new Guid(1, 0, 0, new byte[8]);
        string[] names = [$"topics/{Guid.Empty:N}/0/deleted", $"topics/{unknown:N}/0/newer", $"topics/{created:N}/0/live"];
        published.Publish(published.Current with { Deleted = DeletedTopics.Of([Guid.Empty]) });
        published.History = new(MetadataState.Empty, []);
        Array.ForEach(names, name => store.Set(name, []));
        var (settings, requests) = (BrokerSettings.Read(NodeConfig.Build(new())), new Requests());
        using var bucket = new NodeBucket(settings.ObjectStore, new FailingFiles(), "unused", TimeProvider.System, store);
        var node = new BucketContext(
            new NodeId(1), bucket, new ClusterMetadata(published, requests), new(), requests, new(), settings.TopicDefaults, null,
            TimeProvider.System, new(new FailingFiles(), "unused", TimeProvider.System, new()), published);
        var uploader = new MetadataUploader(node with { Actor = requests }, default);

        await Assert.ThrowsAsync<StepFailedException>(() => uploader.SaveAsync(isDue: true));
        Assert.Equal(names, store.Objects.Keys);

        requests.Reply = () =>
        {
            published.Publish(published.Current.With(MetadataState.ImageOf(new TopicCreated(created, "new", false, [[1]], []))));
            return new MetadataCommitted(default, 0);
        };
        await uploader.SaveAsync(isDue: true);
        Assert.Equal(names[1..], await store.NamesAsync("topics", default));
        Assert.Equal(unknown, Assert.Single(bucket.UnknownTopics));
    }

    [Fact]
    public void Removing_the_cluster_default_does_not_silently_end_the_tiering_of_its_topics()
    {
        var defaults = BrokerSettings.Read(NodeConfig.Build(new())).TopicDefaults;
        var settings = new ControllerSettings(null!, defaults, 1, default!, 1, 1, null!, null!, null!)
        {
            HasSharedStore = true,
            Clock = TimeProvider.System,
        };
        var none = ClusterImage.Empty.TopicDefaults;
        var image = ClusterImage.Empty.With(MetadataState.ImageOf(new TopicCreated(Guid.AllBitsSet, "orders", false, [[1]], []))) with
        {
            TopicDefaults = none.Add("remote.storage.enable", "true"),
        };

        Assert.Contains(
            "deletes the uploaded records", TieredStorageRules.ValidateChange(settings, image, null, none), StringComparison.Ordinal);
        Assert.Null(TieredStorageRules.ValidateChange(settings, image, null, none.Add("remote.log.delete.on.disable", "true")));
    }

    private static async Task<T> ReadAsync<T>(JsonTypeInfo<T> type, string text)
        where T : class
    {
        var store = new MemoryObjectStore();
        store.Set("snapshot", Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n")));
        return (await store.ReadJsonAsync("snapshot", type, default))!;
    }

    private sealed class Requests : MinimalActorRef
    {
        public Func<IReply?> Reply { get; set; } = () => null;

        public override ActorPath Path => ActorRefs.Nobody.Path;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => ((RequestingActor.Send)message).Reply.SetResult(Reply());
    }
}

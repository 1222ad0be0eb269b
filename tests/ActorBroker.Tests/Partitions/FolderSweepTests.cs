using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Event;

namespace ActorBroker.Tests.Partitions;

public sealed class FolderSweepTests : IDisposable
{
    private static readonly NodeId Self = new(1);
    private readonly TemporaryFolder _folder = new();
    private readonly DiskFiles _files = new();
    private readonly NodeStorage _storage;

    public FolderSweepTests() => _storage = new NodeStorage(_files, _folder.Path, TimeProvider.System);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Only_data_that_is_known_to_be_elsewhere_is_deleted()
    {
        var (orders, other) = (Guid.NewGuid(), Guid.NewGuid());
        ImmutableArray<PartitionImage> partitions =
        [
            new(0, [Self], Self, new LeaderEpoch(1)),
            new(1, [new NodeId(2)], new NodeId(2), new LeaderEpoch(2)),
            new(2, [new NodeId(2)], new NodeId(2), new LeaderEpoch(2), new PartitionMove(4, new NodeId(2), Self)),
            new(3, [new NodeId(2)], new NodeId(2), new LeaderEpoch(2)),
        ];
        var image = ClusterImage.Empty.With(new TopicImage(orders, "orders", false, partitions, ImmutableDictionary<string, string>.Empty));
        Make("orders-0", orders);
        Make("orders-1", orders);
        Make("orders-2", orders);
        Make("orders-3", other);
        Make("deleted-0", other);
        Make("orders-4", orders);
        Make("__cluster_metadata-0", Guid.Empty);
        Directory.CreateDirectory(Path.Combine(_storage.PartitionsFolder, "not a partition"));

        Sweep(image);

        Assert.Equal(["not a partition", "orders-0", "orders-2"], Folders());
        Assert.Equal(["__cluster_metadata-0", "deleted-0", "orders-3", "orders-4"], SetAside());
    }

    [Fact]
    public void Data_of_a_deleted_topic_is_deleted_only_if_the_deletion_is_recorded()
    {
        var (orders, before, other) = (Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid());
        var image = ClusterImage.Empty.With(new TopicImage(
            orders, "orders", false,
            [.. Enumerable.Range(0, 3).Select(number => new PartitionImage(number, [Self], Self, new LeaderEpoch(1)))],
            ImmutableDictionary<string, string>.Empty));
        image = image with { Deleted = image.Deleted.With(before) };
        Make("deleted-0", before);
        Make("deleted-1", other);
        Make("orders-0", before);
        Make("orders-1", orders);
        Make("orders-2", orders);
        using (var states = HardStates.Open(_storage))
        {
            states.Write(
                [State("deleted", 0, before), State("deleted", 1, other), State("orders", 0, before), State("orders", 1, before),
                    State("orders", 2, orders)]);
        }

        Sweep(image);

        Assert.Equal(["orders-1", "orders-2"], Folders());
        Assert.Equal(["deleted-1"], SetAside());
    }

    [Fact]
    public void Data_with_a_damaged_topic_file_is_deleted_only_if_the_journal_names_its_topic()
    {
        var orders = Guid.NewGuid();
        var image = ClusterImage.Empty.With(new TopicImage(
            orders, "orders", false,
            [.. Enumerable.Range(0, 2).Select(number => new PartitionImage(number, [new NodeId(2)], new NodeId(2), new LeaderEpoch(1)))],
            ImmutableDictionary<string, string>.Empty));
        foreach (var name in (string[])["orders-0", "orders-1"])
        {
            Make(name, orders);
            File.WriteAllBytes(Path.Combine(_storage.PartitionsFolder, name, FolderTopic.FileName), new byte[94]);
            File.WriteAllBytes(Path.Combine(_storage.PartitionsFolder, name, "00000000000000000000.log"), [1]);
        }

        using (var states = HardStates.Open(_storage))
        {
            states.Write([State("orders", 0, orders)]);
        }

        Sweep(image);

        Assert.Empty(Folders());
        Assert.Equal(["orders-1"], SetAside());
    }

    /// <summary>A power failure took the topic file of a new folder, and the topic was deleted and created again meanwhile.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Records_without_a_topic_file_are_not_left_for_a_new_topic_of_that_name(bool isFileEmpty)
    {
        var image = ClusterImage.Empty.With(new TopicImage(
            Guid.NewGuid(), "orders", false, [new(0, [Self], Self, new LeaderEpoch(1))], ImmutableDictionary<string, string>.Empty));
        var folder = Directory.CreateDirectory(Path.Combine(_storage.PartitionsFolder, "orders-0")).FullName;
        File.WriteAllBytes(Path.Combine(folder, "00000000000000000000.log"), [1]);
        File.WriteAllBytes(Path.Combine(folder, isFileEmpty ? FolderTopic.FileName : "clean-close.checkpoint"), []);
        using (var states = HardStates.Open(_storage))
        {
            states.Write([State("orders", 0, Guid.NewGuid())]);
        }

        Sweep(image);

        Assert.Empty(Folders());
    }

    /// <summary>Such a folder remains if the disk fills up before the file with its topic id is written.</summary>
    [Fact]
    public void Partly_created_folder_is_deleted_unless_it_has_records()
    {
        foreach (var name in new[] { "empty-0", "begun-0", "full-0" })
        {
            Directory.CreateDirectory(Path.Combine(_storage.PartitionsFolder, name));
        }

        File.WriteAllBytes(Path.Combine(_storage.PartitionsFolder, "begun-0", "00000000000000000000.log"), []);
        File.WriteAllBytes(Path.Combine(_storage.PartitionsFolder, "full-0", "00000000000000000000.log"), [1]);

        Sweep(ClusterImage.Empty);

        Assert.Empty(Folders());
        Assert.Equal(["full-0"], SetAside());
    }

    private static StateEvent State(string topic, int partition, Guid topicId) =>
        new(NodeStorage.PersistenceIdOf(new TopicPartition(topic, partition), topicId), 1, IsSnapshot: true, 1, "state", [1]);

    private void Sweep(ClusterImage image)
    {
        var published = new PublishedImage();
        published.Publish(image);
        _storage.Disposal.Connect(published, TimeSpan.Zero, NoLogger.Instance);
        Assert.True(new FolderSweep(_storage, image, Self, NoLogger.Instance, storedIds: null).TryRun());
    }

    private IEnumerable<string> SetAside() =>
        _storage.Disposal.SetAside.Entries.Select(_storage.Disposal.SetAside.PathOf).SelectMany(_files.ListFolders);

    private IEnumerable<string?> Folders() =>
        Directory.GetDirectories(_storage.PartitionsFolder).Select(Path.GetFileName).Order(StringComparer.Ordinal);

    private void Make(string name, Guid topicId) => FolderIdentity.Claim(_storage, Path.Combine(_storage.PartitionsFolder, name), topicId);
}

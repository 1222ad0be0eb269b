using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class CatalogUpdateTests
{
    private static readonly Guid First = new("00000000-0000-0000-0000-000000000001");
    private static readonly Guid Second = new("00000000-0000-0000-0000-000000000002");
    private readonly BackupCatalog _catalog = new() { Cluster = "one" };
    private readonly List<string> _notices = [];

    [Fact]
    public void New_partition_begins_at_the_log_start_offset()
    {
        Update(Topic("orders", First, (5, 9)));
        var entry = Update(Topic("orders", First, (7, 9), (3, 4)));

        Assert.Equal([5, 3], entry.Partitions.Select(partition => partition.End));
        Assert.Single(_catalog.Topics);
        Assert.Empty(_notices);
    }

    [Fact]
    public void Recreated_topic_gets_a_new_folder_and_the_old_one_is_kept()
    {
        Update(Topic("orders", First, (0, 9)));
        var entry = Update(Topic("orders", Second, (0, 9)));

        Assert.Equal("orders@2", entry.Folder);
        Assert.Equal(["orders@1", "orders"], _catalog.Topics.Select(topic => topic.Label));
        Assert.Contains("--topics orders@1", Assert.Single(_notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Partition_that_lost_records_is_recopied()
    {
        Update(Topic("orders", First, (0, 9))).Partitions[0].End = 9;
        var entry = Update(Topic("orders", First, (0, 8)));

        Assert.Equal(("orders@2", 0), (entry.Folder, entry.Partitions[0].End));
        Assert.Contains("orders-0 ends at 8", Assert.Single(_notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Deleted_topic_is_kept_and_its_successor_gets_a_new_entry()
    {
        Update(Topic("orders", First, (0, 9)));
        Update(Topic("other", Second, (0, 9)));
        Assert.NotNull(_catalog.Topics[0].Gone);

        Assert.Equal("orders@2", Update(Topic("orders", Second, (0, 9))).Folder);
    }

    [Fact]
    public void Topic_that_was_only_missing_from_the_metadata_resumes()
    {
        Update(Topic("orders", First, (0, 9)));
        Update(Topic("other", Second, (0, 9)));

        var entry = Update(Topic("orders", First, (0, 12)), "other");

        Assert.Equal(("orders@1", null), (entry.Folder, entry.Gone));
    }

    [Fact]
    public void Committed_offsets_change_only_in_copied_topics_and_groups()
    {
        var orders = Update(Topic("orders", First, (0, 9)));
        var update = new CatalogUpdate(_catalog, default, _notices.Add);
        update.Groups(
            Offsets(("billing", "orders", 1), ("audit", "orders", 2), ("old", "orders", 3)), [orders], new NameFilter("--groups", null));
        var pay = Update(Topic("pay", Second, (0, 9)), "orders");

        update.Groups(Offsets(("billing", "pay", 4), ("billing", "orders", 5)), [pay], new NameFilter("--groups", null));
        Assert.Equal(["audit orders@1 2", "billing orders@1 1", "billing pay@1 4", "old orders@1 3"], Offsets());

        update.Groups(Offsets(("billing", "orders", 6)), [orders, pay], new NameFilter("--groups", "billing,old"));
        Assert.Equal(["audit orders@1 2", "billing orders@1 6"], Offsets());
    }

    private static SourceTopic Topic(string name, Guid id, params (long Start, long End)[] partitions) => new(name, id, 1, partitions);

    private BackedUpTopic Update(SourceTopic topic, params string[] others) =>
        new CatalogUpdate(_catalog, DateTimeOffset.UnixEpoch, _notices.Add)
        .Topics(new SourceCluster("one", new HashSet<string>([topic.Name, .. others]), [topic], Offsets([]))).Single().Entry;

    private static Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>> Offsets(
        params (string Group, string Topic, long Offset)[] offsets) =>
        offsets.GroupBy(each => each.Group)
            .ToDictionary(group => group.Key, IReadOnlyDictionary<TopicPartition, CommittedOffset> (group) => group.ToDictionary(
            each => new TopicPartition(each.Topic, 0), each => new CommittedOffset(new Offset(each.Offset), LeaderEpoch.None, "")));

    private string[] Offsets() =>
        [.. _catalog.Groups.SelectMany(group => group.Positions.Select(topic => $"{group.Name} {topic.Key} {topic.Value[0].Offset}"))
            .Order(StringComparer.Ordinal)];
}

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
    private readonly List<string> _told = [];

    [Fact]
    public void A_new_partition_begins_where_the_cluster_begins()
    {
        Update(Topic("orders", First, (5, 9)));
        var entry = Update(Topic("orders", First, (7, 9), (3, 4)));

        Assert.Equal([5, 3], entry.Partitions.Select(partition => partition.End));
        Assert.Single(_catalog.Topics);
        Assert.Empty(_told);
    }

    [Fact]
    public void A_topic_made_anew_gets_a_folder_of_its_own_and_the_old_one_stays()
    {
        Update(Topic("orders", First, (0, 9)));
        var entry = Update(Topic("orders", Second, (0, 9)));

        Assert.Equal("orders@2", entry.Folder);
        Assert.Equal(["orders@1", "orders"], _catalog.Topics.Select(topic => topic.Label));
        Assert.Contains("--topics orders@1", Assert.Single(_told), StringComparison.Ordinal);
    }

    [Fact]
    public void A_partition_that_has_lost_records_is_copied_anew()
    {
        Update(Topic("orders", First, (0, 9))).Partitions[0].End = 9;
        var entry = Update(Topic("orders", First, (0, 8)));

        Assert.Equal(("orders@2", 0), (entry.Folder, entry.Partitions[0].End));
        Assert.Contains("orders-0 ends at 8", Assert.Single(_told), StringComparison.Ordinal);
    }

    [Fact]
    public void A_topic_that_is_gone_stays_and_comes_back_as_another_one()
    {
        Update(Topic("orders", First, (0, 9)));
        Update(Topic("other", Second, (0, 9)));
        Assert.NotNull(_catalog.Topics[0].Gone);

        Assert.Equal("orders@2", Update(Topic("orders", Second, (0, 9))).Folder);
    }

    [Fact]
    public void A_topic_that_was_only_not_told_of_goes_on_where_it_was()
    {
        Update(Topic("orders", First, (0, 9)));
        Update(Topic("other", Second, (0, 9)));

        var entry = Update(Topic("orders", First, (0, 12)), "other");

        Assert.Equal(("orders@1", null), (entry.Folder, entry.Gone));
    }

    [Fact]
    public void Positions_change_only_in_topics_and_groups_that_were_copied()
    {
        var orders = Update(Topic("orders", First, (0, 9)));
        var update = new CatalogUpdate(_catalog, default, _told.Add);
        update.Groups(Positions(("billing", "orders", 1), ("audit", "orders", 2), ("old", "orders", 3)), [orders], new NameFilter("--groups", null));
        var pay = Update(Topic("pay", Second, (0, 9)), "orders");

        update.Groups(Positions(("billing", "pay", 4), ("billing", "orders", 5)), [pay], new NameFilter("--groups", null));
        Assert.Equal(["audit orders@1 2", "billing orders@1 1", "billing pay@1 4", "old orders@1 3"], Positions());

        update.Groups(Positions(("billing", "orders", 6)), [orders, pay], new NameFilter("--groups", "billing,old"));
        Assert.Equal(["audit orders@1 2", "billing orders@1 6"], Positions());
    }

    private static SourceTopic Topic(string name, Guid id, params (long Start, long End)[] partitions) => new(name, id, 1, partitions);

    private BackedUpTopic Update(SourceTopic topic, params string[] others) => new CatalogUpdate(_catalog, DateTimeOffset.UnixEpoch, _told.Add)
        .Topics(new SourceCluster("one", new HashSet<string>([topic.Name, .. others]), [topic], Positions([]))).Single().Entry;

    private static Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>> Positions(params (string Group, string Topic, long Offset)[] positions) =>
        positions.GroupBy(each => each.Group).ToDictionary(group => group.Key, IReadOnlyDictionary<TopicPartition, CommittedOffset> (group) => group.ToDictionary(
            each => new TopicPartition(each.Topic, 0), each => new CommittedOffset(new Offset(each.Offset), LeaderEpoch.None, "")));

    private string[] Positions() => [.. _catalog.Groups.SelectMany(group => group.Positions.Select(topic => $"{group.Name} {topic.Key} {topic.Value[0].Offset}")).Order(StringComparer.Ordinal)];
}

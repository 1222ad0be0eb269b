using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller.Commands;
using ActorBroker.Storage.Disposal;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Controller;

public sealed class TrashManagerTests
{
    private readonly FakeMetadataLeader _leader = new();
    private readonly TrashManager _trash;
    private readonly TrashExpiry _expiry;
    private readonly Guid _orders;

    public TrashManagerTests()
    {
        _leader.Settings = _leader.Settings with { Cluster = _leader.Settings.Cluster with { TrashRetention = TimeSpan.FromDays(1) } };
        (_trash, _orders) = (new TrashManager(_leader), _leader.GivenTopic("orders", 1));
        _expiry = new TrashExpiry(_leader, new HiddenTopicManager(_leader));
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version));
        _leader.Given(new NodeSettingsDeclared(1, Retention(5000)), new NodeSettingsDeclared(2, Retention(1000)));
    }

    [Theory]
    [InlineData("topic", null)]
    [InlineData("default", "5000")]
    [InlineData("file", "5000")]
    [InlineData("removal", "5000")]
    public void Every_way_of_shortening_a_retention_makes_an_entry_with_the_old_settings(string way, string? pinned)
    {
        Change(new TopicConfigured("orders", new() { ["segment.ms"] = "1" }));
        Assert.Empty(_leader.Committed.Trash);

        Change(way switch
        {
            "topic" => new TopicConfigured("orders", new() { ["retention.bytes"] = "1" }),
            "default" => new TopicConfigured("", Retention(4999)),
            "file" => new NodeSettingsDeclared(1, Retention(1000)),
            _ => new NodeRemoved(1),
        });

        var configs = _leader.Committed.Trash[_orders].Configs;
        Assert.Equal(("1", pinned), (configs["segment.ms"], configs.GetValueOrDefault("retention.ms")));
    }

    [Fact]
    public void The_old_retention_is_known_even_before_any_node_has_declared_its_settings()
    {
        var leader = new FakeMetadataLeader { Settings = _leader.Settings with { Declared = Retention(5000) } };
        var (topic, published) = (leader.GivenTopic("orders", 1), new PublishedImage());
        leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version));

        leader.Given([.. new TrashManager(leader).WithEntries([new TopicConfigured("orders", Retention(1))])]);

        published.Publish(leader.Committed);
        Assert.Equal("5000", published.TrashedConfigsOf(topic)!["retention.ms"]);
    }

    [Fact]
    public void An_entry_survives_a_snapshot_and_expires_unless_its_restore_is_unfinished()
    {
        _leader.Given(new TopicsTrashed([_orders], AtMs: 1, ExpiresAtMs: 2, KeepsDefaults: false), new TopicDeleted(_orders, "orders"));
        _leader.GivenTopic("copy", 1);
        _leader.Given(new TopicConfigured("copy", new() { [LinkNames.Source] = TrashNames.TokenOf(_leader.Committed.Trash[_orders].Id) }));
        Assert.Equal(TopicFate.Trashed, FateAfterTick());

        Change(new TopicConfigured("copy", []));

        Assert.Equal(TopicFate.Deleted, FateAfterTick());
        Assert.Empty(_leader.Committed.Trash);
    }

    private static Dictionary<string, string> Retention(int ms) => new() { ["retention.ms"] = $"{ms}" };

    private void Change(IMetadataEvent change) => _leader.Given([.. _trash.WithEntries([change])]);

    private TopicFate FateAfterTick()
    {
        _leader.Now += TimeSpan.FromMinutes(1);
        _expiry.OnTick();
        _leader.Commit();
        var bytes = new MetadataSnapshot(0, [], _leader.ProposedState.ToSnapshot()).ToBytes();
        return MetadataState.From(MetadataSnapshot.Read(bytes, "snapshot").State, 0).Image.FateOf(_orders);
    }
}

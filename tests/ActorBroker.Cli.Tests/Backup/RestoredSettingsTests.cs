using ActorBroker.Backup;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class RestoredSettingsTests
{
    private static readonly BackedUpTopic Topic = new()
    {
        Name = "orders",
        Folder = "orders@1",
        RetentionMs = 5000,
        Settings = new()
        {
            ["message.timestamp.type"] = "LogAppendTime",
            ["retention.ms"] = "5000",
            ["segment.ms"] = "77",
            ["min.insync.replicas"] = "2",
            ["delivery.delay.ms"] = "30s",
            ["retry.delays"] = "1s",
            ["leader.replication.throttled.replicas"] = "0:1",
        },
        Partitions = { new BackedUpPartition { Files = { new BackedUpFile { From = 0, LargestBatch = 5_000_000 } } } },
    };

    [Fact]
    public void While_records_are_written_nothing_refuses_changes_or_deletes_them()
    {
        var settings = new RestoredSettings(Topic, [], replicas: 3);

        Assert.Equal(
            new Dictionary<string, string> { ["segment.ms"] = "77", ["min.insync.replicas"] = "2", ["retention.ms"] = "-1", ["retention.bytes"] = "-1", ["max.message.bytes"] = "5000000" },
            settings.WhileWritten);
        Assert.Equal(["max.message.bytes", "retention.bytes"], settings.Reset.Order());
        Assert.Equal(("LogAppendTime", "5000"), (settings.Own["message.timestamp.type"], settings.Own["retention.ms"]));
    }

    [Fact]
    public void What_names_old_nodes_is_left_out_and_no_more_replicas_are_asked_for_than_there_are()
    {
        var settings = new RestoredSettings(Topic, [], replicas: 1);

        Assert.Equal("1", settings.Own["min.insync.replicas"]);
        Assert.DoesNotContain("leader.replication.throttled.replicas", settings.Own.Keys);
    }

    [Fact]
    public void The_users_settings_come_first_and_an_empty_one_is_the_clusters_default()
    {
        var settings = new RestoredSettings(Topic, [new("retention.ms", "-1"), new("segment.ms", "")], replicas: 3);

        Assert.Equal(-1, settings.RetentionMsOf(Topic));
        Assert.DoesNotContain("segment.ms", settings.Own.Keys);
        Assert.Equal(5000, new RestoredSettings(Topic, [], 3).RetentionMsOf(Topic));
    }
}

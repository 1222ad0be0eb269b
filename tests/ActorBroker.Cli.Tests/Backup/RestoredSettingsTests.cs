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
            ["schema.validation.value"] = "full",
            ["confluent.key.schema.validation"] = "true",
            ["leader.replication.throttled.replicas"] = "0:1",
        },
        Partitions = { new BackedUpPartition { Files = { new BackedUpFile { From = 0, LargestBatch = 5_000_000 } } } },
    };

    [Fact]
    public void Settings_during_the_restore_do_not_reject_change_or_delete_records()
    {
        var settings = new RestoredSettings(Topic, [], replicas: 3);

        Assert.Equal(
            new Dictionary<string, string>
            {
                ["segment.ms"] = "77",
                ["min.insync.replicas"] = "2",
                ["retention.ms"] = "-1",
                ["retention.bytes"] = "-1",
                ["max.message.bytes"] = "5000000",
            },
            settings.DuringRestore);
        Assert.Equal(["max.message.bytes", "retention.bytes"], settings.Reset.Order());
        Assert.Equal(("LogAppendTime", "5000"), (settings.Final["message.timestamp.type"], settings.Final["retention.ms"]));
    }

    [Fact]
    public void Settings_that_name_old_nodes_are_dropped_and_min_insync_replicas_is_capped()
    {
        var settings = new RestoredSettings(Topic, [], replicas: 1);

        Assert.Equal("1", settings.Final["min.insync.replicas"]);
        Assert.DoesNotContain("leader.replication.throttled.replicas", settings.Final.Keys);
    }

    [Fact]
    public void Users_overrides_win_and_an_empty_one_selects_the_default()
    {
        var settings = new RestoredSettings(Topic, [new("retention.ms", "-1"), new("segment.ms", "")], replicas: 3);

        Assert.Equal("-1", settings.Final["retention.ms"]);
        Assert.DoesNotContain("segment.ms", settings.Final.Keys);
        Assert.Equal("5000", new RestoredSettings(Topic, [], 3).Final["retention.ms"]);
    }
}

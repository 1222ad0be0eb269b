using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>What a backup and a restore keep, and from whom, without any option. The fixture's records are years old.</summary>
public sealed class BackupDefaultsTests : IAsyncLifetime
{
    private BackupFixture _fixture = null!;

    public async Task InitializeAsync() => _fixture = await BackupFixture.StartAsync();

    public async Task DisposeAsync() => await _fixture.DisposeAsync();

    [Theory]
    [InlineData("retention.ms", "259200000", "-1")]
    [InlineData("retention.ms", "9000000000000", "9000000000000")]
    [InlineData("retention.bytes", "10", "-1")]
    [InlineData("retention.bytes", "1000000", "1000000")]
    public async Task Own_limit_is_lifted_only_if_it_would_delete_restored_records(string name, string own, string restored)
    {
        await _fixture.CreateAsync("orders", 1, "a", "b");
        await _fixture.Admin.AlterConfigsAsync("orders", new Dictionary<string, string> { [name] = own });
        (await _fixture.BackUpAsync()).Ok();

        var report = (await _fixture.RestoreAsync()).Ok().Error;
        (await _fixture.RestoreAsync("--prefix", "asked-", "--config", $"{name}={own}")).Ok();

        Assert.Equal((restored, own), (await SettingAsync("orders", name), await SettingAsync("asked-orders", name)));
        Assert.Equal(restored != own, report.Contains($"setting {name}=-1 instead of {own}", StringComparison.Ordinal));
        Assert.DoesNotContain("warning", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""), InlineData("file://")]
    public async Task Only_the_owner_can_read_a_new_backup_and_one_that_was_open(string scheme)
    {
        if (OperatingSystem.IsWindows()) return;    // it has no modes
        await _fixture.CreateAsync("orders", 1, "a");
        if (scheme is not "") Directory.CreateDirectory(_fixture.Folder);
        string[] backup = ["backup", scheme + _fixture.Folder, "-b", _fixture.Source.Bootstrap];
        (await CliRun.OfAsync(backup)).Ok();
        Assert.Equal("700", ModeOf(_fixture.Folder));
        if (scheme is "") AssertPrivate();
        TestProcess.Run("chmod", ["-R", "go+rX", _fixture.Folder]);

        await _fixture.CreateAsync("later", 1, "b");
        (await CliRun.OfAsync(backup)).Ok();
        (await CliRun.OfAsync("restore", backup[1], "-b", _fixture.Target.Bootstrap)).Ok();

        Assert.Equal("700", ModeOf(_fixture.Folder));
        if (scheme is "") AssertPrivate();

        void AssertPrivate() => Assert.All(
            Directory.GetFileSystemEntries(_fixture.Folder, "*", SearchOption.AllDirectories),
            path => Assert.Equal(Directory.Exists(path) ? "700" : "600", ModeOf(path)));

        static string ModeOf(string path) => OperatingSystem.IsWindows() ? "" : Convert.ToString((int)File.GetUnixFileMode(path), 8);
    }

    [Fact]
    public async Task Share_groups_group_settings_and_topic_defaults_are_restored()
    {
        await _fixture.CreateAsync("jobs", 1, "a", "b", "c");
        await _fixture.Admin.AlterShareGroupOffsetsAsync("workers", new Dictionary<TopicPartition, Offset> { [new("jobs", 0)] = new(2) });
        await _fixture.Admin.AlterGroupConfigsAsync(
            "planned", new Dictionary<string, string> { [ShareSettingNames.OffsetReset] = "latest" });
        await SetDefaultAsync("message.max.bytes", "2000000");
        Assert.DoesNotContain("warning", (await _fixture.BackUpAsync()).Ok().Error, StringComparison.Ordinal);

        (await _fixture.RestoreAsync()).Ok();

        Assert.Equal(new Offset(2), (await _fixture.TargetAdmin.ShareGroupOffsetsAsync("workers"))[new("jobs", 0)].Start);
        var settings = await _fixture.TargetAdmin.DescribeGroupConfigsAsync("planned");
        Assert.Equal(("latest", 8), settings.Where(each => each.Name == ShareSettingNames.OffsetReset)
            .Select(each => (each.Value, (int)each.Source)).Single());
        Assert.Equal("2000000", await SettingAsync("jobs", "max.message.bytes"));
    }

    [Fact]
    public async Task Topic_defaults_do_not_change_the_topics_that_a_cluster_has_already()
    {
        await _fixture.CreateAsync("orders", 1, "a");
        await SetDefaultAsync("log.retention.ms", "3600000");
        await _fixture.TargetAdmin.CreateTopicAsync(new NewTopic("own", 1));
        (await _fixture.BackUpAsync()).Ok();

        Assert.Contains("log.retention.ms=3600000 is not restored", (await _fixture.RestoreAsync()).Ok().Error, StringComparison.Ordinal);
        Assert.Equal("604800000", await SettingAsync("own", "retention.ms"));
    }

    [Theory]
    [InlineData("-1", false), InlineData("604800000", true)]
    public async Task Deleted_records_are_no_failure_without_a_retention_limit_or_with_prune(string retention, bool prunes)
    {
        await _fixture.Admin.CreateTopicAsync(
            new NewTopic("a", 1, Configs: new Dictionary<string, string> { ["retention.ms"] = retention }));
        (await _fixture.BackUpAsync()).Ok();
        await _fixture.AppendAsync("a", 0, CompressionCodec.None, "1", "2");
        await _fixture.Admin.DeleteRecordsAsync(new("a", 0), new Offset(1));

        (await _fixture.BackUpAsync($"--prune={prunes}")).Ok();
    }

    [Theory]
    [InlineData(true, false), InlineData(false, false), InlineData(false, true)]
    public async Task Erasure_is_restored_at_its_offset_also_after_the_cluster_has_deleted_it(bool isIndexed, bool wasKilled)
    {
        await _fixture.Admin.CreateTopicAsync(new NewTopic("users", 1, Configs: new Dictionary<string, string>
        {
            [KeyNames.Index] = isIndexed ? "true" : "false",
            ["retention.ms"] = "-1",
        }));
        await _fixture.AppendAsync("users", 0, CompressionCodec.None, "alice", "bob");
        (await _fixture.BackUpAsync()).Ok();
        (await CliRun.OfAsync("erase", "users", "key of alice", "--wait", "-b", _fixture.Source.Bootstrap)).Ok();
        await _fixture.AppendAsync("users", 0, CompressionCodec.None, "carol");
        (await _fixture.BackUpAsync()).Ok();
        if (wasKilled)
        {
            // A killed run leaves records that the catalog does not know, and loses the erasures between them.
            using var folder = BackupFolder.Claim(_fixture.Folder, mayBeNew: false);
            var partition = folder.Catalog!.Topics[0].Partitions[0];
            (partition.Erasures, partition.ErasuresEnd) = ([], 2);
            folder.Save();
        }

        (await _fixture.BackUpAsync()).Ok();
        (await _fixture.RestoreAsync("--prefix", "a-")).Ok();
        await _fixture.Admin.DeleteRecordsAsync(new("users", 0), new Offset(3));
        (await _fixture.BackUpAsync()).Ok();
        (await _fixture.RestoreAsync("--prefix", "b-")).Ok();

        foreach (var topic in (string[])["a-users", "b-users"])
        {
            var log = await new PartitionBatches(_fixture.TargetAdmin, new(topic, 0)).FetchAsync(new(2), 1000, LinkNames.WithDelayed);
            Assert.Equal(BatchError.None, BatchView.Read(log.Records!.Value.Span, int.MaxValue, out var batch));
            Assert.True(batch.BaseOffset.Value == 2 && ErasureBatch.TryRead(batch, out _));
        }
    }

    private async Task<string?> SettingAsync(string topic, string name) =>
        (await _fixture.TargetAdmin.DescribeConfigsAsync(topic)).Single(setting => setting.Name == name).Value;

    private Task<IncrementalAlterConfigsResponse> SetDefaultAsync(string name, string value) => _fixture.Admin.AlterResourceAsync(
        ConfigAdmin.NodeResource, "", "not set", new Dictionary<string, string> { [name] = value }, null, false, null, default);
}

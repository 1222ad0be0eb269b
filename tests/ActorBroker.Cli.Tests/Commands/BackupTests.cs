using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class BackupTests : IAsyncLifetime
{
    private BackupFixture _fixture = null!;

    public async Task InitializeAsync() => _fixture = await BackupFixture.StartAsync();

    public async Task DisposeAsync() => await _fixture.DisposeAsync();

    [Fact]
    public async Task Records_settings_and_committed_offsets_are_restored()
    {
        await _fixture.Admin.CreateTopicAsync(
            new NewTopic("orders", 3, Configs: new Dictionary<string, string> { ["segment.ms"] = "7654321" }));
        await _fixture.CreateAsync("empty", 2);
        await _fixture.AppendAsync("orders", 0, CompressionCodec.None, "a", "b");
        await _fixture.AppendAsync("orders", 0, CompressionCodec.Lz4, "c", "d", "e");
        await _fixture.AppendAsync("orders", 2, CompressionCodec.Zstd, "f");
        await _fixture.Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, CommittedOffset>
        {
            [new("orders", 0)] = new(new Offset(3), LeaderEpoch.None, "kept"),
            [new("orders", 2)] = new(new Offset(1), LeaderEpoch.None, ""),
        });

        var backup = (await _fixture.BackUpAsync("--json")).Ok();
        Assert.Equal((2, 1, 6), (Number(backup, "topics"), Number(backup, "groups"), Number(backup, "records")));
        Assert.Contains("2 topics with 5 partitions", backup.Error, StringComparison.Ordinal);
        Assert.Matches(
            @"is whole: 2 topics, 6 records.*; its last run began \d{4}-",
            (await CliRun.OfAsync("backup", _fixture.Folder, "--check")).Ok().Output);

        var restore = (await _fixture.RestoreAsync("--config", "retention.ms=-1")).Ok();

        Assert.Contains("restored 2 topics and the committed offsets of 1 group: 6 records", restore.Output, StringComparison.Ordinal);
        await _fixture.AssertSameAsync("orders");
        await _fixture.AssertSameAsync("empty");
        var settings = (await _fixture.TargetAdmin.DescribeConfigsAsync("orders")).Where(setting => !setting.IsDefault)
            .Select(setting => $"{setting.Name}={setting.Value}");
        Assert.Equal(["retention.ms=-1", "segment.ms=7654321"], settings);
        var committed = await _fixture.TargetAdmin.GroupOffsetsAsync("billing");
        Assert.Equal((new Offset(3), "kept"), (committed[new("orders", 0)].Offset, committed[new("orders", 0)].Metadata));
        Assert.Equal(new Offset(1), committed[new("orders", 2)].Offset);
        Assert.Contains("nothing is left to restore", (await _fixture.RestoreAsync()).Ok().Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 0)]
    public async Task Log_that_starts_within_a_batch_keeps_its_offsets_unless_it_is_renumbered(bool renumbers, long start)
    {
        await _fixture.CreateAsync("late", 1, "a", "b", "c", "d");
        await _fixture.AppendAsync("late", 0, CompressionCodec.Gzip, "e", "f");
        await _fixture.Admin.DeleteRecordsAsync(new("late", 0), new Offset(2));
        await CommitAsync("before", 1);
        await CommitAsync("within", 3);
        await CommitAsync("end", 6);

        (await _fixture.BackUpAsync()).Ok();
        (await _fixture.RestoreAsync($"--renumber={renumbers}")).Ok();

        Assert.Equal(["c", "d", "e", "f"], await _fixture.RestoredValuesAsync("late"));
        Assert.Equal(
            (start, start + 1, start + 4),
            (await _fixture.Target.CommittedAsync("before", "late"), await _fixture.Target.CommittedAsync("within", "late"),
                await _fixture.Target.CommittedAsync("end", "late")));

        Task CommitAsync(string group, long offset) =>
            _fixture.Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [new("late", 0)] = new(offset) });
    }

    [Fact]
    public async Task Next_backup_adds_new_records_and_fails_once_for_those_deleted_in_between()
    {
        await _fixture.CreateAsync("grows", 1, "a");
        (await _fixture.BackUpAsync()).Ok();
        await _fixture.Admin.AddPartitionsAsync("grows", 2);
        await _fixture.AppendAsync("grows", 0, CompressionCodec.None, "b", "c", "d");
        await _fixture.AppendAsync("grows", 1, CompressionCodec.None, "x");
        await _fixture.Admin.DeleteRecordsAsync(new("grows", 0), new Offset(3));

        var second = await _fixture.BackUpAsync();

        Assert.Equal(1, second.ExitCode);
        Assert.Contains("error: the backup lacks records of grows", second.Error, StringComparison.Ordinal);
        Assert.Contains("grows-0: offsets 1 to 2 are not in the backup", second.Error, StringComparison.Ordinal);
        Assert.Equal(0, Number((await _fixture.BackUpAsync("--json")).Ok(), "records"));
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(["a", "d"], await _fixture.RestoredValuesAsync("grows"));
        Assert.Equal(["x"], await _fixture.RestoredValuesAsync("grows", 1));
    }

    [Fact]
    public async Task Recreated_topic_keeps_the_old_backup_which_is_restored_by_its_label()
    {
        await _fixture.CreateAsync("twice", 1, "old");
        await _fixture.CreateAsync("gone", 1, "lost");
        (await _fixture.BackUpAsync()).Ok();
        await _fixture.Admin.DeleteTopicAsync("twice");
        await _fixture.Admin.DeleteTopicAsync("gone");
        await _fixture.CreateAsync("twice", 1, "new");

        var second = (await _fixture.BackUpAsync()).Ok();

        Assert.Contains("topic twice was deleted and recreated since the last backup", second.Error, StringComparison.Ordinal);
        Assert.Contains("topic gone is gone from the cluster", second.Error, StringComparison.Ordinal);
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(["new"], await _fixture.RestoredValuesAsync("twice"));
        Assert.DoesNotContain("gone", _fixture.Target.Topics.Keys);
        (await _fixture.RestoreAsync("--topics", "gone@1,twice@1", "--prefix", "old-")).Ok();
        Assert.Equal(["old"], await _fixture.RestoredValuesAsync("old-twice"));
        Assert.Equal(["lost"], await _fixture.RestoredValuesAsync("old-gone"));

        (await _fixture.BackUpAsync("--prune")).Ok();
        Assert.Equal(["twice@2"], Directory.GetDirectories(Path.Combine(_fixture.Folder, "topics")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Only_the_chosen_topics_are_pruned_and_one_that_is_gone_can_be_chosen()
    {
        foreach (var topic in (string[])["kept", "mistake", "old"]) await _fixture.CreateAsync(topic, 1, topic);
        (await _fixture.BackUpAsync()).Ok();
        await _fixture.Admin.DeleteTopicAsync("mistake");
        await _fixture.Admin.DeleteTopicAsync("old");

        var pruned = (await _fixture.BackUpAsync("--topics", "kept,old", "--prune")).Ok();

        Assert.Equal(
            ["kept@1", "mistake@1"],
            Directory.GetDirectories(Path.Combine(_fixture.Folder, "topics")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Contains("deleted from the backup: topic old@1", pruned.Error, StringComparison.Ordinal);
        Assert.Contains("is kept as mistake@1", pruned.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("is kept as old@1", pruned.Error, StringComparison.Ordinal);
        (await _fixture.RestoreAsync("--topics", "mistake@1")).Ok();
        Assert.Equal(["mistake"], await _fixture.RestoredValuesAsync("mistake"));
    }

    [Fact]
    public async Task Backup_of_a_topic_that_lost_records_is_not_pruned()
    {
        await _fixture.CreateAsync("short", 1, "a");
        (await _fixture.BackUpAsync()).Ok();
        using (var folder = BackupFolder.Claim(_fixture.Folder, mayBeNew: false))
        {
            folder.Catalog!.Topics[0].Partitions[0].End = 5;
            folder.Save();
        }

        var pruned = (await _fixture.BackUpAsync("--prune")).Ok();

        Assert.Contains("it has lost records: its earlier backup is kept as short@1", pruned.Error, StringComparison.Ordinal);
        Assert.Equal(
            ["short@1", "short@2"],
            Directory.GetDirectories(Path.Combine(_fixture.Folder, "topics")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Only_the_chosen_topics_and_groups_are_copied()
    {
        foreach (var topic in (string[])["pay-in", "pay-out", "orders", "other"]) await _fixture.CreateAsync(topic, 1, topic);
        foreach (var group in (string[])["g1", "g2"])
        {
            await _fixture.Admin.AlterGroupOffsetsAsync(
                group, new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(1), [new("other", 0)] = new(1) });
        }

        (await _fixture.BackUpAsync("--topics", "pay*,orders", "--groups", "g1")).Ok();
        (await _fixture.RestoreAsync("--topics", "pay-in,orders")).Ok();

        Assert.Equal(
            ["orders", "pay-in"], _fixture.Target.Topics.Keys.Where(topic => !topic.StartsWith("__", StringComparison.Ordinal)).Order());
        Assert.Equal(1, await _fixture.Target.CommittedAsync("g1", "orders"));
        Assert.Equal(["g1"], (await _fixture.TargetAdmin.ListGroupsAsync()).Select(group => group.GroupId));
        Assert.Contains(
            "--topics 'pray*' is no topic of the cluster", (await _fixture.BackUpAsync("--topics", "pray*")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "--groups 'g2' is no group of the backup", (await _fixture.RestoreAsync("--groups", "g2")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_the_cluster_has_already_is_refused_before_anything_is_written()
    {
        await _fixture.CreateAsync("a", 1, "1");
        await _fixture.CreateAsync("b", 1, "2");
        (await _fixture.BackUpAsync()).Ok();
        await _fixture.TargetAdmin.CreateTopicAsync(new NewTopic("b", 1));

        var refused = (await _fixture.RestoreAsync()).FailedWith(1);

        Assert.Contains("1 topic of such a name already: b: nothing was written", refused.Error, StringComparison.Ordinal);
        Assert.Equal(["b"], _fixture.Target.Topics.Keys);
        (await _fixture.RestoreAsync("--topics", "a")).Ok();
        Assert.Equal(["1"], await _fixture.RestoredValuesAsync("a"));
    }

    [Fact]
    public async Task A_folder_of_another_cluster_and_one_with_other_files_are_refused()
    {
        await _fixture.CreateAsync("a", 1, "1");
        (await _fixture.BackUpAsync()).Ok();

        var other = (await CliRun.OfAsync("backup", _fixture.Folder, "--bootstrap", _fixture.Target.Bootstrap)).FailedWith(1);
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["holiday.jpg"], "");

        Assert.Contains("has a backup of cluster ", other.Error, StringComparison.Ordinal);
        Assert.Contains(
            "holds other files, and no backup", (await CliRun.OfAsync("backup", folder.Name, "--bootstrap", _fixture.Source.Bootstrap))
                .FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Equal([folder["holiday.jpg"]], Directory.GetFiles(folder.Name));
        Assert.Contains(
            "there is no backup in", (await CliRun.OfAsync("restore", folder.Name, "--bootstrap", _fixture.Source.Bootstrap))
                .FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains(
            "there is no backup in", (await CliRun.OfAsync("backup", folder.Name, "--check")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "cannot be written", (await CliRun.OfAsync("backup", folder["holiday.jpg"], "--bootstrap", _fixture.Source.Bootstrap))
                .FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_file_is_named_by_the_check_and_by_the_restore()
    {
        await _fixture.CreateAsync("a", 1, "1");
        (await _fixture.BackUpAsync()).Ok();
        var file = Directory.GetFiles(Path.Combine(_fixture.Folder, "topics"), "*.log", SearchOption.AllDirectories).Single();
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);

        var check = await CliRun.OfAsync("backup", _fixture.Folder, "--check");
        var restore = await _fixture.RestoreAsync();

        Assert.Equal((1, 1), (check.ExitCode, restore.ExitCode));
        Assert.Contains($"'{file}' is damaged at byte 0", check.Error, StringComparison.Ordinal);
        Assert.Contains($"nothing was written: '{file}' is damaged at byte 0", restore.Error, StringComparison.Ordinal);
        Assert.Empty(_fixture.Target.Topics);

        Directory.Delete(Path.Combine(_fixture.Folder, "topics", "a@1"), recursive: true);    // as the message says
        Assert.Contains("topic a is copied again", (await _fixture.BackUpAsync()).Ok().Error, StringComparison.Ordinal);
        (await CliRun.OfAsync("backup", _fixture.Folder, "--check")).Ok();
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(["1"], await _fixture.RestoredValuesAsync("a"));
    }

    [Fact]
    public async Task Damage_found_after_a_restore_began_is_reported_with_the_unfinished_topics()
    {
        await _fixture.CreateAsync("a", 1, "1");
        (await _fixture.BackUpAsync()).Ok();
        using (_fixture.Target.Faults.Refuse(ApiKey.Produce, ErrorCode.InvalidRecord, times: 1)) Assert.Equal(
            1, (await _fixture.RestoreAsync()).ExitCode);
        var file = Directory.GetFiles(Path.Combine(_fixture.Folder, "topics"), "*.log", SearchOption.AllDirectories).Single();
        var whole = await File.ReadAllBytesAsync(file);
        await File.WriteAllBytesAsync(file, [.. whole[..^1], (byte)(whole[^1] ^ 1)]);

        Assert.Contains(
            "Unfinished in the cluster: a: repeat the command when that is fixed, or delete them", (await _fixture.RestoreAsync()).Error,
            StringComparison.Ordinal);

        await File.WriteAllBytesAsync(file, whole);
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(["1"], await _fixture.RestoredValuesAsync("a"));
    }

    /// <summary>A batch's CRC does not cover its base offset, by which committed offsets are translated.</summary>
    [Fact]
    public async Task Restore_commits_no_offset_from_a_damaged_file()
    {
        await _fixture.CreateAsync("a", 1, "1");
        for (var i = 2; i <= 4; i++) await _fixture.AppendAsync("a", 0, CompressionCodec.None, $"{i}");
        await _fixture.Admin.AlterGroupOffsetsAsync("reader", new Dictionary<TopicPartition, Offset> { [new("a", 0)] = new(2) });
        (await _fixture.BackUpAsync()).Ok();
        var file = Directory.GetFiles(Path.Combine(_fixture.Folder, "topics"), "*.log", SearchOption.AllDirectories).Single();
        var whole = await File.ReadAllBytesAsync(file);
        byte[] damaged = [.. whole];
        damaged[(whole.Length / 4) + 7] ^= 64;    // the second batch's base offset; all four batches have the same size
        await File.WriteAllBytesAsync(file, damaged);

        var refused = await _fixture.RestoreAsync();

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains($"'{file}' is damaged at byte 0 (its checksum is wrong)", refused.Error, StringComparison.Ordinal);
        Assert.Null(await _fixture.Target.CommittedAsync("reader", "a"));

        await File.WriteAllBytesAsync(file, whole);    // from a copy, as the message says
        (await _fixture.RestoreAsync()).Ok();
        await _fixture.AssertSameAsync("a");
        Assert.Equal(2, await _fixture.Target.CommittedAsync("reader", "a"));
    }

    [Fact]
    public async Task Backup_stops_at_the_end_offsets_of_its_start()
    {
        await _fixture.CreateAsync("busy", 1, "before");
        using var held = _fixture.Source.Faults.Refuse(ApiKey.Fetch, ErrorCode.NotLeaderOrFollower, topic: "busy");
        var backup = _fixture.BackUpAsync("--json");

        // Felt counts the requests that the injected fault has affected.
        await ActorBroker.Tests.Support.Eventually.TrueAsync(() => held.Felt > 0);
        await _fixture.AppendAsync("busy", 0, CompressionCodec.None, "after");
        held.Dispose();

        Assert.Equal(1, Number((await backup).Ok(), "records"));
        Assert.Equal(1, Number((await _fixture.BackUpAsync("--json")).Ok(), "records"));
    }

    [Fact]
    public async Task Groups_with_members_are_named_and_the_next_run_sets_them()
    {
        await _fixture.CreateAsync("a", 1, "1", "2");
        await _fixture.Admin.AlterGroupOffsetsAsync("busy", new Dictionary<TopicPartition, Offset> { [new("a", 0)] = new(1) });
        (await _fixture.BackUpAsync()).Ok();
        using var commits = _fixture.Target.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.UnknownMemberId, times: 1);

        var first = await _fixture.RestoreAsync();

        Assert.Equal(1, first.ExitCode);
        Assert.Contains("but not the committed offsets of busy: the group has members", first.Error, StringComparison.Ordinal);
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(1, await _fixture.Target.CommittedAsync("busy", "a"));
        Assert.Equal(["1", "2"], await _fixture.RestoredValuesAsync("a"));
    }

    [Fact]
    public async Task Restore_that_lacks_only_settings_changes_nothing_else()
    {
        await _fixture.CreateAsync("a", 1, "1", "2");
        await _fixture.Admin.AlterConfigsAsync("a", new Dictionary<string, string> { ["retention.ms"] = "1234567890000" });
        await _fixture.Admin.AlterGroupOffsetsAsync("reader", new Dictionary<TopicPartition, Offset> { [new("a", 0)] = new(1) });
        (await _fixture.BackUpAsync()).Ok();
        // Let the first config change pass: it makes the restored topic writable. Refuse the second, which applies the final settings.
        _fixture.Target.Faults.Delay(ApiKey.IncrementalAlterConfigs, TimeSpan.FromMilliseconds(1), times: 1);
        using (_fixture.Target.Faults.Refuse(ApiKey.IncrementalAlterConfigs, ErrorCode.PolicyViolation, times: 1)) Assert.Equal(
            1, (await _fixture.RestoreAsync()).ExitCode);
        await _fixture.TargetAdmin.DeleteRecordsAsync(new("a", 0), Offset.None);
        await _fixture.TargetAdmin.AlterGroupOffsetsAsync("reader", new Dictionary<TopicPartition, Offset> { [new("a", 0)] = new(2) });

        (await _fixture.RestoreAsync()).Ok();

        Assert.Empty(await _fixture.RestoredValuesAsync("a"));
        Assert.Equal(2, await _fixture.Target.CommittedAsync("reader", "a"));
        Assert.Equal(
            "1234567890000", (await _fixture.TargetAdmin.DescribeConfigsAsync("a")).Single(each => each.Name == "retention.ms").Value);
    }

    [Fact]
    public async Task Restore_does_not_resume_after_the_backups_start_was_pruned()
    {
        await _fixture.CreateAsync("a", 1, "1");
        await _fixture.Admin.AlterGroupOffsetsAsync("busy", new Dictionary<TopicPartition, Offset> { [new("a", 0)] = new(1) });
        (await _fixture.BackUpAsync()).Ok();
        using (_fixture.Target.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.UnknownMemberId, times: 1)) Assert.Equal(
            1, (await _fixture.RestoreAsync()).ExitCode);
        await _fixture.Admin.DeleteRecordsAsync(new("a", 0), Offset.None);
        (await _fixture.BackUpAsync("--prune")).Ok();
        await _fixture.AppendAsync("a", 0, CompressionCodec.None, "2");
        (await _fixture.BackUpAsync()).Ok();

        Assert.Contains(
            "has lost its oldest records, or was copied again, since its restore began: delete topic a",
            (await _fixture.RestoreAsync()).FailedWith(1).Error, StringComparison.Ordinal);

        await _fixture.TargetAdmin.DeleteTopicAsync("a");
        (await _fixture.RestoreAsync()).Ok();
        Assert.Equal(["2"], await _fixture.RestoredValuesAsync("a"));
    }

    private static int Number(CliRun run, string name) => run.Json[^1].GetProperty(name).GetInt32();
}

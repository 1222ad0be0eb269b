using ActorBroker.Backup;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Backups of a cluster with authentication, ACLs and an audit log. The user <c>night</c> stands for a nightly backup job, and has
/// only the permissions that each test grants.</summary>
public sealed class BackupOfSecuredTests : IAsyncLifetime, IDisposable
{
    private const string Password = "a long password";
    private readonly TemporaryFolder _folder = new();
    private BrokerNode _source = null!;

    private string Backup => _folder["backup"];

    public async Task InitializeAsync()
    {
        (await CliRun.OfAsync("security", "init", _folder["closed"])).Ok();
        var common = File.ReadLines(_folder["closed", "client.properties"])
            .Where(line => line.Split('=')[0] is not ("sasl.username" or "sasl.password"));
        File.WriteAllLines(_folder["night.properties"], [.. common, "sasl.username=night", $"sasl.password={Password}"]);
        _source = await StartAsync("source");
        (await AsAdminAsync(_source, "users set night", Password)).Ok();
        (await AsAdminAsync(_source, "topics create orders --config retention.ms=-1")).Ok();
        (await AsAdminAsync(_source, "produce orders", "a\nb\n")).Ok();
    }

    [Fact]
    public async Task Secured_cluster_is_restored_into_another_that_keeps_its_audit_log()
    {
        await Eventually.GetAsync(
            () => AsAdminAsync(_source, "consume __audit"), audit => audit.Output.Contains("night", StringComparison.Ordinal));
        (await AsAdminAsync(_source, "acls allow night reader --topic orders")).Ok();
        (await AsAdminAsync(_source, "backup FOLDER")).Ok();
        Assert.True(OperatingSystem.IsWindows()
            || File.GetUnixFileMode(Path.Combine(Backup, "security.json")) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        await using var target = await StartAsync("target");

        var restored = (await AsAdminAsync(target, "restore FOLDER")).Ok();

        Assert.Contains("--topics __audit --prefix old-", restored.Error, StringComparison.Ordinal);
        Assert.Equal(["a", "b"], (await AsAdminAsync(target, "consume orders")).Ok().Lines);
        Assert.Equal(["a", "b"], (await RunAsync(target, _folder["night.properties"], "consume orders", "")).Ok().Lines);
        (await AsAdminAsync(target, "restore FOLDER --topics __audit --prefix old-")).Ok();
        Assert.Contains("night", (await AsAdminAsync(target, "consume old-__audit")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_fails_without_DescribeConfigs_on_a_topic()
    {
        (await AsAdminAsync(_source, "acls allow night reader --topic orders")).Ok();

        var refused = (await AsNightAsync("backup FOLDER")).FailedWith(1);

        Assert.Contains("describe-configs --topic orders", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_topic_fails_the_backup_after_the_others_are_copied_and_can_be_left_out()
    {
        (await AsAdminAsync(_source, "acls allow night describe --topic orders")).Ok();
        (await AsAdminAsync(_source, "acls allow night describe-configs --topic orders")).Ok();
        (await AsAdminAsync(_source, "topics create payments")).Ok();
        (await AsAdminAsync(_source, "produce payments", "c\n")).Ok();
        (await AsAdminAsync(_source, "acls allow night all --topic payments")).Ok();

        var refused = await AsNightAsync("backup FOLDER");

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("may not read them: orders.", refused.Error, StringComparison.Ordinal);
        Assert.Matches(@"left topics out \(orders\)", (await CliRun.OfAsync("backup", Backup, "--check")).FailedWith(1).Error);
        var rest = (await AsNightAsync("backup FOLDER --topics payments --skip-denied --json")).Ok();
        Assert.Equal(0, rest.Json[^1].GetProperty("records").GetInt32());
        Assert.Matches("1 topic, 1 record", (await CliRun.OfAsync("backup", Backup, "--check")).Ok().Output);
    }

    [Fact]
    public async Task Backup_fails_until_the_user_has_each_permission_that_it_names()
    {
        var blind = await AsNightAsync("backup FOLDER");
        Assert.Equal(1, blind.ExitCode);
        Assert.Contains("error: no topic is backed up", blind.Error, StringComparison.Ordinal);
        (await AsAdminAsync(_source, "acls allow night reader --topic orders")).Ok();
        (await AsAdminAsync(_source, "acls allow night describe-configs --topic orders")).Ok();

        Assert.Contains("ACLs (Describe on the cluster", await DeniedAsync(), StringComparison.Ordinal);
        Assert.Contains("lacks any delayed", (await CliRun.OfAsync("backup", Backup, "--check")).FailedWith(1).Error);
        Assert.Contains("warning: NOT backed up: ACLs", (await AsNightAsync("backup FOLDER --skip-denied")).Ok().Error);
        (await CliRun.OfAsync("backup", Backup, "--check")).Ok();
        Assert.Contains(
            "needs Write on a topic", (await AsNightAsync("restore FOLDER --prefix old-")).FailedWith(1).Error, StringComparison.Ordinal);

        (string Lacks, string Grant)[] steps =
        [
            ("any topics that this user does not see", "reader --topic * --group *"),
            ("quotas (DescribeConfigs", "describe-configs --cluster"),
            ("any groups that this user does not see", "describe-configs --topic * --group *"), ("users (Alter", "alter --cluster"),
        ];
        (await AsAdminAsync(_source, "acls allow night describe-configs --topic __audit")).Ok();
        foreach (var (lacks, grant) in steps)
        {
            Assert.Contains(lacks, await DeniedAsync(), StringComparison.Ordinal);
            (await AsAdminAsync(_source, $"acls allow night {grant}")).Ok();
        }

        Assert.DoesNotContain("warning", (await AsNightAsync("backup FOLDER")).Ok().Error, StringComparison.Ordinal);

        async Task<string> DeniedAsync()
        {
            var run = await AsNightAsync("backup FOLDER");
            Assert.Equal(1, run.ExitCode);
            Assert.Contains("error: the backup is incomplete", run.Error, StringComparison.Ordinal);
            return run.Error;
        }
    }

    [Fact]
    public async Task Pending_delayed_records_need_a_permission_on_the_cluster_and_a_backup_without_it_fails()
    {
        (await AsAdminAsync(_source, "produce orders --header deliver-after=1h", "embargoed\n")).Ok();
        (await AsAdminAsync(_source, "acls allow night all --topic orders")).Ok();
        var security = ClientConfigFile.Read(_folder["night.properties"]).Security;
        using var night = new BrokerAdmin(new AdminOptions(_source.Bootstrap) { Security = security });

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(
            () => new PartitionBatches(night, new("orders", 0)).FetchAsync(Log.Offset.Zero, 1000, delayedRecords: 1));
        await using var target = await BrokerNode.StartAsync();
        var plan = await CliRun.OfAsync(
            "migrate", "plan", "--from", _source.Bootstrap, "--source-config", _folder["night.properties"], "-b", target.Bootstrap);
        var without = await AsNightAsync("backup FOLDER --topics orders --groups ");
        (await AsAdminAsync(_source, "acls allow night describe-configs --cluster")).Ok();

        Assert.Equal(SessionError.NotAllowed, refused.Error);
        Assert.Matches("orders .* blocked .*DescribeConfigs on that cluster", plan.Output);
        Assert.Contains("NOT in the backup", without.Error, StringComparison.Ordinal);
        Assert.Contains("erasures (DescribeConfigs on the cluster)", without.Error, StringComparison.Ordinal);
        Assert.Equal(1, without.ExitCode);
        Assert.DoesNotContain("delayed", (await AsNightAsync("backup FOLDER --topics orders --groups ")).Ok().Error);
    }

    [Fact]
    public async Task Write_permission_alone_does_not_allow_writing_to_a_topic_as_its_cluster_link()
    {
        (await AsAdminAsync(_source, "topics create linked --config link.source=seed")).Ok();
        (await AsAdminAsync(_source, "acls allow night write --topic linked")).Ok();
        using var night = new BrokerAdmin(
            new AdminOptions(_source.Bootstrap) { Security = ClientConfigFile.Read(_folder["night.properties"]).Security });

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(
            () => new CopyTarget(night, new("linked", 0), "seed").WriteAsync(new(default, 0, 5), 0, default));

        Assert.Contains("not allowed: AlterConfigs Topic linked", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hidden_topic_counts_neither_as_deleted_nor_as_backed_up()
    {
        (await AsAdminAsync(_source, "topics create payments")).Ok();
        (await AsAdminAsync(_source, "topics create old")).Ok();
        (await AsAdminAsync(_source, "produce payments", "c\n")).Ok();
        (await AsAdminAsync(_source, "consume orders --group billing")).Ok();
        (await AsAdminAsync(_source, "backup FOLDER --topics orders,payments,old")).Ok();
        (await AsAdminAsync(_source, "topics delete old")).Ok();
        (await AsAdminAsync(_source, "acls allow night reader --topic o*")).Ok();
        (await AsAdminAsync(_source, "acls allow night describe-configs --topic o*")).Ok();

        var pruned = await AsNightAsync("backup FOLDER --prune");

        Assert.Equal(1, pruned.ExitCode);
        Assert.Contains("error: NOT backed up, as this user may not describe them: payments.", pruned.Error, StringComparison.Ordinal);
        Assert.Contains(
            "left topics out (payments)", (await CliRun.OfAsync("backup", Backup, "--check")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains("NOT backed up: the offsets of group billing", pruned.Error, StringComparison.Ordinal);
        Assert.Contains("topic old is gone", pruned.Error, StringComparison.Ordinal);
        var visible = (await AsNightAsync("backup FOLDER --topics orders --skip-denied --json")).Ok();
        Assert.Equal(1, visible.Json[^1].GetProperty("groups").GetInt32());
        (await AsAdminAsync(_source, "restore FOLDER --topics payments --prefix old-")).Ok();
        Assert.Equal(["c"], (await AsAdminAsync(_source, "consume old-payments")).Ok().Lines);
        (await AsAdminAsync(_source, "backup FOLDER --topics payments")).Ok();
        (await CliRun.OfAsync("backup", Backup, "--check")).Ok();
    }

    [Fact]
    public async Task Restore_shows_the_backup_times_of_only_the_restored_topics()
    {
        (await AsAdminAsync(_source, "topics create payments")).Ok();
        (await AsAdminAsync(_source, "backup FOLDER --topics orders")).Ok();
        using (var folder = BackupFolder.Claim(Backup, mayBeNew: false))
        {
            Assert.Equal(folder.Catalog!.Begun, folder.Catalog.Topics[0].AsOf);
            folder.Catalog.Topics[0].AsOf = new DateTimeOffset(2020, 1, 2, 3, 4, 0, TimeSpan.Zero);
            folder.Save();
        }

        (await AsAdminAsync(_source, "backup FOLDER --topics payments")).Ok();

        Assert.Contains(
            "as of 2020-01-02 03:04 UTC", (await AsAdminAsync(_source, "restore FOLDER --topics orders --prefix one-")).Ok().Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "as of 2020-01-02 03:04 to 20", (await AsAdminAsync(_source, "restore FOLDER --prefix all-")).Ok().Error,
            StringComparison.Ordinal);
    }

    public async Task DisposeAsync() => await _source.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    private Task<BrokerNode> StartAsync(string name) => BrokerNode.StartAsync(new BrokerNodeOptions
    {
        ConfigFile = _folder["closed", "node-1", "node.hocon"],
        DataFolder = _folder[name],
        KafkaPort = 0,
        AkkaPort = 0,
        HttpPort = -1,
    });

    private Task<CliRun> AsAdminAsync(BrokerNode node, string line, string input = "") =>
        RunAsync(node, _folder["closed", "client.properties"], line, input);

    private Task<CliRun> AsNightAsync(string line) => RunAsync(_source, _folder["night.properties"], line, "");

    private Task<CliRun> RunAsync(BrokerNode node, string client, string line, string input) =>
        CliRun.WithInputAsync(
            input, [.. line.Split(' ').Select(word => word == "FOLDER" ? Backup : word), "-b", node.Bootstrap, "-F", client]);
}

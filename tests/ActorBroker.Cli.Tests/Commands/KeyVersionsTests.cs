using ActorBroker.Cli.Tests.Links;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The versions of an indexed topic in other clusters, and the permission to read them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class KeyVersionsTests(LinkFixture link) : IClassFixture<LinkFixture>
{
    private static readonly byte[] Gone = "gone"u8.ToArray(), Kept = "kept"u8.ToArray();
    private static readonly KeyValue Value = new("v"u8.ToArray());

    [Fact]
    public async Task Versions_survive_a_cluster_link()
    {
        await FillAsync(link.Source);

        await link.LinkAsync("accounts");
        Assert.Equal(2, await link.Target.Keys("accounts").GetVersionAsync(Gone));
        Assert.Null(Assert.Single(await link.PromoteAsync("accounts")).Failure);

        await AssertContinuesAsync(link.Target.Keys("accounts"), goneVersion: 2);
    }

    [Fact]
    public async Task Versions_survive_a_restore_and_with_new_offsets_those_of_keys_with_records_do()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await FillAsync(fixture.Admin);
        await fixture.Admin.CreateTopicAsync(new NewTopic("empty", 2, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));

        (await fixture.BackUpAsync()).Ok();
        (await fixture.RestoreAsync()).Ok();
        var renumbered = (await fixture.RestoreAsync("--renumber", "--prefix", "new-")).Ok().ToString();

        Assert.Contains("restart at version 0", renumbered, StringComparison.Ordinal);
        Assert.DoesNotContain("pending delayed records", renumbered, StringComparison.Ordinal);
        Assert.Equal(0, await fixture.TargetAdmin.Keys("new-empty").GetVersionAsync(Kept));
        await AssertContinuesAsync(fixture.TargetAdmin.Keys("accounts"), goneVersion: 2);
        await AssertContinuesAsync(fixture.TargetAdmin.Keys("new-accounts"), goneVersion: 0);
    }

    [Fact]
    public async Task A_link_and_a_later_backup_pass_an_erasure_on()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await Task.WhenAll(FillAsync(link.Source, "people"), FillAsync(fixture.Admin, "people"));
        await link.LinkAsync("people");
        (await fixture.BackUpAsync()).Ok();

        foreach (var admin in (BrokerAdmin[])[link.Source, fixture.Admin]) await (await admin.Keys("people").EraseAsync(Kept)).WaitAsync();
        await link.LinkAsync("people");
        (await fixture.BackUpAsync()).Ok();
        (await fixture.RestoreAsync()).Ok();

        foreach (var admin in (BrokerAdmin[])[link.Target, fixture.TargetAdmin])
        {
            var batches = new PartitionBatches(admin, new("people", 0));
            await Eventually.GetAsync(() => batches.ReadAsync(new Offset(4), 1000), slice => slice.Pieces.Count == 0);
            Assert.Equal(3, (await admin.Keys("people").ReadAsync(Kept)).ErasedVersion);
        }

        Assert.Null(Assert.Single(await link.PromoteAsync("people")).Failure);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task A_copy_is_promoted_while_only_its_source_has_removed_an_erased_key(string policy)
    {
        await link.Source.CreateTopicAsync(
            new NewTopic(policy, 1, Configs: new Dictionary<string, string> { ["key.index"] = "true", ["cleanup.policy"] = policy }));
        var (keys, copy) = (link.Source.Keys(policy), new PartitionBatches(link.Target, new(policy, 0)));
        await keys.AppendAsync(Gone, 0, [Value]);
        await link.LinkAsync(policy);
        await keys.EraseAsync(Gone);
        await link.LinkAsync(policy);
        await Eventually.GetAsync(() => copy.ReadAsync(Offset.Zero, 1000), slice => slice.Pieces.Count == 0);

        // The copy's next pass is an hour away. The last record is erased before the link sees it, which makes the link check the copy.
        var copied = await keys.AppendAsync(Gone, 1, [Value]);
        await link.LinkAsync(policy);
        await keys.AppendAsync(Gone, 2, [Value]);
        await (await keys.EraseAsync(Gone)).WaitAsync();
        await link.LinkAsync(policy);

        Assert.NotEmpty((await copy.ReadAsync(new Offset(copied.Offset), 1000)).Pieces);
        Assert.Null(Assert.Single(await link.PromoteAsync(policy)).Failure);
    }

    [Fact]
    public async Task Linked_copy_and_restored_topic_check_the_partitions_of_their_keys()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await Task.WhenAll(FillByCrc32Async(link.Source, "carts"), FillByCrc32Async(fixture.Admin, "carts"));

        await link.LinkAsync("carts");
        Assert.Null(Assert.Single(await link.PromoteAsync("carts")).Failure);
        (await fixture.BackUpAsync()).Ok();
        (await fixture.RestoreAsync()).Ok();
        (await fixture.RestoreAsync("--renumber", "--prefix", "new-", "--config", "key.partitioner=crc32")).Ok();

        foreach (var admin in (BrokerAdmin[])[link.Target, fixture.TargetAdmin])
        {
            var refused = await Assert.ThrowsAsync<BrokerException>(() => admin.Keys("carts").AppendAsync(Kept, 0, [Value]));
            Assert.Contains("topic carts has keys in the wrong partition", refused.Message, StringComparison.Ordinal);
        }

        Assert.Equal(2, (await fixture.TargetAdmin.Keys("new-carts").AppendAsync("alice"u8.ToArray(), 1, [Value])).Version);
    }

    [Fact]
    public async Task Linked_copy_follows_the_correction_of_its_source()
    {
        var alice = "alice"u8.ToArray();
        await FillByCrc32Async(link.Source, "corrected");
        await link.LinkAsync("corrected");
        await Eventually.GetAsync(
            () => link.Target.DescribeConfigsAsync("corrected"),
            configs => configs.Any(entry => entry is { Name: "key.index.status", Value: ['m', ..] }));

        await link.Source.AlterConfigsAsync("corrected", new Dictionary<string, string> { ["key.index"] = "false" });
        await link.Source.AlterConfigsAsync(
            "corrected",
            new Dictionary<string, string> { ["key.index"] = "true", ["key.index.interrupted"] = "false", ["key.partitioner"] = "crc32" });
        await link.LinkAsync("corrected");

        Assert.Equal(1, await link.Target.Keys("corrected").GetVersionAsync(alice));
    }

    [Fact]
    public async Task Read_by_key_needs_Read_on_the_topic()
    {
        var hash = (await CliRun.WithInputAsync("secret\n", "users", "hash")).Ok().Output.Trim();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Set =
            [
                "broker.security.authorization=on", $"broker.security.administrators.root={hash}",
                "broker.kafka.listeners.closed={ host = \"127.0.0.1\", protocol = sasl_plaintext }",
            ],
        });
        using var anonymous = new BrokerAdmin(node.Bootstrap);
        using var root = new BrokerAdmin(new AdminOptions([$"127.0.0.1:{node.Advertised[1].Port}"])
        {
            Security = new ClientSecurity { Mechanism = "SCRAM-SHA-256", User = "root", Password = "secret" },
        });
        await FillAsync(root);
        await AllowAsync(AccessOperation.Write);
        await Eventually.GetAsync(() => anonymous.ListTopicsAsync(), topics => topics.Any(topic => topic.Name == "accounts"));

        var refused = await Assert.ThrowsAsync<BrokerException>(() => anonymous.Keys("accounts").GetAsync(Kept));
        await AllowAsync(AccessOperation.Read);

        Assert.Equal(SessionError.NotAllowed, refused.Error);
        Assert.Equal(3, await anonymous.Keys("accounts").GetVersionAsync(Kept));

        var erasure = await root.Keys("accounts").EraseAsync(Gone);
        refused = await Assert.ThrowsAsync<BrokerException>(() => anonymous.Keys("accounts").EraseAsync(Kept));
        Assert.Contains("Delete on the topic", refused.Message, StringComparison.Ordinal);
        refused = await Assert.ThrowsAsync<BrokerException>(() => anonymous.Keys("accounts").GetErasure(erasure.Id).WaitAsync());
        Assert.Equal(SessionError.NotAllowed, refused.Error);
        await AllowAsync(AccessOperation.Delete);
        Assert.Equal([3L], (await anonymous.Keys("accounts").EraseAsync(Kept)).Versions);

        Task AllowAsync(AccessOperation operation) =>
            root.CreateAclsAsync([new AccessRule(ResourceKind.Topic, "accounts", false, "User:*", "*", operation, true)]);
    }

    /// <summary>Turns the index on with the wrong partitioner. The record also has a header that was data when it was written.</summary>
    private static async Task FillByCrc32Async(BrokerAdmin admin, string topic)
    {
        var batch = new BatchWriter();
        batch.Add(
            TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "alice"u8, "tea"u8, [new RecordHeader("expected-version", Kept)]);
        await admin.CreateTopicAsync(new NewTopic(topic, 4, Configs: new Dictionary<string, string> { ["key.index"] = "false" }));
        await new PartitionBatches(admin, new(topic, KeyPartitioner.PartitionOf("crc32", "alice"u8, 4))).AppendAsync([batch.ToArray()]);
        await admin.AlterConfigsAsync(topic, new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2" });
    }

    /// <summary>One key loses all its records, and the other all but its last.</summary>
    private static async Task FillAsync(BrokerAdmin admin, string topic = "accounts")
    {
        await admin.CreateTopicAsync(new NewTopic(topic, 1, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));
        var keys = admin.Keys(topic);
        await keys.AppendAsync(Gone, 0, [Value, Value]);
        await keys.AppendAsync(Kept, 0, [Value, Value]);
        var last = await keys.AppendAsync(Kept, 2, [Value]);
        await admin.DeleteRecordsAsync(new TopicPartition(topic, 0), new Offset(last.Offset));
    }

    private static async Task AssertContinuesAsync(KeyStore keys, long goneVersion)
    {
        Assert.Equal(3, Assert.Single((await keys.ReadAsync(Kept)).Records).Version);
        await Assert.ThrowsAsync<VersionConflictException>(() => keys.AppendAsync(Kept, 1, [Value]));
        Assert.Equal(goneVersion + 1, (await keys.AppendAsync(Gone, goneVersion, [Value])).Version);
    }
}

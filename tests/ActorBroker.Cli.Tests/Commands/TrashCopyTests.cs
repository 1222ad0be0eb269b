using System.IO.Compression;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Topics that were deleted at metadata version 12, which only a copy brings back.</summary>
public sealed class TrashCopyTests : IAsyncLifetime
{
    private const string All = "0=a 1=b 2=c ";

    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly TrashCluster _cluster = new();

    private BrokerAdmin Admin => _cluster.Admin;

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_restore_makes_a_new_topic_with_the_offsets_that_the_coordinator_has_kept_and_leaves_the_entry()
    {
        var id = await _cluster.CreateOrdersAsync("--config max.message.bytes=5000");
        await _cluster.CommitAsync("billing", 2);
        await _cluster.DeleteOrdersAsFormat7Async();

        var restore = (await _cluster.SucceedAsync("trash restore orders --json")).Json.Single();

        Assert.False(restore.GetProperty("undeleted").GetBoolean());
        Assert.NotEqual(id, await _cluster.IdOfAsync("orders"));
        Assert.Equal(All, await _cluster.ReadAsync("orders"));
        Assert.Equal(2, await _cluster.Node.CommittedAsync("billing", "orders"));
        Assert.Equal("5000", await _cluster.SettingAsync("orders", "max.message.bytes"));
        Assert.DoesNotContain('~', Assert.Single(await _cluster.EntriesAsync()));
    }

    [Fact]
    public async Task Namesakes_from_before_and_after_the_upgrade_return_with_their_own_records_and_offsets()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.CommitAsync("billing", 2);
        await _cluster.DeleteOrdersAsFormat7Async(new TrashOffset("billing", IsShare: false, 0, 2));
        var earlier = Assert.Single(await _cluster.EntriesAsync());
        await _cluster.SucceedAsync("topics create orders --partitions 1");
        await _cluster.WriteAsync("x");
        await _cluster.CommitAsync("billing", 1);
        var later = await _cluster.HideOrdersAsync();

        await _cluster.SucceedAsync($"trash restore {earlier}");
        Assert.Equal((All, 2), (await _cluster.ReadAsync("orders"), await _cluster.Node.CommittedAsync("billing", "orders")));

        await _cluster.HideOrdersAsync();
        await _cluster.SucceedAsync($"trash restore {later}");
        Assert.Equal(("0=x ", 1), (await _cluster.ReadAsync("orders"), await _cluster.Node.CommittedAsync("billing", "orders")));
    }

    [Fact]
    public async Task A_restore_refuses_before_it_creates_the_topic_while_a_group_has_members()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.SucceedAsync("topics create other");
        await Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(2) });
        await _cluster.DeleteOrdersAsFormat7Async();
        using var member = await Why.ConsumerProtocolMember.ConnectAsync(_cluster.Node, "billing", "consumer", topic: "other");
        await member.HeartbeatAsync(epoch: 0);

        var refusal = (await _cluster.RunAsync("trash restore orders")).FailedWith(1).Error;

        Assert.Null(await Admin.FindTopicAsync("orders"));
        Assert.Contains("group billing has 1 member", refusal, StringComparison.Ordinal);
        await member.HeartbeatAsync(epoch: -1);
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal(2, await _cluster.Node.CommittedAsync("billing", "orders"));
    }

    [Fact]
    public async Task Damage_in_the_trash_stops_a_restore_until_the_loss_is_accepted()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.WriteAsync("d");
        await _cluster.DeleteOrdersAsFormat7Async();
        await _cluster.SucceedAsync("trash restore orders --as intact");
        var segment = _cluster.SegmentsIn("trash").Single();
        var bytes = await File.ReadAllBytesAsync(segment);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes);

        Assert.Contains("offsets 3 to 3 of partition 0", await _cluster.RefusalAsync("trash restore orders"), StringComparison.Ordinal);
        Assert.Contains("restore-unfinished", (await _cluster.RunAsync("doctor --json")).Output, StringComparison.Ordinal);
        await _cluster.RunAsync("trash restore orders --accept-loss");

        Assert.Equal(All, await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_trash_of_format_7_is_restored()
    {
        await _cluster.StopAsync();
        var data = _cluster.Node.DataFolder;
        Directory.Delete(data, recursive: true);
        await ZipFile.ExtractToDirectoryAsync(GetType().Assembly.GetManifestResourceStream("release-1.4.0.zip")!, data);
        await _cluster.StartAsync();

        await _cluster.SucceedAsync("trash restore gone");

        Assert.Equal("0=deleted ", await _cluster.ReadAsync("gone"));
    }
}

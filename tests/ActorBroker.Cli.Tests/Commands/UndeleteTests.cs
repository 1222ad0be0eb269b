using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>An undelete returns the topic itself.</summary>
public sealed class UndeleteTests : IAsyncLifetime
{
    private const string All = "0=a 1=b 2=c ";

    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly TrashCluster _cluster = new();

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_topic_keeps_its_ID_records_and_offsets_and_its_entry_ends(bool restarts)
    {
        var id = await _cluster.CreateOrdersAsync();
        await _cluster.CommitAsync("billing", 2);
        Assert.Equal([await _cluster.HideOrdersAsync()], await _cluster.EntriesAsync());
        if (restarts) await _cluster.RestartAsync();

        var restore = (await _cluster.SucceedAsync("trash restore orders --json")).Json.Single();

        Assert.True(restore.GetProperty("undeleted").GetBoolean());
        Assert.Equal((3, 1), (restore.GetProperty("offsets").GetInt32(), restore.GetProperty("groups").GetInt32()));
        Assert.Equal((id, 2), (await _cluster.IdOfAsync("orders"), await _cluster.Node.CommittedAsync("billing", "orders")));
        Assert.Empty(await _cluster.EntriesAsync());
        await _cluster.WriteAsync("d");
        Assert.Equal(All + "3=d ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_topic_has_its_latest_settings_and_the_printed_command_returns_what_a_shorter_retention_removed()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=1 --yes");
        await Eventually.TrueAsync(async () => await StartOfAsync() == 3);
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=-1 --config max.message.bytes=5000");
        await _cluster.WriteAsync("d");
        await _cluster.SucceedAsync("topics delete orders");
        Assert.Equal(2, (await _cluster.EntriesAsync()).Length);

        var remark = (await _cluster.SucceedAsync("trash restore orders")).Output;

        Assert.Equal("-1", await _cluster.SettingAsync("orders", "retention.ms"));
        Assert.Equal("5000", await _cluster.SettingAsync("orders", "max.message.bytes"));
        Assert.Equal("3=d ", await _cluster.ReadAsync("orders"));
        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(remark)));
        Assert.Equal(All + "3=d ", await _cluster.ReadAsync("NEW"));
    }

    [Fact]
    public async Task The_retention_entry_of_a_deleted_topic_names_the_undelete_that_it_needs()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=1 --yes");
        await Eventually.TrueAsync(async () => await StartOfAsync() == 3);
        var restore = $"trash restore {Assert.Single(await _cluster.EntriesAsync())} --as copy";
        await _cluster.SucceedAsync("topics delete orders");

        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(await _cluster.RefusalAsync(restore))));

        await _cluster.SucceedAsync(restore);
        Assert.Equal(All, await _cluster.ReadAsync("copy"));
    }

    [Fact]
    public async Task A_copy_under_another_name_leaves_the_topic_to_be_undeleted()
    {
        var id = await _cluster.CreateOrdersAsync();
        await _cluster.CommitAsync("billing", 2);
        await _cluster.SucceedAsync("topics delete orders");

        await _cluster.SucceedAsync("trash restore orders --as copy");
        await _cluster.SucceedAsync("trash restore orders");

        Assert.Equal((All, 2), (await _cluster.ReadAsync("copy"), await _cluster.Node.CommittedAsync("billing", "copy")));
        Assert.Equal((All, id), (await _cluster.ReadAsync("orders"), await _cluster.IdOfAsync("orders")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_printed_commands_swap_namesakes_and_both_keep_their_records_and_offsets(bool restarts)
    {
        var first = await _cluster.CreateOrdersAsync();
        await _cluster.CommitAsync("billing", 2);
        await _cluster.SucceedAsync("topics delete orders");
        await _cluster.SucceedAsync("topics create orders --partitions 1");
        var second = await _cluster.IdOfAsync("orders");
        await _cluster.WriteAsync("x");
        Assert.Null(await _cluster.Node.CommittedAsync("billing", "orders"));
        await _cluster.CommitAsync("billing", 1);

        Assert.Equal((first, All, 2), await SwapAsync());
        Assert.Equal((second, "0=x ", 1), await SwapAsync());
        Assert.Equal((first, All, 2), await SwapAsync());

        async Task<(Guid, string, long?)> SwapAsync()
        {
            foreach (var command in TrashCluster.CommandsIn(await _cluster.RefusalAsync("trash restore orders")))
            {
                if (restarts) await _cluster.RestartAsync();
                await _cluster.SucceedAsync(command);
            }

            var committed = (await _cluster.Admin.GroupOffsetsAsync("billing"))[Orders].Offset.Value;
            return (await _cluster.IdOfAsync("orders"), await _cluster.ReadAsync("orders"), committed);
        }
    }

    /// <summary>librdkafka ignores metadata with a lower epoch than it has seen for a name.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_topic_continues_in_a_higher_leader_epoch_than_its_namesake(bool restarts)
    {
        await _cluster.CreateOrdersAsync();
        var first = await _cluster.HideOrdersAsync();
        await _cluster.CreateOrdersAsync();
        var namesakeEpoch = await EpochAsync();
        await _cluster.SucceedAsync("topics delete orders");
        if (restarts) await _cluster.RestartAsync();

        await _cluster.SucceedAsync($"trash restore {first}");

        await Eventually.TrueAsync(async () => await EpochAsync() > namesakeEpoch);
        await _cluster.WriteAsync("d");
        Assert.Equal(All + "3=d ", await _cluster.ReadAsync("orders"));

        async Task<int> EpochAsync() => (await _cluster.Admin.FindTopicAsync("orders"))!.Partitions[0].Epoch.Value;
    }

    private async Task<long> StartOfAsync() => (await _cluster.Admin.OffsetsAsync([Orders], OffsetSpec.Earliest))[Orders].Offset.Value;
}

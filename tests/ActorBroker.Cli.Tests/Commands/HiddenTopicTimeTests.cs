using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>What time does to a hidden topic.</summary>
public sealed class HiddenTopicTimeTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _clock = new(TimeProvider.System.GetUtcNow());
    private readonly TrashCluster _cluster;

    public HiddenTopicTimeTests() => _cluster = new() { Options = new() { Clock = _clock } };

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Only_the_topic_whose_hour_is_over_is_purged_with_its_files()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.SucceedAsync("topics delete orders");
        Assert.NotEmpty(_cluster.FilesIn("partitions/orders-0"));
        _clock.Advance(TimeSpan.FromMinutes(40));
        var newer = await _cluster.CreateOrdersAsync();
        await _cluster.SucceedAsync("topics delete orders");

        _clock.Advance(TimeSpan.FromMinutes(21));

        await TickUntilAsync(async () => (await _cluster.EntriesAsync()).Length == 1 && _cluster.FilesIn("partitions/orders-0") is []);
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal((newer, "0=a 1=b 2=c "), (await _cluster.IdOfAsync("orders"), await _cluster.ReadAsync("orders")));
    }

    [Fact]
    public async Task A_delayed_record_waits_and_is_delivered_once_after_the_undelete()
    {
        foreach (var topic in (string[])["orders", "live"])
        {
            await _cluster.SucceedAsync($"topics create {topic} --partitions 1");
            await _cluster.ProduceAsync($"{topic} --header deliver-after=10m", ["due"]);
        }

        await _cluster.SucceedAsync("topics delete orders");
        var before = await HiddenRecordsAsync();

        _clock.Advance(TimeSpan.FromMinutes(11));
        await TickUntilAsync(async () => await _cluster.ReadAsync("live") != "");

        Assert.Equal(before, await HiddenRecordsAsync());
        await _cluster.SucceedAsync("trash restore orders");
        await TickUntilAsync(async () => await _cluster.ReadAsync("orders") != "");
        Assert.Equal(await _cluster.ReadAsync("live"), await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task Retention_waits_while_a_topic_is_hidden_and_the_printed_command_keeps_what_has_aged()
    {
        await _cluster.CreateOrdersAsync("--config retention.ms=600000");
        await _cluster.SucceedAsync("topics create live --partitions 1 --config retention.ms=600000");
        await _cluster.ProduceAsync("live", ["old"]);
        await _cluster.HideOrdersAsync();

        _clock.Advance(TimeSpan.FromMinutes(20));
        await TickUntilAsync(async () => await _cluster.ReadAsync("live") == "");

        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(await _cluster.RefusalAsync("trash restore orders"))));
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));
    }

    private async Task<long> HiddenRecordsAsync() =>
        (await _cluster.SucceedAsync("trash list --json")).Json.Single().GetProperty("records").GetInt64();

    private Task TickUntilAsync(Func<Task<bool>> condition) => Eventually.TrueAsync(() =>
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        return condition();
    });
}

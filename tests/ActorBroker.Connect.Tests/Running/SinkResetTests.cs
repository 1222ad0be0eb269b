using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Sql;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Running;

/// <summary>Resets by a program that knows nothing of losses, such as the tool of 1.3.0.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SinkResetTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private readonly string _name = $"t{Guid.NewGuid():N}"[..9];

    private ConnectHarness Harness => shared.Harness;

    [Theory, InlineData(1), InlineData(3)]
    public async Task A_loss_outlasts_resets_until_the_target_is_emptied(int tasks)
    {
        await using var sink = await PauseWithLossAsync();

        Assert.Contains("dead letter", await ResetAsync(ConnectorGoal.Pause), StringComparison.Ordinal);
        await ResetAsync(ConnectorGoal.Run, tasks);
        var running = (await Harness.Catalog.ListAsync())[_name];
        await Eventually.GetAsync(
            () => Harness.Catalog.ReadStateAsync(running), state => state.KeysOf(KnownLosses.All) is not [], ConnectHarness.TimeLimit);
        await sink.RunAsync("pause");
        await using (var file = new SqliteTarget($"{Harness.Folder}/{_name}.db")) await file.QueryAsync($"DELETE FROM {_name}", default);
        await ResetAsync(ConnectorGoal.Run);

        await sink.ExpectHealthyAsync();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_accepted_loss_does_not_return(bool isResetFirst)
    {
        await using var sink = await PauseWithLossAsync();
        if (isResetFirst) await ResetAsync(ConnectorGoal.Pause);

        await sink.RunAsync("accept");

        Assert.Null(await ResetAsync(ConnectorGoal.Run));
    }

    [Fact]
    public async Task A_reset_that_is_rolled_back_keeps_the_loss()
    {
        await using var sink = await PauseWithLossAsync();
        await sink.RunAsync("resume");

        Assert.Contains("left as it was", (await sink.TryAsync("offsets", "--reset", "--set", "x=y")).Error, StringComparison.Ordinal);

        await sink.ExpectAsync("dead letter");
    }

    [Fact]
    public async Task A_deleted_sink_leaves_no_loss_to_the_next_of_its_name()
    {
        await (await PauseWithLossAsync()).RunAsync("delete");

        await using var sink = await StartAsync();

        Assert.Null((await sink.StatusAsync(status => status is { State: ConnectorState.Running, Lag: not null })).Lag!.Alarm);
    }

    private Task<RemedyDriver> StartAsync() => RemedyDriver.StartSinkAsync(Harness, _name, "sql", $"to=sqlite:{_name}.db");

    private async Task<RemedyDriver> PauseWithLossAsync()
    {
        await Harness.ProduceAsync(_name, Change(1, "{}"), Change(1, "null"));
        var sink = await StartAsync();
        await sink.ExpectAsync("dead letter");
        await sink.RunAsync("pause");

        // A replay would raise the loss again.
        await Harness.Client.Admin.DeleteRecordsAsync(new(_name, 0), new(2));
        return sink;
    }

    /// <returns>The alarm afterwards.</returns>
    private async Task<string?> ResetAsync(ConnectorGoal goal, int tasks = 1)
    {
        var old = (await Harness.Catalog.ListAsync())[_name];
        var settings = new Dictionary<string, string>(old.Settings) { ["tasks"] = $"{tasks}" };
        await Harness.Catalog.PositionsOf(old).DeleteAsync(default);
        var reset = await Harness.Catalog.PutAsync(old with { Lineage = "", Goal = goal, Settings = settings });
        return (await Harness.StatusAsync(reset, status => status is { State: not ConnectorState.Starting, Lag: not null })).Lag!.Alarm;
    }
}

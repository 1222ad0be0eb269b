using System.Diagnostics.Metrics;
using ActorBroker.Cli.Tests.Why;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The alarm for dead letters that a topic has stored without the validation that it asks for.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class UncheckedRecordsTests : IAsyncLifetime
{
    /// <summary>Tells this node's metrics from those of other tests.</summary>
    private const int NodeId = 83;

    private const string Check = "unchecked-records";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private BrokerNode _node = null!;

    public async Task InitializeAsync() => _node = await BrokerNode.StartAsync(new BrokerNodeOptions
    {
        NodeId = NodeId,
        DataFolder = _folder.FullName,
        Set = ["akka.loglevel=OFF", "broker.cluster.trash-retention=1h"],
    });

    public async Task DisposeAsync()
    {
        await _node.StopAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Dead_letter_for_a_validated_topic_is_stored_with_a_lasting_alarm()
    {
        await RunAsync("groups retry billing --delays 1s");
        await RunAsync("groups retry plain --delays 1s");
        await RunAsync("topics alter billing.dead-letters --config schema.validation.value=full");
        await ProduceAsync("plain.retry", "retry.give-up");
        await StoredAsync("plain.dead-letters");

        await ProduceAsync("billing.retry", "retry.give-up");

        await AssertAlarmLastsUntilPurgedAsync("billing.dead-letters", "schemas check billing.dead-letters");
    }

    [Fact]
    public async Task Alarm_does_not_make_the_name_of_a_deleted_topic_ambiguous()
    {
        await StoreUncheckedAsync("carts");
        await AlarmAsync();
        await RunAsync("topics delete carts.retry");
        await RunAsync("topics delete carts.dead-letters");

        await RunAsync("trash purge carts.dead-letters");

        await AlarmAsync();
    }

    [Fact]
    [Trait("Remedy", Check)]
    public async Task Command_that_doctor_suggests_ends_the_alarm_of_one_topic()
    {
        await StoreUncheckedAsync("carts");
        await StoreUncheckedAsync("accounts");

        var alarms = await Eventually.GetAsync(CommandsByTopicAsync, found => found.Count == 2);
        await FollowAsync("carts.dead-letters");

        Assert.Equal(["accounts.dead-letters"], (await CommandsByTopicAsync()).Keys);
        await FollowAsync("accounts.dead-letters");
        Assert.Empty(await CommandsByTopicAsync());

        async Task FollowAsync(string topic)
        {
            await RunAsync($"topics alter {topic} --config schema.validation.action=warn");
            await RunAsync(alarms[topic].Split(" --bootstrap ")[0]["actorbroker ".Length..]);
        }

        async Task<Dictionary<string, string>> CommandsByTopicAsync() => (await _node.RunAsync("doctor --json")).Json
            .Where(each => each.GetProperty("check").GetString() == Check)
            .ToDictionary(each => each.GetProperty("subject").GetString()!, each => each.GetProperty("command").GetString()!);
    }

    [Theory]
    [InlineData("carts.dead-letters", $"add --kind {Check}")]
    [InlineData("carts.dead-letters --kind possible-loss", "no possible-loss entry of 'carts.dead-letters'")]
    [InlineData($"cart --kind {Check}", $"no {Check} entry of 'cart'")]
    public async Task Purge_that_does_not_select_the_alarm_fails_and_says_why(string arguments, string error)
    {
        await StoreUncheckedAsync("carts");
        await AlarmAsync();

        var run = await _node.RunAsync($"trash purge {arguments}");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Contains(Check, await DoctorAsync(), StringComparison.Ordinal);
    }

    private static int Gauge(string name)
    {
        var result = -1;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Tags!.Any(tag => tag.Value is NodeId))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, value, _, _) => result = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return result;
    }

    private async Task AssertAlarmLastsUntilPurgedAsync(string topic, string remedy)
    {
        await StoredAsync(topic);
        await AlarmAsync();

        await _node.StopAsync();
        await InitializeAsync();

        Assert.Contains(remedy, await AlarmAsync(), StringComparison.Ordinal);
        Assert.Equal((1, 0), (Gauge("actorbroker.unchecked.alarms"), Gauge("actorbroker.trash.alarms")));
        await RunAsync($"trash purge --kind {Check}");
        Assert.DoesNotContain(Check, await DoctorAsync(), StringComparison.Ordinal);
        Assert.Equal(0, Gauge("actorbroker.unchecked.alarms"));
    }

    private async Task StoreUncheckedAsync(string group)
    {
        await RunAsync($"groups retry {group} --delays 1s");
        await RunAsync($"topics alter {group}.dead-letters --config schema.validation.value=full");
        await ProduceAsync($"{group}.retry", "retry.give-up");
    }

    private async Task ProduceAsync(string topic, string header)
    {
        using var admin = new BrokerAdmin(_node.Bootstrap);
        var batch = new BatchWriter();
        batch.Add(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "alice"u8, "tea"u8, [new(header, "7"u8.ToArray())]);
        await new PartitionBatches(admin, new(topic, 0)).AppendAsync([batch.ToArray()]);
    }

    private Task StoredAsync(string topic) => Eventually.TrueAsync(async () => (await _node.ReadAsync(topic)).Count == 1);

    private Task<string> AlarmAsync() => Eventually.GetAsync(DoctorAsync, found => found.Contains(Check, StringComparison.Ordinal));

    private async Task<string> DoctorAsync() => (await _node.RunAsync("doctor --json")).Output;

    private async Task RunAsync(string command) => (await _node.RunAsync(command)).Ok();
}

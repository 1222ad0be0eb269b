using System.Diagnostics.Metrics;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Storage;

/// <summary>A single node reports a jump of its clock, also one across a restart, but not an ordinary stop.</summary>
public sealed class ClockReportTests
{
    private const int NodeId = 5901;

    [Fact]
    public async Task A_jump_across_a_restart_is_in_the_health_check_and_the_metrics_until_it_is_corrected()
    {
        using var folder = new TemporaryFolder();
        var clock = new SteppedClock();
        var options = new BrokerNodeOptions { NodeId = NodeId, DataFolder = folder.Path, Clock = clock, ChecksClock = true };
        await using (var first = await BrokerNode.StartAsync(options))
        {
            await Eventually.TrueAsync(() => File.Exists(Path.Combine(folder.Path, "clock.checkpoint")));
            Assert.Null(first.Health().Clock);
        }

        clock.Days = 365;
        await using var node = await BrokerNode.StartAsync(options);
        await Eventually.TrueAsync(() => node.Health().Clock is not null);

        Assert.StartsWith($"the clock of node {NodeId} jumped 365 days forward", node.Health().Clock, StringComparison.Ordinal);
        Assert.Equal("ok", node.Health().Status);
        var metrics = Metrics();
        Assert.Equal(1, metrics["actorbroker.clock.suspect"]);
        Assert.Equal(365, TimeSpan.FromSeconds(metrics["actorbroker.clock.skew"]).Days);
        Assert.Equal(365, TimeSpan.FromSeconds(metrics["actorbroker.clock.deletion_lag"]).Days);

        clock.Days = 0;
        await Eventually.TrueAsync(() => node.Health().Clock is null);
    }

    [Fact]
    public async Task A_stop_of_a_day_delays_deletions_and_is_not_suspect()
    {
        using var folder = new TemporaryFolder();
        var clock = new SteppedClock();
        var options = new BrokerNodeOptions { NodeId = NodeId, DataFolder = folder.Path, Clock = clock, ChecksClock = true };
        await using (await BrokerNode.StartAsync(options))
        {
            await Eventually.TrueAsync(() => File.Exists(Path.Combine(folder.Path, "clock.checkpoint")));
        }

        clock.Days = 1;
        await using var node = await BrokerNode.StartAsync(options);
        await Eventually.TrueAsync(() => TimeSpan.FromSeconds(Metrics()["actorbroker.clock.deletion_lag"]).TotalHours > 23);

        Assert.Null(node.Health().Clock);
        Assert.Equal(0, Metrics()["actorbroker.clock.suspect"]);
    }

    private static Dictionary<string, double> Metrics()
    {
        Dictionary<string, double> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("actorbroker.clock.", StringComparison.Ordinal)
                && instrument.Meter.Tags!.Any(tag => tag.Value is NodeId))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) => values[instrument.Name] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    private sealed class SteppedClock : TimeProvider
    {
        private volatile int _days;

        public int Days { get => _days; set => _days = value; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(_days);
    }
}

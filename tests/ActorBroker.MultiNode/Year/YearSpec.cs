using ActorBroker.MultiNode.Releases;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Year;

/// <summary>A cluster goes through the planned events of a year under load.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class YearSpec(ITestOutputHelper output)
{
    [Fact]
    public Task An_ordinary_year_loses_no_record_and_raises_no_alarm() => Cluster.RunAsync(4, output, async cluster =>
    {
        await using var features = new FeatureLoad(cluster) { WritesAcls = false };
        await StartLastReleaseAsync(cluster, features);
        await using var load = await ReplicatedLoad.StartAsync(cluster, output);
        var warnings = new NodeWarnings(cluster);
        var events = new OrdinaryEvents(cluster, features, warnings);
        var year = new Journey(cluster, load, features, warnings, output);

        await year.StepAsync("an upgrade and its finalization", events.UpgradeAsync);
        await year.StepAsync("rolling reboots", events.RebootInTurnAsync);
        await year.StepAsync("a night's stop", events.StopForANightAsync);
        await year.StepAsync("a moved data directory", events.MoveDataDirectoryAsync);
        await year.StepAsync("growing", events.GrowAsync);
        await year.StepAsync("a benchmark", events.BenchmarkAsync);
        await year.StepAsync("shrinking", events.ShrinkAsync);
        await year.StepAsync("a replaced disk", events.ReplaceDiskAsync);
        await year.StepAsync("a backup and restore", events.BackUpAndRestoreAsync);
        await year.StepAsync("a late mount", events.MountLateAsync);

        await year.VerifyAsync();
    }, "broker.cluster.balance-delay = 1s");

    private static async Task StartLastReleaseAsync(Cluster cluster, FeatureLoad features)
    {
        cluster.KeepsEvents = true;
        foreach (var node in cluster.Nodes)
        {
            node.NodeProgram = NodePrograms.LastRelease;
            node.Config = features.ConfigOf(node);
            node.Seeds = [.. OrdinaryEvents.Members.Select(id => cluster[id].AkkaAddress)];
        }

        await RollingUpgradeSpec.FoundAsync(cluster, features, OrdinaryEvents.Members);
    }
}

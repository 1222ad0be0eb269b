using System.Diagnostics;
using Xunit.Abstractions;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>One node goes from the last release to this version, back, and forward again, on one data directory and without a
/// finalization. The sources change while it runs and while it is down.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ConnectorUpgradeTests(UpgradeServers servers, ITestOutputHelper output) : IClassFixture<UpgradeServers>
{
    private static readonly Dictionary<string, string> ReasonsByOmittedKind = new()
    {
        [Verification.VerifyJob.Kind] = "it lives for one command, and discards its offsets whenever it starts",
    };

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Items _items = new();

    [SkippableFact]
    public async Task Connectors_of_every_kind_continue_after_the_upgrade_and_the_rollback_without_a_new_snapshot()
    {
        var (last, current) = (Release.Last, Release.Current);
        await using var node = new UpgradedNode();
        await Task.WhenAll(servers.StartAsync(), node.StartAsync(last));
        await using var feeds = await FeedSources.StartAsync(node, _items);
        await using var clusters = await ClusterCopies.StartAsync(node);
        await using var sinks = await Sinks.StartAsync(node, servers, _items);
        Scenario[] sources =
        [
            new DatabaseSources(node, servers, _items), feeds, clusters, new HeldDeletes(node, servers.Shop),
            new Losses(node, servers.Shop, servers.Copy), new RenamedMaskedColumns(node, servers.Shop), new KeyedFileCopy(node, _items),
        ];
        Scenario[] readers = [sinks, new IcebergTables(node, _items)], all = [.. sources, .. readers];
        Report("the servers run");
        try
        {
            await EachAsync(sources, each => each.CreateAsync());
            await EachAsync(readers, each => each.CreateAsync());
            await AssertEveryKindAsync(node);
            await ChangeAndCheckAsync(node, all);
            foreach (var release in (Release[])[current, last, current])
            {
                await SwitchAsync(node, release, all);
                await ChangeAndCheckAsync(node, all);
            }

            // A repetition may arrive after the records that the checks wait for.
            foreach (var scenario in all) await scenario.CheckAsync();
        }
        catch
        {
            output.WriteLine(await node.DescribeAsync());
            throw;
        }
    }

    private static Task EachAsync(Scenario[] scenarios, Func<Scenario, Task> step) => Task.WhenAll(scenarios.Select(step));

    private static async Task AssertEveryKindAsync(UpgradedNode node)
    {
        string[] kinds = [.. new ConnectOptions().Kinds.Keys, TableNames.Kind];
        var running = (await node.Harness.Catalog.ListAsync()).Values.Select(each => each.Kind).Distinct();
        Assert.Equal(kinds.Except(ReasonsByOmittedKind.Keys).Order(), running.Order());
    }

    private async Task SwitchAsync(UpgradedNode node, Release release, Scenario[] scenarios)
    {
        await EachAsync(scenarios, each => each.BeforeSwitchAsync());
        await node.StopAsync();
        Report("the node is down");
        await EachAsync(scenarios, each => each.WhileDownAsync());
        await ChangeAsync(scenarios);
        await node.StartAsync(release);
        Report($"the node runs {release.Name}");
        await EachAsync(scenarios, each => each.AfterSwitchAsync());
    }

    private async Task ChangeAndCheckAsync(UpgradedNode node, Scenario[] scenarios)
    {
        Report("the sources change");
        await ChangeAsync(scenarios);
        foreach (var scenario in scenarios) await scenario.CheckAsync();
        await node.AssertHealthyAsync(mayRaiseAlarms: [.. scenarios.SelectMany(each => each.ConnectorsWithAlarms)]);
        Report("all is equal");
    }

    private Task ChangeAsync(Scenario[] scenarios)
    {
        var round = _items.NextRound();
        return EachAsync(scenarios, each => each.ChangeAsync(round));
    }

    private void Report(string step) => output.WriteLine($"{Stopwatch.GetElapsedTime(_startedAt).TotalSeconds,4:0} s  {step}");
}

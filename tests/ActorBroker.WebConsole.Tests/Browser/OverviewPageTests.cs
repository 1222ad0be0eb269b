using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node.Tests;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class OverviewPageTests(ConsoleFixture fixture)
{
    /// <summary>All steps run in one test, because starting the cluster takes most of the time.</summary>
    [SkippableFact]
    public async Task Totals_rates_and_history_survive_reassignments_and_every_fault_has_a_remedy()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await StartAsync(nodes: 3);
        await using var tab = await browser.OpenAsync(cluster, "");

        await CountTotalsAsync(tab, cluster);
        await ReturnAPartitionAsync(tab, cluster);
        await LoseANodeAsync(tab, cluster);
    }

    [SkippableFact]
    public async Task Survivor_without_a_majority_names_the_dead_nodes_and_recovers_when_one_is_started()
    {
        var browser = await fixture.BrowserAsync();
        using var data = new TemporaryFolder();
        var ports = Enumerable.Range(0, 3).Select(_ => (Kafka: FreePorts.Take(), Akka: FreePorts.Take(), Http: FreePorts.Take())).ToArray();
        using var survivor = Start(1);
        await survivor.ReadyAsync();
        await using var tab = await browser.OpenAsync(new Uri($"http://127.0.0.1:{ports[0].Http}/console/"), "");
        using (NodeProcess second = Start(2), third = Start(3))
        {
            await Task.WhenAll(second.ReadyAsync(), third.ReadyAsync());

            // Once the first node may stop, all three are voters.
            using var api = new ConsoleClient($"http://127.0.0.1:{ports[0].Http}");
            await Eventually.GetAsync(() => api.TryAsync("GET", "/health/ok-to-stop"), response => response.Status == HttpStatusCode.OK);
            await tab.SeeRowsAsync("Nodes", "online", "online", "online");
        }

        await tab.SeeAsync("Node 1 has no contact with nodes 2, 3");    // the page that was open
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("This node is not ready");
        await tab.SeeAsync("Node 1 has no contact with nodes 2, 3");
        await tab.SeeAsync("Start the nodes that are down");
        await tab.InspectAsync("no-majority");

        using var returned = Start(2);
        await returned.ReadyAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Overview");

        NodeProcess Start(int id) => NodeProcess.Start(
            "--node-id", $"{id}", "--data", Path.Combine(data.Path, $"{id}"), "--kafka-port", $"{ports[id - 1].Kafka}",
            "--akka-port", $"{ports[id - 1].Akka}", "--http-port", $"{ports[id - 1].Http}",
            "--seed", $"akka.tcp://ActorBroker@127.0.0.1:{ports[0].Akka}");
    }

    private static async Task CountTotalsAsync(Tab tab, TestCluster cluster)
    {
        await cluster.CreateAsync("thrice", replicas: 3);
        await cluster.SendAsync(Enumerable.Range(0, 4).Select(_ => new ProducerRecord<byte[], byte[]>(
            "thrice", null, System.Security.Cryptography.RandomNumberGenerator.GetBytes(ByteSizes.MiB / 2))));
        foreach (var group in new[] { "billing", $"{InternalNames.ConnectPrefix}workers.sink" })
        {
            await cluster.Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [new("thrice", 0)] = Offset.Zero });
        }

        await Expect(tab.Rows("Worst lags")).ToHaveCountAsync(2);
        await tab.SeeAsync("· 1 group · 6.0 MiB on disk");
    }

    /// <summary>A node keeps counting a topic that it has lost, but reports the count only while it has a replica.</summary>
    private static async Task ReturnAPartitionAsync(Tab tab, TestCluster cluster)
    {
        await cluster.CreateAsync("solo", replicas: 1);
        await ReassignAsync(cluster, "solo", 2);
        await cluster.SendAsync(Enumerable.Repeat(Record("solo", null, "x"), 5000));
        await ReassignAsync(cluster, "solo", 3);
        await Eventually.GetAsync(() => cluster.Api.GetAsync("nodes"), view => (int)view["moveCount"]! == 0);
        var quiet = await NextSamplesAsync();
        await ReassignAsync(cluster, "solo", 2);
        await NextSamplesAsync();

        var rates = (await cluster.Api.GetAsync("overview"))["rates"]!;
        var later = rates["times"]!.AsArray().Zip(rates["recordsIn"]!.AsArray()).Where(point => (long)point.First! > quiet);
        Assert.All(later, point => Assert.Equal(0, (double?)point.Second ?? 0));
        await Expect(tab.Page.Locator(".metric .value").First).ToHaveTextAsync("0/s");

        // The time of the second sample from now, which has begun after this call.
        async Task<long> NextSamplesAsync()
        {
            var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            return TimesOf(await Eventually.GetAsync(
                () => cluster.Api.GetAsync("overview"), overview => TimesOf(overview).Count(time => time > now) >= 2)).Max();
        }

        static IEnumerable<long> TimesOf(JsonNode overview) => overview["rates"]!["times"]!.AsArray().Select(time => (long)time!);
    }

    private static async Task LoseANodeAsync(Tab tab, TestCluster cluster)
    {
        foreach (var topic in new[] { "lost", "deleted" })
        {
            await cluster.CreateAsync(topic, replicas: 1);
            await ReassignAsync(cluster, topic, 3);
        }

        await cluster.Admin.DeleteTopicAsync("deleted");
        await cluster.Nodes[2].StopAsync();

        await Expect(FaultOf("Node 3 is offline.")).ToContainTextAsync(
            $"actorbroker cluster decommission 3 --wait --bootstrap {cluster.Nodes[0].Bootstrap}");
        await Expect(FaultOf("no leader serves")).ToContainTextAsync("actorbroker topics describe lost");
        await Expect(FaultOf("are under-replicated")).ToContainTextAsync("start it");
        await tab.InspectAsync("overview-remedies");

        await tab.FollowAsync("See why");
        await Expect(tab.Page.Locator(".events li", new() { HasText = "no node leads" }).First).ToContainTextAsync("deleted-0");
        await Expect(tab.Page.Locator("main")).Not.ToContainTextAsync("deleted~");
        await tab.InspectAsync("why-deleted");

        Microsoft.Playwright.ILocator FaultOf(string text) => tab.Page.Locator(".notice li", new() { HasText = text });
    }

    private static async Task ReassignAsync(TestCluster cluster, string topic, int node)
    {
        await cluster.Admin.ReassignPartitionsAsync([new TopicPartition(topic, 0)], [new NodeId(node)]);
        await Eventually.GetAsync(
            async () => (await cluster.Api.GetAsync($"placement?filter={topic}"))["items"]![0]!["partitions"]![0]!,
            place => (int?)place["leader"] == node && place["replicas"]!.AsArray().Count == 1);
    }
}

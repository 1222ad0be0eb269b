using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class GroupPageTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task Partitions_without_a_commit_are_listed_and_count_as_lag()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.Admin.CreateTopicAsync(new NewTopic("crates", 2));
        await cluster.SendAsync(Enumerable.Range(0, 40).Select(i => TestCluster.Record("crates", null, "a") with { Partition = i % 2 }));
        await cluster.Admin.AlterGroupOffsetsAsync("porters", new Dictionary<TopicPartition, Offset> { [new("crates", 0)] = new(3) });

        await using var tab = await browser.OpenAsync(cluster, "groups?filter=porters");
        await tab.SeeRowsAsync("Groups", "37");
        await tab.FollowAsync("porters");

        await tab.SeeRowsAsync("Partitions", "17", "no commit20");
        await tab.InspectAsync("group-without-commit");
        await cluster.Api.SendAsync("DELETE", "groups/porters");
    }
}

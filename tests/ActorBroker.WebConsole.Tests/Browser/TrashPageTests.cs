using ActorBroker.Client;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class TrashPageTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task A_deleted_topic_is_undeleted_and_after_another_deletion_purged()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("mistyped");
        await cluster.SendAsync(TestCluster.Record("mistyped", "key", "kept"));
        await cluster.Admin.DeleteTopicAsync("mistyped");
        await using var tab = await browser.OpenAsync(cluster, "trash?filter=mistyped");
        await tab.SeeRowsAsync("Trash", "mistyped");
        await tab.SeeAsync(" B");
        await tab.InspectAsync("trash");

        await tab.PressAsync("Restore mistyped");
        await tab.PressAsync("Restore");
        await tab.SeeAsync("Topic mistyped is restored.");
        await tab.SeeAsync("No matching entries.");
        Assert.Equal(["kept"], await cluster.ValuesAsync("mistyped"));

        await cluster.Admin.DeleteTopicAsync("mistyped");
        await tab.SeeRowsAsync("Trash", "mistyped");
        await tab.PressAsync("Purge mistyped");
        await tab.PressAsync("Purge permanently");
        await tab.SeeAsync("No matching entries.");
    }
}

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class SourceDeadLetterTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task Replay_of_a_sources_input_advises_correcting_it_and_can_still_name_a_topic()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync("rejected");
        await cluster.WriteFileAsync("items.jsonl", "{}\nno JSON\n");
        await cluster.PutConnectorAsync("items", "files", "from=items.jsonl", "topic=items");
        await Eventually.GetAsync(() => cluster.Catalog.ReadStatusesAsync(), all => all.GetValueOrDefault("items")?.DeadLetters == 1);
        await using var tab = await browser.OpenAsync(cluster, "dead-letters/items-dead-letters");

        await tab.PressAsync("Replay all 1");
        await tab.SeeInDialogAsync("Give the source the corrected input instead of replaying them");
        await tab.InspectAsync("replay-source-input");

        await tab.PressAsync("Replay to a topic anyway");
        await tab.FillAsync("To topic", "rejected");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("1 dead letter replayed to rejected.");
    }
}

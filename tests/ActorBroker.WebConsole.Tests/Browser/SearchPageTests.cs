using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class SearchPageTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task Escaped_JSON_is_found_in_any_letter_case()
    {
        await using var tab = await OpenAsync("escaped", """{"city":"M\u00fcnchen"}""", """{"tel":"\u002B4912"}""", "Москва");

        foreach (var (text, row) in new[] { ("MÜNCHEN", "city"), ("+4912", "tel"), ("москва", "Москва") })
        {
            await tab.FillAsync("Text in key or value", text);
            await tab.PressAsync("Search");
            await tab.SeeRowsAsync("Records", row);
        }
    }

    [SkippableFact]
    public async Task Field_filter_matches_codes_and_long_numbers_exactly()
    {
        const string Id = "12345678901234567890123456789012";
        await using var tab = await OpenAsync(
            "exact", $$"""{"zip":"01234","sku":"12000","id":{{Id}}3}""", $$"""{"zip":"1234","sku":"12e3","id":{{Id}}4}""");

        foreach (var (filter, row) in new[] { ("zip = 01234", "12000"), ("sku = 12e3", "12e3"), ($"id = {Id}3", "12000") })
        {
            await tab.FillAsync("Field filter", filter);
            await tab.PressAsync("Search");
            await tab.SeeRowsAsync("Records", row);
        }
    }

    [SkippableFact]
    public async Task Interval_is_searched_whatever_the_order_of_timestamps_and_a_reversed_one_is_refused()
    {
        var (browser, cluster, begin) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync(), DateTime.UtcNow.Date.AddDays(-1));
        await cluster.CreateAsync("unordered");
        await cluster.SendAsync(Enumerable.Range(0, 100).Select(
            i => Record("unordered", null, $"{i}") with { Timestamp = begin.AddMinutes(i == 4 ? 94 : i) }));
        var (first, last) = ($"{begin.AddMinutes(20):s}Z", $"{begin.AddMinutes(60):s}Z");

        await using var tab = await browser.OpenAsync(cluster, $"topics/unordered?since={first}&until={last}");
        await tab.SeeAsync("40 found");
        await tab.InspectAsync("search-interval");

        foreach (var page in new[] { "topics/unordered", "why" })
        {
            await tab.Page.GotoAsync($"{page}?since={last}&until={first}");
            await Expect(tab.Page.Locator("[role=alert]")).ToContainTextAsync("is after Until");
        }
    }

    [SkippableFact]
    public async Task Back_closes_an_open_record_and_then_leaves_the_topic()
    {
        await using var tab = await OpenAsync("visited", "tea");
        await tab.Page.GotoAsync("topics?filter=visited");
        await tab.FollowAsync("visited");
        var dialog = tab.Page.Locator("dialog[open]");

        await tab.FollowAsync("0@0");
        await Expect(dialog).ToContainTextAsync("tea");
        await tab.Page.GoBackAsync();
        await Expect(dialog).ToHaveCountAsync(0);
        await tab.SeeRowsAsync("Records", "tea");
        await tab.Page.GoForwardAsync();
        await Expect(dialog).ToContainTextAsync("tea");

        // Closing it leaves no step in the history that does nothing.
        await tab.PressAsync("Close");
        await tab.FollowAsync("0@0");
        await tab.PressAsync("Close");
        await tab.Page.EvaluateAsync("history.back()");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Topics");
    }

    private async Task<Tab> OpenAsync(string topic, params string[] values)
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync(topic);
        await cluster.SendAsync(values.Select(value => Record(topic, null, value)));
        var tab = await browser.OpenAsync(cluster, $"topics/{topic}");
        await tab.SeeAsync($"{Math.Min(values.Length, 50)} found");
        return tab;
    }
}

using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class SearchPageTests(ConsoleFixture fixture)
{
    private const int CopiedCount = 12_000;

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
    public async Task Binary_value_that_ends_in_two_timestamps_is_downloaded_as_its_bytes()
    {
        const string Value = "01ff" + "0000019b76daa800" + "0000019b76db9260";
        await using var tab = await OpenAsync("binary");
        await (await fixture.UnsecuredAsync()).SendAsync(new ProducerRecord<byte[], byte[]>("binary", null, Convert.FromHexString(Value)));
        await tab.SeeRowsAsync("Records", $"0x{Value}");

        await tab.PressAsync("Download");
        await Expect(tab.Field("At most")).ToBeVisibleAsync();
        var line = JsonNode.Parse(await tab.DownloadAsync("Download"))!;

        Assert.Equal(("bytes", Value), ($"{line["valueFormat"]}", $"{line["value"]}"));
    }

    [SkippableFact]
    public async Task Download_and_Copy_use_a_filter_that_is_only_typed_and_show_it()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.CreateAsync("typed-copy");
        await using var tab = await OpenAsync("typed", "tea", "figs", "plums");

        await tab.FillAsync("Text in key or value", "figs");
        await tab.PressAsync("Download");
        await Expect(tab.Page.Locator("dialog dl")).ToContainTextAsync("Textfigs");
        await tab.InspectAsync("download");
        Assert.Equal("figs", $"{JsonNode.Parse(Encoding.UTF8.GetString(await tab.DownloadAsync("Download")))!["value"]}");
        await tab.SeeRowsAsync("Records", "figs");

        await tab.FillAsync("Text in key or value", "plums");
        await ReviewCopyAsync(tab, "typed-copy", "1 record");
        await Expect(tab.Page.Locator("dialog dl")).ToContainTextAsync("Textplums");
        await tab.InspectAsync("copy");
        Assert.Empty(await cluster.ValuesAsync("typed-copy"));
        await cluster.SendAsync(Record("typed", null, "plums that were not counted"));
        await tab.PressAsync("Copy 1 record");

        await tab.SeeAsync("1 record copied to typed-copy.");
        Assert.Equal(["plums"], await cluster.ValuesAsync("typed-copy"));
    }

    [SkippableFact]
    public async Task Copy_runs_once_and_continues_without_duplicates_after_it_was_stopped()
    {
        var cluster = await fixture.UnsecuredAsync();
        string[] values = [.. Enumerable.Range(0, CopiedCount).Select(i => $"{i}")];
        await cluster.CreateAsync("stopped-copy");
        await using var tab = await OpenAsync("stopped", values);
        await using var other = new Tab(await tab.Page.Context.NewPageAsync());
        await other.Page.GotoAsync("topics/stopped");
        var isStopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteAsync("**/copy/*", async route =>
        {
            await isStopped.Task;
            await route.ContinueAsync();
        });

        await ReviewCopyAsync(other, "stopped-copy", "12,000 records");
        await ReviewCopyAsync(tab, "stopped-copy", "12,000 records");
        await tab.PressAsync("Copy 12,000 records");
        await tab.SeeAsync("0 of 12,000 copied");
        await tab.InspectAsync("copy-progress");
        await other.Page.WaitForFunctionAsync("Object.keys(localStorage).some(key => key.startsWith('copy'))");
        await other.PressAsync("Copy 12,000 records");
        await other.SeeAsync("This copy is running in another tab");
        await tab.PressAsync("Stop");
        isStopped.SetResult();
        await tab.SeeAsync("Copy again to continue.");
        var copied = (await cluster.ValuesAsync("stopped-copy")).Length;
        var (done, rest) = (FormattableString.Invariant($"{copied:N0}"), FormattableString.Invariant($"{CopiedCount - copied:N0} records"));
        await tab.SeeAsync($"Stopped: {done} of 12,000 records copied to stopped-copy.");

        await tab.Page.ReloadAsync();
        await ReviewCopyAsync(tab, "stopped-copy", rest);
        await tab.SeeAsync($"An earlier copy stopped after {done} record");
        await tab.InspectAsync("copy-continued");
        await tab.PressAsync($"Copy {rest}");
        await tab.SeeAsync($"{rest} copied to stopped-copy.");
        Assert.Equal(values, await cluster.ValuesAsync("stopped-copy"));
    }

    [SkippableFact]
    public async Task Form_of_the_keys_tab_keeps_clear_of_its_card_s_border()
    {
        await using var tab = await OpenAsync("padded", "tea");

        await tab.FollowAsync("Keys");

        await Expect(tab.Page.Locator("form", new() { HasText = "Look up" })).ToHaveCSSAsync("padding", "16px");
    }

    [SkippableTheory]
    [InlineData("renewed-source", false)]
    [InlineData("renewed-target", true)]
    public async Task Copy_starts_over_when_one_of_its_topics_was_created_again(string source, bool isTarget)
    {
        var (cluster, target) = (await fixture.UnsecuredAsync(), $"{source}-copy");
        await cluster.CreateAsync(target);
        await using var tab = await OpenAsync(source, "tea", "milk");
        await ReviewCopyAsync(tab, target, "2 records");
        await tab.PressAsync("Copy 2 records");
        await tab.SeeAsync($"2 records copied to {target}.");

        await cluster.Admin.DeleteTopicAsync(isTarget ? target : source);
        await cluster.CreateAsync(isTarget ? target : source);
        if (!isTarget) await cluster.SendAsync(Record(source, null, "nut"), Record(source, null, "cake"));
        await tab.Page.ReloadAsync();
        await ReviewCopyAsync(tab, target, "2 records");
        await tab.PressAsync("Copy 2 records");

        await tab.SeeAsync($"2 records copied to {target}.");
        Assert.Equal(isTarget ? ["tea", "milk"] : ["tea", "milk", "nut", "cake"], await cluster.ValuesAsync(target));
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

    private static async Task ReviewCopyAsync(Tab tab, string target, string records)
    {
        await tab.PressAsync("Copy to topic");
        await tab.FillAsync("To topic", target);
        await tab.PressAsync("Count the records");
        await Expect(tab.Button($"Copy {records}")).ToBeVisibleAsync();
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

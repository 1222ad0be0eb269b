using System.Net;
using ActorBroker.Client.Connectors;
using ActorBroker.WebConsole.Tests.Api;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class ConnectorFormTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task Connector_is_created_edited_reset_and_deleted()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.WriteFileAsync("items.csv", "id,item\n1,apples\n2,pears\n");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.SeeAsync("No connectors yet.");

        await BeginAsync(tab, "files", "items", ("from", "items.csv"), ("topic", "items"));
        await tab.SeeInDialogAsync("The topic that gets the records.");
        await tab.InspectAsync("connector-create");
        await tab.Page.GetByText("Most connectors").ClickAsync();
        await tab.PressAsync("Add to rename.*");
        await tab.FillAsync("Name in rename.*", "item");
        await tab.FillAsync("Value in rename.*", "fruit");
        await tab.InspectAsync("connector-create-more");
        await tab.PressAsync("Create");
        await tab.SeeFactAsync("items", "Records", "2");
        Assert.Equal(["from=items.csv", "rename.item=fruit", "topic=items"], await SettingsAsync(cluster, "items"));

        await tab.OpenDialogAsync("Edit", "items");
        await tab.FillAsync("Name in rename.*", "id");
        await tab.Field("dead-letters").SelectOptionAsync("off");
        await tab.PressAsync("Save");
        await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        Assert.Equal(["dead-letters=off", "from=items.csv", "rename.id=fruit", "topic=items"], await SettingsAsync(cluster, "items"));

        var before = await cluster.ConnectorAsync("items");
        await tab.OpenDialogAsync("Edit", "items");
        await tab.Page.GetByLabel("Reset the offsets").CheckAsync();
        await tab.PressAsync("Save");
        await tab.SeeInDialogAsync("writes those records again. It has written 2 records so far.");
        await tab.InspectAsync("connector-reset");
        Assert.Equal(before.Revision, (await cluster.ConnectorAsync("items")).Revision);
        await tab.PressAsync("Reset and save");
        await Eventually.GetAsync(() => cluster.ValuesAsync("items"), values => values.Count(each => each.Contains("pears")) == 2);

        await tab.OpenDialogAsync("Delete", "items");
        await tab.SeeInDialogAsync("Its offsets are deleted");
        await tab.InspectAsync("connector-delete");
        await tab.PressAsync("Delete");
        await tab.SeeAsync("No connectors yet.");
    }

    [SkippableFact]
    public async Task Secret_and_taken_name_store_nothing_and_a_failing_connector_is_rolled_back()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        var taken = await cluster.PutConnectorAsync("taken", "files", "from=a.csv", "topic=a");
        await using var tab = await browser.OpenAsync(cluster, "connectors");

        await BeginAsync(tab, "sql", "taken", ("topics", "a"), ("to", "Host=127.0.0.1;Password=hunter2"));
        await tab.PressAsync("Create");
        await tab.SeeInDialogAsync("The setting to of connector taken has a secret");
        await tab.FillAsync("to", "sqlite:../outside.db");
        await tab.PressAsync("Create");
        await tab.SeeInDialogAsync("There is a connector taken already");
        Assert.Equal(taken.Revision, (await cluster.ConnectorAsync("taken")).Revision);

        await tab.FillAsync("Name", "copy");
        await tab.PressAsync("Create");
        await tab.SeeInDialogAsync("Connector copy is not created: ../outside.db is outside");
        await tab.InspectAsync("connector-refused");
        await tab.Page.GetByText("Most connectors").ClickAsync();
        await Expect(tab.Page.Locator("dialog [role=alert]")).ToBeInViewportAsync();
        Assert.Equal(["taken"], (await cluster.Catalog.ListAsync()).Keys);

        await tab.PressAsync("Cancel");
        await tab.OpenDialogAsync("Edit", "taken");
        await tab.Page.GetByText("More settings for files").ClickAsync();
        await tab.FillAsync("interval", "soon");
        await tab.PressAsync("Save");
        await tab.SeeInDialogAsync("Connector taken is left as it was: the setting interval = soon is not a time");
        Assert.Equal(["from=a.csv", "topic=a"], await SettingsAsync(cluster, "taken"));

        // The rollback has made a new revision, which is no reason to refuse the correction.
        await tab.FillAsync("interval", "1s");
        await tab.PressAsync("Save");
        await tab.SeeAsync("Connector taken is running");
    }

    [SkippableFact]
    public async Task Invalid_edit_of_a_paused_connector_is_rolled_back()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.WriteFileAsync("items.csv", "id\n1\n");
        await cluster.PutConnectorAsync("items", "files", "from=items.csv", "topic=items");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.ControlAsync("Pause", "items");
        await tab.SeeStateAsync("items", "paused");

        await tab.OpenDialogAsync("Edit", "items");
        await tab.Page.GetByText("More settings for files").ClickAsync();
        await tab.FillAsync("interval", "soon");
        await tab.PressAsync("Save");
        await tab.SeeInDialogAsync("Connector items is left as it was: the setting interval = soon is not a time");
        Assert.Equal(["from=items.csv", "topic=items"], await SettingsAsync(cluster, "items"));
        Assert.Equal(ConnectorGoal.Pause, (await cluster.ConnectorAsync("items")).Goal);

        await tab.FillAsync("interval", "1s");
        await tab.PressAsync("Save");
        await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        Assert.Equal(["from=items.csv", "interval=1s", "topic=items"], await SettingsAsync(cluster, "items"));
    }

    [SkippableTheory]
    [InlineData("from=items.jsonl", "dead-letters=off")]    // Only a run finds this error.
    [InlineData("from=../outside.jsonl", "dead-letters=on")]    // The worker finds this one again after the edit.
    public async Task Valid_edit_of_a_paused_connector_is_saved_despite_an_older_error(string from, string deadLetters)
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.WriteFileAsync("items.jsonl", "no JSON\n");
        await cluster.PutConnectorAsync("items", "files", from, deadLetters, "topic=items");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.SeeStateAsync("items", "failing");
        await tab.ControlAsync("Pause", "items");
        await tab.SeeStateAsync("items", "paused");

        await tab.OpenDialogAsync("Edit", "items");
        await tab.Page.GetByText("More settings for files").ClickAsync();
        await tab.FillAsync("interval", "1s");
        await tab.PressAsync("Save");

        await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        Assert.Contains("interval=1s", await SettingsAsync(cluster, "items"));
    }

    [SkippableFact]
    public async Task Edit_neither_overwrites_a_concurrent_one_nor_shows_or_loses_a_stored_secret()
    {
        const string Query = "SELECT id\r\nFROM items";
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        var settings = new Dictionary<string, string> { ["from"] = "Password=hunter2", ["query.ids"] = Query, ["compact"] = "on" };
        var old = await cluster.Catalog.PutBackAsync(new("old", "scan", settings) { Goal = ConnectorGoal.Pause }, default);
        Assert.DoesNotContain("hunter2", (await cluster.Api.GetAsync("connectors/main/old")).ToJsonString(), StringComparison.Ordinal);
        await using var tab = await browser.OpenAsync(cluster, "connectors");

        await tab.OpenDialogAsync("Edit", "old");
        await tab.FillAsync("tables", "mine");
        await cluster.Catalog.PutAsync(old with { Settings = new Dictionary<string, string>(settings) { ["tables"] = "theirs" } });
        await tab.PressAsync("Save");
        await tab.SeeInDialogAsync("was changed by another client meanwhile");
        Assert.Contains("tables=theirs", await SettingsAsync(cluster, "old"));

        await tab.PressAsync("Cancel");
        await tab.OpenDialogAsync("Edit", "old");
        await tab.InspectAsync("connector-edit");
        await tab.FillAsync("tables", "");
        await tab.PressAsync("Save");
        await tab.SeeAsync("Connector old is paused");
        Assert.Equal(["compact=on", "from=Password=hunter2", $"query.ids={Query}"], await SettingsAsync(cluster, "old"));
    }

    [Fact]
    public async Task Unknown_setting_is_refused_before_it_is_stored_and_a_plan_counts_a_sinks_records()
    {
        await using var cluster = await TestCluster.StartAsync();
        var mistyped = new { name = "copy", kind = "sql", settings = new { topics = "a,b", to = "sqlite:copy.db", mdoe = "append" } };
        var (status, text) = await cluster.Api.TryAsync("POST", "connectors/main", mistyped);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("the setting mdoe is unknown: did you mean mode?", text, StringComparison.Ordinal);
        Assert.Empty(await cluster.Catalog.ListAsync());

        foreach (var topic in new[] { "a", "b" }) await cluster.CreateAsync(topic);
        await cluster.SendAsync(Enumerable.Repeat(TestCluster.Record("a", null, """{"id": 1}"""), 3));
        var sink = await cluster.PutConnectorAsync("copy", "sql", "topics=a,b", "to=sqlite:copy.db");
        await Eventually.GetAsync(() => cluster.Catalog.ReadStatusesAsync(), all => all.GetValueOrDefault("copy")?.Records == 3);
        sink = await cluster.Catalog.PutAsync(sink with { Goal = ConnectorGoal.Pause });
        await Eventually.GetAsync(() => cluster.Catalog.ReadStatusesAsync(), all => all["copy"]!.Revision == sink.Revision);
        await cluster.SendAsync(TestCluster.Record("b", null, "{}"));

        Assert.Empty(await EffectsAsync(new { settings = new { retype = "off" } }));
        Assert.Equal(
            [
                "It reads 1 topic (a) from the beginning, and delivers up to 3 records again.",
                "It stops reading 1 topic (b), and never delivers up to 1 record there.",
            ],
            await EffectsAsync(new { reset = true, settings = new { topics = "a" } }));
        Assert.Contains("may lack up to 3 records", Assert.Single(await EffectsAsync(new { settings = new { to = "sqlite:new.db" } })));
        Assert.Contains("never delivers up to 1 record", $"{await cluster.Api.GetAsync("connectors/main/copy/deletion")}");
        Assert.Equal(HttpStatusCode.Conflict, (await cluster.Api.TryAsync("DELETE", "connectors/main/copy?revision=earlier")).Status);

        async Task<string[]> EffectsAsync(object change)
        {
            var plan = (await cluster.Api.SendAsync("POST", "connectors/main/copy/plan", change))[0];
            return [.. plan["effects"]!.AsArray().Select(each => $"{each}")];
        }
    }

    [SkippableFact]
    public async Task Custom_kind_is_edited_by_names_and_its_stuck_deletion_can_be_forced()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        var catalog = new ConnectorCatalog(cluster.Client, "mine");
        var custom = await catalog.PutAsync(new("counter", "numbers", new Dictionary<string, string> { ["count"] = "2" }));
        await using var tab = await browser.OpenAsync(cluster, "connectors");

        await tab.OpenDialogAsync("Edit", "counter");
        await Expect(tab.Field("Name in settings")).ToHaveValueAsync("count");
        await Expect(tab.Field("Value in settings")).ToHaveValueAsync("2");
        await tab.PressAsync("Cancel");

        await catalog.PutAsync(custom with { Goal = ConnectorGoal.Delete });
        await tab.OpenDialogAsync("Force deletion", "counter");
        await tab.SeeInDialogAsync("Nothing is cleaned up at its source.");
        await tab.PressAsync("Delete");
        await tab.SeeAsync("No connectors yet.");
    }

    [SkippableTheory]
    [InlineData("outsider", false)]
    [InlineData("onlooker", true)]
    public async Task User_is_told_of_a_missing_permission_and_gets_no_button_without_one(string user, bool mayRead)
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync(isSecured: true);
        await cluster.PutConnectorAsync("payroll", "files", "from=a.csv", "topic=a");
        string[] toRead = ["Read Topic __connect.main.descriptions", "Read Topic __connect.main.status", "Alter Cluster"];
        (await PermissionsTests.UserAsync(cluster, user, mayRead ? toRead : [])).Dispose();

        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.FillAsync("User", user);
        await tab.FillAsync("Password", TestCluster.Password);
        await tab.PressAsync("Log in");

        await tab.SeeAsync(mayRead ? "payroll" : "You may not see the connectors.");
        await Expect(tab.Page.Locator("main")).Not.ToContainTextAsync("No connectors yet");
        await Expect(tab.Page.Locator("main").GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        await tab.InspectAsync($"connectors-{user}");
    }

    private static async Task BeginAsync(Tab tab, string kind, string name, params (string Name, string Value)[] settings)
    {
        await tab.PressAsync("Create connector");
        await tab.Field("Kind").SelectOptionAsync(kind);
        foreach (var (label, value) in settings.Prepend(("Name", name))) await tab.FillAsync(label, value);
    }

    private static async Task<string[]> SettingsAsync(TestCluster cluster, string name) =>
        [.. (await cluster.ConnectorAsync(name)).Settings.Select(each => $"{each.Key}={each.Value}").Order(StringComparer.Ordinal)];
}

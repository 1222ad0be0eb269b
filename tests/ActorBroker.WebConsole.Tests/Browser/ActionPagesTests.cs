using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>Before the console destroys or repeats records, it says what and how much.</summary>
[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class ActionPagesTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task A_setting_that_removes_records_says_how_many_and_when_before_it_is_saved()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "aged", 300, TimeSpan.FromDays(3));
        await using var tab = await browser.OpenAsync(cluster, "topics/aged/settings");

        await ReviewAsync(tab, "cleanup.policy", "compact");
        await tab.SeeAsync("The topic has about 300 records, and the trash does not keep what compaction removes.");
        await tab.PressAsync("Cancel");
        await ReviewAsync(tab, "retention.ms", "86400");
        await tab.SeeAsync("The retention becomes 1.4 minutes: this removes about 300 records, which the trash keeps for 1 hour.");
        await tab.Field("Value").PressAsync("Enter");
        await tab.PressAsync("Cancel");
        Assert.DoesNotContain(await cluster.Admin.DescribeConfigsAsync("aged"), setting => setting.Source == ConfigSource.Topic);

        await cluster.SendAsync(Record("aged", "key", "fresh"));
        await ReviewAsync(tab, "retention.ms", "1d");
        await tab.SeeAsync("go with those: in 24 hours if nothing more is written, and otherwise in 8 days at the latest");
        await tab.InspectAsync("setting-review");
        await tab.PressAsync("Save and remove records");
        await tab.SeeAsync("86400000 · 1 day");
        await ReviewAsync(tab, "retention.bytes", "10 GiB");
        await tab.PressAsync("Save this change");
        await tab.SeeAsync("10737418240 · 10.0 GiB");
    }

    [SkippableFact]
    public async Task A_mistyped_setting_gets_the_nearest_names_and_a_new_topic_takes_units()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await using var tab = await browser.OpenAsync(cluster, "topics");
        await tab.PressAsync("Create topic");
        await tab.FillAsync("Name", "with-units");

        await tab.FillAsync("Settings", "retention=1d");
        await tab.PressAsync("Create");
        await tab.SeeAsync("Did you mean retention.ms, retention.bytes or ");
        await tab.FillAsync("Settings", "retention.ms=1d");
        await tab.PressAsync("Create");

        await tab.SeeAsync("Topic with-units is created.");
        Assert.Contains(new("retention.ms", "86400000", ConfigSource.Topic), await cluster.Admin.DescribeConfigsAsync("with-units"));
    }

    [SkippableFact]
    public async Task A_record_like_another_goes_to_the_partition_of_its_new_key()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("alike", partitions: 3);
        var other = Murmur2.PartitionOf("bob"u8, 3);
        var original = (other + 1) % 3;
        await cluster.SendAsync(Record("alike", "alice", "tea") with { Partition = original });
        await using var tab = await browser.OpenAsync(cluster, $"topics/alike?record={original}@0");

        await tab.PressAsync("Produce one like it");
        await Expect(tab.Field("Partition")).ToHaveValueAsync($"{original}");
        await tab.FillAsync("Key", "bob");
        await tab.PressAsync("Produce");

        await tab.SeeAsync($"Stored in partition {other} at offset 0.");
    }

    [SkippableFact]
    public async Task Enter_never_applies_an_offset_reset_and_a_hidden_field_does_not_block_the_preview()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        var partition = new TopicPartition("rewound", 0);
        await WriteAsync(cluster, "rewound", 10, TimeSpan.Zero);
        await cluster.Admin.AlterGroupOffsetsAsync("rewinder", new Dictionary<TopicPartition, Offset> { [partition] = new(4) });
        await using var tab = await browser.OpenAsync(cluster, "groups/rewinder");
        await tab.SeeRowsAsync("Partitions", "rewound-0");
        await tab.PressAsync("Reset offsets");
        await tab.Field("Reset to").SelectOptionAsync("time");
        await Expect(tab.Page.GetByText("In your time zone, ")).ToBeVisibleAsync();

        await tab.Field("Reset to").SelectOptionAsync("offset");
        await tab.FillAsync("Number", "1.5");
        await tab.Field("Reset to").SelectOptionAsync("end");
        await tab.Field("Partition").PressAsync("Enter");
        await tab.SeeAsync("The group will read 0 records again, and skip 6 records.");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.RunAndWaitForResponseAsync(() => tab.Field("Partition").PressAsync("Enter"), "**/plan");
        await tab.InspectAsync("reset-review");
        await tab.PressAsync("Cancel");

        Assert.Equal(4, (await cluster.Admin.GroupOffsetsAsync("rewinder"))[partition].Offset.Value);
        await tab.PressAsync("Delete");
        await tab.SeeAsync("This deletes its offsets in 1 partition of 1 topic");
    }

    [SkippableFact]
    public async Task Adding_partitions_deleting_and_purging_say_how_many_records_they_affect()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "doomed", 40, TimeSpan.Zero);
        await using var tab = await browser.OpenAsync(cluster, "topics/doomed/partitions");
        await tab.SeeAsync("Records40");

        await tab.PressAsync("Add partitions");
        await tab.FillAsync("Total partitions", "4");
        await tab.PressAsync("Add");
        await tab.SeeAsync("About 75% of the keys get another partition.");
        await tab.PressAsync("Cancel");
        await tab.PressAsync("Delete");
        await tab.SeeAsync("This deletes the topic and about 40 records");
        await tab.SeeAsync("The trash keeps it for 1 hour");
        await tab.InspectAsync("delete-topic");
        await tab.FillAsync("Type its name", "doomed");
        await tab.PressAsync("Delete topic");
        await tab.SeeAsync("Topic doomed is deleted.");

        await tab.Page.GotoAsync("trash?filter=doomed");
        await tab.SeeRowsAsync("Trash", "40 records");
        await tab.PressAsync("Purge doomed");
        await tab.SeeAsync("This destroys about 40 records");
    }

    [SkippableFact]
    public async Task The_delete_dialog_says_that_a_cluster_has_no_trash()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await StartAsync(settings: "broker.cluster.trash-retention = 0s");
        await cluster.CreateAsync("orders");
        await using var tab = await browser.OpenAsync(cluster, "topics/orders");

        await tab.PressAsync("Delete");

        await tab.SeeAsync("No trash keeps it, so this cannot be undone.");
    }

    [SkippableFact]
    public async Task A_retention_entry_says_what_its_restore_copies_and_fits_every_screen()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await WriteAsync(cluster, "shortened", 600, TimeSpan.Zero);
        await cluster.Admin.AlterConfigsAsync("shortened", new Dictionary<string, string> { ["retention.ms"] = "86400000" });
        await using var tab = await browser.OpenAsync(cluster, "topics/shortened");
        await tab.SeeAsync("Records600");
        await tab.Page.GotoAsync("trash?filter=shortened");
        await tab.SeeRowsAsync("Trash", "nothing removed yet");
        await tab.InspectAsync("trash-retention");
        Assert.InRange((await tab.Rows("Trash").BoundingBoxAsync())!.Height, 1, 70);
        await tab.Page.SetViewportSizeAsync(390, 800);
        var button = (await tab.Button("Restore shortened").BoundingBoxAsync())!;
        Assert.InRange(button.X + button.Width, 0, 390);

        await tab.PressAsync("Restore shortened");
        await tab.SeeAsync("Retention has removed nothing yet, so this copies only about 600 records");
        await tab.InspectAsync("trash-restore");
        await tab.FillAsync("Name of the new topic", "shortened");
        await tab.PressAsync("Restore");
        await Expect(tab.Page.Locator("dialog [role=alert]")).ToContainTextAsync("choose another name.");
        await tab.FillAsync("Name of the new topic", "shortened-copy");
        await tab.PressAsync("Restore");

        await tab.SeeAsync("Topic shortened-copy is restored.");
        Assert.Equal(600, (await cluster.ValuesAsync("shortened-copy")).Length);
    }

    private static async Task ReviewAsync(Tab tab, string setting, string value)
    {
        await tab.PressAsync($"Change {setting}");
        await tab.FillAsync("Value", value);
        await tab.PressAsync("Save");
    }

    private static async Task WriteAsync(TestCluster cluster, string topic, int count, TimeSpan age)
    {
        await cluster.CreateAsync(topic);
        await cluster.SendAsync(Enumerable.Range(0, count)
            .Select(i => Record(topic, $"key-{i}", "value") with { Timestamp = DateTimeOffset.UtcNow - age }));
    }
}

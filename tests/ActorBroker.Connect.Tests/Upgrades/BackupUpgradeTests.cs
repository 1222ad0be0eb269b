using ActorBroker.Connect.Tests.Tables;
using ActorBroker.Log;

namespace ActorBroker.Connect.Tests.Upgrades;

[Trait(Tier.Name, Tier.Integration)]
public sealed class BackupUpgradeTests(TwoNodes nodes) : IClassFixture<TwoNodes>
{
    [Fact]
    public async Task Backup_of_the_last_release_is_restored_and_gets_its_table_with_the_next_run()
    {
        using var folder = new TemporaryFolder();
        var (source, target) = (nodes.Source.Harness, nodes.Target.Harness);
        await source.CreateTableTopicAsync("events", 1);
        await source.ProduceAsync("events", (null, """{"n":0}"""), (null, """{"n":1}"""));
        await source.AwaitEntryAsync("events", "offsets", "2");
        await source.Client.Admin.DeleteRecordsAsync(new("events", 0), new Offset(1));
        await Release.Last.RunToolAsync(["backup", folder.Path, "-b", nodes.Source.Bootstrap]);

        await Release.Current.RunToolAsync(["restore", folder.Path, "--prefix", "old-", "-b", nodes.Target.Bootstrap]);
        await source.ProduceAsync("events", (null, """{"n":2}"""));
        await Release.Current.RunToolAsync(["backup", folder.Path, "-b", nodes.Source.Bootstrap]);
        await Release.Current.RunToolAsync(["restore", folder.Path, "-b", nodes.Target.Bootstrap]);

        await target.AwaitEntryAsync("old-events", "rows", "1");
        await target.AwaitEntryAsync("events", "rows", "3");
        Assert.Equal(2, (await target.ReadAsync("events", 2)).Count);
    }
}

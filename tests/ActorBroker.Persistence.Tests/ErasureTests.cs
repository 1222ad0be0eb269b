using System.Text;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
public sealed class ErasureTests(BrokerFixture broker)
{
    private const string Erasing = """
        akka.persistence.journal.actorbroker.erase-deleted = on
        akka.persistence.snapshot-store.actorbroker { erase-deleted = on, max-snapshots = 2 }
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deleted_events_and_snapshots_are_erased_only_with_the_setting(bool erases)
    {
        await using var app = await broker.StartAsync(settings: erases ? Erasing : "");
        var entity = await app.RecoverAsync("a");
        await entity.DeleteAsync(long.MaxValue);
        foreach (var text in new[] { "secret", "secret", "kept" })
        {
            await entity.PersistAsync(text);
            await entity.SaveAsync(text);
            await entity.SaveAsync(text);
        }

        await entity.DeleteAsync(2);
        Assert.IsType<DeleteSnapshotSuccess>(await entity.DoAsync(actor => actor.DeleteSnapshot(2)));

        var snapshots = $"{app.Name}.snapshots";
        foreach (var (topic, key) in new[] { (app.Events, "a"), (snapshots, "1/a"), (snapshots, "2/a") })
        {
            Assert.Equal(erases ? 2 : 0, (await app.Client.Keys(topic).GetLatestAsync(Encoding.UTF8.GetBytes(key))).ErasedVersion);
        }

        foreach (var topic in new[] { app.Events, snapshots })
        {
            await Eventually.GetAsync(
                () => broker.Node.ReadAsync(topic), records => records.Any(each => each.ValueText == "\"secret\"") != erases,
                Application.Limit);
        }

        Assert.Equal("kept", Assert.IsType<SnapshotOffer>(Assert.Single((await app.RecoverAsync("a")).Replayed)).Snapshot);
        Assert.Equal(["kept"], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Equal(4L, await entity.PersistAsync("4"));
    }

    [Fact]
    public async Task Events_that_an_operator_has_erased_are_deleted_before_and_after_their_bytes_are_gone()
    {
        await using var app = await broker.StartAsync();
        await (await app.WriteAsync("a", "1", "2")).SaveAsync("state");
        await app.WriteAsync("b", "other");

        await app.Client.Keys($"{app.Name}.snapshots").EraseAsync("2/a"u8.ToArray());
        var erasure = await app.Client.Keys(app.Events).EraseAsync("a"u8.ToArray());

        Assert.Equal(["other"], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
        var entity = await app.WriteAsync("a", "3");
        Assert.Equal((0, 2), (entity.Replayed.Count, entity.HighestSequenceNr));
        await erasure.WaitAsync().WaitAsync(Application.Limit);
        Assert.Equal(["3"], (await app.RecoverAsync("a")).Replayed);
        Assert.Empty(await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 1, 1)));
        Assert.Equal(["3", "other"], (await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()))).Order());
        Assert.Equal(["a", "b"], (await app.AllAsync(app.Queries.CurrentPersistenceIds())).Order());
    }
}

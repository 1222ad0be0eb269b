using ActorBroker.Hosting;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
public sealed class SecondJournalTests(BrokerFixture broker)
{
    [Fact]
    public async Task Additional_plugins_have_their_own_events_snapshots_and_queries()
    {
        await using var app = await broker.StartAsync(more: akka => akka.WithAdditionalActorBrokerPersistence("other", "second"));
        var other = app.WithPlugins("other");

        await (await other.WriteAsync("a", "theirs")).SaveAsync("state");
        await app.WriteAsync("a", "ours");

        Assert.Equal(["ours"], (await app.RecoverAsync("a")).Replayed);
        Assert.IsType<SnapshotOffer>(Assert.Single((await other.RecoverAsync("a")).Replayed));
        Assert.Equal(["theirs"], await app.EventsAsync(other.Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Single(await broker.Node.ReadAsync("second.events"));
    }

    [Fact]
    public async Task A_name_that_a_later_call_replaces_causes_a_warning()
    {
        Inbox inbox = null!;
        await using var app = await broker.StartAsync(settings: "akka.loglevel = WARNING", more: akka => akka
            .StartActors((system, _) => { system.EventStream.Subscribe((inbox = Inbox.Create(system)).Receiver, typeof(Warning)); })
            .WithActorBrokerPersistence("earlier")
            .WithActorBrokerPersistence("later"));

        Assert.Matches("'earlier'.*later.events.*WithAdditional", (await inbox.ReceiveAsync(Application.Limit)).ToString());
    }
}

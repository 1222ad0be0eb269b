using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Offset = Akka.Persistence.Query.Offset;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
public sealed class LostEventTests(BrokerFixture broker)
{
    [Theory]
    [InlineData("x:y:2-3")]
    [InlineData("*")]
    public async Task A_gap_fails_recoveries_and_queries_until_it_is_skipped(string skipped)
    {
        await using var app = await broker.StartAsync();
        await StoreAsync(app, ("x:y", 1, "{\"Cents\":1}"), ("b", 1, "{\"Cents\":9}"), ("x:y", 4, "{\"Cents\":4}"));
        List<object> delivered = [];

        Exception?[] failures =
        [
            await app.FailureAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()).Select(Remember)),
            await app.FailureAsync(app.Queries.AllEvents(Offset.Sequence(2))),
            await app.FailureAsync(app.Queries.CurrentEventsByTag("red", Offset.NoOffset())),
            await app.FailureAsync(app.Queries.EventsByPersistenceId("x:y", 0, long.MaxValue)),
            (await app.RecoverAsync("x:y")).RecoveryFailure,
        ];

        Assert.All(failures, failure => Assert.Matches("\"x:y:2-3\".*skip-events", failure?.Message));
        Assert.Equal([new Paid(1), new Paid(9)], delivered);
        await using var skipping = await SkippingAsync(app, skipped);
        Assert.Equal([new Paid(1), new Paid(4)], (await skipping.WriteAsync("x:y", new Paid(5))).Replayed);
        var numbers = await skipping.AllAsync(skipping.Queries.CurrentAllEvents(Offset.NoOffset()).Select(each => each.SequenceNr));
        Assert.Equal([1, 1, 4, 5], numbers);

        long Remember(EventEnvelope envelope)
        {
            delivered.Add(envelope.Event);
            return envelope.SequenceNr;
        }
    }

    [Fact]
    public async Task An_unreadable_event_is_skipped_only_if_it_is_named()
    {
        await using var app = await broker.StartAsync(settings: """akka.persistence.journal.actorbroker.skip-events = ["*", "a:2"]""");
        await StoreAsync(app, ("a", 1, "{"), ("a", 2, "{\"Cents\":2}"));

        Assert.Matches("\"a:1\".*skip-events", (await app.FailureAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()))).Message);

        await using var skipping = await SkippingAsync(app, "a:1-2");
        Assert.Equal([new Paid(2)], (await skipping.RecoverAsync("a")).Replayed);
        Assert.Equal([new Paid(2)], await skipping.EventsAsync(skipping.Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact]
    public async Task An_entity_whose_snapshot_is_ahead_of_its_events_continues_once_they_are_listed()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", new Paid(1));
        await entity.DoAsync(actor => actor.SnapshotStore.Tell(
            new Akka.Persistence.SaveSnapshot(new("a", 3, DateTime.UnixEpoch), "three"), Akka.Actor.ActorCell.GetCurrentSelfOrNoSender()));

        var failure = await (await app.RecoverAsync("a")).PersistAsync(new Paid(4));

        Assert.Matches("\"a:2-3\".*skip-events", $"{failure}");
        await using var skipping = await SkippingAsync(app, "a:2-3");
        Assert.Equal(4L, await (await skipping.RecoverAsync("a")).PersistAsync(new Paid(4)));
        Assert.Equal([new Paid(1), new Paid(4)], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact]
    public async Task A_malformed_entry_fails_the_start_of_the_application()
    {
        var failure = await Assert.ThrowsAsync<Akka.Configuration.ConfigurationException>(() => broker.StartAsync(
            settings: """akka.persistence.journal.actorbroker.skip-events = ["a-2"]"""));

        Assert.Matches("skip-events has \"a-2\".*ID:7", failure.Message);
    }

    [Fact]
    public async Task Deleted_events_may_leave_the_topic()
    {
        await using var app = await broker.StartAsync();
        await (await app.WriteAsync("a", "1", "2", "3")).DeleteAsync(2);
        var last = (await app.Client.Keys(app.Events).GetAsync("a"u8.ToArray()))!;

        await app.Client.Admin.DeleteRecordsAsync(new(app.Events, last.Partition), new(last.Offset));

        Assert.Equal(["3"], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Equal(["a"], await app.AllAsync(app.Queries.CurrentPersistenceIds()));
    }

    /// <summary>A new index adopts the versions in the records, so those that are left out look like an accepted loss.</summary>
    private static async Task StoreAsync(Application app, params (string Id, int Number, string Json)[] events)
    {
        await app.Client.Admin.CreateTopicAsync(new(app.Events, 1, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
        await using var producer = app.Client.CreateProducer<string, string>();
        foreach (var (id, number, json) in events)
        {
            RecordHeader[] headers =
            [
                Header(EventHeaders.SequenceNr, $"{number}"), Header(EventHeaders.Serializer, "909201"),
                Header(EventHeaders.Manifest, nameof(Paid)), Header(KeyStore.VersionHeader, $"{number}"),
            ];
            await producer.SendAsync(new(app.Events, id, json) { Headers = headers });
        }

        await app.Client.Admin.AlterConfigsAsync(
            app.Events, new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2" });

        static RecordHeader Header(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));
    }

    private Task<Application> SkippingAsync(Application app, string events) =>
        broker.StartAsync(app.Name, $"akka.persistence.journal.actorbroker.skip-events = [\"{events}\"]");
}

using ActorBroker.Client;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Reactive.Streams;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
public sealed class QueryTests(BrokerFixture broker)
{
    [Fact]
    public async Task Current_events_by_persistence_id_have_inclusive_bounds_and_omit_deleted_and_rejected_events()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", "1", "2", "3");
        await entity.PersistAsync(new Unserializable());
        await entity.PersistAsync(new Tagged("5", ["red"]));

        var last = (await app.AllAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)))[^1];
        Assert.Equal(("a", 5, "5", new Sequence(5)), (last.PersistenceId, last.SequenceNr, last.Event, last.Offset));
        Assert.Equal(["red"], last.Tags);
        Assert.True(new DateTime(last.Timestamp).Year >= 2020);
        Assert.Equal(["2", "3"], await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 2, 3)));
        Assert.Empty(await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 3, 2)));
        Assert.Empty(await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, 0)));
        Assert.Empty(await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("unknown", 0, long.MaxValue)));
        await entity.DeleteAsync(2);
        Assert.Equal(["3", "5"], await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)));
        Assert.Equal(["3", "5"], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact]
    public async Task Live_queries_deliver_stored_and_then_new_events()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", new Tagged("1", ["red"]));
        var (byId, byTag, all, ids) = (
            Follow(app.Queries.EventsByPersistenceId("a", 0, 3)), Follow(app.Queries.EventsByTag("red", Offset.NoOffset())),
            Follow(app.Queries.AllEvents(Offset.NoOffset())), Follow(app.Queries.PersistenceIds()));
        Assert.Equal(("1", "1", "1", "a"), (await NextAsync(byId), await NextAsync(byTag), await NextAsync(all), await PullAsync(ids)));

        await entity.PersistAsync("2", new Tagged("3", ["green", "red"]), "4");
        Assert.Equal(("2", "3", null), (await NextAsync(byId), await NextAsync(byId), await NextAsync(byId)));
        Assert.Equal(("3", "2"), (await NextAsync(byTag), await NextAsync(all)));
        await app.WriteAsync("b", "1");
        Assert.Equal("b", await PullAsync(ids));

        ISinkQueue<T> Follow<T>(Source<T, Akka.NotUsed> query) => query.RunWith(Sink.Queue<T>(), app.System.Materializer());

        static async Task<T?> PullAsync<T>(ISinkQueue<T> queue) => (await queue.PullAsync().WaitAsync(Application.Limit)).Value;

        static async Task<object?> NextAsync(ISinkQueue<EventEnvelope> queue) => (await PullAsync(queue))?.Event;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_query_continues_after_a_stored_offset_without_a_gap_or_a_repetition(int partitions)
    {
        await using var app = await broker.StartAsync(settings: $"akka.persistence.journal.actorbroker.partitions = {partitions}");
        Assert.Empty(await app.AllAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
        var ids = Enumerable.Range(0, 6).Select(i => $"e{i}").ToArray();
        await Task.WhenAll(ids.Select(id => app.WriteAsync(id, new Tagged($"{id}-1", ["red"]), "plain", new Tagged($"{id}-2", ["red"]))));
        var all = await app.AllAsync(app.Queries.CurrentEventsByTag("red", Offset.NoOffset()));

        Assert.Equal(ids, (await app.AllAsync(app.Queries.CurrentPersistenceIds())).Order(StringComparer.Ordinal));
        Assert.All(ids, id => Assert.Equal([$"{id}-1", $"{id}-2"], all.Where(each => each.PersistenceId == id).Select(each => each.Event)));
        Assert.All(Enumerable.Zip(all, all.Skip(1)), pair => Assert.True(pair.First.Offset.CompareTo(pair.Second.Offset) < 0));
        Assert.Equal(partitions == 1, all[0].Offset is Sequence);
        foreach (var done in new[] { 1, 7, 12 })
        {
            var serializer = app.System.Serialization.FindSerializerFor(all[done - 1].Offset);
            var stored = serializer.FromBinary<Offset>(serializer.ToBinary(all[done - 1].Offset));
            var rest = await app.EventsAsync(app.Queries.CurrentEventsByTag("red", stored));
            Assert.Equal(all[done..].Select(each => each.Event).Order(), rest.Order());
        }
    }

    [Fact]
    public async Task A_current_query_completes_without_demand_after_its_last_event()
    {
        await using var app = await broker.StartAsync();
        await app.WriteAsync("a", "1", "2");
        var subscriber = new Requesting(2);

        app.Queries.CurrentAllEvents(Offset.NoOffset()).RunWith(Sink.FromSubscriber(subscriber), app.System.Materializer());

        Assert.Equal(2, await subscriber.Task.WaitAsync(Application.Limit));
    }

    [Fact]
    public async Task An_offset_from_elsewhere_fails_the_query()
    {
        await using var app = await broker.StartAsync();

        foreach (var offset in new[] { Offset.Sequence(7), new TopicOffset("0,0,0"), new TopicOffset("0,99") })
        {
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => app.AllAsync(app.Queries.AllEvents(offset)));
            Assert.Contains(app.Events, Assert.IsType<ArgumentException>(failure.GetBaseException()).Message, StringComparison.Ordinal);
        }

        Assert.Throws<FormatException>(() => new TopicOffset("1,-2"));
        Assert.Throws<FormatException>(() => new TopicOffset("1,2@orders"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_stored_offset_is_refused_by_a_recreated_topic_unless_it_has_no_id(int partitions)
    {
        var settings = $"akka.persistence.journal.actorbroker.partitions = {partitions}";
        await using var first = await broker.StartAsync(settings: settings);
        await first.WriteAsync("a", "old");
        var stored = Assert.Single(await first.AllAsync(first.Queries.CurrentAllEvents(Offset.NoOffset()))).Offset;
        await first.Client.Admin.DeleteTopicAsync(first.Events);
        await using var app = await broker.StartAsync(first.Name, settings);
        await app.WriteAsync("a", "1", "2");

        // One topic in 8,191 has the same tag in a Sequence.
        var fresh = (await app.AllAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())))[0].Offset;
        if (stored is Sequence && stored.Equals(fresh)) return;
        var text = (stored as TopicOffset)?.Value;
        var failure = await app.FailureAsync(app.Queries.CurrentAllEvents(text is null ? stored : new TopicOffset(text)));

        Assert.Matches($"another topic than the present {app.Events}.*pass (Offset.Sequence.1|new TopicOffset)", failure.Message);
        var withoutId = text is null ? Offset.Sequence(1) : new TopicOffset(text.Split('@')[0]);
        Assert.Equal(["2"], await app.EventsAsync(app.Queries.CurrentAllEvents(withoutId)));
    }

    [Fact]
    public async Task Event_adapters_tag_events_and_apply_to_recoveries_and_queries()
    {
        await using var app = await broker.StartAsync(journal: journal => journal.AddEventAdapter<Splitter>("split", [typeof(string)]));

        await app.WriteAsync("a", "x y");

        Assert.Equal(["v2:x", "v2:y"], (await app.RecoverAsync("a")).Replayed);
        Assert.Equal(["v2:x", "v2:y"], await app.EventsAsync(app.Queries.CurrentEventsByTag("words", Offset.NoOffset())));
        Assert.Equal(["v2:x", "v2:y"], await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)));
    }

    [Fact]
    public async Task A_recreated_journal_ends_its_live_queries_and_new_ones_read_all_of_its_partitions()
    {
        await using var app = await broker.StartAsync();
        await app.WriteAsync("a", "1", "2");
        var seen = 0;
        var (byId, all) = (
            app.FailureAsync(app.Queries.EventsByPersistenceId("a", 0, long.MaxValue).Select(_ => Interlocked.Increment(ref seen))),
            app.FailureAsync(app.Queries.AllEvents(Offset.NoOffset()).Select(_ => Interlocked.Increment(ref seen))));
        await Eventually.TrueAsync(() => seen == 4);

        await app.Client.Admin.DeleteTopicAsync(app.Events);
        var settings = new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2", ["retention.ms"] = "-1" };
        await app.Client.Admin.CreateTopicAsync(new NewTopic(app.Events, 20, Configs: settings));
        foreach (var id in "abcdefghij") await app.WriteAsync($"{id}", "x", "y", "z");

        Assert.All(await Task.WhenAll(byId, all), failure => Assert.IsAssignableFrom<BrokerException>(failure));
        Assert.Equal(30, (await app.AllAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()))).Length);
    }

    private sealed class Requesting(int count)
        : TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously), ISubscriber<EventEnvelope>
    {
        private int _received;

        public void OnSubscribe(ISubscription subscription) => subscription.Request(count);

        public void OnNext(EventEnvelope element) => _received++;

        public void OnError(Exception cause) => SetException(cause);

        public void OnComplete() => SetResult(_received);
    }

    internal sealed class Splitter : IEventAdapter
    {
        public string Manifest(object evt) => "v2";

        public object ToJournal(object evt) => new Tagged(evt, ["words"]);

        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(((string)evt).Split(' ').Select(object (word) => $"{manifest}:{word}"));
    }
}

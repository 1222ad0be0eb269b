using System.Text;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Tests;

/// <summary>The contract of Akka's <c>AsyncWriteJournal</c>, as persistent actors see it.</summary>
[Collection(BrokerFixture.Name)]
public sealed class JournalTests(BrokerFixture broker)
{
    [Fact]
    public async Task Replay_respects_both_bounds_and_the_count_and_reports_the_highest_sequence_number()
    {
        await using var app = await broker.StartAsync();
        var writer = await app.WriteAsync("a", "1", "2", "3", "4", "5");
        await app.WriteAsync("b", "other");
        (Recovery Recovery, string Expected)[] cases =
        [
            (Recovery.Default, "12345"), (new(SnapshotSelectionCriteria.None, 3), "123"), (new(SnapshotSelectionCriteria.None, 4, 2), "12"),
            (new(SnapshotSelectionCriteria.None, 2, 4), "12"), (new(SnapshotSelectionCriteria.None, 99, 0), ""), (Recovery.None, ""),
        ];

        foreach (var (recovery, expected) in cases)
        {
            var entity = await app.RecoverAsync("a", recovery);
            Assert.Equal((expected, 5), (string.Concat(entity.Replayed), entity.HighestSequenceNr));
        }

        await writer.SaveAsync("state");
        await writer.PersistAsync("6", "7");
        Assert.Equal(["6", "7"], (await app.RecoverAsync("a")).Replayed.Skip(1));
        Assert.Equal(0, (await app.RecoverAsync("unknown")).HighestSequenceNr);
    }

    [Fact]
    public async Task Asynchronous_writes_beyond_one_batch_and_one_page_keep_their_order()
    {
        await using var app = await broker.StartAsync();
        object[] events = [.. Enumerable.Range(0, 2500).Select(i => $"{i}{new string('x', i < 300 ? 10_000 : 0)}")];
        var entity = await app.RecoverAsync("ünïcode/ id|1");

        var outcome = await entity.DoAsync(actor => Array.ForEach(events, each => actor.PersistAsync(each, actor.Confirm)));
        for (var i = 1; i < events.Length; i++) outcome = await entity.NextAsync();

        Assert.Equal(2500L, outcome);
        Assert.Equal(events, (await app.RecoverAsync("ünïcode/ id|1")).Replayed);
    }

    [Fact]
    public async Task Deletion_hides_events_never_moves_back_and_keeps_the_highest_sequence_number()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", "1", "2", "3", "4");

        await entity.DeleteAsync(2);
        await entity.DeleteAsync(1);
        Assert.Equal(["3", "4"], (await app.RecoverAsync("a")).Replayed);
        Assert.Equal(["3"], (await app.RecoverAsync("a", new(SnapshotSelectionCriteria.None, 9, 1))).Replayed);

        await entity.DeleteAsync(long.MaxValue);
        var emptied = await app.RecoverAsync("a");
        Assert.Equal((0, 4), (emptied.Replayed.Count, emptied.HighestSequenceNr));
        Assert.Equal(5L, await emptied.PersistAsync("5"));
        Assert.Equal(["5"], (await app.RecoverAsync("a")).Replayed);

        await (await app.RecoverAsync("new")).DeleteAsync(long.MaxValue);
        await app.WriteAsync("new", "1");
        Assert.Equal(["1"], (await app.RecoverAsync("new")).Replayed);
    }

    [Fact]
    public async Task An_unserializable_or_oversized_write_is_rejected_as_a_whole_and_its_neighbours_are_stored()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.RecoverAsync("a");

        List<object> outcomes =
        [
            await entity.DoAsync(actor =>
            {
                actor.PersistAsync("1", actor.Confirm);
                actor.PersistAllAsync<object>(["2", new Unserializable()], actor.Confirm);
                actor.PersistAsync("4", actor.Confirm);
            }),
            await entity.NextAsync(), await entity.NextAsync(), await entity.NextAsync(),
        ];
        var tooLarge = await entity.PersistAsync(new string('x', 9_000_000), new string('y', 9_000_000));

        Assert.Equal([false, true, true, false], outcomes.Select(outcome => outcome is Rejected));
        Assert.Contains("max.message.bytes", Assert.IsType<Rejected>(tooLarge).Cause.Message, StringComparison.Ordinal);
        Assert.Equal(7L, await entity.PersistAsync("7"));
        Assert.Equal(["1", "4", "7"], (await app.RecoverAsync("a")).Replayed);
    }

    [Fact]
    public async Task A_new_journal_takes_thousands_of_events_at_once_and_events_of_megabytes()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.RecoverAsync("a");

        Assert.Equal(5000L, await entity.PersistAsync([.. Enumerable.Range(0, 5000).Select(i => new Paid(i))]));
        Assert.Equal(5001L, await entity.PersistAsync(new byte[2 << 20]));
        Assert.Equal(5001, (await app.RecoverAsync("a")).Replayed.Count);
    }

    [Theory]
    [InlineData("", "before-ack")]
    [InlineData("flush.policy=os", "os")]
    [InlineData("flush.ms=500", "before-ack")]
    public async Task New_topics_flush_before_they_acknowledge_unless_told_otherwise(string setting, string policy)
    {
        var list = setting == "" ? "[]" : $"[\"{setting}\"]";
        await using var app = await broker.StartAsync(settings: $"""
            akka.persistence.journal.actorbroker.topic-settings = {list}
            akka.persistence.snapshot-store.actorbroker.topic-settings = {list}
            """);
        var entity = await app.WriteAsync("a", 1);
        Assert.IsType<DeleteMessagesSuccess>(await entity.DoAsync(actor => actor.DeleteMessages(1)));

        foreach (var suffix in (string[])["events", "deletions", "snapshots"])
        {
            Assert.Equal(policy, await FlushPolicyAsync(app, $"{app.Name}.{suffix}"));
        }
    }

    [Fact]
    public async Task An_existing_topic_keeps_its_flush_policy()
    {
        await using var first = await broker.StartAsync(
            settings: """akka.persistence.journal.actorbroker.topic-settings = ["flush.policy=os"]""");
        await first.WriteAsync("a", 1);

        await using var second = await broker.StartAsync(first.Name);
        await second.WriteAsync("a", 2);

        Assert.Equal("os", await FlushPolicyAsync(second, second.Events));
    }

    [Fact]
    public async Task A_snapshot_above_the_limit_of_a_request_is_refused_whatever_its_topic_allows()
    {
        await using var app = await broker.StartAsync(
            settings: """akka.persistence.snapshot-store.actorbroker.topic-settings = ["max.message.bytes=209715200"]""");

        var outcome = await (await app.RecoverAsync("a")).DoAsync(entity => entity.SaveSnapshot(new byte[101 << 20]));

        Assert.Contains("100 MiB", Assert.IsType<SaveSnapshotFailure>(outcome).Cause.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_two_incarnations_only_one_writes_and_the_other_fails()
    {
        await using var first = await broker.StartAsync();
        await using var second = await broker.StartAsync(first.Name);
        var ids = Enumerable.Range(0, 40).Select(i => $"entity-{i}").ToArray();
        var pairs = await Task.WhenAll(ids.Select(id => Task.WhenAll(first.RecoverAsync(id), second.RecoverAsync(id))));

        var outcomes = await Task.WhenAll(pairs.Select(pair => Task.WhenAll(pair[0].PersistAsync(0, 0), pair[1].PersistAsync(1, 1))));

        foreach (var (id, outcome) in ids.Zip(outcomes))
        {
            Assert.IsType<VersionConflictException>(Assert.Single(outcome.OfType<Failed>()).Cause);
            var winner = Array.IndexOf(outcome, 2L);
            Assert.Equal([winner, winner], (await first.RecoverAsync(id)).Replayed);
        }
    }

    [Fact]
    public async Task A_rejection_does_not_let_a_stale_incarnation_catch_up()
    {
        await using var app = await broker.StartAsync();
        var stale = await app.RecoverAsync("a");
        await app.WriteAsync("a", "current");

        Assert.IsType<Failed>(await stale.PersistAsync(new Unserializable()));
    }

    [Fact]
    public async Task Conflicts_fail_no_other_entity_in_their_batch_or_through_the_circuit_breaker()
    {
        await using var app = await broker.StartAsync();
        var stale = await Task.WhenAll(Enumerable.Range(0, 60).Select(i => app.RecoverAsync($"entity-{i}")));
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => app.WriteAsync($"entity-{i}", "current")));
        var others = await Task.WhenAll(Enumerable.Range(0, 30).Select(i => app.RecoverAsync($"other-{i}")));

        Assert.All(await Task.WhenAll(stale[..30].Select(each => each.PersistAsync("stale"))), outcome => Assert.IsType<Failed>(outcome));
        var mixed = await Task.WhenAll(stale[30..].Zip(others, (x, y) => Task.WhenAll(x.PersistAsync("stale"), y.PersistAsync("own"))));

        Assert.All(mixed, pair => Assert.True(pair is [Failed, 1L], $"{pair[0]}, {pair[1]}"));
    }

    [Fact]
    public async Task A_write_whose_response_is_lost_succeeds_once()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", "1");
        using var lost = broker.Node.Faults.DropAnswer(ApiKey.Produce, times: 1, topic: app.Events);

        var writing = entity.PersistAsync("2");
        await Eventually.TrueAsync(async () => await app.Client.Keys(app.Events).GetVersionAsync("a"u8.ToArray()) == 2);
        broker.Node.Faults.CutConnections();

        Assert.Equal(2L, await writing);
        Assert.Equal(["1", "2"], (await app.RecoverAsync("a")).Replayed);
    }

    [Fact]
    public async Task A_write_that_the_broker_refuses_is_a_failure_and_not_a_rejection()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", "1");
        using var refusal = broker.Node.Faults.Refuse(ApiKey.Produce, ErrorCode.TopicAuthorizationFailed, topic: app.Events);

        Assert.IsType<Failed>(await entity.PersistAsync("2"));
    }

    [Fact]
    public async Task Recovery_waits_for_the_outstanding_write_of_an_earlier_incarnation()
    {
        await using var app = await broker.StartAsync();
        var entity = await app.WriteAsync("a", "1");
        var refusal = broker.Node.Faults.Refuse(ApiKey.Produce, ErrorCode.NotEnoughReplicas, topic: app.Events);
        var writing = entity.PersistAsync("2");
        await Eventually.TrueAsync(() => refusal.Felt > 0);

        var (recovering, refused) = (app.RecoverAsync("a"), refusal.Felt);
        await Eventually.TrueAsync(() => refusal.Felt > refused + 1);
        refusal.Dispose();

        Assert.Equal(["1", "2"], (await recovering).Replayed);
        Assert.Equal(2L, await writing);
    }

    [Fact]
    public async Task Events_are_plain_records_and_a_foreign_record_is_not_an_event()
    {
        await using var app = await broker.StartAsync();
        await app.WriteAsync("a", new Paid(250));

        var record = Assert.Single(await broker.Node.ReadAsync(app.Events));
        Assert.Equal(("a", """{"Cents":250,"Rate":1.5}"""), (Encoding.UTF8.GetString(record.Key!.Value.Span), record.ValueText));
        await app.Client.Keys(app.Events).AppendAsync("a"u8.ToArray(), KeyStore.AnyVersion, [new("foreign"u8.ToArray())]);
        await app.WriteAsync("a", new Paid(1));
        Assert.Equal([new Paid(250), new Paid(1)], (await app.RecoverAsync("a")).Replayed);
    }

    [Fact]
    public async Task Events_that_were_removed_from_the_topic_fail_the_recovery()
    {
        await using var app = await broker.StartAsync();
        await app.WriteAsync("a", "1", "2", "3");
        var second = (await app.Client.Keys(app.Events).ReadAsync("a"u8.ToArray(), 2)).Records[0];

        await app.Client.Admin.DeleteRecordsAsync(new TopicPartition(app.Events, second.Partition), new Offset(second.Offset));

        Assert.Contains("Event 1 of 'a' is no longer", (await app.RecoverAsync("a")).RecoveryFailure?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deletion_marks_and_snapshots_that_outlive_the_events_topic_stop_their_entities()
    {
        await using var before = await broker.StartAsync();
        await (await before.WriteAsync("deleted", "1")).DeleteAsync(1);
        await (await before.WriteAsync("saved", "1")).SaveAsync("state");
        await before.Client.Admin.DeleteTopicAsync(before.Events);
        await using var after = await broker.StartAsync(before.Name);

        Assert.Contains("Restore both", (await after.RecoverAsync("deleted")).RecoveryFailure?.Message, StringComparison.Ordinal);
        var failed = Assert.IsType<Failed>(await (await after.RecoverAsync("saved")).PersistAsync("2"));
        Assert.Contains("delete the snapshot", failed.Cause.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_would_lose_events_is_refused_until_it_is_altered()
    {
        await using var app = await broker.StartAsync();
        var persistence = Akka.Persistence.Persistence.Instance.Apply(app.System);
        await app.Client.Admin.CreateTopicAsync(new(app.Events, 1, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));

        Assert.Contains("--config retention.ms=-1", (await app.RecoverAsync("a")).RecoveryFailure?.Message, StringComparison.Ordinal);
        Assert.Equal(PersistenceHealthStatus.Unhealthy, (await persistence.CheckJournalHealthAsync("")).Status);

        await app.Client.Admin.AlterConfigsAsync(app.Events, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await app.WriteAsync("a", "1");
        Assert.Equal(PersistenceHealthStatus.Healthy, (await persistence.CheckJournalHealthAsync("")).Status);
    }

    [Fact]
    public async Task The_plugins_work_from_HOCON_alone()
    {
        var config = Akka.Configuration.ConfigurationFactory.ParseString($$"""
            akka.loglevel = OFF
            actorbroker.client.contact-points = ["{{broker.Node.Bootstrap}}"]
            akka.persistence.journal.plugin = akka.persistence.journal.actorbroker
            akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.actorbroker
            """);
        var system = ActorSystem.Create("plain", config.WithFallback(BrokerReadJournal.DefaultConfiguration()));
        await using var app = new Application("akka", system);

        await (await app.WriteAsync("a", new Paid(1))).SaveAsync(new Paid(2));

        Assert.Equal(new Paid(2), Assert.IsType<SnapshotOffer>(Assert.Single((await app.RecoverAsync("a")).Replayed)).Snapshot);
        Assert.Equal([new Paid(1)], await app.EventsAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)));
    }

    private static async Task<string?> FlushPolicyAsync(Application app, string topic) =>
        (await app.Client.Admin.DescribeConfigsAsync(topic)).Single(entry => entry.Name == "flush.policy").Value;
}

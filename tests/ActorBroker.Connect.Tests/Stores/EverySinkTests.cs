using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Sql;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>What all sinks that keep current rows do when their copy is damaged.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class EverySinkTests(
    MySqlServers servers, PostgresServer postgres, SharedHarness shared, StoreServers stores, SinkServers search)
    : SqlTargetTests(servers, postgres, shared), IClassFixture<StoreServers>, IClassFixture<SinkServers>
{
    public static TheoryData<string> Sinks => ["sqlite", "postgres", "mariadb", "mysql", "mongodb-sink", "redis", "opensearch"];

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task Verify_names_exactly_the_rows_that_were_damaged(string kind)
    {
        const int Rows = 250;
        var (copy, random) = (await CopyAsync(kind), new Random(kind.Sum(letter => letter)));
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(copy.Name, 2));
        await Harness.ProduceAsync(copy.Name, [.. Enumerable.Range(0, Rows).Select(id => Change(id, """{"a":"x","b":"1.0","c":null}"""))]);
        await Harness.ProduceAsync(copy.Name, Change(-1, """{"rare":"x"}"""), Change(0, """{"b":"1.0","_unchanged":["a"]}"""));
        await using var sink = await copy.StartAsync(Harness);
        await sink.ExpectCopiedAsync(Rows + 1);
        (string Column, string? Value)[] edits =
            [("a", "X"), ("a", "x "), ("a", null), ("b", "1"), ("c", ""), ("c", "null"), ("rare", "x")];
        SortedDictionary<int, string> damaged = [];

        foreach (var (at, id) in Enumerable.Range(0, Rows).OrderBy(_ => random.Next()).Take(20).Index())
        {
            var (key, problem, work) = (at % 10) switch
            {
                7 => (id, "missing", copy.DeleteAsync(id)),
                8 => (Rows + id, "not in the source", copy.AddAsync(Rows + id, $"{copy.Name}-{random.Next(4)}")),
                9 => (Rows + id, "not in the source", copy.AddAsync(Rows + id, "elsewhere-0")),
                var edit => (id, $"differs in {edits[edit].Column}", copy.SetAsync(id, edits[edit].Column, edits[edit].Value)),
            };
            await work;
            damaged[key] = problem;
        }

        var result = Assert.Single(await sink.VerifyAsync());
        Assert.Equal(damaged, new SortedDictionary<int, string>(result.Keys.ToDictionary(each => IdOf(each.Key), each => each.Problem)));
        Assert.Equal(damaged.Count, result.Different);

        static int IdOf(string key) => int.Parse(Regex.Matches(key, "[0-9]+")[^1].Value, CultureInfo.InvariantCulture);
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task Verify_finds_a_target_whose_topic_is_gone(string kind)
    {
        var copy = await CopyAsync(kind);
        await using var sink = await StartTwoAsync(copy);

        await Harness.Client.Admin.DeleteTopicAsync(copy.Name);
        if (kind != "opensearch") await sink.ResetAsync();

        Assert.True(await sink.VerifyAsync() is [{ Different: 1 }, { Equal: 1 }]);
        await copy.DropAsync();
        await sink.ExpectCopiedAsync(1);
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task Verify_finds_no_difference_in_a_right_copy_of_many_types(string kind)
    {
        var (copy, source) = (await CopyAsync(kind), await CreateAsync("postgres"));
        await source.RunAsync("""
            CREATE TYPE pair AS (data bytea, day date);
            CREATE TABLE t AS SELECT 1.50::numeric(5,2) AS id, '\x00ff'::bytea AS part, true AS flag, 0.1::real AS single, '' AS empty,
                0.30000000000000004::float8 AS weight, 1234567890123456789012345678901234.5678::numeric(38,4) AS huge, 10.0 AS exact,
                9223372036854775807 AS large, date '1969-12-31' AS day, time '03:04:05.000006' AS clock, gen_random_uuid() AS token,
                timestamp '1900-01-01 00:00:00.000001' AS wall, timestamptz 'infinity' AS instant, interval '1 day' AS span, 1 AS _id,
                '{"b":[1.0,null],"a":"ä"}'::jsonb AS spec, '"x"'::jsonb AS scalar, 'null'::jsonb AS nothing, '{1,NULL}'::int[] AS counts,
                ARRAY['\x01'::bytea] AS blobs, ('\x02', '2026-01-02')::pair AS nested, NULL::int AS absent, 'x' AS _origin;
            ALTER TABLE t ADD PRIMARY KEY (id, part)
            """);
        foreach (var encoding in (string[])["json", "typed-json", "avro"])
        {
            var capture = await Harness.CreateAsync(
                copy.Name + encoding, "postgres", $"from{source.To[2..]}", "tables=t", $"encoding={encoding}");
            await Harness.StatusAsync(capture, status => status.Records == 1);
            await Harness.Catalog.PutAsync(capture with { Goal = ConnectorGoal.Delete });
        }

        await using var sink = await copy.StartAsync(Harness);

        await sink.ExpectCopiedAsync(3);
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task Rows_from_before_a_new_column_stay_equal(string kind)
    {
        var (copy, source) = (await CopyAsync(kind), await CreateAsync("postgres"));
        string[] tables = kind is "redis" or "mongodb-sink" or "opensearch" ? ["t"] : ["t", "log"], encodings = ["json", "avro"];
        await source.RunAsync("""
            CREATE TABLE t (id int PRIMARY KEY, v int, pin text); INSERT INTO t SELECT i, i, 'p' FROM generate_series(1, 6) i;
            CREATE TABLE log AS TABLE t; ALTER TABLE log REPLICA IDENTITY FULL
            """);
        var captures = await Task.WhenAll(encodings.Select(encoding => Harness.CreateAsync(
            copy.Name + encoding, "postgres", $"from{source.To[2..]}", $"tables={string.Join(',', tables)}", $"encoding={encoding}",
            "partitions=2", "mask=pin")));
        foreach (var capture in captures) await Harness.StatusAsync(capture, status => status.Records == 6 * tables.Length);
        await using var sink = await (copy with { Settings = [.. copy.Settings, "mask=code?"] }).StartAsync(Harness);
        await sink.StatusAsync(status => status.Lag is { Amount: 0, Waiting: null, Alarm: null });
        Assert.Equal(12 * tables.Length, (await sink.CountEqualAsync()).Sum());

        foreach (var table in tables)
        {
            await source.RunAsync($"""
                ALTER TABLE {table} ADD note int, ADD code text; UPDATE {table} SET note = 1, code = 'c' WHERE id = 1;
                UPDATE {table} SET v = 0 WHERE id = 2; DELETE FROM {table} WHERE id = 3
                """);
        }

        foreach (var capture in captures)
        {
            await using var user = new RemedyDriver(Harness, capture.Name);
            await user.StatusAsync(status => status.Records >= (9 * tables.Length) + 1);
            await user.ExpectEqualAsync([.. tables.Select(_ => 5L)]);
        }

        await sink.ExpectCopiedAsync(10 * tables.Length);
    }

    [SkippableFact]
    public async Task A_JSON_string_keeps_its_quotes_in_a_Redis_hash()
    {
        var (copy, source) = (await CopyAsync("redis"), await CreateAsync("postgres"));
        await source.RunAsync("""CREATE TABLE t (id int PRIMARY KEY, doc jsonb); INSERT INTO t VALUES (1, '5'), (2, '"5"')""");
        await using var capture = new RemedyDriver(Harness, $"{copy.Name}s");
        await Harness.CreateAsync($"{copy.Name}s", "postgres", $"from{source.To[2..]}", "tables=t");
        await capture.StatusAsync(status => status.Records == 2);
        await using var sink = await (copy with { Settings = [.. copy.Settings, $"route={copy.Name}"] }).StartAsync(Harness);
        await sink.ExpectCopiedAsync(2);

        await copy.SetAsync(2, "doc", "5");

        Assert.Equal(1, Assert.Single(await sink.VerifyAsync()).Different);
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task One_dead_letter_of_a_change_is_an_alarm_until_a_truncate(string kind)
    {
        var (copy, truncate) = (await CopyAsync(kind), ("{}", """{"op":"t","source":{"connector":"x"}}"""));
        await Harness.ProduceAsync(copy.Name, Change(1, "{}"), Row(1, "no change event"));
        await using var sink = await copy.StartAsync(Harness);
        await sink.ExpectCopiedAsync(1);

        await Harness.ProduceAsync(copy.Name, truncate, Change(2, "null"), Change(3, "{}"));

        await sink.ExpectAsync("a change became a dead letter");
        await sink.RunAsync("restart");
        await sink.ExpectAsync("a change became a dead letter");
        await Harness.ProduceAsync(copy.Name, truncate, Change(2, "{}"), Change(3, "{}"));
        await sink.ExpectCopiedAsync(2);
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task A_reset_ends_a_loss_only_if_the_target_was_emptied(string kind)
    {
        var copy = await CopyAsync(kind);
        await Harness.ProduceAsync(copy.Name, Change(1, "{}"), Change(1, "null"));
        await using var sink = await (copy with { Settings = [.. copy.Settings, "tasks=2"] }).StartAsync(Harness);
        await sink.ExpectAsync("dead letter");
        await Harness.Client.Admin.DeleteRecordsAsync(new(copy.Name, 0), new(2));

        await sink.ResetAsync();

        Assert.NotNull((await sink.StatusAsync(status => status is { State: ConnectorState.Running, Lag: not null })).Lag!.Alarm);
        await sink.FollowAllAsync("dead letter", () => kind == "opensearch" ? copy.DropAsync() : copy.DeleteAsync(1));
        await Harness.ProduceAsync(copy.Name, Change(2, "{}"));
        await sink.ExpectCopiedAsync(1);
    }

    [SkippableTheory]
    [InlineData("sqlite", true), InlineData("redis", false), InlineData("redis", true), InlineData("mongodb-sink", false)]
    [InlineData("mongodb-sink", true), InlineData("opensearch", false), InlineData("opensearch", true)]
    public async Task An_emptied_target_is_a_loss_until_it_is_rebuilt(string kind, bool isWrittenAgain)
    {
        var copy = await CopyAsync(kind);
        await using var sink = await StartTwoAsync(copy);

        await copy.DeleteAsync(1);
        if (isWrittenAgain) await Harness.ProduceAsync(copy.Name, Change(2, "{}"));

        await sink.ExpectAsync("emptied");
        Assert.Equal(1, (await sink.VerifyAsync()).Sum(each => each.Different));
        await sink.FollowAllAsync("emptied", () => kind == "opensearch" ? copy.DropAsync() : copy.DeleteAsync(2));
        await sink.ExpectCopiedAsync(isWrittenAgain ? 3 : 2);
    }

    [SkippableTheory]
    [InlineData("sqlite", 1), InlineData("postgres", 2), InlineData("redis", 2), InlineData("mongodb-sink", 1)]
    public async Task A_target_that_another_partition_has_emptied_is_no_loss(string kind, int tasks)
    {
        var copy = await CopyAsync(kind);
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(copy.Name, 2));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, copy.Kind, [.. copy.Settings, $"tasks={tasks}"]);
        (string?, string?)[] changes = [Change(1, "{}"), Row(1, null), Change(2, "{}")];

        foreach (var (at, (key, value)) in changes.Index())
        {
            await producer.SendAsync(new(copy.Name, key, value) { Partition = at % 2 });
            await sink.StatusAsync(status => status.Records > at);
        }

        var offsets = await Harness.Catalog.ReadPositionsAsync((await Harness.Catalog.ListAsync())[copy.Name], waitsForTransactions: true);
        Assert.DoesNotContain("emptied", string.Concat(offsets.Values), StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("postgres", 2, false), InlineData("mariadb", 2, false), InlineData("postgres", 1, true)]
    public async Task A_table_that_a_cascade_has_emptied_is_a_loss_only_if_its_topic_keeps_a_row(string kind, int deletes, bool isLoss)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync($"""
            CREATE TABLE parents (id int PRIMARY KEY); INSERT INTO parents VALUES (1);
            CREATE TABLE {copy.Name} (id int PRIMARY KEY, p int DEFAULT 1, FOREIGN KEY (p) REFERENCES parents (id) ON DELETE CASCADE)
            """);
        await Harness.ProduceAsync(copy.Name, Change(2, "{}"), Change(1, "{}"));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.StatusAsync(status => status.Records == 2);
        await sink.RunAsync("pause");

        await copy.RunAsync("DELETE FROM parents");
        await Harness.ProduceAsync(copy.Name, [.. Enumerable.Range(1, deletes).Select(id => Row(id, null))]);
        await sink.RunAsync("resume");

        var lag = (await sink.StatusAsync(status => status.Lag?.Amount == 0)).Lag!;
        Assert.Equal(isLoss, $"{lag.Alarm}".Contains("emptied", StringComparison.Ordinal));
    }

    [SkippableTheory, MemberData(nameof(Sinks))]
    public async Task A_target_that_is_emptied_after_deletes_is_a_loss(string kind)
    {
        foreach (var deletesLastRow in (bool[])[false, true])
        {
            var copy = await CopyAsync(kind);
            await using var sink = await StartTwoAsync(copy);
            if (deletesLastRow) await WriteAsync(Change(2, "{}"));
            await WriteAsync(Row(2, null));

            // A start checks the targets, and so finds another row.
            if (deletesLastRow) await sink.RunAsync("restart");
            await sink.RunAsync("pause");
            await copy.DeleteAsync(1);

            Assert.Contains("emptied", await WriteAsync(Change(3, "{}")), StringComparison.Ordinal);

            async Task<string?> WriteAsync((string?, string?) change)
            {
                await sink.RunAsync("pause");
                await Harness.ProduceAsync(copy.Name, change);
                await sink.RunAsync("resume");
                return (await sink.StatusAsync(status => status is { Records: 1, Lag.Amount: 0 })).Lag!.Alarm;
            }
        }
    }

    [SkippableTheory, InlineData("sqlite"), InlineData("redis"), InlineData("mongodb-sink"), InlineData("opensearch")]
    public async Task A_target_that_its_partitions_empty_in_turn_is_no_loss(string kind)
    {
        var copy = await CopyAsync(kind);
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(copy.Name, 2));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        await using var sink = await copy.StartAsync(Harness);
        int[][] steps = [[1, 2, 3, 4], [-3, -4], [-1], [-2], [5, 6, -5, -6], [7, 8]];

        foreach (var ids in steps)
        {
            await sink.RunAsync("restart");
            await Task.WhenAll(ids.Select(id => SendAsync(id & 1, id > 0 ? Change(id, "{}") : Row(-id, null))));
            await sink.StatusAsync(status => status.Records == ids.Length);
        }

        await sink.RunAsync("restart");
        await sink.ExpectCopiedAsync(2);

        Task SendAsync(int partition, (string? Key, string? Value) record) =>
            producer.SendAsync(new(copy.Name, record.Key, record.Value) { Partition = partition });
    }

    [SkippableTheory, InlineData("sqlite"), InlineData("redis"), InlineData("mongodb-sink"), InlineData("opensearch")]
    public async Task A_target_that_the_sink_emptied_just_before_a_crash_is_no_loss(string kind)
    {
        var copy = await CopyAsync(kind);
        await using var sink = await StartTwoAsync(copy);
        var connector = (await Harness.Catalog.ListAsync())[copy.Name];
        var committed = await Harness.Catalog.ReadPositionsAsync(connector, waitsForTransactions: true);
        await Harness.ProduceAsync(copy.Name, Row(1, null));
        await sink.ExpectCopiedAsync(1);

        await sink.RunAsync("pause");
        foreach (var (name, value) in committed) await Harness.Catalog.PositionsOf(connector).WriteAsync(name, value, default);
        await sink.RunAsync("resume");

        await sink.ExpectCopiedAsync(1);
    }

    [SkippableTheory]
    [InlineData("name its primary", "--replicaof"), InlineData("use a server without it", "--cluster-enabled")]
    public async Task A_Redis_replica_or_cluster_is_refused_until_the_sink_gets_another_server(string remedy, string option)
    {
        var copy = await CopyAsync("redis");
        await using var other = new RedisServer(option == "--replicaof"
            ? [option, "127.0.0.1", $"{stores.Redis.Port}"]
            : [option, "yes", "--cluster-port", $"{MultiNode.Support.FreePorts.Take()}"]);
        await other.StartAsync();
        await Harness.ProduceAsync(copy.Name, Change(1, "{}"));
        await using var sink = await (copy with { Settings = [$"to={other.Url}"] }).StartAsync(Harness);
        await sink.ExpectAsync(remedy);

        await sink.RunAsync("restart", "--set", copy.Settings[0]);

        await sink.ExpectCopiedAsync(1);
    }

    [SkippableTheory]
    [InlineData("sqlite"), InlineData("postgres"), InlineData("mariadb"), InlineData("mongodb-sink"), InlineData("opensearch")]
    public async Task A_busy_sink_notices_a_dropped_target_and_goes_on_with_the_others(string kind)
    {
        var copy = await CopyAsync(kind);
        await using var sink = await StartTwoAsync(copy);

        await copy.DropAsync();

        await Eventually.TrueAsync(async () =>
        {
            await Harness.ProduceAsync($"{copy.Name}_other", Change(1, "{}"));
            return (await sink.StatusAsync(_ => true)).Lag?.Alarm?.Contains("--reset", StringComparison.Ordinal) == true;
        }, ConnectHarness.TimeLimit);
        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_other"]) await Harness.ProduceAsync(topic, Change(2, "{}"));
        Assert.True(await sink.VerifyAsync() is [{ Error: not null }, { Equal: 2 }]);
        await sink.ResetAsync();
        await sink.ExpectCopiedAsync(4);
    }

    [SkippableTheory]
    [InlineData("sqlite", 1), InlineData("postgres", 2), InlineData("mariadb", 1), InlineData("mongodb-sink", 2), InlineData("redis", 1)]
    public async Task Keys_that_change_partitions_at_a_truncate_keep_their_rows(string kind, int tasks)
    {
        var copy = await CopyAsync(kind);
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(copy.Name, 3));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        for (var round = 0; round < 4; round++)
        {
            // The third partition stays empty, and must not be waited for.
            foreach (var partition in (int[])[0, 1]) await SendAsync(partition, ("{}", """{"op":"t","source":{"connector":"x"}}"""));
            foreach (var id in (int[])[0, 1]) await SendAsync((id + round) % 2, Change(id, $$"""{"v":{{round}}}"""));

            // The last truncate events are in other batches than the rows that they remove.
            if (round == 2) await Task.WhenAll(Enumerable.Range(0, 10_000).Select(n => SendAsync(n % 2, Row(2 + (n % 2), null))));
        }

        await using var sink = await (copy with { Settings = [.. copy.Settings, $"tasks={tasks}"] }).StartAsync(Harness);

        await sink.ExpectCopiedAsync(2);

        Task SendAsync(int partition, (string? Key, string? Value) record) =>
            producer.SendAsync(new(copy.Name, record.Key, record.Value) { Partition = partition });
    }

    [SkippableFact]
    public async Task Keys_that_Redis_has_evicted_stay_an_alarm_after_its_policy_is_corrected()
    {
        await using var sink = await StartTwoAsync(await CopyAsync("redis"));

        await stores.Redis.RunAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "1");
        await stores.Redis.AwaitAsync("0", "DBSIZE");
        await stores.Redis.RunAsync("CONFIG", "SET", "maxmemory", "1gb");
        await sink.ExpectAsync("has evicted keys");
        await stores.Redis.RunAsync("CONFIG", "SET", "maxmemory-policy", "volatile-lru");

        await sink.StatusAsync(status => status is { State: ConnectorState.Running, Lag.Alarm: not null });
        await sink.FollowAllAsync("has evicted keys", () => stores.Redis.RunAsync("FLUSHALL"));
        await sink.ExpectCopiedAsync(2);
    }

    [SkippableTheory]
    [InlineData("redis", "type=string", "type=hash", "type=string"), InlineData("redis", "route=actorbroker", "set route", "route=own")]
    [InlineData("mongodb-sink", "route=system.x", "setting route", "route=own")]
    [InlineData("opensearch", "mask=v", "fill a new index", "route=masked")]
    public async Task A_reset_with_the_setting_that_an_error_names_gives_an_equal_copy(string kind, string wrong, string text, string right)
    {
        var copy = await CopyAsync(kind);
        await Harness.CompactAsync(copy.Name);
        await Harness.ProduceAsync(copy.Name, Row(1, """{"v":true}"""));
        await using var sink = await copy.StartAsync(Harness);
        await sink.ExpectCopiedAsync(1);
        var connector = (await Harness.Catalog.ListAsync())[copy.Name];
        var settings = ConnectHarness.Settings(wrong).UnionBy(connector.Settings, each => each.Key).ToDictionary();
        await Harness.StatusAsync(await Harness.Catalog.PutAsync(connector with { Settings = settings }), _ => true);
        await Harness.ProduceAsync(copy.Name, Row(2, """{"v":true}"""));
        await sink.ExpectAsync(text);

        await sink.ResetAsync(right);

        await sink.ExpectCopiedAsync(2);
    }

    [SkippableFact]
    public async Task Topics_that_differ_in_case_are_an_alarm_in_opensearch_until_they_are_routed_apart()
    {
        var copy = await CopyAsync("opensearch");
        await using var sink = await StartTwoAsync(copy);
        await Harness.ProduceAsync($"{copy.Name}_OTHER", Change(1, """{"v":1}"""));
        await sink.ExpectAsync("routes.TOPIC");

        await search.SearchAsync(HttpMethod.Delete, $"{copy.Name}_other");
        await sink.ResetAsync($"routes.{copy.Name}_OTHER=apart");

        await sink.ExpectCopiedAsync(3);
    }

    [SkippableFact]
    public async Task Added_partitions_are_an_alarm_in_opensearch_until_a_new_topic_fills_a_new_index()
    {
        var copy = await CopyAsync("opensearch");
        await using var sink = await StartTwoAsync(copy);
        await Harness.Client.Admin.AddPartitionsAsync(copy.Name, 2);
        await Harness.ProduceAsync(copy.Name, ("{}", """{"op":"t","source":{"connector":"x"}}"""));
        Assert.DoesNotContain("topics delete", await sink.ExpectAsync("more partitions"), StringComparison.Ordinal);
        await sink.ExpectAsync("--reset --set topics=TOPICS");

        await copy.DropAsync();
        await Harness.ProduceAsync($"{copy.Name}_new", Change(1, "{}"));
        await sink.ResetAsync($"topics={copy.Name}_new,{copy.Name}_other");

        await sink.ExpectCopiedAsync(2);
    }

    [SkippableFact]
    public async Task Keys_that_a_collection_cannot_tell_apart_are_an_alarm_until_it_is_rebuilt()
    {
        var database = await stores.Mongo.CreateAsync();
        await database.RunAsync("""{ create: "caseless", collation: { locale: "en", strength: 2 } }""");
        await Harness.ProduceAsync("caseless", ("a", Change(0, "{}").Item2), ("A", Change(0, "{}").Item2));
        await using var sink = await RemedyDriver.StartSinkAsync(
            Harness, "caseless", "mongodb-sink", $"to={stores.Mongo.UrlOf($"{database.DatabaseNamespace}")}");
        await sink.ExpectAsync("another spelling");

        await database.DropCollectionAsync("caseless");
        await sink.ResetAsync();

        await sink.ExpectCopiedAsync(2);
    }

    [SkippableFact]
    public async Task A_document_waits_for_its_unique_value_and_a_real_duplicate_is_an_alarm_until_the_index_is_dropped()
    {
        var database = await stores.Mongo.CreateAsync();
        await database.RunAsync("""{ createIndexes: "unique", indexes: [{ key: { v: 1 }, name: "v", unique: true }] }""");
        await Harness.ProduceAsync("unique", [.. ((int[])[1, 1, 3, 3, 3]).Select((v, id) => Change(id, $$"""{"v":{{v}}}"""))]);
        await using var sink = await RemedyDriver.StartSinkAsync(
            Harness, "unique", "mongodb-sink", $"to={stores.Mongo.UrlOf($"{database.DatabaseNamespace}")}");
        await sink.StatusAsync(status => status.Lag is { Waiting: not null, Alarm: null });

        await Harness.ProduceAsync("unique", Change(0, """{"v":0}"""), Row(4, null));

        Assert.Contains("drop the unique index", await sink.ExpectAsync("lacks 1 document"), StringComparison.Ordinal);
        await database.RunAsync("""{ dropIndexes: "unique", index: "v" }""");
        await sink.ExpectCopiedAsync(4);
    }

    private async Task<RemedyDriver> StartTwoAsync(Copy copy)
    {
        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_other"]) await Harness.ProduceAsync(topic, Change(1, "{}"));
        var sink = await copy.StartAsync(Harness);
        await sink.ExpectCopiedAsync(2);
        return sink;
    }

    private async Task<Copy> CopyAsync(string kind)
    {
        var (name, redis) = ($"t{Guid.NewGuid():N}"[..9], stores.Redis);
        switch (kind)
        {
            case "redis":
                await redis.StartAsync();
                return new(name, kind, [$"to={redis.Url}", "type=hash"],
                    (id, field, value) =>
                        redis.RunAsync(value is null ? ["HDEL", $"{name}:{id}", field] : ["HSET", $"{name}:{id}", field, value]),
                    id => redis.RunAsync("DEL", $"{name}:{id}"),
                    (id, _) => redis.RunAsync(id % 2 == 0 ? "HSET" : "RPUSH", $"{name}:{id}", "a", "x"),
                    () => redis.RunAsync("DEL", $"{name}:1"));
            case "mongodb-sink":
                var database = await stores.Mongo.CreateAsync();
                return new(name, kind, [$"to={stores.Mongo.UrlOf($"{database.DatabaseNamespace}")}"],
                    (id, field, value) => database.Of(name).UpdateOneAsync($"{{ _id: {id} }}", Update("$set", field, value)),
                    id => database.Of(name).DeleteOneAsync($"{{ _id: {id} }}"),
                    (id, origin) => database.InsertAsync(name, $"{{ _id: {id}, _origin: '{origin}' }}"),
                    () => database.DropCollectionAsync(name));
            case "opensearch":
                return new(name, kind, [$"to={await search.SearchAsync()}"],
                    (id, field, value) => search.SearchAsync(HttpMethod.Post, $"{name}/_update/{id}", Update("doc", field, value)),
                    id => search.SearchAsync(HttpMethod.Delete, $"{name}/_doc/{id}"),
                    (id, origin) => search.SearchAsync(HttpMethod.Put, $"{name}/_doc/{id}", Update("actorbroker", "origin", origin)),
                    () => search.SearchAsync(HttpMethod.Delete, name));
            default:
                var sql = await CreateAsync(kind);
                return new(name, "sql", [sql.To],
                    (id, field, value) =>
                        sql.RunAsync($"UPDATE {name} SET {field} = {(value is null ? "NULL" : $"'{value}'")} WHERE id = {id}"),
                    id => sql.RunAsync($"DELETE FROM {name} WHERE id = {id}"),
                    (id, origin) => sql.RunAsync($"INSERT INTO {name} (id, _origin) VALUES ({id}, '{origin}')"),
                    () => sql.RunAsync($"DROP TABLE {name}"));
        }

        static string Update(string outer, string field, string? value) =>
            $$"""{ "{{outer}}": { "{{field}}": {{(value is null ? "null" : $"\"{value}\"")}} } }""";
    }

    /// <summary>A target, and ways to change it with the store's own client.</summary>
    private sealed record Copy(
        string Name, string Kind, string[] Settings, Func<int, string, string?, Task> SetAsync, Func<int, Task> DeleteAsync,
        Func<int, string, Task> AddAsync, Func<Task> DropAsync)
    {
        public Task<RemedyDriver> StartAsync(ConnectHarness harness) => RemedyDriver.StartSinkAsync(harness, Name, Kind, Settings);
    }
}

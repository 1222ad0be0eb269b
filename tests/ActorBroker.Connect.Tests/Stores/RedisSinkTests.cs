using ActorBroker.Connect.Redis;
using ActorBroker.Connect.Stores;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Stores;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class RedisSinkTests(StoreServers servers, SharedHarness shared) : IClassFixture<SharedHarness>
{
    private const string Truncate = """{"op":"t","source":{"connector":"x"}}""";
    private readonly RedisServer _redis = servers.Redis;
    private readonly ConnectHarness _harness = shared.Harness;

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Strings_follow_upserts_deletes_and_unchanged_fields()
    {
        var sink = await DriverAsync();
        await sink.WriteAsync(
            Change(1, """{"id":1,"body":"long","n":1.50}"""), Change(2, """{"id":2}"""), ("plain", "not JSON"),
            ("""{"a":"x:y","b":"z"}""", "{}"), ("""{"a":"x","b":"y:z"}""", """{"v":"'); redis.call('FLUSHALL')"}"""));
        await sink.WriteAsync(
            Change(1, """{"id":1,"n":2,"_unchanged":["body"]}"""), Row(2, null), Change(3, """{"_unchanged":["body"]}"""));

        Assert.Equal("""{"id":1,"n":2,"body":"long"}||{"_unchanged":["body"]}|not JSON""",
            await _redis.RunAsync("MGET", "items:1", "items:2", "items:3", "items:plain"));
        Assert.Equal("2", await _redis.RunAsync("EXISTS", @"items:x\:y:z", @"items:x:y\:z"));
        Assert.Contains("no key", Assert.Single(await sink.RejectedAsync((null, "{}"), Row(4, "{}"))), StringComparison.Ordinal);
        Assert.Equal("{}", await _redis.RunAsync("GET", "items:4"));
    }

    [SkippableFact]
    public async Task A_hash_has_exactly_the_fields_of_its_row()
    {
        var sink = await DriverAsync("type=hash");
        await _redis.RunAsync("SET", "items:1", "another type");
        var wide = string.Join(',', Enumerable.Range(0, 9000).Select(i => $"\"f{i}\":{i}"));
        await sink.WriteAsync(Change(1, """{"id":1,"gone":1,"body":"long"}"""), Row(2, $"{{{wide}}}"), Row(3, """{"v":null}"""));
        await sink.WriteAsync(Change(1, """{"id":1,"gone":null,"tags":["a"],"_unchanged":["body"]}"""));

        Assert.Equal("""id|1|tags|["a"]|body|long""", await _redis.RunAsync("HGETALL", "items:1"));
        Assert.Equal("9000 _key|3", $"{await _redis.RunAsync("HLEN", "items:2")} {await _redis.RunAsync("HGETALL", "items:3")}");
        Assert.Single(await sink.RejectedAsync(("k", "not JSON")));
    }

    [SkippableFact]
    public async Task Keys_expire_by_their_field_and_leave_the_index()
    {
        var sink = await DriverAsync("expire-field=until", "expire=1h");

        // The records have the timestamp 0, so those without the field have expired.
        var rejected = await sink.RejectedAsync(
            Row(1, """{"until":"2999-01-01 00:00:00+00"}"""), Row(2, """{"until":32472144000001}"""), Row(3, "{}"),
                Row(4, """{"until":"soon"}"""));

        Assert.Contains("until", Assert.Single(rejected), StringComparison.Ordinal);
        Assert.Equal("32472144000000", await _redis.RunAsync("PEXPIRETIME", "items:1"));
        Assert.Equal("32472144000001", await _redis.RunAsync("PEXPIRETIME", "items:2"));
        Assert.Equal("1|2", await _redis.RunAsync("HKEYS", "actorbroker:keys:items"));
    }

    [SkippableFact]
    public async Task A_replay_changes_nothing_and_a_truncate_spares_other_partitions()
    {
        await DriverAsync();
        await using var sink = Create(_redis.Url);
        await sink.OpenAsync(default);
        SinkBatch First() => Batches.At(0, [(null, "{}"), .. Enumerable.Range(1, 2500).Select(id => Row(id, """{"v":1}"""))]);
        await sink.WriteAsync(First(), default);
        var other = new TopicPartition("items", 1);
        var moved = Batches.At(0, Row(1, """{"v":"moved"}""")).Records[0] with { TopicPartition = other };
        await sink.WriteAsync(new([moved], new Dictionary<TopicPartition, Offset> { [other] = Offset.Zero }), default);
        var replayed = First();
        await sink.WriteAsync(replayed, default);
        Assert.Single(replayed.Rejected);

        for (var i = 0; i < 2; i++) await sink.WriteAsync(Batches.At(2501, ("{}", Truncate), Row(2, """{"v":2}""")), default);
        await sink.WriteAsync(First(), default);

        Assert.Equal("""{"v":"moved"}|{"v":2}""", await _redis.RunAsync("MGET", "items:1", "items:2"));
        Assert.Equal("4", await _redis.RunAsync("DBSIZE"));
    }

    [SkippableFact]
    public async Task Writes_that_a_crash_has_lost_are_repeated_and_verify_finds_other_differences()
    {
        await DriverAsync();
        await _harness.CompactAsync("crash");
        await _harness.ProduceAsync("crash", Row(1, """{"v":1}"""), Row(2, """{"v":1}"""));
        var connector = await _harness.CreateAsync("crash", "redis", "topics=crash", $"to={_redis.Url}", "type=hash");
        await _redis.AwaitAsync("1", "HGET", "crash:2", "v");
        await _redis.RunAsync("SAVE");
        await _harness.ProduceAsync("crash", Row(1, null), Row(3, """{"v":1}"""), Row(2, """{"v":2}"""));
        Assert.Equal(2, Assert.Single(await _harness.VerifyAsync("crash", default)).Equal);

        await _redis.KillAsync();
        await _redis.StartAsync();
        await _redis.AwaitAsync("2", "HGET", "crash:2", "v");
        Assert.Equal("0", await _redis.RunAsync("EXISTS", "crash:1"));
        await _redis.RunAsync("FLUSHALL");
        await _redis.AwaitAsync("2", "HGET", "crash:2", "v");

        await _redis.RunAsync("HSET", "crash:2", "v", "9");
        await _redis.RunAsync("RENAME", "crash:3", "crash:4");
        var result = Assert.Single(await _harness.VerifyAsync("crash", default));
        Assert.Equal(
            ["crash:2 differs in v", "crash:3 missing", "crash:4 not in the source"],
                result.Keys.Select(key => $"{key.Key} {key.Problem}").Order());
        var strings = ConnectHarness.Settings("topics=crash", $"to={_redis.Url}");
        var changed = await _harness.Catalog.PutAsync(connector with { Settings = strings });
        Assert.Contains("type=hash", await _harness.ErrorAsync(changed), StringComparison.Ordinal);
        await _harness.PauseAsync(changed);
    }

    [SkippableFact]
    public async Task Tls_and_a_secret_work_and_the_errors_name_the_fixing_command()
    {
        const string Password = "p@ss/w:rd%";
        await DriverAsync();
        await File.WriteAllTextAsync($"{_redis.Folder}/password", Password);
        await _redis.RunAsync("ACL", "SETUSER", "sink", "reset", "on", $">{Password}", "+@connection");
        var url = $"rediss://sink:{{file:password}}@127.0.0.1:{_redis.TlsPort}/2";
        var sink = new SinkDriver(() => Create(url, "authorities=certificate.pem", "certificate=both.pem"));
        await FixAsync("ACL SETUSER");
        await _redis.RunAsync("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru");
        await FixAsync("CONFIG SET");
        await _redis.RunAsync("CONFIG", "SET", "maxmemory", "1");
        var full = await sink.FailureAsync(Row(1, null), Row(2, "{}"));
        await _redis.RunAsync("CONFIG", "SET", "maxmemory", "0");

        await sink.WriteAsync(Row(1, "{}"));

        Assert.Contains("Raise maxmemory", full, StringComparison.Ordinal);
        Assert.Equal("{}", await _redis.RunAsync("-n", "2", "GET", "items:1"));
        Assert.Contains(
            "certificate", await new SinkDriver(() => Create(url, "certificate=both.pem")).FailureAsync(), StringComparison.Ordinal);
        Assert.Contains("password", await new SinkDriver(() => Create($"redis://sink:no@127.0.0.1:{_redis.Port}")).FailureAsync(),
            StringComparison.Ordinal);

        async Task FixAsync(string command)
        {
            var error = await sink.FailureAsync(Row(1, "{}"));
            Assert.Contains(command, error, StringComparison.Ordinal);
            Assert.Equal("OK", await _redis.RunAsync(error[error.IndexOf(command, StringComparison.Ordinal)..].Split(',')[0].Split(' ')));
        }
    }

    [SkippableFact]
    public async Task A_user_that_may_not_open_a_connection_gets_the_fixing_command()
    {
        await DriverAsync();
        await _redis.RunAsync("ACL", "SETUSER", "limited", "reset", "on", ">pw", "~items*", "+@read", "+@write");
        var sink = new SinkDriver(() => Create($"redis://limited:pw@127.0.0.1:{_redis.Port}"));

        var error = await sink.FailureAsync(Row(1, "{}"));

        Assert.Contains("ACL SETUSER limited", error, StringComparison.Ordinal);
        Assert.Equal("OK", await _redis.RunAsync(error[error.IndexOf("ACL SETUSER", StringComparison.Ordinal)..].Split(' ')));
        await sink.WriteAsync(Row(1, "{}"));
    }

    [SkippableFact]
    public async Task Verify_finds_an_expiry_that_was_added_removed_or_moved()
    {
        const string Expiring = """{"until":32472144000000}""";
        await DriverAsync();
        await _harness.CompactAsync("ttl");
        await _harness.ProduceAsync("ttl", Row(1, "{}"), Row(2, Expiring), Row(3, Expiring), Row(4, Expiring), Row(5, "{}"));
        var connector = await _harness.CreateAsync("ttl", "redis", "topics=ttl", $"to={_redis.Url}", "expire-field=until");
        await _redis.AwaitAsync("{}", "GET", "ttl:5");

        await _redis.RunAsync("EXPIRE", "ttl:1", "86400");
        await _redis.RunAsync("PERSIST", "ttl:2");
        await _redis.RunAsync("EXPIRE", "ttl:3", "86400");
        var result = Assert.Single(await _harness.VerifyAsync("ttl", default));
        await _harness.PauseAsync(connector);

        Assert.Equal(["ttl:1", "ttl:2", "ttl:3"], result.Keys.Select(key => key.Key).Order());
        Assert.All(result.Keys, key => Assert.Equal("differs in the key's expiry", key.Problem));
        Assert.Equal(2, result.Equal);
    }

    private StoreSink Create(string url, params string[] settings) =>
        new(new RedisStore(Batches.Context(_redis.Folder, [$"to={url}", .. settings])), TimeProvider.System);

    private async Task<SinkDriver> DriverAsync(params string[] settings)
    {
        await _redis.StartAsync();
        await _redis.RunAsync("FLUSHALL");
        return new(() => Create(_redis.Url, settings));
    }
}

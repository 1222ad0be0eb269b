using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Keys.KeyNode;

namespace ActorBroker.Client.Tests.Keys;

public sealed class ConditionalAppendTests(KeyNode node) : IClassFixture<KeyNode>
{
    private const string Indexed = "key.index=true";

    [Fact]
    public async Task Append_succeeds_only_at_the_expected_version_and_a_conflict_names_the_current_one()
    {
        var (keys, key) = (await node.CreateAsync("basic", 4, Indexed), Bytes("a"));
        Assert.Null(await keys.GetAsync(key));

        Assert.Equal(2, (await keys.AppendAsync(key, 0, Values("1", "2"))).Version);
        var conflict = await Assert.ThrowsAsync<VersionConflictException>(() => keys.AppendAsync(key, 1, Values("stale", "stale")));
        await keys.AppendAsync(
            key, KeyStore.AnyVersion, [new KeyValue(Bytes("3"), [new("h", Bytes("x")), new("key-version", Bytes("9"))])]);

        Assert.Equal((1, 2), (conflict.ExpectedVersion, conflict.CurrentVersion));
        Assert.Equal([(2, "2"), (3L, "3")], await keys.HistoryAsync(key, 2).Select(each => (each.Version, Text(each))).ToListAsync());
        Assert.Equal("h", Assert.Single((await keys.GetAsync(key))!.Headers).Name);
        Assert.Equal(2, (await keys.ReadAsync(key, maxRecords: 1)).NextVersion);
    }

    [Fact]
    public async Task Each_key_has_one_winner_and_other_appends_in_a_refused_batch_are_written()
    {
        var keys = await node.CreateAsync("race", 2, Indexed, "max.message.bytes=10000");

        var appends = Enumerable.Range(0, 300).Select(i => keys.AppendAsync(Bytes($"k{i % 100}"), 0, Values($"{i}"))).ToArray();
        var tooLarge = keys.AppendAsync(Bytes("large"), 0, Values(new string('x', 20_000)));
        var chain = Enumerable.Range(0, 20).Select(i => keys.AppendAsync(Bytes("chain"), i, Values("v"))).ToArray();

        await Task.WhenAll([.. appends[..100], .. chain]);
        await Assert.ThrowsAsync<ProduceException>(() => tooLarge);
        foreach (var loser in appends[100..])
        {
            Assert.Equal(1, (await Assert.ThrowsAsync<VersionConflictException>(() => loser)).CurrentVersion);
        }
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Batch_of_any_client_is_atomic_and_its_retry_is_no_conflict(CompressionCodec codec)
    {
        var keys = await node.CreateAsync($"atomic{codec}", 1, Indexed);
        var (batch, stale) = (Batch(("a", "0"), (null, null), ("a", "1"), ("b", null)), Batch(("c", "0"), ("a", "1")));
        (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) = ((await node.Admin.NewProducerAsync()).Id, 0, 0);
        batch.Codec = stale.Codec = codec;

        var (first, retry) = (await node.ProduceAsync(keys.Topic, 0, batch), await node.ProduceAsync(keys.Topic, 0, batch));
        var refused = await node.ProduceAsync(keys.Topic, 0, stale);

        Assert.All([first, retry], response => Assert.Equal((0, 0L), ((int)response.ErrorCode, response.BaseOffset)));
        Assert.Equal(((short)ErrorCode.InvalidRecord, 1), (refused.ErrorCode, Assert.Single(refused.RecordErrors).BatchIndex));
        Assert.Contains("the current version is 2", refused.ErrorMessage, StringComparison.Ordinal);
        var versions = await Task.WhenAll("abc".Select(key => keys.GetVersionAsync(Bytes($"{key}"))));
        Assert.Equal([2, 1, 0], versions);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Batch_that_its_versions_would_make_too_large_to_read_is_stored_as_it_is()
    {
        var (keys, batch) = (await node.CreateAsync("full", 1, Indexed), Batch(("a", null)));
        batch.Codec = CompressionCodec.Zstd;
        batch.Add(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "b"u8, new byte[RecordReader.DecompressedBytesMax - 30]);

        Assert.Equal(0, (await node.ProduceAsync(keys.Topic, 0, batch)).ErrorCode);

        Assert.Equal("raw", Text((await keys.GetAsync(Bytes("a")))!));
        Assert.Equal(1, await keys.GetVersionAsync(Bytes("b")));
    }

    [Theory]
    [InlineData("plain", "k", "0", "retention.ms=-1", "has no key index")]
    [InlineData("interrupted", "k", "0", "key.index=false key.index.interrupted=true", "has no key index")]
    [InlineData("partitioner", "k", "0", "key.partitioner=murmur2", "has no key index")]
    [InlineData("keyless", null, "0", Indexed, "has no key")]
    [InlineData("negative", "k", "-1", Indexed, "decimal number")]
    [InlineData("empty", "k", "", Indexed, "decimal number")]
    [InlineData("huge", "k", "9999999999999999999", Indexed, "decimal number")]
    [InlineData("transactional", "k", "0", Indexed, "not supported in transactions")]
    [InlineData("delayed", "k", "0", "key.index=true delivery.delay.ms=60000", "delayed records")]
    public async Task Condition_that_cannot_be_checked_is_refused(
        string topic, string? key, string expected, string settings, string reason)
    {
        await node.CreateAsync(topic, 1, settings.Split(' '));
        var batch = Batch((key, expected));
        batch.Codec = topic == "plain" ? CompressionCodec.Gzip : CompressionCodec.None;
        if (topic == "transactional")
        {
            (batch.IsTransactional, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) = (true, 1, 0, 0);
        }

        var response = await node.ProduceAsync(topic, 0, batch, batch.IsTransactional ? "id" : null);

        Assert.Equal((short)ErrorCode.InvalidRecord, response.ErrorCode);
        Assert.Contains(reason, response.ErrorMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dead-letter.origin")]
    [InlineData("retry.origin")]
    public async Task Copy_of_a_failed_record_keeps_the_header_as_data(string mark)
    {
        await node.CreateAsync($"copy-{mark}", 1);
        var batch = new BatchWriter();
        batch.Add(
            TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "k"u8, "v"u8,
            [new("expected-version", Bytes("7")), new(mark, Bytes("orders-0@1"))]);

        Assert.Equal(0, (await node.ProduceAsync($"copy-{mark}", 0, batch)).ErrorCode);
    }

    [Fact]
    public async Task Topic_whose_index_was_turned_off_refuses_conditions()
    {
        await node.CreateAsync("turned-off", 1, Indexed);

        await node.Admin.AlterConfigsAsync("turned-off", Configs("key.index=false"));

        await Eventually.GetAsync(
            () => node.ProduceAsync("turned-off", 0, Batch(("k", "7"))),
            response => response.ErrorMessage!.Contains("has no key index", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Conditions_and_schemas_are_both_checked()
    {
        var strict = await node.CreateAsync("strict", 1, Indexed, "schema.validation.value=id");
        var lenient = await node.CreateAsync("lenient", 1, Indexed, "schema.validation.value=id", "schema.validation.action=warn");

        var (invalid, valid) = (strict.AppendAsync(Bytes("a"), 0, Values("no schema")), strict.AppendAsync(Bytes("b"), 0, Values([null])));
        await lenient.AppendAsync(Bytes("a"), 0, Values("no schema"));

        await Assert.ThrowsAsync<ProduceException>(() => invalid);
        Assert.Equal((0, 1), (await strict.GetVersionAsync(Bytes("a")), (await valid).Version));
        await Assert.ThrowsAsync<VersionConflictException>(() => lenient.AppendAsync(Bytes("a"), 0, Values("no schema")));
    }

    [Fact]
    public async Task Large_records_of_many_keys_are_read_at_once()
    {
        var (keys, value) = (await node.CreateAsync("large", 1, Indexed), new string('x', 900_000));
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => keys.AppendAsync(Bytes($"k{i % 2}"), i / 2, Values(value))));

        var latest = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => keys.GetAsync(Bytes($"k{i % 2}"))));

        Assert.All(latest, record => Assert.Equal((4, value.Length), (record!.Version, record.Value!.Value.Length)));
        Assert.Equal(4, await keys.HistoryAsync(Bytes("k0")).CountAsync());
    }

    [Theory]
    [InlineData("7", CompressionCodec.None)]
    [InlineData("v1.2", CompressionCodec.Gzip)]
    public async Task Topic_that_declines_the_index_stores_the_header_as_data(string value, CompressionCodec codec)
    {
        var (topic, batch) = ($"released-{codec}", Batch(("k", value), (null, value)));
        batch.Codec = codec;
        await node.CreateAsync(topic, 1, "key.index=false");

        Assert.Equal(0, (await node.ProduceAsync(topic, 0, batch)).ErrorCode);

        var stored = await node.Node.ReadAsync(topic);
        Assert.Equal(2, stored.Count);
        Assert.All(stored, record => Assert.Equal(Bytes(value), Assert.Single(record.Headers).Value!.Value.ToArray()));
    }

    [Fact]
    public async Task Topic_whose_index_was_removed_refuses_conditions()
    {
        await node.CreateAsync("removed", 1, Indexed);

        await node.Admin.AlterConfigsAsync("removed", Configs(), ["key.index"]);

        await Eventually.GetAsync(
            () => node.ProduceAsync("removed", 0, Batch(("k", "7"))),
            response => response.ErrorMessage!.Contains("has no key index", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Client_that_has_used_an_index_is_refused_by_a_recreated_topic_without_one()
    {
        var keys = await node.CreateAsync("recreated", 1, Indexed);
        await keys.AppendAsync(Bytes("k"), 0, Values("v"));
        await node.Admin.DeleteTopicAsync("recreated");
        await node.CreateAsync("recreated", 1, "key.index=false");

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => keys.AppendAsync(Bytes("k"), 1, Values("v")));

        Assert.Contains("key.index=true", refused.Message, StringComparison.Ordinal);
        Assert.Empty(await node.Node.ReadAsync("recreated"));
    }

    [Fact]
    public async Task Client_refuses_a_topic_without_an_index()
    {
        var keys = await node.CreateAsync("unindexed", 1);

        var refused = await Assert.ThrowsAsync<BrokerException>(() => keys.AppendAsync(Bytes("k"), 0, Values("v")));

        Assert.Equal(SessionError.InvalidConfig, refused.Error);
        Assert.Contains("key.index=true", refused.Message, StringComparison.Ordinal);
    }
}

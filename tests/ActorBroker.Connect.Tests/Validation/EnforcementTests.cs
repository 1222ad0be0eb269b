using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Door;
using Akka.Actor;
using static ActorBroker.Connect.Tests.Validation.ValidatedNode;

namespace ActorBroker.Connect.Tests.Validation;

/// <summary>What a node accepts and rejects, by the protocol's own responses.</summary>
public sealed class EnforcementTests(ValidatedNode node) : IClassFixture<ValidatedNode>
{
    private static readonly byte[] Good = Utf8("""{"n":1}"""), Bad = Utf8("""{"n":"secret"}""");

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task A_batch_with_invalid_records_is_rejected_whole_and_names_them(CompressionCodec codec)
    {
        var topic = await node.TopicAsync(Full);
        var (id, _) = await node.RegisterAsync($"{topic}-value", "JSON", Counted);

        var outcome = await node.ProduceAsync(topic, BatchOf(new() { Codec = codec }, [], Good, Bad, null, Tagged(id, Bad), []));

        var reason = $"the value does not match schema {id} ({topic}-value version 1): $.n has a string; expected an integer";
        Assert.Equal(ErrorCode.InvalidRecord, (ErrorCode)outcome.ErrorCode);
        Assert.Equal($"{topic}-0: record 1 of the batch fails schema validation: {reason} (3 records fail)", outcome.ErrorMessage);
        Assert.Equal([1, 3, 4], outcome.RecordErrors.Select(error => error.BatchIndex));
        Assert.Equal(reason, outcome.RecordErrors[1].BatchIndexErrorMessage);
        Assert.Equal(0, (await node.ProduceAsync(topic, BatchOf(new() { Codec = codec }, [], Good, null, Tagged(id, Good)))).BaseOffset);
    }

    [Theory]
    [InlineData(Id)]
    [InlineData("confluent.value.schema.validation=true")]
    public async Task The_id_must_be_a_current_version_of_the_subject(string setting)
    {
        var topic = await node.TopicAsync(setting);
        var (other, _) = await node.RegisterAsync("elsewhere", "AVRO", "\"double\"");
        await RejectedAsync(topic, Tagged(other), $"has schema {other}, which is not a version of subject {topic}-value");
        await RejectedAsync(topic, Tagged(9999), "names schema 9999, which is not in this cluster's schema registry");
        var (id, guid) = await node.RegisterAsync($"{topic}-value", "JSON", Counted);
        RecordHeader header = new("__value_schema_id", [1, .. guid.ToByteArray(bigEndian: true)]);

        await AcceptedAsync(topic, Tagged(id, Bad));
        await AcceptedAsync(topic, Tagged(id, Bad));
        await AcceptedAsync(topic, Bad, header);
        Assert.Equal(1, Assert.Single((await node.ProduceAsync(topic, Batch(Tagged(id), Tagged(other)))).RecordErrors).BatchIndex);
        await RejectedAsync(topic, Good, "has 7 bytes without a schema ID");
        await RejectedAsync(topic, Tagged(id, Good), "has a malformed header __value_schema_id", header, header with { Value = [1, 2] });
        await node.RequestAsync("DELETE", $"subjects/{topic}-value");
        await Eventually.GetAsync(
            () => node.ProduceAsync(topic, Batch(Tagged(id, Good))),
            outcome => outcome.ErrorMessage?.Contains("was deleted", StringComparison.Ordinal) == true);
    }

    [Theory]
    [InlineData("io.confluent.kafka.serializers.subject.RecordNameStrategy", "")]
    [InlineData("TopicRecordNameStrategy", "TOPIC-")]
    public async Task Record_name_strategies_choose_the_subject(string strategy, string prefix)
    {
        var topic = await node.TopicAsync(Full, $"confluent.value.subject.name.strategy={strategy}");
        prefix = prefix.Replace("TOPIC", topic, StringComparison.Ordinal);
        var proto = $"syntax = \"proto3\"; package {topic}; message A {{ bool b = 1; }} message B {{ string s = 1; }}";
        var (id, guid) = await node.RegisterAsync($"{prefix}{topic}.B", "PROTOBUF", proto);
        var (avro, _) = await node.RegisterAsync($"{prefix}x.F", "AVRO", """{"type":"fixed","name":"x.F","size":1}""");

        await AcceptedAsync(topic, Tagged(id, 2, 2, 0x0a, 0));
        await AcceptedAsync(topic, [0x0a, 0], new RecordHeader("__value_schema_id", [1, .. guid.ToByteArray(bigEndian: true), 2, 2]));
        await AcceptedAsync(topic, Tagged(avro, 7));
        await RejectedAsync(topic, Tagged(id, 0, 8, 1), $"is not a version of subject {prefix}{topic}.A");
        await RejectedAsync(topic, Good, "without a schema ID");
    }

    [Fact]
    public async Task Keys_are_validated_on_their_own()
    {
        var topic = await node.TopicAsync("schema.validation.key=full");
        await node.RegisterAsync($"{topic}-key", "JSON", """{"type":"number"}""");
        var batch = new BatchWriter();
        batch.Add(1, "1"u8, "any"u8);
        batch.Add(1, NullableBytes.Null, "any"u8);

        Assert.Equal(0, (await node.ProduceAsync(topic, batch.ToArray())).BaseOffset);
        await RejectedAsync(topic, null, "the key does not match schema");
    }

    [Fact]
    public async Task Plain_JSON_follows_the_latest_version_at_once()
    {
        var topic = await node.JsonTopicAsync();
        await RejectedAsync(topic, Bad, "expected an integer");
        await node.RequestAsync("PUT", $"config/{topic}-value", """{"compatibility":"NONE"}""");

        await node.RegisterAsync($"{topic}-value", "JSON", """{"properties":{"n":{"type":"string"}}}""");

        await AcceptedAsync(topic, Bad);
        await RejectedAsync(topic, Good, "version 2): $.n has a number; expected a string");
    }

    [Fact]
    public async Task Delayed_records_are_validated_when_they_arrive()
    {
        var topic = await node.JsonTopicAsync();

        await RejectedAsync(topic, Bad, "expected an integer", new RecordHeader("deliver-after", Utf8("1")));
        await AcceptedAsync(topic, Good, new RecordHeader("deliver-after", Utf8("1")));

        Assert.Equal("""{"n":1}""", Assert.Single(await node.Harness.ReadAsync(topic, 1)).Value);
    }

    [Fact]
    public async Task The_gateway_validates_each_record_and_keeps_their_order()
    {
        var topic = await node.JsonTopicAsync();
        var gateway = await node.Harness.Node.System.ActorSelection(BrokerGateway.Path).ResolveOne(ConnectHarness.TimeLimit);
        string[] values = [.. Enumerable.Range(0, 50).Select(n => $$"""{"n":{{(n % 10 == 9 ? "null" : n)}}}""")];

        var replies = await Task.WhenAll(values.Select(value => gateway.Ask(new Produce(topic, "k", value), ConnectHarness.TimeLimit)));
        var delayed = new Produce(topic, "k", "{}") { Headers = [new("deliver-after", Utf8("1"))] };

        Assert.Equal(values.Where(value => !value.Contains("null", StringComparison.Ordinal)), await node.StoredAsync(topic));
        var failed = Assert.IsType<Messages.Door.ProduceFailed>(replies[9]);
        Assert.EndsWith("$.n has null; expected an integer.", failed.Reason, StringComparison.Ordinal);
        Assert.False(failed.IsRetriable);
        Assert.IsType<Messages.Door.ProduceFailed>(await gateway.Ask(delayed, ConnectHarness.TimeLimit));
    }

    /// <summary>Uncompressed batches with known IDs need no validator, and must not overtake the compressed ones.</summary>
    [Fact]
    public async Task Batches_keep_their_order_even_after_the_connection_closes()
    {
        var topic = await node.TopicAsync(Id);
        var (id, _) = await node.RegisterAsync($"{topic}-value", "AVRO", "\"int\"");
        using (var client = await KafkaClient.ConnectAsync(node.Harness.Node))
        {
            for (var n = 0; n < 120; n++)
            {
                var batch = BatchOf(new() { Codec = n % 3 == 0 ? CompressionCodec.Gzip : CompressionCodec.None }, [], Tagged(id, (byte)n));
                await client.SendAsync(Request(topic, batch, acks: 0), 9, expectResponse: false);
            }
        }

        var stored = await Eventually.GetAsync(() => node.Harness.Node.ReadAsync(topic), all => all.Count == 120, ConnectHarness.TimeLimit);
        Assert.Equal(Enumerable.Range(0, 120), stored.Select(record => (int)record.Value!.Value.Span[5]));
    }

    /// <summary>More connections than validation threads, each with a record that takes a second on the thread for costly ones.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_costly_pattern_delays_only_its_own_producers()
    {
        var (costly, cheap) = (await node.TopicAsync(Full), await node.TopicAsync(Full));
        await node.RegisterAsync($"{costly}-value", "JSON", """{"pattern":"^(?=a)(a+)+$"}""");
        var (id, _) = await node.RegisterAsync($"{cheap}-value", "AVRO", "\"null\"");
        await AcceptedAsync(cheap, Tagged(id));
        var slow = Enumerable.Range(0, 6).Select(_ => node.ProduceAsync(costly, Batch(Utf8($"\"{new string('a', 60)}!\"")))).ToArray();

        await Task.WhenAny(slow);
        await AcceptedAsync(cheap, Tagged(id));

        Assert.Contains(slow, task => !task.IsCompleted);
        Assert.All(await Task.WhenAll(slow), outcome => Assert.Contains("is too costly", outcome.ErrorMessage, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_topic_that_warns_stores_and_counts_invalid_records()
    {
        var (warning, rejecting) = (await node.JsonTopicAsync("schema.validation.action=warn"), await node.JsonTopicAsync());

        Assert.Equal(0, (await node.ProduceAsync(warning, Batch(Good, Bad, Bad))).BaseOffset);
        await RejectedAsync(rejecting, Bad, "expected an integer");

        Dictionary<string, long> metrics = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("actorbroker.schema.", StringComparison.Ordinal)) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
            metrics[string.Join(' ', tags.ToArray().Select(tag => tag.Value).Prepend(instrument.Name.Split('.')[2]))] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.Equal(3, metrics[$"validated {warning}"]);
        Assert.Equal((2, 0), (metrics[$"violations {warning} warn"], metrics[$"violations {warning} reject"]));
        Assert.Equal((0, 1), (metrics[$"violations {rejecting} warn"], metrics[$"violations {rejecting} reject"]));
    }

    [Fact]
    public async Task A_client_cannot_pose_as_a_link_or_a_mirror()
    {
        var topic = await node.JsonTopicAsync();
        var (copy, mirrored) = (Request(topic, Batch(Bad)), Request(topic, Batch(Bad)));
        copy.TopicData[0].PartitionData[0].Copy = new() { Source = "other", From = 0, End = 1 };
        mirrored.TransactionalId = "__connect.mirror";

        foreach (var request in new[] { copy, mirrored })
        {
            var response = await KafkaClient.AskOnceAsync<ProduceResponse>(node.Harness.Node.KafkaPort, request, default);
            Assert.NotEqual(0, response.Responses[0].PartitionResponses[0].ErrorCode);
        }

        Assert.Empty(await node.StoredAsync(topic));
    }

    [Theory]
    [InlineData("wrong", "schema.validation.value=on", "it must be one of off, id, full")]
    [InlineData("wrong", "confluent.key.subject.name.strategy=my.Strategy", "it must be one of TopicNameStrategy")]
    [InlineData("wrong", "schema.validation.value=off confluent.value.schema.validation=true", "remove one of them")]
    [InlineData("__own", Id, "its records cannot be validated")]
    public async Task Unusable_settings_are_refused(string topic, string settings, string reason)
    {
        var creating = node.Harness.Client.Admin.EnsureTopicAsync(new(topic, 1) { Configs = ConnectHarness.Settings(settings.Split(' ')) });

        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<BrokerException>(() => creating)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Validation_cannot_be_a_default()
    {
        var failure = await Assert.ThrowsAsync<NodeStartException>(
            () => BrokerNode.StartAsync(new() { Config = """broker.log.defaults { "schema.validation.value" = full }""" }));

        Assert.Contains("can only be set for a single topic", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Another_node_knows_a_new_schema_at_once_and_fails_closed_without_the_registry()
    {
        await using var first = await BrokerNode.StartAsync();
        await using var second = await BrokerNode.StartAsync(new() { NodeId = 2, Seeds = [first.AkkaAddress] });
        await using var third = await BrokerNode.StartAsync(new() { NodeId = 3, Seeds = [first.AkkaAddress] });
        await using var harness = new ConnectHarness(first.Bootstrap);
        await CreateAsync("t", 2, Full);
        await CreateAsync("warned", 2, Full, "schema.validation.action=warn");
        Assert.Equal(ErrorCode.InvalidRecord, await ErrorAsync("t", Good));
        await CreateAsync(SchemaRegistry.Topic, 3, "cleanup.policy=compact");
        var (registry, id) = (new SchemaRegistry(harness.System), 0);

        for (var version = 1; version <= 10; version++)
        {
            (id, _) = await RegisterAsync(registry, "t-value", "JSON", $$"""{"title":"v{{version}}"}""");
            Assert.Equal(ErrorCode.None, await ErrorAsync("t", Tagged(id, Good), retries: version == 1));
        }

        await third.StopAsync();
        Assert.Equal(ErrorCode.NotEnoughReplicas, await ErrorAsync("t", Tagged(id + 1, Good)));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await ErrorAsync("t", Good));
        Assert.Equal(ErrorCode.None, await ErrorAsync("t", Tagged(id, Good)));
        Assert.Equal(ErrorCode.InvalidRecord, await ErrorAsync("t", Tagged(id, 1)));
        Assert.Equal(ErrorCode.None, await ErrorAsync("warned", Bad));

        async Task<ErrorCode> ErrorAsync(string topic, byte[] value, bool retries = false) => (ErrorCode)(await Eventually.GetAsync(
            () => ProduceAsync(second, topic, Batch(value)),
            outcome => !retries || (ErrorCode)outcome.ErrorCode != ErrorCode.NotEnoughReplicas, ConnectHarness.TimeLimit)).ErrorCode;

        Task CreateAsync(string topic, int replica, params string[] settings)
        {
            var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
            request.Topics.Add(new() { Name = topic, NumPartitions = -1, ReplicationFactor = -1 });
            request.Topics[0].Assignments.Add(new() { PartitionIndex = 0, BrokerIds = [replica] });
            var configs = request.Topics[0].Configs;
            foreach (var (name, value) in ConnectHarness.Settings(settings)) configs.Add(new() { Name = name, Value = value });
            return Eventually.GetAsync(
                async () => (await KafkaClient.AskOnceAsync<CreateTopicsResponse>(first.KafkaPort, request, default)).Topics[0].ErrorCode,
                error => (ErrorCode)error is ErrorCode.None or ErrorCode.TopicAlreadyExists, ConnectHarness.TimeLimit);
        }
    }

    private async Task AcceptedAsync(string topic, byte[]? value, params RecordHeader[] headers)
    {
        var outcome = await node.ProduceAsync(topic, BatchOf(new(), headers, [value]));
        Assert.True(outcome.ErrorCode == 0, $"{(ErrorCode)outcome.ErrorCode}: {outcome.ErrorMessage}");
    }

    private async Task RejectedAsync(string topic, byte[]? value, string reason, params RecordHeader[] headers)
    {
        var outcome = await node.ProduceAsync(topic, BatchOf(new(), headers, [value]));
        Assert.Contains(reason, outcome.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.InvalidRecord, (ErrorCode)outcome.ErrorCode);
    }
}

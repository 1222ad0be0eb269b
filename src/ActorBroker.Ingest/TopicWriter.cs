using System.Buffers;
using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Ingest;

/// <summary>Writes records with a registered schema to one topic. Each topic has its own producer, so that an offline partition delays no
/// other topic.</summary>
/// <remarks>Thread-safe. The producer is closed with the client.</remarks>
internal sealed class TopicWriter
{
    /// <summary>Longer than a response waits, because a page that has closed cannot send its events again.</summary>
    public static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A request sends this many records at a time, to stay below the producer's limit of waiting sends.</summary>
    private const int SliceRecords = 4096;

    /// <summary>Registering again restores a subject that was deleted meanwhile.</summary>
    private static readonly TimeSpan SchemaAgeMax = TimeSpan.FromMinutes(1), RetryDelay = TimeSpan.FromSeconds(1);

    private readonly string _topic;
    private readonly Producer<Bytes?, Bytes> _producer;
    private readonly SharedAttempt _creation, _registration;
    private volatile Tag? _tag;

    public TopicWriter(BrokerClient client, SchemaRegistry registry, string topic, RecordSchema schema, TimeProvider clock)
    {
        _topic = topic;
        _creation = new(() => client.Admin.EnsureTopicAsync(new NewTopic(topic)), clock);
        _registration = new(() => RegisterAsync(registry, schema), clock);
        _producer = client.CreateProducer<Bytes?, Bytes>(new()
        {
            KeySerializer = BytesSerializer.Instance,
            ValueSerializer = BytesSerializer.Instance,
            Acks = ProducerAcks.All,
            Compression = CompressionCodec.Lz4,
            BufferBytes = 16 * ByteSizes.MiB,
            MaxBlock = DeliveryTimeout,
            DeliveryTimeout = DeliveryTimeout,
            IsTraced = false,    // a node may export its traces to itself
            CreatesTopics = false,
            SplitsRefusedBatches = true,
        });
    }

    /// <summary>Completes when the records are committed. Those that are too large for the topic count as rejected.</summary>
    /// <param name="createsTopic">The topic is missing, and the sender may create it.</param>
    /// <exception cref="BrokerException">Some records may not be stored.</exception>
    /// <exception cref="RegistryException">The schema cannot be registered.</exception>
    public async Task WriteAsync(RecordSet records, bool createsTopic)
    {
        if (createsTopic) await _creation.Current(RetryDelay).ConfigureAwait(false);
        var registering = _registration.Current(_tag is null ? RetryDelay : SchemaAgeMax);
        if (_tag is null) await registering.ConfigureAwait(false);

        var tag = _tag!;
        using var next = records.All().GetEnumerator();
        for (var left = records.Count; left > 0; left -= SliceRecords)
        {
            var slice = new SliceOutcome(Math.Min(left, SliceRecords));
            for (var i = 0; i < slice.Size && next.MoveNext(); i++)
            {
                var (key, value) = next.Current;
                _producer.Send(new(_topic, key.IsEmpty ? null : new(key), new(value, tag.Prefix)) { Headers = tag.Headers }, slice);
            }

            await slice.Task.ConfigureAwait(false);
            if (slice.TooLarge > 0) records.RejectWritten(slice.TooLarge, $"its record exceeds the max.message.bytes of topic {_topic}");
        }
    }

    private async Task RegisterAsync(SchemaRegistry registry, RecordSchema schema)
    {
        var id = await new RegistryClient(registry.AnswerAsync)
            .RegisterAsync($"{_topic}-value", new(schema.Type, schema.Text, []), CancellationToken.None).ConfigureAwait(false);
        var name = new byte[1 + sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(1), id);
        _tag = schema.IsNamedInHeader ? new(null, [new(SchemaTag.ValueHeader, name)]) : new(name, null);
    }

    /// <summary>How a record names its schema in Confluent's wire format.</summary>
    private sealed record Tag(byte[]? Prefix, RecordHeader[]? Headers);

    private readonly record struct Bytes(ReadOnlyMemory<byte> Data, byte[]? Prefix = null);

    private sealed class BytesSerializer : ISerializer<Bytes>, ISerializer<Bytes?>
    {
        public static readonly BytesSerializer Instance = new();

        public void Serialize(Bytes value, IBufferWriter<byte> to)
        {
            if (value.Prefix is not null) to.Write(value.Prefix);
            to.Write(value.Data.Span);
        }

        public void Serialize(Bytes? value, IBufferWriter<byte> to) => Serialize(value!.Value, to);
    }

    /// <summary>Completes only when every record has an outcome, because until then the producer may read the request's memory.</summary>
    private sealed class SliceOutcome(int size) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), ISendOutcome
    {
        private int _outcomes, _tooLarge;
        private Exception? _failure;

        public int Size => size;

        public int TooLarge => _tooLarge;

        public long TimestampMs { get; set; }

        public void Succeed(in RecordMetadata metadata) => CountOutcome();

        public void Fail(Exception error)
        {
            if (error is ProduceException { Error: SessionError.BatchTooLarge, MayBeCollateral: false })
            {
                Interlocked.Increment(ref _tooLarge);
            }
            else
            {
                Interlocked.CompareExchange(ref _failure, error, null);
            }

            CountOutcome();
        }

        private void CountOutcome()
        {
            if (Interlocked.Increment(ref _outcomes) == size) _ = _failure is null ? TrySetResult() : TrySetException(_failure);
        }
    }
}

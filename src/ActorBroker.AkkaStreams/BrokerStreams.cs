using ActorBroker.Client;
using ActorBroker.Client.Producing;
using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Streams;

/// <summary>Akka.Streams sources, flows and sinks for a <see cref="BrokerClient"/>. Each materialization has its own consumer or
/// producer.</summary>
public static class BrokerStreams
{
    /// <summary>A source that only reads, and never commits. To continue where a stream has stopped, use a committable source.</summary>
    /// <param name="begin">Subscribes or assigns.</param>
    /// <exception cref="ArgumentException">The options ask for periodic commits, or for at-most-once delivery.</exception>
    public static Source<ConsumeResult<TKey, TValue>, SourceControl> PlainSource<TKey, TValue>(
        this BrokerClient client, ConsumerOptions<TKey, TValue> options, Action<Consumer<TKey, TValue>> begin)
    {
        ArgumentNullException.ThrowIfNull(options);
        var manual = WithoutAutoCommits(options, $"{nameof(PlainSource)} never commits; {nameof(StrictCommittableSource)} does");
        return Source.FromGraph(
            new RecordStage<TKey, TValue, ConsumeResult<TKey, TValue>>(new(client, manual, begin, new(Commits: false))));
    }

    /// <summary>A source of a group's records, which the stream may finish in any order. An offset is committed only when its record and
    /// all earlier ones have reached a <see cref="CommitSink"/>, or were dropped with <see cref="CommittableOffset.Skip"/>. Uncommitted
    /// records are redelivered after a failure.</summary>
    /// <param name="options">Must set <see cref="ConsumerOptions{TKey, TValue}.GroupId"/>.</param>
    /// <remarks>The stream fails if it has more than a million records that are neither finished nor skipped.</remarks>
    public static Source<Committable<TKey, TValue>, SourceControl> StrictCommittableSource<TKey, TValue>(
        this BrokerClient client, ConsumerOptions<TKey, TValue> options, params string[] topics) =>
        client.StrictCommittableSource(options, consumer => consumer.Subscribe(topics));

    /// <inheritdoc cref="StrictCommittableSource{TKey, TValue}(BrokerClient, ConsumerOptions{TKey, TValue}, string[])"/>
    /// <param name="begin">Subscribes or assigns.</param>
    public static Source<Committable<TKey, TValue>, SourceControl> StrictCommittableSource<TKey, TValue>(
        this BrokerClient client, ConsumerOptions<TKey, TValue> options, Action<Consumer<TKey, TValue>> begin) =>
        Source.FromGraph(new RecordStage<TKey, TValue, Committable<TKey, TValue>>(new(client, Manual(options), begin, new(Commits: true))));

    /// <summary>Emits an independent strict source per assigned partition, which completes on revocation. If its stream fails, another one
    /// is emitted, which begins at the first unprocessed record.</summary>
    /// <inheritdoc cref="StrictCommittableSource{TKey, TValue}(BrokerClient, ConsumerOptions{TKey, TValue}, string[])"/>
    public static Source<PartitionSource<TKey, TValue>, SourceControl> StrictPartitionedSource<TKey, TValue>(
        this BrokerClient client, ConsumerOptions<TKey, TValue> options, params string[] topics) =>
        Source.FromGraph(new PartitionStage<TKey, TValue>(
            new(client, Manual(options), consumer => consumer.Subscribe(topics), new(Commits: true, IsPartitioned: true))));

    /// <summary>A source of a share group's records, each of which the stream must accept, release or reject. When the source ends,
    /// records downstream keep their locks for up to 30 s; when the stream fails, they are released.</summary>
    public static Source<ShareRecord<TKey, TValue>, SourceControl> ShareSource<TKey, TValue>(
        this BrokerClient client, ShareConsumerOptions<TKey, TValue> options) =>
        Source.FromGraph(
            new ShareStage<TKey, TValue>(() => client.CreateShareConsumer(options), ConsumerLease.DrainTimeout, client.Cluster.Clock));

    /// <summary>Produces records, and emits each pass-through value in order once its record is acknowledged. It waits through an
    /// outage, unless the options or the configuration change the delivery timeout.</summary>
    /// <param name="options">Overrides of the configuration, or null.</param>
    public static Flow<(ProducerRecord<TKey, TValue> Record, T With), (RecordMetadata Written, T With), NotUsed>
        ProducerFlow<TKey, TValue, T>(
        this BrokerClient client, ProducerOptions<TKey, TValue>? options = null) =>
        Flow.FromGraph(new ProduceStage<TKey, TValue, T>(
            () => new Producer<TKey, TValue>(ProducerStart.Start(client, options ?? new(), isForStream: true)),
            client.System.NamedLog("stream producer")));

    /// <summary>Produces records.</summary>
    /// <returns>Materializes to a task that is complete when all are acknowledged.</returns>
    public static Sink<ProducerRecord<TKey, TValue>, Task<Done>> ProducerSink<TKey, TValue>(
        this BrokerClient client, ProducerOptions<TKey, TValue>? options = null) =>
        Flow.Create<ProducerRecord<TKey, TValue>>().Select(record => (record, NotUsed.Instance))
            .Via(client.ProducerFlow<TKey, TValue, NotUsed>(options))
            .ToMaterialized(Sink.Ignore<(RecordMetadata, NotUsed)>(), Keep.Right);

    /// <summary>Commits offsets, batching those that arrive during a commit. It retries through outages, and outlives a source that
    /// fails and is restarted.</summary>
    /// <returns>Materializes to a task that is complete when all are committed, and fails if the last commit does.</returns>
    public static Sink<CommittableOffset, Task<Done>> CommitSink(this BrokerClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Sink.FromGraph(new CommitStage(RunningSinks.Of(client)));
    }

    /// <summary>Consumes, transforms with a flow and produces exactly once. Each batch is one materialization of the flow and one
    /// transaction.</summary>
    /// <inheritdoc cref="Producer{TKey, TValue}.TransformAsync{TInKey, TInValue}(Consumer{TInKey, TInValue},
    ///     Func{IReadOnlyList{ConsumeResult{TInKey, TInValue}}, CancellationToken, Task{IEnumerable{ProducerRecord{TKey, TValue}}}},
    ///     CancellationToken)"/>
    public static Task TransformAsync<TInKey, TInValue, TKey, TValue, TMat>(
        this Producer<TKey, TValue> producer,
        Consumer<TInKey, TInValue> consumer,
        Flow<ConsumeResult<TInKey, TInValue>, ProducerRecord<TKey, TValue>, TMat> transform,
        IMaterializer materializer,
        CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        return producer.TransformAsync(
            consumer,
            async (records, _) => await Source.From(records).Via(transform)
                .RunWith(Sink.Seq<ProducerRecord<TKey, TValue>>(), materializer).ConfigureAwait(false),
            ct);
    }

    private static ConsumerOptions<TKey, TValue> Manual<TKey, TValue>(ConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.GroupId is null)
        {
            throw new ArgumentException("Offsets are committed for a group: set GroupId in the options.", nameof(options));
        }

        return WithoutAutoCommits(options, "The stream commits offsets itself");
    }

    /// <summary>A consumer that commits by itself would commit records that are still in the stream.</summary>
    private static ConsumerOptions<TKey, TValue> WithoutAutoCommits<TKey, TValue>(ConsumerOptions<TKey, TValue> options, string reason) =>
        options switch
        {
            { CommitMode.Interval: not null } => throw new ArgumentException(
                $"{reason}: leave CommitMode out of the options.", nameof(options)),
            { Delivery: Delivery.AtMostOnce } => throw new ArgumentException(
                $"{reason}: leave Delivery out of the options.", nameof(options)),
            _ => options with { CommitMode = CommitMode.Manual },
        };
}

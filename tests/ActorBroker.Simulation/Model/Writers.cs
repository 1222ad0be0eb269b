using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Model;

internal enum WayIn
{
    Idempotent,

    /// <summary>A Kafka producer without idempotence.</summary>
    Plain,
    Transaction,
    Aborted,

    /// <summary>A transaction that the next check commits.</summary>
    Open,

    /// <summary>An idempotent batch that <c>resend</c> and each check send again.</summary>
    Retried,
    Http,
    Gateway,
}

/// <summary>Writes records in each way, and enters the responses in the model.</summary>
internal sealed class Writers(ScriptContext run)
{
    public static readonly TimeSpan OldAge = TimeSpan.FromDays(30);

    private readonly RecordShapes _shapes = new(run.World.Seed);
    private readonly NodeWriters _nodes = new(run);
    private readonly Dictionary<(TopicModel, SimulatedCluster, WayIn, CompressionCodec), Producer<byte[], byte[]>> _producers = [];
    private readonly Dictionary<TopicModel, (byte[] Batch, SentRecord[] Records)> _retried = [];

    /// <summary>The transactions without an outcome, by ID. Those that are open on purpose have a commit.</summary>
    private readonly Dictionary<string, (TopicModel Topic, Func<Task>? Commit)> _transactions = [];
    private int _transactionalIds;

    public void AddTo(Verbs verbs)
    {
        verbs.AddForTopics("write TOPIC [via=WAY] [shape=SHAPE] [codec=CODEC] [acks=1]", async (topic, step) =>
        {
            var (way, shape) = (step.Choice<WayIn>("via"), step.Choice<Shape>("shape"));
            var failure = await (step.Text("acks") is null
                ? WriteAsync(topic, way, shape, step.Choice<CompressionCodec>("codec"))
                : WriteToLeaderAsync(topic, step));
            if (failure is not null && run.Budget.IsCalm) run.Report(SymptomKind.Stop, topic.Name, $"`{step}` fails: {failure}");
        });
        verbs.AddForTopics("resend TOPIC", (topic, step) =>
            run.SkipIf(!_retried.ContainsKey(topic), step, "no write has via=retried") ? Task.CompletedTask : ResendAsync(topic));
    }

    /// <returns>Null if the records were acknowledged or clearly refused.</returns>
    public async Task<string?> WriteAsync(TopicModel topic, WayIn way = default, Shape shape = default, CompressionCodec codec = default)
    {
        shape = (way, shape) is (WayIn.Http, Shape.Old) ? Shape.Small : shape;    // HTTP takes no timestamps
        var mustRefuse = topic.MustRefuse(shape, isCompressed: codec != CompressionCodec.None);
        SentRecord[] records = [.. Enumerable.Range(0, RecordShapes.UsualCount(shape)).Select(_ => NewRecord(topic, way, shape))];
        Array.ForEach(records, topic.Add);
        var failure = await run.TryAsync(ScriptContext.StepTimeout, () => way switch
        {
            WayIn.Idempotent or WayIn.Plain => SendAsync(ProducerOf(topic, way, codec), topic, records, Outcome.Committed),
            WayIn.Transaction or WayIn.Aborted or WayIn.Open => TransactAsync(topic, records, way, codec),
            WayIn.Retried => AppendAsync(topic, records, codec),
            WayIn.Http => _nodes.PostAsync(topic, records),
            WayIn.Gateway => _nodes.TellGatewayAsync(topic, records),
        });
        if (mustRefuse is { } refuses && records.Any(each => each.Outcome == (refuses ? Outcome.Committed : Outcome.Refused)))
        {
            run.Report(SymptomKind.Wrong, topic.Name, $"{shape} records via {way} are {(refuses ? "accepted" : $"refused: {failure}")}");
        }

        // A producer that the broker has forgotten fails for good, and its application would restart.
        // Nor may the next records share a batch with unsent ones that are invalid.
        if ((failure?.Contains("OutOfOrder", StringComparison.Ordinal) == true && run.Budget.IsExceeded)
            || (mustRefuse == true && records.Any(each => each.Outcome == Outcome.Unknown)))
        {
            _producers.Remove((topic, topic.Cluster, way, codec));
        }

        return records.Any(each => each.Outcome == Outcome.Refused) ? null : failure;
    }

    /// <summary>Sends the last retried batch again. A broker may forget a producer whose records it has deleted.</summary>
    public Task ResendAsync(TopicModel topic) => _retried.TryGetValue(topic, out var last) && !last.Records.Any(each => each.MayBeDeleted)
        ? run.TryAsync(
            ScriptContext.StepTimeout,
            () => new PartitionBatches(topic.Cluster.Admin, topic.Partition).AppendAsync([last.Batch], ScriptContext.StepTimeout))
        : Task.CompletedTask;

    /// <summary>A topic that replaces a deleted one does not recognize a retry from before.</summary>
    public void ForgetRetry(TopicModel topic) => _retried.Remove(topic);

    /// <summary>Commits the open transactions, and ends the interrupted ones as a restarted application does.</summary>
    public async Task EndTransactionsAsync(TopicModel topic)
    {
        foreach (var (id, (owner, commit)) in _transactions.Where(each => each.Value.Topic.Name == topic.Name).ToList())
        {
            // A write to a deleted topic may have been retried into its successor.
            _transactions[id] = (topic, null);
            if (commit is null || owner != topic
                || !await run.RequireAsync(topic.Name, "the commit of an open transaction", Readers.Timeout, commit))
            {
                await using var successor = topic.Cluster.Client.CreateProducer<byte[], byte[]>(new() { TransactionalId = id });
                await (await successor.BeginTransactionAsync()).CommitAsync();
            }

            _transactions.Remove(id);
        }
    }

    /// <summary>The leader's acknowledgement promises nothing, but such records must not harm the others.</summary>
    private Task<string?> WriteToLeaderAsync(TopicModel topic, Step step)
    {
        if (step.Options.Count() > 1) throw step.Invalid("acks=1 takes no other option");
        SentRecord[] records =
            [.. Enumerable.Range(0, RecordShapes.UsualCount(Shape.Small)).Select(_ => NewRecord(topic, WayIn.Plain, Shape.Small))];
        Array.ForEach(records, topic.Add);
        return run.TryAsync(ScriptContext.StepTimeout, async () =>
        {
            await using var producer = topic.Cluster.Client.CreateProducer<byte[], byte[]>(
                new() { IsIdempotent = false, Acks = ProducerAcks.Leader, DeliveryTimeout = ScriptContext.StepTimeout * 0.9 });
            await SendAsync(producer, topic, records, Outcome.Unknown);
        });
    }

    private static bool IsRefusal(BrokerException failure) => failure.Error is SessionError.InvalidBatch or SessionError.BatchTooLarge;

    private static Task SendAsync(Producer<byte[], byte[]> producer, TopicModel topic, SentRecord[] records, Outcome outcome) =>
        Task.WhenAll(records.Select(async record =>
        {
            try
            {
                var written = await producer.SendAsync(new(topic.Name, record.Content.Key, record.Content.Value)
                {
                    Headers = record.Content.Headers,
                    Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(record.SentTimestamp),
                });
                (record.Outcome, record.Offset) = (outcome, record.MayBeDelayed ? record.Offset : written.Offset.Value);
            }
            catch (BrokerException failure) when (IsRefusal(failure))
            {
                record.Outcome = Outcome.Refused;
                throw;
            }
        }));

    private SentRecord NewRecord(TopicModel topic, WayIn way, Shape shape)
    {
        var time = (VirtualWorld.Epoch + run.World.Now - (shape == Shape.Old ? OldAge : TimeSpan.Zero)).ToUnixTimeMilliseconds();
        var mayBeDelayed = shape == Shape.Delayed || topic.MayDelay;
        var isTransactional = way is WayIn.Transaction or WayIn.Aborted or WayIn.Open;
        return new(_shapes.Next(shape, topic.BatchBytesMax), shape, time)
        {
            Outcome = isTransactional ? Outcome.Aborted : Outcome.Unknown,
            IsTransactional = isTransactional,
            Timestamp = mayBeDelayed || way == WayIn.Http || topic.MayHave("message.timestamp.type", "LogAppendTime") ? null : time,
            MayBeDelayed = mayBeDelayed,
            MayRepeat = way is WayIn.Plain or WayIn.Gateway && !run.Budget.IsCalm,
        };
    }

    private Producer<byte[], byte[]> ProducerOf(TopicModel topic, WayIn way, CompressionCodec codec) =>
        _producers.GetValueOrDefault((topic, topic.Cluster, way, codec)) ?? (_producers[(topic, topic.Cluster, way, codec)] =
            topic.Cluster.Client.CreateProducer<byte[], byte[]>(
                new() { IsIdempotent = way == WayIn.Idempotent, Compression = codec, DeliveryTimeout = ScriptContext.StepTimeout * 0.9 }));

    private async Task TransactAsync(TopicModel topic, SentRecord[] records, WayIn way, CompressionCodec codec)
    {
        var id = $"model-{++_transactionalIds}";
        _transactions[id] = (topic, null);
        var producer = topic.Cluster.Client.CreateProducer<byte[], byte[]>(
            new() { TransactionalId = id, Compression = codec, TransactionTimeout = TimeSpan.FromMinutes(15) });
        var transaction = await producer.BeginTransactionAsync();
        try
        {
            await SendAsync(producer, topic, records, Outcome.Aborted);
        }
        catch (BrokerException)
        {
            await EndAsync(commits: false);
            throw;
        }

        if (way == WayIn.Open && _transactions.ContainsKey(id)) _transactions[id] = (topic, () => EndAsync(commits: true));
        else await EndAsync(commits: way != WayIn.Aborted);

        async Task EndAsync(bool commits)
        {
            Array.ForEach(commits ? records : [], record => record.Outcome = Outcome.Unknown);
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
            Array.ForEach(commits ? records : [], record => record.Outcome = Outcome.Committed);
            _transactions.Remove(id);
            await producer.DisposeAsync();
        }
    }

    private async Task AppendAsync(TopicModel topic, SentRecord[] records, CompressionCodec codec)
    {
        var producer = await topic.Cluster.Admin.NewProducerAsync(ScriptContext.StepTimeout);
        var batch = new BatchWriter { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0, Codec = codec };
        Array.ForEach(records, each => batch.Add(each.SentTimestamp, each.Content.Key, each.Content.Value, each.Content.Headers));
        try
        {
            await new PartitionBatches(topic.Cluster.Admin, topic.Partition).AppendAsync([batch.ToArray()], ScriptContext.StepTimeout);
            Array.ForEach(records, record => record.Outcome = Outcome.Committed);
            if (topic.Cluster == run.Cluster) _retried[topic] = (batch.ToArray(), records);
        }
        catch (BrokerException failure) when (IsRefusal(failure))
        {
            Array.ForEach(records, record => record.Outcome = Outcome.Refused);
            throw;
        }
    }
}

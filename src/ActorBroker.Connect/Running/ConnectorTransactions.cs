using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.ExceptionServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>The transactional writer of one connector run: commits records, dead letters and offsets atomically.</summary>
internal sealed class ConnectorTransactions(
    WorkerContext workerContext, ConnectorDescription description, CommonSettings common, Action<Progressed> onProgress,
    ConnectorTask? task = null)
    : IAsyncDisposable
{
    /// <summary>The record size limit of created topics. Database rows are larger than typical events.</summary>
    private const int RecordBytesMax = 16 * ByteSizes.MiB;
    private const int ExcerptMax = 2000;
    private const string LimitSetting = "max.message.bytes";
    private readonly CompactedTopic _positions = workerContext.Catalog.PositionsOf(description);
    private readonly Dictionary<string, (int Partitions, long BytesMax, string Partitioner)> _topics = [];
    private readonly Producer<byte[], byte[]> _producer = ProducerOf(workerContext, description, task ?? ConnectorTask.Single);

    public ConnectorTask AssignedTask => task ?? ConnectorTask.Single;

    public StoredState State { get; private set; } = StoredState.Empty;

    public TopicRetention Retention { get; } = new(workerContext.Client.Admin);

    /// <summary>Fences the previous run, and only then reads and migrates its state.</summary>
    /// <param name="migrate">See <see cref="Connector.Migrate"/>.</param>
    public async Task TakeOverAsync(Action<StateEditor, StateView> migrate, CancellationToken ct)
    {
        await _positions.EnsureAsync(ct);
        await FenceAsync(_producer, ct);
        var records = await _positions.ReadAsync(waitsForTransactions: true, ct);
        State = new(records.ToImmutableDictionary(each => each.Key, each => each.Value.Value));

        // Only the changes are stored, because a sink's other tasks may be writing their entries.
        var migrated = new StateEditor(State.Texts.ToDictionary());
        migrate(migrated, StateVersion.OldEntriesOf(records));
        await StoreAsync([], [], migrated.ChangesSince(State), ct);
        if (common.DeadLetterTopic is { } deadLetters) await Retention.KeepDeadLettersAsync(deadLetters, ct);
    }

    /// <summary>Fences the tasks of a sink's previous task count, which divided the partitions differently.</summary>
    public async Task FenceOtherTasksAsync(CancellationToken ct)
    {
        // A task that restarts before its worker has seen the new count must neither run nor fence its successors.
        if ((await workerContext.Catalog.ListAsync(ct: ct)).GetValueOrDefault(description.Name) is { } current
            && ConnectorTask.CountIn(current.Settings) != AssignedTask.Count)
        {
            throw new ConnectorException("the number of tasks has changed; this task is being replaced");
        }

        var previous = (int)(State[SinkState.Tasks] ?? 1);
        if (previous == AssignedTask.Count) return;
        foreach (var other in ConnectorTask.All(previous))
        {
            await using var producer = ProducerOf(workerContext, description, other);
            try
            {
                await FenceAsync(producer, ct);
            }
            catch (ProducerFencedException)
            {
                // Another new task has just done the same.
            }
        }

        await ReloadAsync(ct);
    }

    /// <summary>Reads the offsets again, including those that the connector's other tasks have stored.</summary>
    public async Task ReloadAsync(CancellationToken ct) =>
        State = await workerContext.Catalog.ReadStateAsync(description, waitsForTransactions: true, ct);

    /// <summary>Returns a topic's partition count and record size limit, and creates the topic if it is missing.</summary>
    /// <param name="isFresh">Whether to bypass the cache.</param>
    public async ValueTask<(int Partitions, long BytesMax, string Partitioner)> TopicAsync(string topic, bool isFresh, CancellationToken ct)
    {
        if (!isFresh && _topics.TryGetValue(topic, out var known)) return known;
        RefuseInternal(topic);
        var found = await workerContext.Client.Admin.EnsureTopicAsync(
            new NewTopic(topic, common.Partitions, Configs: new Dictionary<string, string> { [LimitSetting] = $"{RecordBytesMax}" }), ct);
        if (topic == common.DeadLetterTopic) await Retention.KeepDeadLettersAsync(topic, ct);
        var configs = await workerContext.Client.Admin.DescribeConfigsAsync(topic, ct: ct);
        var bytesMax = ValueOf(LimitSetting) is { } limit ? long.Parse(limit, CultureInfo.InvariantCulture) : ByteSizes.MiB;
        var isCrc32 = ValueOf(KeyNames.Index) == "true" && ValueOf(KeyNames.Partitioner) == KeyNames.Crc32Partitioner;
        return _topics[topic] = (found.Partitions.Length, bytesMax, isCrc32 ? KeyNames.Crc32Partitioner : KeyNames.Murmur2Partitioner);

        string? ValueOf(string name) => configs.FirstOrDefault(entry => entry.Name == name)?.Value;
    }

    /// <summary>Ends the run if a topic was deleted. The next run records the loss, and recreates the topic.</summary>
    public async Task RequireExistingAsync(string topic, CancellationToken ct)
    {
        if (await workerContext.Client.Admin.FindTopicAsync(topic, ct) is null) throw Deleted(topic);
    }

    /// <param name="done">The number of processed records, for the status.</param>
    public async Task CommitAsync(
        IReadOnlyList<ProducerRecord<byte[], byte[]>> records, IReadOnlyList<Rejection> rejections, StateChanges changes,
        int done, CancellationToken ct)
    {
        await StoreAsync(records, rejections, changes, ct);
        onProgress(new Progressed(State, done, rejections.Count));
    }

    /// <summary>Change path 6/10: commits the records with the state, without reporting the connector as running. Next, in a sink:
    /// <c>SinkRun.DeliverAsync</c>.</summary>
    public async Task StoreAsync(
        IReadOnlyList<ProducerRecord<byte[], byte[]>> records, IReadOnlyList<Rejection> rejections, StateChanges changes,
        CancellationToken ct)
    {
        List<ProducerRecord<byte[], byte[]>> added = [];
        foreach (var rejection in rejections) added.Add(await DeadLetterAsync(rejection, ct));
        foreach (var (name, text) in changes.Where(each => State.Texts.GetValueOrDefault(each.Key) != each.Value))
        {
            var value = text is null ? null : Encoding.UTF8.GetBytes(text);
            added.Add(new(_positions.Name, Encoding.UTF8.GetBytes(name), value) { Headers = StateVersion.Headers });
        }

        if (records.Count + added.Count > 0)
        {
            await using var transaction = await _producer.BeginTransactionAsync(ct);
            await SendAsync(records.Concat(added), ct);
            await transaction.CommitAsync(ct);
        }

        State = State.With(changes);
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private static Producer<byte[], byte[]> ProducerOf(WorkerContext workerContext, ConnectorDescription connector, ConnectorTask task) =>
        workerContext.Client.CreateProducer<byte[], byte[]>(new()
        {
            IsTraced = false,    // a mirrored record must not gain a header
            TransactionalId = $"{workerContext.Catalog.GroupId}.{connector.Name}{task.Suffix}",
            CloseTimeout = TimeSpan.FromSeconds(2),
        });

    private static async Task FenceAsync(Producer<byte[], byte[]> producer, CancellationToken ct) =>
        await (await producer.BeginTransactionAsync(ct)).AbortAsync(ct);

    private static ConnectorException Deleted(string topic) => new($"topic {topic} was deleted: it is recreated empty");

    private static void RefuseInternal(string topic)
    {
        if (!InternalNames.HasPrefix(topic)) return;
        throw new ConnectorException($"no connector writes to {topic}: names that begin with __ are reserved for internal topics");
    }

    /// <summary>Fails early if a topic was deleted, because the producer would wait until its records time out. The next run recreates the
    /// topic.</summary>
    private async Task SendAsync(IEnumerable<ProducerRecord<byte[], byte[]>> records, CancellationToken ct)
    {
        var outcome = new FirstFailure();
        foreach (var record in records) _producer.Send(record, outcome, ct);
        var sent = _producer.FlushAsync(ct);
        while (true)
        {
            await sent.WaitAsync(workerContext.Options.MeasureInterval, workerContext.Options.Clock, ct).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (sent.IsCompleted) break;
            ct.ThrowIfCancellationRequested();
            var present = (await workerContext.Client.Admin.ListTopicsAsync(ct: ct)).Select(topic => topic.Name);
            if (records.Select(record => record.Topic).Except(present).FirstOrDefault() is { } gone) throw Deleted(gone);
        }

        await sent;
        if (outcome.Error is { } error) ExceptionDispatchInfo.Throw(error);
    }

    private async Task<ProducerRecord<byte[], byte[]>> DeadLetterAsync(Rejection rejection, CancellationToken ct)
    {
        // This header marks the change of a database, which must not be replayed.
        var marks = rejection.Headers.Where(header => header.Key == ChangeColumns.Header).Select(header => header with { Value = [] });
        var (key, value, originalHeaders, origin, reason) =
            common.Transforms.Rules.Hides ? HiddenRejections.WithoutContent(rejection, marks) : rejection;
        var topic = common.DeadLetterTopic ?? throw new ConnectorException($"{origin}: {reason}");
        (origin, reason) = (common.WithoutSecrets(origin), common.WithoutSecrets(reason));
        reason = reason[..Math.Min(reason.Length, ExcerptMax)];
        var now = workerContext.Options.Clock.GetUtcNow();
        var headers = DeadLetter.HeadersFor(originalHeaders, reason, origin, now);
        if (SourceBatch.BytesOf(key, value, headers) <= (await TopicAsync(topic, isFresh: false, ct)).BytesMax)
        {
            return new(topic, key, value) { Headers = headers };
        }

        headers = DeadLetter.HeadersFor([.. marks], $"{reason} (this is only its beginning)", origin, now);
        return new(topic, Excerpt(key), Excerpt(value)) { Headers = headers };

        static byte[]? Excerpt(byte[]? bytes) => bytes?[..Math.Min(bytes.Length, ExcerptMax)];
    }

    /// <summary>The outcome of all records of a transaction, which saves a task for each.</summary>
    private sealed class FirstFailure : ISendOutcome
    {
        private Exception? _error;

        public Exception? Error => _error;

        public long TimestampMs { get; set; }

        public void Succeed(in RecordMetadata metadata)
        {
            // The flush waits for the acknowledgements.
        }

        public void Fail(Exception error) => Interlocked.CompareExchange(ref _error, error, null);
    }
}

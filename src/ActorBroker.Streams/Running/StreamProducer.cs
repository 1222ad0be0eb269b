using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>The producer shared by an instance's tasks. With exactly-once, it commits their output, changelog records and offsets in one
/// transaction.</summary>
internal sealed class StreamProducer : IAsyncDisposable
{
    /// <summary>The maximum number of records between two commits, below the producer's limit for queued records.</summary>
    private const int SendsMax = 50_000;

    private static readonly long TimestampMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private readonly Producer<byte[], byte[]> _producer;
    private readonly bool _isExactlyOnce;
    private SendRound _round = new();
    private ProducerTransaction? _transaction;

    /// <param name="member">The member name, from which the transactional ID is derived.</param>
    public StreamProducer(Topology topology, string member, BrokerClient client, StreamOptions options)
    {
        _isExactlyOnce = topology.IsExactlyOnce;
        _producer = client.CreateProducer(new ProducerOptions<byte[], byte[]>
        {
            Partitioner = topology.Partitioner,
            IsTraced = false,
            TransactionalId = _isExactlyOnce ? TransactionalIdOf(topology, member) : null,
            TransactionTimeout = _isExactlyOnce ? options.TransactionTimeout : null,
        });
    }

    /// <summary>Whether enough records were sent that a commit is due.</summary>
    public bool IsFull => _round.Count >= SendsMax;

    public bool HasSent => _round.Count > 0;

    /// <summary>Completes when every record sent so far has succeeded or failed.</summary>
    public Task FlushAsync(CancellationToken ct) => _producer.FlushAsync(ct);

    public static string TransactionalIdOf(Topology topology, string member) => $"{topology.Name}-{member}";

    /// <summary>Call before sending or consuming anything. It aborts a transaction that an earlier process with the same name left
    /// open.</summary>
    public async ValueTask BeginAsync(CancellationToken ct)
    {
        if (_isExactlyOnce && _transaction is null)
        {
            _transaction = await _producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        }
    }

    public void Send(in OutputRecord record) => Send(record, _round);

    /// <summary>Starts tracking one store's changelog records until the next commit.</summary>
    public SentChanges BeginChanges() => new(_round);

    /// <param name="outcome">Must belong to the current <c>SendRound</c>, which tracks the records sent since the last commit.</param>
    public void Send(in OutputRecord record, ISendOutcome outcome)
    {
        _round.Add();
        _producer.Send(
            new ProducerRecord<byte[], byte[]>(record.Topic, record.Key, record.Value)
            {
                Partition = record.Partition,
                Headers = record.Headers.Count > 0 ? record.Headers : null,
                Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(record.TimestampMs, 0, TimestampMsMax)),
            },
            outcome);
    }

    /// <exception cref="BrokerException">The commit failed; call <see cref="AbortAsync"/>. Without exactly-once, some records may have been
    /// written.</exception>
    public async Task CommitAsync(
        Consumer<byte[], byte[]> consumer, IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets, CancellationToken ct)
    {
        if (_transaction is { } transaction)
        {
            var progress = consumer.Progress(offsets.Select(each => KeyValuePair.Create(each.Key, each.Value.Offset)));
            var positions = progress.Positions.Select(each => each with { Metadata = offsets[each.Partition].Metadata });
            await transaction.SendOffsetsAsync(progress with { Positions = [.. positions] }, ct).ConfigureAwait(false);
            while (!await IsCommittedAsync(transaction, ct).ConfigureAwait(false))
            {
                // The outcome is unknown. Processing cannot continue without it, so retry.
            }

            _transaction = null;
        }
        else
        {
            await _round.DoneAsync().ConfigureAwait(false);
            if (offsets.Count > 0)
            {
                await consumer.CommitAsync(offsets).ConfigureAwait(false);
            }
        }

        _round = new SendRound();
    }

    public async Task AbortAsync()
    {
        if (_transaction is { } transaction)
        {
            _transaction = null;
            await transaction.DisposeAsync().ConfigureAwait(false);
        }

        await _round.DoneAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _round = new SendRound();
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private static async Task<bool> IsCommittedAsync(ProducerTransaction transaction, CancellationToken ct)
    {
        try
        {
            await transaction.CommitAsync(ct).ConfigureAwait(false);
            return true;
        }
        catch (BrokerTimeoutException)
        {
            return false;
        }
    }
}

using ActorBroker.Cluster;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Validation;

/// <summary>What schema validation needs of its node.</summary>
/// <param name="ConnectionBytesMax">The limit for the requests of one connection.</param>
/// <param name="BytesMax">The limit for the requests of all connections.</param>
internal sealed record ValidationContext(
    NodeId Node, IClusterMetadata Metadata, PartitionDirectory Partitions, IActorRef Transport, TimeProvider Clock, Func<Guid> NewId,
    long ConnectionBytesMax, long BytesMax);

/// <summary>A node's schema validation. It starts no actor and loads no parser until a validated topic gets a batch.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class SchemaValidation
{
    private readonly Lazy<IActorRef> _actor;
    private long _queuedBytes;

    public SchemaValidation(ActorSystem system, ValidationContext context, IProduceObserver? observer)
    {
        (Context, Observer) = (context, observer);
        Registry = new(context, () => Actor.Tell(new ReadRegistry(After: -1), ActorRefs.NoSender));
        Instruments = new(id => context.Metadata.Current.TopicsById.ContainsKey(id));
        Warnings = new(context.Clock, TimeSpan.FromMinutes(1), linesMax: 20, sourceLinesMax: 10, clientLinesMax: 5);
        _actor = new(() => system.ActorOf(
            Props.Create<ValidationActor>(this).WithDispatcher("broker.session-dispatcher"), NodeGuardianStrategy.ValidationName));
    }

    public ValidationContext Context { get; }

    public TimeProvider Clock => Context.Clock;

    public IProduceObserver? Observer { get; }

    public RegistryCache Registry { get; }

    public ValidationInstruments Instruments { get; }

    /// <summary>Limits the log lines about the violations that are stored.</summary>
    public LogRateLimiter Warnings { get; }

    /// <summary>The <see cref="ValidationActor"/>.</summary>
    public IActorRef Actor => _actor.Value;

    /// <summary>Accepts a batch on the caller's thread if that costs less than its checksum did: only IDs are validated, it is not
    /// compressed, and the cache has them all.</summary>
    /// <returns>False if a validator must decide.</returns>
    public bool HasKnownIds(ValidationSettings settings, in TopicProducer producer, BatchView batch)
    {
        if (batch.Codec != CompressionCodec.None || !settings.Key.IsLookUpOnly || !settings.Value.IsLookUpOnly
            || Registry.Usable() is not { } view
            || (settings.Key.IsOn && !HasKnownIds(view, producer, batch, isKey: true))
            || (settings.Value.IsOn && !HasKnownIds(view, producer, batch, isKey: false)))
        {
            return false;
        }

        Instruments.Of(producer).AddValidated(batch.RecordCount);
        return true;
    }

    /// <summary>Validates a batch without storing it, for a producer that shares its batches with others.</summary>
    /// <returns>Null if all records are valid.</returns>
    /// <exception cref="AskTimeoutException">Validation did not end in time.</exception>
    public async Task<BatchRejected?> CheckAsync(
        TopicProducer producer, ValidationSettings settings, BatchLease batch, TimeSpan timeout, CancellationToken ct)
    {
        var command = new ValidateBatch(default, producer, settings, batch, timeout);
        using var expiry = new CancellationTokenSource(timeout, Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, ct);
        try
        {
            return await Actor.Ask<IReply>(new ValidateAlone(command), Timeout.InfiniteTimeSpan, end.Token).ConfigureAwait(false)
                as BatchRejected;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new AskTimeoutException($"Validation did not end within {timeout}.");
        }
    }

    /// <summary>The requests in flight are limited already. These limits, twice as high, stop batches whose producers have left or timed
    /// out from piling up.</summary>
    /// <param name="queued">The bytes in the batch's queue.</param>
    /// <returns>Why there is no room, or null.</returns>
    public string? TryReserve(long bytes, long queued)
    {
        var total = Volatile.Read(ref _queuedBytes);
        if (queued > 2 * Context.ConnectionBytesMax || total > (queued > 0 ? 2 : 4) * Context.BytesMax)
        {
            return $"{total} bytes await schema validation on this node, {queued} of them from this connection; try again later";
        }

        Interlocked.Add(ref _queuedBytes, bytes);
        return null;
    }

    public void Release(long bytes) => Interlocked.Add(ref _queuedBytes, -bytes);

    private bool HasKnownIds(RegistryView view, in TopicProducer producer, BatchView batch, bool isKey)
    {
        var (subject, reported) = (view.Catalog!.FindIndexed(producer.Topic + (isKey ? "-key" : "-value")), 0);
        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            var bytes = isKey ? record.Key : record.Value;
            if (bytes.IsNull || (reported > 0 && record.HeaderCount == 0 && SchemaTag.PrefixIdOf(bytes.Span) == reported)) continue;
            var id = subject?.IdOf(record, isKey) ?? 0;
            if (id == 0) return false;
            if (id != reported) Observer?.OnSchema(producer, reported = id, isKey);
        }

        return true;
    }
}

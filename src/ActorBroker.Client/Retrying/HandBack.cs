using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using Akka.Event;

namespace ActorBroker.Client.Retrying;

/// <summary>The way from one consumer to its group's retry topic. As the consumer does, it waits for a cluster that is away.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class HandBack(BrokerClient client, string groupId, RetrySettings settings) : IAsyncDisposable
{
    private const int ReasonLengthMax = 1_000;

    // Compressed: a record may have fitted into its topic only so.
    private readonly Producer<byte[]?, byte[]?> _producer = client.CreateProducer<byte[]?, byte[]?>(new()
    {
        Acks = ProducerAcks.All,
        IsIdempotent = true,
        Linger = TimeSpan.Zero,
        Compression = CompressionCodec.Lz4,
    });

    private readonly CancellationTokenSource _closed = new();
    private readonly ILoggingAdapter _logging = Logging.GetLogger(client.System, typeof(HandBack));

    public string Topic { get; } = RetryTopics.RetryOf(groupId);

    /// <summary>As they were when the consumer subscribed; null before.</summary>
    public GroupRetries? Retries { get; private set; }

    /// <summary>What to subscribe to.</summary>
    /// <exception cref="ArgumentException">One is the group's dead-letter topic.</exception>
    public IEnumerable<string> With(IReadOnlyCollection<string> topics) => topics.Contains(RetryTopics.DeadLettersOf(groupId))
        ? throw new ArgumentException($"Group {groupId} has retries, so it cannot read {RetryTopics.DeadLettersOf(groupId)}: records would loop forever.", nameof(topics))
        : topics.Append(Topic);

    /// <summary>Sees to it that the group has its topics and settings.</summary>
    /// <param name="onUnavailable">Told each time that no broker has ever answered.</param>
    /// <exception cref="GroupException">It has none, and cannot get them.</exception>
    public async Task<GroupRetries> PrepareAsync(IReadOnlyCollection<string> topics, Action<BrokerUnavailableException> onUnavailable)
    {
        GroupRetries? found = null;
        try
        {
            await PersistAsync($"The retries of group {groupId} are not set up yet", onUnavailable, async ct =>
            {
                if (!settings.Delays.IsEmpty) await client.Admin.SetRetriesAsync(groupId, settings, [.. topics.Except([Topic])], ct).ConfigureAwait(false);
                found = await client.Admin.FindRetriesAsync(groupId, ct).ConfigureAwait(false);
                if (found is null && !settings.Delays.IsEmpty)
                {
                    throw new UnknownTopicOrPartitionException($"The node has no metadata for {Topic} yet.");
                }
            }, CancellationToken.None).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (refused is not ClientClosedException)
        {
            throw new GroupException(refused.Error, $"Group {groupId} cannot have its retries ({settings}): {refused.Message}");
        }

        return Retries = found ?? throw new GroupException(
            SessionError.InvalidConfig, $"Group {groupId} has no retries: give it some, with `actorbroker groups retry {groupId} --delays 1s,30s,5m` or RetrySettings.After.");
    }

    /// <summary>The application is through with a record: if it has failed, it is handed back. Only after that may its position be passed.</summary>
    /// <exception cref="BrokerException">The broker does not take it.</exception>
    public async ValueTask SettleAsync(Receipt receipt, CancellationToken ct)
    {
        if (receipt.Close() is not { } failure || receipt.IsHandedBack) return;
        await StoreAsync(receipt, failure, ct).ConfigureAwait(false);
        receipt.IsHandedBack = true;
    }

    /// <summary>Done when the broker has the record, for its next attempt or as a dead letter.</summary>
    /// <exception cref="BrokerException">The broker does not take it.</exception>
    public Task StoreAsync(Receipt receipt, RecordFailure failure, CancellationToken ct)
    {
        var record = new ProducerRecord<byte[]?, byte[]?>(Topic, receipt.Record.Key, receipt.Record.Value)
        {
            Timestamp = receipt.Record.Timestamp,
            Headers = HeadersOf(receipt, failure.Delay > Retries?.DelayMax ? failure with { Delay = Retries!.DelayMax } : failure),
        };
        return PersistAsync($"{receipt.Origin} is not scheduled for retry yet", _ => { }, end => _producer.SendAsync(record, end).WaitAsync(end), ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    private static List<RecordHeader> HeadersOf(Receipt receipt, RecordFailure failure)
    {
        List<RecordHeader> headers =
        [
            .. receipt.Record.Headers.Where(TextHeaders.IsOwn),
            TextHeaders.Of(RetryHeaders.Origin, $"{receipt.Origin}"),
            TextHeaders.Of(RetryHeaders.Attempt, receipt.Retries),
        ];
        if (failure.Reason.Length > 0) headers.Add(TextHeaders.Of(RetryHeaders.Reason, TextHeaders.Shortened(failure.Reason, ReasonLengthMax)));
        if (failure.Exception is { } exception) headers.Add(TextHeaders.Of(RetryHeaders.Exception, exception));
        if (failure.IsFinal) headers.Add(TextHeaders.Of(RetryHeaders.GiveUp, "true"));
        else if (failure.Delay is { } delay) headers.Add(TextHeaders.Of(DeliveryHeaders.After, (long)delay.TotalMilliseconds));
        return headers;
    }

    /// <summary>Again and again, while what stands in the way may pass.</summary>
    private async Task PersistAsync(string meanwhile, Action<BrokerUnavailableException> onUnavailable, Func<CancellationToken, Task> attempt, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, _closed.Token);
        try
        {
            for (var pause = TimeSpan.Zero; ;)
            {
                try
                {
                    await attempt(end.Token).ConfigureAwait(false);
                    return;
                }
                catch (BrokerException passing) when (passing.IsRetriable)
                {
                    if (passing is BrokerUnavailableException { WasNeverAvailable: true } never) onUnavailable(never);
                    else if (pause == TimeSpan.Zero) _logging.Warning("{0}: {1}", meanwhile, passing.Message);
                }

                pause = client.Settings.MetadataBackoff.After(pause);
                await Task.Delay(pause, client.Cluster.Clock, end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new ClientClosedException("The consumer is disposed.");
        }
    }
}

using System.Globalization;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using Akka.Event;

namespace ActorBroker.Client.Retrying;

/// <summary>Forwards a consumer's failed records to its group's retry topic. Like the consumer, it waits while the cluster is
/// unavailable.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="retriesInPlace">See <see cref="Consuming.ConsumerSettings.RetriesInPlace"/>.</param>
internal sealed class RetryForwarder(BrokerClient client, string groupId, RetrySettings settings, bool retriesInPlace) : IAsyncDisposable
{
    private const int ReasonLengthMax = 1_000;

    // Compressed, because a record may have fit into its original topic only when compressed.
    private readonly Producer<byte[]?, byte[]?> _producer = client.CreateProducer<byte[]?, byte[]?>(new()
    {
        Acks = ProducerAcks.All,
        IsIdempotent = true,
        Linger = TimeSpan.Zero,
        Compression = CompressionCodec.Lz4,
    });

    private readonly CancellationTokenSource _closed = new();
    private readonly ILoggingAdapter _logging = Logging.GetLogger(client.System, typeof(RetryForwarder));

    public string Topic { get; } = RetryTopics.RetryOf(groupId);

    /// <summary>The group's retry settings when the consumer subscribed; null before that.</summary>
    public GroupRetries? Retries { get; private set; }

    /// <summary>Returns the subscription with the retry topic added.</summary>
    /// <exception cref="ArgumentException">One of the topics is the group's dead-letter topic.</exception>
    public IEnumerable<string> With(IReadOnlyCollection<string> topics) => topics.Contains(RetryTopics.DeadLettersOf(groupId))
        ? throw new ArgumentException(
            $"Group {groupId} has retries, so it cannot read {RetryTopics.DeadLettersOf(groupId)}: records would loop forever.",
            nameof(topics))
        : topics.Append(Topic);

    /// <summary>Ensures that the group has its retry topics and settings.</summary>
    /// <param name="onUnavailable">Called after each failed attempt while no broker has ever responded.</param>
    /// <exception cref="GroupException">The group has no retries, and they cannot be set up.</exception>
    public async Task<GroupRetries> PrepareAsync(IReadOnlyCollection<string> topics, Action<BrokerUnavailableException> onUnavailable)
    {
        GroupRetries? found = null;
        try
        {
            await RetryAsync($"The retries of group {groupId} are not set up yet", onUnavailable, async ct =>
            {
                if (!settings.Delays.IsEmpty)
                {
                    await client.Admin.SetRetriesAsync(groupId, settings, [.. topics.Except([Topic])], ct).ConfigureAwait(false);
                }

                found = await client.Admin.FindRetriesAsync(groupId, ct).ConfigureAwait(false);
                if (found is null && !settings.Delays.IsEmpty)
                {
                    throw new UnknownTopicOrPartitionException($"The node has no metadata for {Topic} yet.");
                }

                if (found is not null && retriesInPlace) await RequireRetentionAsync(topics, found, ct).ConfigureAwait(false);
            }, CancellationToken.None).ConfigureAwait(false);
        }
        catch (BrokerException refused) when (refused is not ClientClosedException)
        {
            throw new GroupException(refused.Error, $"Could not set up the retries of group {groupId} ({settings}): {refused.Message}");
        }

        return Retries = found ?? throw new GroupException(
            SessionError.InvalidConfig,
            $"Group {groupId} has no retries: set them with `actorbroker groups retry {groupId} --delays 1s,30s,5m` or "
                + "RetrySettings.After.");
    }

    /// <summary>Finishes a record, forwarding it if its receipt holds a failure. The consumer's position may pass the record only after
    /// this completes.</summary>
    /// <exception cref="BrokerException">The broker rejected it.</exception>
    public async ValueTask AwaitResultAsync(Receipt receipt, CancellationToken ct)
    {
        if (receipt.Close() is not { } failure || receipt.IsForwarded) return;
        await StoreAsync(receipt, failure, ct).ConfigureAwait(false);
        receipt.IsForwarded = true;
    }

    /// <summary>Completes when the broker has stored the record, as a retry or a dead letter.</summary>
    /// <exception cref="BrokerException">The broker rejected it.</exception>
    public Task StoreAsync(Receipt receipt, RecordFailure failure, CancellationToken ct)
    {
        var record = new ProducerRecord<byte[]?, byte[]?>(Topic, receipt.Record.Key, receipt.Record.Value)
        {
            Timestamp = receipt.Record.Timestamp,
            Headers = HeadersOf(receipt, failure.Delay > Retries?.DelayMax ? failure with { Delay = Retries!.DelayMax } : failure),
        };
        return RetryAsync(
            $"{receipt.Origin} is not scheduled for retry yet", _ => { }, end => _producer.SendAsync(record, end).WaitAsync(end), ct);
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
            .. receipt.Record.Headers.Where(TextHeaders.IsApplicationHeader),
            TextHeaders.Of(RetryHeaders.Origin, $"{receipt.Origin}"),
            TextHeaders.Of(RetryHeaders.Attempt, receipt.Retries),
        ];
        if (failure.Reason.Length > 0)
        {
            headers.Add(TextHeaders.Of(RetryHeaders.Reason, TextHeaders.Shortened(failure.Reason, ReasonLengthMax)));
        }

        if (failure.Exception is { } exception) headers.Add(TextHeaders.Of(RetryHeaders.Exception, exception));
        if (failure.IsFinal) headers.Add(TextHeaders.Of(RetryHeaders.GiveUp, "true"));
        else if (failure.Delay is { } delay) headers.Add(TextHeaders.Of(DeliveryHeaders.After, (long)delay.TotalMilliseconds));
        return headers;
    }

    /// <summary>Refuses retries during which retention would delete the waiting record. A topic that is missing, or whose settings this
    /// client may not read, is not checked.</summary>
    private async Task RequireRetentionAsync(IEnumerable<string> topics, GroupRetries retries, CancellationToken ct)
    {
        var totalMs = Enumerable.Range(1, retries.Settings.Attempts)
            .Sum(retry => (long)retries.Settings.DelayOf(retry, retries.DelayMax).TotalMilliseconds);
        foreach (var topic in topics.Where(topic => topic != Topic))
        {
            if (await RetentionMsOfAsync(topic, ct).ConfigureAwait(false) is >= 0 and var retentionMs && retentionMs <= totalMs)
            {
                throw new GroupException(
                    SessionError.InvalidConfig,
                    $"topic {topic} keeps records for {DeliveryTimes.Format(retentionMs)}, but a record's retries take "
                        + $"{DeliveryTimes.Format(totalMs)}. Shorten them, raise its retention.ms, or set AllowsOvertaking.");
            }
        }
    }

    /// <returns>−1 if records do not expire, or if that is not known.</returns>
    private async Task<long> RetentionMsOfAsync(string topic, CancellationToken ct)
    {
        try
        {
            var configs = (await client.Admin.DescribeConfigsAsync(topic, ct: ct).ConfigureAwait(false))
                .ToDictionary(entry => entry.Name, entry => entry.Value);
            return configs.GetValueOrDefault("cleanup.policy") != "compact"
                && long.TryParse(configs.GetValueOrDefault("retention.ms"), CultureInfo.InvariantCulture, out var ms) ? ms : -1;
        }
        catch (BrokerException unknown) when (unknown.Error is SessionError.UnknownTopicOrPartition or SessionError.NotAllowed)
        {
            return -1;
        }
    }

    /// <summary>Retries retriable errors indefinitely.</summary>
    private async Task RetryAsync(
        string warning, Action<BrokerUnavailableException> onUnavailable, Func<CancellationToken, Task> attempt, CancellationToken ct)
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
                catch (BrokerException retriable) when (retriable.IsRetriable)
                {
                    if (retriable is BrokerUnavailableException { WasNeverAvailable: true } never) onUnavailable(never);
                    else if (pause == TimeSpan.Zero) _logging.Warning("{0}: {1}", warning, retriable.Message);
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

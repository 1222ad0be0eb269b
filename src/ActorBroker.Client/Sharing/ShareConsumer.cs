using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Sharing;
using ActorBroker.Client.Telemetry;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client;

/// <summary>
/// A member of a share group (KIP-932): a work queue whose members read the same partitions, and acknowledge each record. Delivery is at
/// least once. The locks of unacknowledged records are renewed in the background.
/// </summary>
/// <remarks>Thread-safe: several loops can read from one consumer. Reading throws <see cref="BrokerException"/> after a permanent error,
/// such as a missing ACL, and retries all others.</remarks>
public sealed class ShareConsumer<TKey, TValue> : IAsyncEnumerable<ShareRecord<TKey, TValue>>, IAsyncDisposable
{
    private readonly ChannelReader<ShareRecord<TKey, TValue>> _records;
    private readonly Prefetch _prefetch = new();
    private readonly IActorRef _engine;
    private readonly Task<BrokerException?> _ended;
    private readonly AcquiredReader<TKey, TValue> _reader;
    private readonly ShareConsumerOptions<TKey, TValue> _options;
    private readonly ILoggingAdapter _log;

    internal ShareConsumer(BrokerClient client, ShareConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var records = Channel.CreateUnbounded<ShareRecord<TKey, TValue>>();    // MaxUnacked bounds it
        var ended = new TaskCompletionSource<BrokerException?>(TaskCreationOptions.RunContinuationsAsynchronously);
        (_records, _ended, _options) = (records.Reader, ended.Task, options);
        _log = client.System.NamedLog($"share group {options.GroupId}");
        var decoder = new RecordDecoder<TKey, TValue>(client, options.KeyDeserializer, options.ValueDeserializer);
        _reader = new AcquiredReader<TKey, TValue>(options.GroupId, decoder, records.Writer, _log);
        _engine = client.System.ActorOf(
            Props.Create(() => new ShareEngineActor<TKey, TValue>(client, options, records, _reader, _prefetch, ended)));
    }

    /// <summary>Waits for the next record, which the caller must accept, release or reject.</summary>
    /// <returns>Null once the consumer is drained or disposed.</returns>
    public ValueTask<ShareRecord<TKey, TValue>?> ReceiveAsync(CancellationToken ct = default) => NextAsync(isCounted: true, ct);

    /// <summary>
    /// Reads records. Unless the loop's body has acknowledged it, a record is accepted when the loop asks for the next, and released when
    /// the loop is left by an exception or a <c>break</c>.
    /// </summary>
    public IAsyncEnumerator<ShareRecord<TKey, TValue>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new ObservedEnumerator<ShareRecord<TKey, TValue>>(ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken), Observe);

    /// <summary>Runs a handler for each record, until the consumer is drained or disposed.</summary>
    /// <param name="handler">When the handler returns, its record is accepted, unless the handler has already acknowledged the record. An
    /// exception is logged, and releases the record.</param>
    /// <param name="workers">Handlers that run at once: from 1 to <see cref="ShareConsumerOptions{TKey, TValue}.MaxUnacked"/>.</param>
    /// <param name="ct">Passed to the handlers. Ends the call with <see cref="OperationCanceledException"/>.</param>
    public Task ProcessAsync(Func<ShareRecord<TKey, TValue>, CancellationToken, Task> handler, int workers, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentOutOfRangeException.ThrowIfLessThan(workers, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(workers, _options.MaxUnacked);
        return Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkAsync(handler, ct)));
    }

    /// <summary>Waits until the brokers have answered the acknowledgements made so far.</summary>
    /// <returns>False if a record that was accepted or rejected since the last call may be delivered again, because its lock was lost.
    /// </returns>
    /// <exception cref="ClientClosedException">The consumer has ended.</exception>
    public async Task<bool> CommitAsync(CancellationToken ct = default)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _engine.Tell(new CommitShare(done), ActorRefs.NoSender);
        await Task.WhenAny(done.Task, _ended).WaitAsync(ct).ConfigureAwait(false);
        return done.Task.IsCompleted ? await done.Task.ConfigureAwait(false) : throw new ClientClosedException("The consumer has ended.");
    }

    /// <summary>
    /// Stops fetching, releases prefetched records, ends all reading, and waits until the rest are acknowledged by the application.
    /// </summary>
    public Task DrainAsync(CancellationToken ct = default)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _engine.Tell(new DrainShare(done), ActorRefs.NoSender);
        return Task.WhenAny(done.Task, _ended).WaitAsync(ct);
    }

    /// <summary>Sends the last acknowledgements, releases all other records and leaves the group, within the request timeout.</summary>
    public ValueTask DisposeAsync()
    {
        Close();
        return new ValueTask(_ended);
    }

    /// <summary>Like <see cref="DisposeAsync"/>, but fails if the last acknowledgements are not stored.</summary>
    /// <param name="ct">Ends the wait. The consumer still closes.</param>
    /// <exception cref="BrokerException">Accepted or rejected records may be delivered again.</exception>
    public async Task CloseAsync(CancellationToken ct = default)
    {
        Close();
        if (await _ended.WaitAsync(ct).ConfigureAwait(false) is { } error)
        {
            throw error;
        }
    }

    internal void Close() => _engine.Tell(new CloseShare(), ActorRefs.NoSender);

    private ProcessObservation? Observe(ShareRecord<TKey, TValue> record) =>
        ProcessObservation.Begin(record.Record, _options.GroupId, _options.IsTraced);

    private async IAsyncEnumerable<ShareRecord<TKey, TValue>> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        while (await NextAsync(isCounted: false, ct).ConfigureAwait(false) is { } record)
        {
            try
            {
                yield return record;
                record.Accept();
            }
            finally
            {
                record.Release();
            }
        }
    }

    /// <param name="isCounted">False if the caller observes the record's processing, which also counts it.</param>
    private async ValueTask<ShareRecord<TKey, TValue>?> NextAsync(bool isCounted, CancellationToken ct)
    {
        while (await TakeAsync(ct).ConfigureAwait(false) is { } taken)
        {
            ShareRecord<TKey, TValue>? record;
            try
            {
                record = taken.Raw is null ? taken : await _reader.DeserializeAsync(taken, ct).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                taken.ReleaseUnread();
                throw;
            }
            catch
            {
                taken.Release();
                throw;
            }

            if (record is { IsLockLost: false })
            {
                if (isCounted)
                {
                    ClientTelemetry.CountConsumed(record.Record, _options.GroupId);
                }

                return record;
            }

            taken.Release();
        }

        return null;
    }

    private async ValueTask<ShareRecord<TKey, TValue>?> TakeAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        _prefetch.OnReading(_engine);
        try
        {
            do
            {
                if (_records.TryRead(out var record))
                {
                    return record;
                }
            }
            while (await _records.WaitToReadAsync(ct).ConfigureAwait(false));
            return null;
        }
        catch (OperationCanceledException)
        {
            _prefetch.OnReadAbandoned();
            throw;
        }
    }

    private async Task WorkAsync(Func<ShareRecord<TKey, TValue>, CancellationToken, Task> handler, CancellationToken ct)
    {
        // A handler that never awaits must not keep the other workers from starting.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await foreach (var record in ReadAsync(ct).ConfigureAwait(false))
        {
            try
            {
                await (Observe(record)?.RunAsync(handler, record, ct) ?? handler(record, ct)).ConfigureAwait(false);
            }
            catch (Exception failure) when (!ct.IsCancellationRequested)
            {
                record.Release();
                _log.Warning(failure, "Delivery {0} of {1} failed: {2}", record.DeliveryCount, record.Record.Origin, failure.Message);
            }
        }
    }
}

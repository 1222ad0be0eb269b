using System.Threading.Channels;
using ActorBroker.Client.Sharing;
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
    private readonly Task _ended;
    private readonly ILoggingAdapter _log;
    private readonly int _unackedMax;

    internal ShareConsumer(BrokerClient client, ShareConsumerOptions<TKey, TValue> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var records = Channel.CreateUnbounded<ShareRecord<TKey, TValue>>();    // MaxUnacked bounds it
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _engine = client.System.ActorOf(Props.Create(() => new ShareEngineActor<TKey, TValue>(client, options, records, _prefetch, ended)));
        (_records, _ended, _unackedMax) = (records.Reader, ended.Task, options.MaxUnacked);
        _log = Logging.GetLogger(client.System, $"share group {options.GroupId}");
    }

    /// <summary>Waits for the next record, which the caller must accept, release or reject.</summary>
    /// <returns>Null once the consumer is drained or disposed.</returns>
    public async ValueTask<ShareRecord<TKey, TValue>?> ReceiveAsync(CancellationToken ct = default)
    {
        while (await TakeAsync(ct).ConfigureAwait(false) is { } record)
        {
            if (!record.IsLockLost)
            {
                return record;
            }

            record.Release();
        }

        return null;
    }

    /// <summary>
    /// Reads records. Unless the loop's body has acknowledged it, a record is accepted when the loop asks for the next, and released when
    /// the loop is left by an exception or a <c>break</c>.
    /// </summary>
    public async IAsyncEnumerator<ShareRecord<TKey, TValue>> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        while (await ReceiveAsync(cancellationToken).ConfigureAwait(false) is { } record)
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

    /// <summary>Runs a handler for each record, until the consumer is drained or disposed.</summary>
    /// <param name="handler">Its record is accepted when it returns, unless it has acknowledged it. An exception is logged, and releases
    /// the record.</param>
    /// <param name="workers">Handlers that run at once: from 1 to <see cref="ShareConsumerOptions{TKey, TValue}.MaxUnacked"/>.</param>
    /// <param name="ct">Passed to the handlers. Ends the call with <see cref="OperationCanceledException"/>.</param>
    public Task ProcessAsync(Func<ShareRecord<TKey, TValue>, CancellationToken, Task> handler, int workers, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentOutOfRangeException.ThrowIfLessThan(workers, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(workers, _unackedMax);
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

    internal void Close() => _engine.Tell(new CloseShare(), ActorRefs.NoSender);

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
        await foreach (var record in this.WithCancellation(ct).ConfigureAwait(false))
        {
            try
            {
                await handler(record, ct).ConfigureAwait(false);
            }
            catch (Exception failure) when (!ct.IsCancellationRequested)
            {
                record.Release();
                _log.Warning(failure, "Delivery {0} of {1} failed: {2}", record.DeliveryCount, record.Record.Origin, failure.Message);
            }
        }
    }
}

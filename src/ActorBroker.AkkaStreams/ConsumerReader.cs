using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Telemetry;
using ActorBroker.Log;
using Akka.Event;
using Akka.Streams.Supervision;

namespace ActorBroker.Streams;

/// <summary>What each materialization of a source reads.</summary>
/// <param name="Begin">Subscribes or assigns.</param>
internal sealed record SourceSetup<TKey, TValue>(
    BrokerClient Client, ConsumerOptions<TKey, TValue> Options, Action<Consumer<TKey, TValue>> Begin, SourceKind Kind);

/// <param name="Of">The assignment under which the record was read.</param>
internal readonly record struct ReadRecord<TKey, TValue>(ConsumeResult<TKey, TValue> Record, AssignedPartition Of);

internal readonly record struct SkippedRecord(AssignedPartition Of, Offset Offset);

/// <summary>Reads a consumer's records one at a time without blocking the stage.</summary>
/// <remarks>Owner: the stage.</remarks>
internal sealed class ConsumerReader<TKey, TValue>
{
    private readonly ConsumerEnumerator<TKey, TValue> _records;
    private readonly SourceControl _control;
    private readonly Decider _decider;
    private readonly Action<Task<bool>> _onNext;
    private Task<bool> _pendingMoveNext = Task.FromResult(true);
    private bool _hasTaken;

    /// <param name="onNext">Called on any thread when a read completes asynchronously.</param>
    /// <param name="onRevoked">Called on any thread when a revocation begins.</param>
    public ConsumerReader(
        SourceSetup<TKey, TValue> setup, SourceControl control, Decider decider, Action<Task<bool>> onNext, Action? onRevoked = null)
    {
        (_control, _decider, _onNext) = (control, decider, onNext);
        var (client, options, begin, kind) = setup;
        var settings = ConsumerSettings.Read(client.System.Settings.Config, client.Settings.ClientId, options) with
        {
            WaitsForApplication = false,
            OnRevoked = async revoked =>
            {
                onRevoked?.Invoke();
                await Lease!.OnRevokedAsync(revoked).ConfigureAwait(false);
                await (options.OnRevoked?.Invoke(revoked) ?? Task.CompletedTask).ConfigureAwait(false);
            },
        };
        var consumer = Consumer = new Consumer<TKey, TValue>(client, settings, options);
        Lease = new ConsumerLease(client, settings, kind, new LeasedConsumer(
            consumer.CommitAssignedAsync, () => consumer.CloseAsync(), consumer.Shared));
        try
        {
            begin(consumer);
            _records = consumer.Enumerate(control.Stopping, maySkip: true);
        }
        catch
        {
            _ = consumer.DisposeAsync().AsTask();
            throw;
        }

        control.Attach(Lease);
    }

    public Consumer<TKey, TValue> Consumer { get; }

    public ConsumerLease Lease { get; }

    /// <summary>Returns the record that the last read found, with its assignment. Call it once per record.</summary>
    public ReadRecord<TKey, TValue> Take()
    {
        if (!_hasTaken)
        {
            _hasTaken = true;
            Lease.Sinks.AddOfCurrentStream();
        }

        ClientTelemetry.CountConsumed(_records.Current, Consumer.GroupId);
        return new ReadRecord<TKey, TValue>(_records.Current, _records.CurrentOf!);
    }

    /// <summary>Starts reading the next record.</summary>
    /// <returns>The completed read, or null if its result will be passed to the callback.</returns>
    public Task<bool>? TryNext()
    {
        try
        {
            _pendingMoveNext = _records.MoveNextAsync().AsTask();    // allocates nothing if the read has completed
        }
        catch (OperationCanceledException) when (_control.Stopping.IsCancellationRequested)
        {
            return Task.FromCanceled<bool>(_control.Stopping);
        }
        catch (BrokerException unreadable)
        {
            return Task.FromException<bool>(unreadable);
        }

        if (_pendingMoveNext.IsCompletedSuccessfully)
        {
            return _pendingMoveNext;
        }

        _ = NotifyAsync(_pendingMoveNext);
        return null;
    }

    /// <summary>Passes a record that cannot be deserialized, if the stream's supervision says so.</summary>
    /// <returns>Null if the stream must fail.</returns>
    public SkippedRecord? TrySkip(Exception failure)
    {
        if (failure is not RecordFormatException || _decider(failure) == Directive.Stop || _records.SkipUnreadable() is not { } offset)
        {
            return null;
        }

        Lease.Log.Warning("The stream's supervision skips a record: {0}", failure.Message);
        return new SkippedRecord(_records.CurrentOf!, offset);
    }

    /// <summary>Stops reading. The consumer closes once the stream has committed what it has processed.</summary>
    /// <param name="failure">What the stream has failed with, or null.</param>
    public void End(Exception? failure)
    {
        Lease.EndSource(failure);
        if (failure is not null)
        {
            Lease.Log.Warning("The stream has failed, and its uncommitted records will be delivered again: {0}", failure.Message);
        }

        _ = EndAsync(failure, _control.IsStopRequested);
    }

    private async Task NotifyAsync(Task<bool> next)
    {
        await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _onNext(next);
    }

    private async Task EndAsync(Exception? failure, bool wasStopping)
    {
        try
        {
            await _control.CancelAsync().ConfigureAwait(false);
            await ((Task)_pendingMoveNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _records.DisposeAsync().ConfigureAwait(false);
            await Lease.ReleaseAsync().ConfigureAwait(false);
            if (wasStopping && failure is not null)
            {
                throw new BrokerException(SessionError.None, false, "The stream failed while it was stopping. Its uncommitted records will "
                    + $"be delivered again. {failure.Message}", failure);
            }

            _control.End(failure is null ? Lease.Sinks.Failure : null);
        }
        catch (Exception uncommitted)
        {
            _control.End(uncommitted);
        }
    }
}

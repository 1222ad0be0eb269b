namespace ActorBroker.Client.Wire;

/// <summary>The deadline, cancellation and retries of one call to the brokers. A subclass decides which errors are retried, and words the
/// exceptions.</summary>
/// <remarks>It needs no actor system, so that the command-line tool starts quickly.</remarks>
internal abstract class RetryingCall(TimeProvider clock, BackoffSettings backoff, BrokerRouter router)
{
    private readonly long _startedAt = clock.GetTimestamp();

    protected TimeSpan Elapsed => clock.GetElapsedTime(_startedAt);

    /// <param name="operation">Throws <see cref="BrokerUnavailableException"/> if it has reached no broker at any address.</param>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> operation, TimeSpan timeout, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, router.Closed, ct);
        try
        {
            return await RetryAsync(operation, linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw router.Closed.IsCancellationRequested ? ClosedError() : DeadlineError(timeout);
        }
        catch (Exception error) when (Translate(error) is { } translated)
        {
            throw translated;
        }
    }

    protected abstract bool ShouldRetry(BrokerException error);

    protected abstract void OnRetriableError(BrokerException error);

    protected abstract ClientClosedException ClosedError();

    protected abstract BrokerException DeadlineError(TimeSpan timeout);

    /// <summary>What the caller gets for an error that ends the call; null for the error itself.</summary>
    protected abstract BrokerException? Translate(Exception error);

    private async Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> operation, CancellationToken ct)
    {
        for (var pause = backoff.Min; ; pause = backoff.After(pause))
        {
            ct.ThrowIfCancellationRequested();
            try
            {
                return await operation(ct).ConfigureAwait(false);
            }
            catch (BrokerException error) when (ShouldRetry(error))
            {
                OnRetriableError(error);
                if (error is BrokerUnavailableException && router.FirstContact.IsGivenUp(Elapsed + pause)) throw;
                await Task.Delay(pause, clock, ct).ConfigureAwait(false);
            }
        }
    }
}

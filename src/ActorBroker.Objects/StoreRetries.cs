namespace ActorBroker.Objects;

/// <summary>Repeats requests to S3 or Azure with exponential backoff. It is for the tools: a node's actors retry by themselves.</summary>
/// <param name="warn">Called before each wait, from any thread.</param>
internal sealed class StoreRetries(TimeProvider clock, Action<string> warn)
{
    /// <summary>The waits add up to about half a minute.</summary>
    public const int AttemptsMax = 8;
    private static readonly ExponentialBackoff Delays = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(16));

    /// <summary>Checked before each retry. A write must not be repeated after the lock that it relies on has expired.</summary>
    public Func<bool> IsAllowed { get; set; } = () => true;

    public async Task<T> RunAsync<T>(Func<Task<T>> request, CancellationToken ct)
    {
        for (var (attempt, delay) = (1, Delays.Min); ; attempt++, delay = Delays.After(delay))
        {
            try
            {
                return await request().ConfigureAwait(false);
            }
            catch (ObjectStoreException failed) when (failed.IsTransient && attempt < AttemptsMax)
            {
                warn($"{failed.Message.TrimEnd('.')}. Retry {attempt} of {AttemptsMax - 1} follows in {delay.TotalSeconds:0.##} s");
                await Task.Delay(delay, clock, ct).ConfigureAwait(false);
                if (!IsAllowed())
                {
                    throw;
                }
            }
        }
    }
}

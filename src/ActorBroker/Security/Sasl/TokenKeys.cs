using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Security.Sasl;

/// <summary>Caches an issuer's signing keys, which can rotate at any time.</summary>
/// <remarks>Thread-safe. Concurrent callers share one download.</remarks>
/// <param name="read">Gets the issuer's JSON Web Key Set (RFC 7517).</param>
/// <param name="report">Receives the reason each time that the keys cannot be read.</param>
internal sealed class TokenKeys(Func<Task<string>> read, TimeProvider clock, Action<string>? report = null)
{
    /// <summary>Keeps tokens with unknown keys from causing constant requests to the issuer.</summary>
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private Download? _last;

    /// <param name="refresh">Requests a refresh, because no cached key matched.</param>
    /// <returns>An empty list if the keys are unavailable.</returns>
    public Task<IReadOnlyList<SecurityKey>> GetAsync(bool refresh)
    {
        var last = Volatile.Read(ref _last);
        if (last is not null
            && (!last.Keys.IsCompleted || clock.GetElapsedTime(last.At) < (refresh || last.Keys.Result.Count == 0 ? AgeMin : AgeMax)))
        {
            return last.Keys;
        }

        var done = new TaskCompletionSource<IReadOnlyList<SecurityKey>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var download = new Download(clock.GetTimestamp(), done.Task);
        var other = Interlocked.CompareExchange(ref _last, download, last);
        if (other != last)
        {
            return other!.Keys;
        }

        _ = ReadAsync(last, done);
        return download.Keys;
    }

    /// <summary>Keeps the previous keys while the issuer is unreachable.</summary>
    private async Task ReadAsync(Download? before, TaskCompletionSource<IReadOnlyList<SecurityKey>> done)
    {
        IReadOnlyList<SecurityKey> keys;
        string? problem;
        try
        {
            keys = [.. new JsonWebKeySet(await read().ConfigureAwait(false)).GetSigningKeys()];
            problem = keys.Count == 0 ? "it has no signing keys" : null;
        }
        catch (Exception cause)    // waiting callers must be completed after any failure
        {
            keys = before?.Keys.Result ?? [];
            problem = cause is ArgumentException ? "it is not a JSON Web Key Set" : cause.GetBaseException().Message.TrimEnd('.');
        }

        if (problem is not null) report?.Invoke(problem);
        done.SetResult(keys);
    }

    private sealed record Download(long At, Task<IReadOnlyList<SecurityKey>> Keys);
}

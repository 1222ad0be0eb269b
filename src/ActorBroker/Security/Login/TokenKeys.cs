using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Security.Login;

/// <summary>The keys that an issuer signs its tokens with. It may take new ones at any time.</summary>
/// <remarks>Any thread; those who ask at the same time share one look.</remarks>
/// <param name="read">Gets the issuer's JSON Web Key Set (RFC 7517).</param>
/// <param name="report">Receives the reason each time that the keys cannot be read.</param>
internal sealed class TokenKeys(Func<Task<string>> read, TimeProvider clock, Action<string>? report = null)
{
    /// <summary>Who sends tokens with keys that there are not does not have the issuer asked all the time.</summary>
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private Look? _last;

    /// <param name="isNew">Those that are known did not do.</param>
    /// <returns>None: they cannot be had.</returns>
    public Task<IReadOnlyList<SecurityKey>> GetAsync(bool isNew)
    {
        var last = Volatile.Read(ref _last);
        if (last is not null && (!last.Keys.IsCompleted || clock.GetElapsedTime(last.At) < (isNew || last.Keys.Result.Count == 0 ? AgeMin : AgeMax)))
        {
            return last.Keys;
        }

        var done = new TaskCompletionSource<IReadOnlyList<SecurityKey>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var look = new Look(clock.GetTimestamp(), done.Task);
        var other = Interlocked.CompareExchange(ref _last, look, last);
        if (other != last)
        {
            return other!.Keys;
        }

        _ = ReadAsync(last, done);
        return look.Keys;
    }

    /// <summary>While the issuer cannot be reached its old keys are good.</summary>
    private async Task ReadAsync(Look? before, TaskCompletionSource<IReadOnlyList<SecurityKey>> done)
    {
        IReadOnlyList<SecurityKey> keys;
        string? problem;
        try
        {
            keys = [.. new JsonWebKeySet(await read().ConfigureAwait(false)).GetSigningKeys()];
            problem = keys.Count == 0 ? "it has no signing keys" : null;
        }
        catch (Exception cause)    // whatever it is, those who wait have to hear of it
        {
            keys = before?.Keys.Result ?? [];
            problem = cause is ArgumentException ? "it is not a JSON Web Key Set" : cause.GetBaseException().Message.TrimEnd('.');
        }

        if (problem is not null) report?.Invoke(problem);
        done.SetResult(keys);
    }

    private sealed record Look(long At, Task<IReadOnlyList<SecurityKey>> Keys);
}

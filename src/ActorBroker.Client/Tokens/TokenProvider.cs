using System.Collections.Concurrent;

namespace ActorBroker.Client.Tokens;

/// <summary>Caches an access token, and renews it when it is needed after half of its lifetime. The other half bridges an outage of the
/// identity provider.</summary>
/// <remarks>Thread-safe. Concurrent callers share one request.</remarks>
internal sealed class TokenProvider(Func<Task<(string Token, TimeSpan Lifetime)>> request, TimeProvider clock)
{
    /// <summary>How long a renewal delays the callers that could still use the previous token.</summary>
    private static readonly TimeSpan RenewalWaitMax = TimeSpan.FromSeconds(1);

    /// <summary>With <see cref="RefusedAgeMin"/>, it keeps reconnecting clients from flooding the identity provider.</summary>
    private static readonly TimeSpan RequestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusedAgeMin = TimeSpan.FromSeconds(5);

    private static readonly ConcurrentDictionary<TokenEndpoint, WeakReference<TokenProvider>> InUse = [];

    private volatile Issued? _issued;
    private Renewal? _renewal;

    /// <summary>Equal credentials share a provider while it is in use. A link reads its settings anew for each measurement of its lag, and
    /// identity providers limit or bill tokens.</summary>
    public static TokenProvider For(TokenEndpoint endpoint)
    {
        var created = new TokenProvider(endpoint.RequestAsync, TimeProvider.System);
        foreach (var unused in InUse.Where(each => !each.Value.TryGetTarget(out _)))
        {
            InUse.TryRemove(unused);
        }

        return InUse.GetOrAdd(endpoint, new WeakReference<TokenProvider>(created)).TryGetTarget(out var shared) ? shared : created;
    }

    /// <returns>The provider whose <see cref="GetAsync"/> a callback is; null for an application's own callback.</returns>
    public static TokenProvider? Behind(Func<CancellationToken, Task<string>>? callback) => callback?.Target as TokenProvider;

    /// <exception cref="TokenException">There is no valid token, and the identity provider gives none.</exception>
    public async Task<string> GetAsync(CancellationToken ct)
    {
        var last = Volatile.Read(ref _renewal);
        if (_issued is { WasRefused: false } fresh && clock.GetElapsedTime(fresh.At) < fresh.Lifetime / 2)
        {
            return fresh.Token;
        }

        var renewal = last is not null && IsCurrent(last) ? last : StartRenewal(last);
        if (RenewalWaitMax - clock.GetElapsedTime(renewal.StartedAt) is { Ticks: > 0 } wait)
        {
            await ((Task)renewal.Done).WaitAsync(wait, clock, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (ValidToken() is { WasRefused: false } valid)
        {
            return valid.Token;
        }

        // A refused token is better than none: only one of the servers may refuse it.
        var (_, failure) = await renewal.Done.WaitAsync(ct).ConfigureAwait(false);
        return failure is null
            ? _issued!.Token
            : ValidToken()?.Token ?? throw new TokenException(failure.Message, failure is TokenException { IsPermanent: true });
    }

    /// <summary>Has a token replaced that a server has refused, as happens when its signing key is withdrawn.</summary>
    /// <returns>Whether a retry may help. It does not if the token was new.</returns>
    public bool OnRefused(string token) =>
        _issued is { } issued && (issued.Token != token || (issued.WasRefused = clock.GetElapsedTime(issued.At) >= RefusedAgeMin));

    private Issued? ValidToken() => _issued is { } issued && clock.GetElapsedTime(issued.At) < issued.Lifetime ? issued : null;

    private bool IsCurrent(Renewal renewal) =>
        !renewal.Done.IsCompleted || clock.GetElapsedTime(renewal.Done.Result.EndedAt) < RequestPause;

    private Renewal StartRenewal(Renewal? last)
    {
        var done = new TaskCompletionSource<(long, Exception?)>(TaskCreationOptions.RunContinuationsAsynchronously);
        var renewal = new Renewal(clock.GetTimestamp(), done.Task);
        if (Interlocked.CompareExchange(ref _renewal, renewal, last) is var other && other != last)
        {
            return other!;
        }

        _ = RenewAsync();
        return renewal;

        async Task RenewAsync()
        {
            try
            {
                var (token, lifetime) = await request().ConfigureAwait(false);
                _issued = new Issued(token, renewal.StartedAt, lifetime);
                done.SetResult((clock.GetTimestamp(), null));
            }
            catch (Exception cause)    // waiting callers must be completed after any failure
            {
                done.SetResult((clock.GetTimestamp(), cause));
            }
        }
    }

    private sealed record Issued(string Token, long At, TimeSpan Lifetime)
    {
        public bool WasRefused { get; set; }
    }

    private sealed record Renewal(long StartedAt, Task<(long EndedAt, Exception? Failure)> Done);
}

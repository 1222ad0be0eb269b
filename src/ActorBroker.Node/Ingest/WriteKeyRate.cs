using System.Net;
using ActorBroker.Limits;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Enforces a write key's byte rate on this node. Clients that send little have priority, so one client that floods the key
/// cannot lock out a site's visitors. A server that is the key's only client gets the whole rate.</summary>
/// <remarks>Thread-safe. The methods that admit throw <see cref="HttpRefusal"/>.</remarks>
internal sealed class WriteKeyRate(WriteKey key, TimeProvider clock)
{
    /// <summary>Addresses are hashed into this many shares, so any number of them takes no more memory.</summary>
    private const int Shares = 1024;

    /// <summary>A client is light while it sends less than this fraction of the rate.</summary>
    private const double LightFraction = 1.0 / 32;

    /// <summary>Heavy clients are admitted by the first, and light ones by the second. All spend the first.</summary>
    private readonly RateBudget _all = new(key.BytesPerSecond), _light = new(key.BytesPerSecond);
    private readonly RateBudget[] _shares =
        [.. Enumerable.Range(0, Shares).Select(_ => new RateBudget(key.BytesPerSecond * LightFraction))];

    public WriteKey Key => key;

    private TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>Refuses a request before its body is read, if a request of any size would be refused.</summary>
    public void AdmitUnread(IPAddress? client) => RequireRoom(BudgetOf(ShareOf(client)));

    public void Admit(IPAddress? client, long bytes)
    {
        var share = ShareOf(client);
        share.Spend(bytes, Now);
        var budget = BudgetOf(share);
        RequireRoom(budget);
        _all.Spend(bytes, Now);
        if (budget == _light) _light.Spend(bytes, Now);
    }

    /// <summary>Charges more for a request that was admitted.</summary>
    public void Add(IPAddress? client, long bytes)
    {
        if (bytes == 0) return;
        var share = ShareOf(client);
        share.Spend(bytes, Now);
        _all.Spend(bytes, Now);
        if (BudgetOf(share) == _light) _light.Spend(bytes, Now);
    }

    private RateBudget BudgetOf(RateBudget share) => share.DebtAt(Now) == TimeSpan.Zero ? _light : _all;

    private void RequireRoom(RateBudget budget)
    {
        if (budget.DebtAt(Now) is not { Ticks: > 0 } debt) return;

        var seconds = (int)Math.Ceiling(debt.TotalSeconds);
        var message = $"The write key {key.Name} has exceeded its bytes-per-second of {key.BytesPerSecond}. Send it again in {seconds} s.";
        throw new HttpRefusal(StatusCodes.Status429TooManyRequests, message) { RetrySeconds = seconds };
    }

    /// <summary>One IPv6 client has all addresses with the same first eight bytes.</summary>
    private RateBudget ShareOf(IPAddress? client)
    {
        Span<byte> address = stackalloc byte[16];
        var length = 0;
        (client is { IsIPv4MappedToIPv6: true } ? client.MapToIPv4() : client)?.TryWriteBytes(address, out length);
        var hash = default(HashCode);
        hash.AddBytes(address[..Math.Min(length, 8)]);
        return _shares[(uint)hash.ToHashCode() % Shares];
    }
}

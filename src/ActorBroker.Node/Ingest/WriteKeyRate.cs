using System.Net;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Enforces a write key's byte rate on this node. Its clients share it equally, so one that floods the key cannot lock out a
/// site's visitors or servers. A server that is the key's only client gets the whole rate.</summary>
/// <remarks>Thread-safe. The methods that admit throw <see cref="HttpRefusal"/>.</remarks>
internal sealed class WriteKeyRate(WriteKey key, TimeProvider clock)
{
    private readonly FairBudget _budget = new(key.BytesPerSecond, clock);

    public WriteKey Key => key;

    /// <summary>Refuses a request before its body is read, if a request of any size would be refused.</summary>
    public void AdmitUnread(IPAddress? client) => RequireRoom(client, bytes: 0);

    public void Admit(IPAddress? client, long bytes)
    {
        RequireRoom(client, bytes);
        Add(client, bytes);
    }

    /// <summary>Charges more for a request that was admitted.</summary>
    public void Add(IPAddress? client, long bytes)
    {
        if (bytes > 0) _budget.Spend(Sender.Of(client), bytes);
    }

    private void RequireRoom(IPAddress? client, long bytes)
    {
        if (_budget.WaitOf(Sender.Of(client), bytes) is not { Ticks: > 0 } wait) return;

        var seconds = (int)Math.Ceiling(wait.TotalSeconds);
        var message = $"The write key {key.Name} has exceeded its bytes-per-second of {key.BytesPerSecond}. Send it again in {seconds} s.";
        throw new HttpRefusal(StatusCodes.Status429TooManyRequests, message) { RetrySeconds = seconds };
    }
}

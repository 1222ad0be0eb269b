using ActorBroker.Limits;
using Akka.Actor;

namespace ActorBroker.Security.Audit;

/// <summary>Takes down who wanted what. Never holds anybody up: what there is no time for is counted.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="writer">An <see cref="AuditActor"/>.</param>
internal sealed class AuditTrail(IActorRef writer, int node, TimeProvider clock)
{
    private const int WaitingMax = 10_000;
    private const int LettersMax = 250;

    /// <summary>Nobody washes the log away by being refused: of one address so many refusals are taken down a minute, and of all together so many.</summary>
    private readonly LogGate _refusals = new(clock, TimeSpan.FromMinutes(1), linesMax: 2000, addressLinesMax: 200);
    private readonly Backlog _waiting = new(WaitingMax);

    /// <summary>How many changes can be taken down for certain: 0 to 5,000. The rest of the room is for those who come meanwhile.</summary>
    public int RoomForChanges => (int)Math.Max(0, (WaitingMax / 2) - _waiting.Count);

    public void Add(string user, string address, string? clientId, string action, string what, string? refusal = null)
    {
        var held = 0L;
        if (refusal is not null && !_refusals.TryPass(out held, address))
        {
            return;
        }

        _waiting.Miss(held);
        if (!_waiting.TryAdd())
        {
            return;
        }

        writer.Tell(new WriteAudit(this, new AuditEntry(
            clock.GetUtcNow(), node, Words.Cut(user, LettersMax), address, clientId is null ? null : Words.Cut(clientId, LettersMax), action, Words.Cut(what, 4 * LettersMax),
            refusal is null ? null : Words.Cut(refusal, 2 * LettersMax), (int)_waiting.TakeMissing())), ActorRefs.NoSender);
    }

    public void OnWritten() => _waiting.Remove();
}

/// <summary>Command to an <see cref="AuditActor"/>.</summary>
internal sealed record WriteAudit(AuditTrail From, AuditEntry Entry);

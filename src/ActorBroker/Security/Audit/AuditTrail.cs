using ActorBroker.Limits;
using ActorBroker.Security.Access;
using Akka.Actor;

namespace ActorBroker.Security.Audit;

/// <summary>Takes down who wanted what. Never holds anybody up: what there is no time for is counted.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="writer">An <see cref="AuditActor"/>.</param>
internal sealed class AuditTrail(IActorRef writer, int node, TimeProvider clock)
{
    /// <summary>The action of who says who it is. Where that is refused, the user is only a name that somebody has claimed.</summary>
    public const string Login = "Login";

    /// <summary>The action of who is turned away before any request of theirs is looked at.</summary>
    public const string Connect = "Connect";

    private const int WaitingMax = 10_000;
    private const int LettersMax = 250;

    // Nobody washes the log away by being refused, and nobody alone uses up the room of a user: strangers are counted by address, and apart from users, who are counted by name.
    private readonly LogGate _strangers = Gate(clock);
    private readonly LogGate _users = Gate(clock);
    private readonly LogGate _repeatedLogins = Gate(clock);
    private readonly Backlog _waiting = new(WaitingMax);

    /// <summary>How many changes can be taken down for certain: 0 to 5,000. The rest of the room is for those who come meanwhile.</summary>
    public int RoomForChanges => (int)Math.Max(0, (WaitingMax / 2) - _waiting.Count);

    public void Add(string user, string address, string? clientId, string action, string what, string? refusal = null)
    {
        var held = 0L;
        if (refusal is not null && !(action == Login || user == ClientRights.Anonymous ? _strangers.TryPass(out held, address) : _users.TryPass(out held, user)))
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

    /// <summary>Takes down a login of the kind that comes with each request: the same one once a minute.</summary>
    public void AddRepeatedLogin(string user, string address, string clientId, string how)
    {
        if (_repeatedLogins.TryPass(out _, user, subject: (user, address, clientId, how)))
        {
            Add(user, address, clientId, Login, how);
        }
    }

    public void OnWritten() => _waiting.Remove();

    private static LogGate Gate(TimeProvider clock) => new(clock, TimeSpan.FromMinutes(1), linesMax: 2000, sourceLinesMax: 200);
}

/// <summary>Command to an <see cref="AuditActor"/>.</summary>
internal sealed record WriteAudit(AuditTrail From, AuditEntry Entry);

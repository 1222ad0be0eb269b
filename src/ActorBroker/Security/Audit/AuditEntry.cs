using System.Text.Json;

namespace ActorBroker.Security.Audit;

/// <summary>Who wanted what, from where, and whether it was allowed. It has no secrets, and nothing of what records hold.</summary>
/// <param name="ClientId">What the client calls itself; null: nothing.</param>
/// <param name="Action">The kind of a request, or <c>Login</c>.</param>
/// <param name="What">What it was about.</param>
/// <param name="Refusal">Why it was not allowed; null: it was.</param>
/// <param name="Missing">Entries before this one that there was no time to write, or that were refusals above their limit.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditEntry(DateTimeOffset Time, int Node, string User, string Address, string? ClientId, string Action, string What, string? Refusal, int Missing = 0)
{
    /// <summary>One line of JSON.</summary>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(new
    {
        time = Time,
        node = Node,
        user = User,
        address = Address,
        client = ClientId,
        action = Action,
        what = What,
        allowed = Refusal is null,
        refusal = Refusal,
        missing = Missing,
    });
}

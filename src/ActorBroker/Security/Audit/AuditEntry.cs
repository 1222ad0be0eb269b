using System.Text.Json;

namespace ActorBroker.Security.Audit;

/// <summary>One audited action: its user, origin and outcome. It contains no secrets and no record data.</summary>
/// <param name="ClientId">The client ID, if any.</param>
/// <param name="Action">The kind of a request, or <c>Authentication</c>.</param>
/// <param name="What">The affected resources.</param>
/// <param name="Refusal">Why the action was denied, or null if it was allowed.</param>
/// <param name="Missing">The number of earlier entries dropped because of a full backlog or the rate limit on denials.</param>
internal sealed record AuditEntry(
    DateTimeOffset Time, int Node, string User, string Address, string? ClientId, string Action, string What, string? Refusal,
    int Missing = 0)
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

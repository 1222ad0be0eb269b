using System.Collections.Immutable;

namespace ActorBroker.Security.Sasl;

/// <summary>SASL authentication settings.</summary>
/// <param name="Administrators">Users defined in the node's settings, who can authenticate before the cluster has any users.</param>
/// <param name="Tokens">Null if OAuth tokens are not accepted.</param>
internal sealed record AuthenticationSettings(ImmutableDictionary<string, ScramCredential> Administrators, TokenSettings? Tokens)
{
    public static readonly AuthenticationSettings None = new(ImmutableDictionary<string, ScramCredential>.Empty, null);
}

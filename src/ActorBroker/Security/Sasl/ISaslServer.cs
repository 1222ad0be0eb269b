using System.Collections.Frozen;

namespace ActorBroker.Security.Sasl;

/// <summary>The server side of one SASL exchange (RFC 4422).</summary>
/// <remarks>Owner: the client's session; one message at a time.</remarks>
internal interface ISaslServer
{
    /// <summary>Processes the client's next message.</summary>
    /// <param name="message">Valid during the call only.</param>
    ValueTask<SaslStep> EvaluateAsync(ReadOnlyMemory<byte> message);
}

/// <summary>The result of one step of a SASL exchange.</summary>
/// <param name="Response">For the client.</param>
/// <param name="User">The authenticated user, or null if the exchange is incomplete.</param>
/// <param name="Refusal">Why authentication failed, for the log, or null.</param>
/// <param name="Claimed">The claimed user name of a failed attempt.</param>
/// <param name="Until">When the client must re-authenticate, or null for never.</param>
internal sealed record SaslStep(
    byte[] Response, string? User = null, string? Refusal = null, DateTimeOffset? Until = null, string? Claimed = null)
{
    /// <summary>The credential that authenticated the user, or null if no password was used.</summary>
    public ScramCredential? Password { get; init; }

    /// <inheritdoc cref="Access.UserIdentity.Groups"/>
    public FrozenSet<string> Groups { get; init; } = [];

    public static SaslStep Refused(string why, string? claimed = null) => new([], Refusal: why, Claimed: claimed);
}

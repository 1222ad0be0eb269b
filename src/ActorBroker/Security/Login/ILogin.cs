namespace ActorBroker.Security.Login;

/// <summary>One attempt to log in by one SASL mechanism (RFC 4422).</summary>
/// <remarks>Owner: the client's session; one message at a time.</remarks>
internal interface ILogin
{
    /// <summary>Takes the client's next message.</summary>
    /// <param name="message">Valid during the call only.</param>
    ValueTask<LoginStep> HearAsync(ReadOnlyMemory<byte> message);
}

/// <summary>What follows from a client's message.</summary>
/// <param name="Answer">For the client.</param>
/// <param name="User">Who it has proved to be; null: not yet.</param>
/// <param name="Refusal">Why it is not let in, for the log; null: nothing speaks against it.</param>
/// <param name="Claimed">Who it has said it is, where it is refused.</param>
/// <param name="Until">When it has to prove it again; null: never.</param>
internal sealed record LoginStep(byte[] Answer, string? User = null, string? Refusal = null, DateTimeOffset? Until = null, string? Claimed = null)
{
    /// <summary>By which it has proved it; null: by none.</summary>
    public ScramCredential? Password { get; init; }

    public static LoginStep Refused(string why, string? claimed = null) => new([], Refusal: why, Claimed: claimed);
}

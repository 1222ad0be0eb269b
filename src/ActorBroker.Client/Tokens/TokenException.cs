namespace ActorBroker.Client.Tokens;

/// <summary>The identity provider gave no token. The message has no secret.</summary>
/// <param name="isPermanent">Whether the settings are at fault, so that a retry cannot help.</param>
internal sealed class TokenException(string message, bool isPermanent) : HttpRequestException(message)
{
    public bool IsPermanent { get; } = isPermanent;
}

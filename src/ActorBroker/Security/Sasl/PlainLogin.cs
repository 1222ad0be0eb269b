using System.Text;

namespace ActorBroker.Security.Sasl;

/// <summary>SASL/PLAIN (RFC 4616): the client sends its name and password.</summary>
internal sealed class PlainLogin(UserDirectory users) : ILogin
{
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <param name="message"><c>[authzid] NUL name NUL password</c></param>
    public ValueTask<LoginStep> HearAsync(ReadOnlyMemory<byte> message) => new(Hear(message.Span));

    private LoginStep Hear(ReadOnlySpan<byte> message)
    {
        string[] parts;
        try
        {
            parts = Strict.GetString(message).Split('\0');
        }
        catch (DecoderFallbackException)
        {
            return LoginStep.Refused("its name or password is not UTF-8");
        }

        return parts is not [var asWhom, { Length: > 0 } user, var password] ? LoginStep.Refused("its message is not valid PLAIN")
            : users.Recognize(user, password) is not { } kept ? LoginStep.Refused("wrong user or password", user)
            : asWhom.Length > 0 && asWhom != user ? LoginStep.Refused("its authorization ID differs from the authenticated user", user)
            : new LoginStep([], user) { Password = kept };
    }
}

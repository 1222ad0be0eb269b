using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Security.Sasl;

/// <summary>SASL/SCRAM (RFC 5802, RFC 7677): mutual authentication without sending the password.</summary>
/// <param name="nonce">Random for each exchange; printable, without commas.</param>
internal sealed class ScramSaslServer(ScramMechanism mechanism, UserDirectory users, string nonce) : ISaslServer
{
    private const string WrongCredentials = "wrong user or password";
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private ScramCredential? _credential;
    private string _user = "";
    private string _binding = "";
    private string _nonces = "";
    private string _authMessagePrefix = "";

    public ValueTask<SaslStep> EvaluateAsync(ReadOnlyMemory<byte> message)
    {
        string text;
        try
        {
            text = StrictUtf8.GetString(message.Span);
        }
        catch (DecoderFallbackException)
        {
            return new(SaslStep.Refused("its message is not UTF-8"));
        }

        return new(_credential is null ? EvaluateFirst(text) : EvaluateFinal(text, _credential));
    }

    /// <param name="message"><c>n,[a=authzid],n=name,r=nonce[,extensions]</c></param>
    private SaslStep EvaluateFirst(string message)
    {
        var parts = message.Split(',');
        if (parts.Length < 4 || parts[0] is not ("n" or "y") || !parts[2].StartsWith("n=", StringComparison.Ordinal)
            || !parts[3].StartsWith("r=", StringComparison.Ordinal) || parts[3].Length == 2)
        {
            return SaslStep.Refused(
                parts[0].StartsWith("p=", StringComparison.Ordinal)
                    ? "it requires channel binding, which is not supported"
                    : "its first message is not valid SCRAM");
        }

        if (NameIn(parts[2][2..]) is not { Length: > 0 } user)
        {
            return SaslStep.Refused("its user name is not correctly encoded for SCRAM");
        }

        if (parts[1].Length > 0 && parts[1] != $"a={parts[2][2..]}")
        {
            return SaslStep.Refused("its authorization ID differs from the authenticated user");
        }

        if (parts.Length > 4)
        {
            return SaslStep.Refused($"it requires extensions ({parts[4].Split('=')[0]}), which are not supported");
        }

        _user = user;
        _credential = users.Find(user, mechanism);
        _binding = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{parts[0]},{parts[1]},"));
        _nonces = parts[3][2..] + nonce;
        var response = string.Create(
            CultureInfo.InvariantCulture, $"r={_nonces},s={Convert.ToBase64String(_credential.Salt)},i={_credential.Iterations}");
        _authMessagePrefix = $"{parts[2]},{parts[3]},{response}";
        return new SaslStep(Encoding.UTF8.GetBytes(response));
    }

    /// <param name="message"><c>c=binding,r=both nonces,p=proof</c></param>
    private SaslStep EvaluateFinal(string message, ScramCredential credential)
    {
        var parts = message.Split(',');
        var proof = new byte[Scram.HashBytes(mechanism)];
        // librdkafka up to 2.6 sends its nonce twice. The server's nonce, which prevents replay, is at the end.
        if (parts.Length != 3 || parts[0] != $"c={_binding}" || !parts[1].StartsWith("r=", StringComparison.Ordinal)
            || !parts[1].EndsWith(_nonces, StringComparison.Ordinal) || !parts[2].StartsWith("p=", StringComparison.Ordinal)
            || !Convert.TryFromBase64String(parts[2][2..], proof, out var length) || length != proof.Length)
        {
            return SaslStep.Refused("its final message does not match the first one");
        }

        var authMessage = Encoding.UTF8.GetBytes($"{_authMessagePrefix},{parts[0]},{parts[1]}");
        var key = Scram.Combine(mechanism, proof, credential.StoredKey, authMessage);
        return CryptographicOperations.FixedTimeEquals(Scram.Hash(mechanism, key), credential.StoredKey)
            ? new SaslStep(
                Encoding.UTF8.GetBytes($"v={Convert.ToBase64String(Scram.Hmac(mechanism, credential.ServerKey, authMessage))}"),
                _user)
            { Password = credential }
            : SaslStep.Refused(WrongCredentials, _user);
    }

    /// <summary>Decodes =2C to a comma and =3D to an equals sign. Returns null for any other escape.</summary>
    private static string? NameIn(string text)
    {
        var name = text.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "\0", StringComparison.Ordinal);
        return name.Contains('=', StringComparison.Ordinal) || text.Contains('\0', StringComparison.Ordinal)
            ? null
            : name.Replace('\0', '=');
    }
}

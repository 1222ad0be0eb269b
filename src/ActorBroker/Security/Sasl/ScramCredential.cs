using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Security.Sasl;

/// <summary>A stored password verifier. It cannot itself be used to authenticate (RFC 5802, RFC 7677).</summary>
internal sealed record ScramCredential(
    [property: JsonPropertyName("Mechanism")] ScramMechanism Mechanism,
    [property: JsonPropertyName("Iterations")] int Iterations,
    [property: JsonPropertyName("Salt")] byte[] Salt,
    [property: JsonPropertyName("StoredKey")] byte[] StoredKey,
    [property: JsonPropertyName("ServerKey")] byte[] ServerKey)
{
    /// <summary>Above this, one authentication would take a tenth of a second of CPU time.</summary>
    public const int IterationsMax = 100_000;

    private const int SaltBytesMax = 256;

    /// <param name="salt">Random, and unique to this credential.</param>
    public static ScramCredential Of(ScramMechanism mechanism, string password, byte[] salt, int iterations = Scram.IterationsMin) =>
        FromSalted(mechanism, Scram.SaltedPassword(mechanism, password, salt, iterations), salt, iterations);

    /// <param name="saltedPassword">Computed by the client, so that it never sends the password.</param>
    public static ScramCredential FromSalted(ScramMechanism mechanism, byte[] saltedPassword, byte[] salt, int iterations) => new(
        mechanism, iterations, salt, Scram.Hash(mechanism, Scram.ClientKey(mechanism, saltedPassword)),
        Scram.ServerKey(mechanism, saltedPassword));

    /// <summary>Parses the output of <see cref="Scram.Keep"/>. Returns null for invalid text.</summary>
    public static ScramCredential? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var parts = text.Split('$', ':');
        if (parts.Length != 5 || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var iterations))
        {
            return null;
        }

        if (Scram.Find(parts[0]) is not { } mechanism)
        {
            return null;
        }

        var credential = new ScramCredential(mechanism, iterations, Bytes(parts[2]), Bytes(parts[3]), Bytes(parts[4]));
        return credential.FindProblem() is null ? credential : null;
    }

    /// <summary>Returns why the credential is invalid, or null.</summary>
    public string? FindProblem() =>
        !Enum.IsDefined(Mechanism) ? $"there is no SCRAM mechanism {(sbyte)Mechanism}"
        : Iterations is < Scram.IterationsMin or > IterationsMax
        ? $"{Iterations} iterations; the allowed range is {Scram.IterationsMin} to {IterationsMax}"
        : Salt.Length is 0 or > SaltBytesMax ? $"a salt of {Salt.Length} bytes; it must have 1 to {SaltBytesMax}"
        : StoredKey.Length != Scram.HashBytes(Mechanism) || ServerKey.Length != Scram.HashBytes(Mechanism) ? "keys of the wrong length"
        : null;

    /// <summary>Verifies a password in constant time.</summary>
    public bool Matches(string password) =>
        CryptographicOperations.FixedTimeEquals(Of(Mechanism, password, Salt, Iterations).StoredKey, StoredKey);

    public override string ToString() => Scram.NameOf(Mechanism);    // keeps the keys out of logs

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    internal string ToVerifier() => $"{Scram.NameOf(Mechanism)}${Iterations}:{Convert.ToBase64String(Salt)}"
        + $"${Convert.ToBase64String(StoredKey)}:{Convert.ToBase64String(ServerKey)}";

    private static byte[] Bytes(string base64)
    {
        var bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out var count) ? bytes[..count] : [];
    }
}

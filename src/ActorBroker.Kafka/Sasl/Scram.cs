using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Kafka.Sasl;

/// <summary>A SCRAM mechanism. Values are the Kafka protocol's codes (KIP-554).</summary>
internal enum ScramMechanism : sbyte
{
    Sha256 = 1,
    Sha512 = 2,
}

/// <summary>
/// SCRAM computations shared by client and server, named as in RFC 5802, section 3. As in Kafka clients, user names and passwords are not
/// normalized.
/// </summary>
internal static class Scram
{
    public const int IterationsMin = 4096;

    /// <summary>The length of a generated salt.</summary>
    public const int SaltBytes = 16;

    public static string NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";

    /// <summary>Returns the SCRAM mechanism with this name, or null.</summary>
    public static ScramMechanism? Find(string name) =>
        Enum.GetValues<ScramMechanism>().Select(each => (ScramMechanism?)each).FirstOrDefault(each => NameOf(each!.Value) == name);

    public static int HashBytes(ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;

    /// <summary>Derives the salted password. The cost grows with the iteration count, to slow down password guessing.</summary>
    public static byte[] SaltedPassword(ScramMechanism mechanism, string password, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(
        Encoding.UTF8.GetBytes(password), salt, iterations,
        mechanism == ScramMechanism.Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512, HashBytes(mechanism));

    /// <summary>Derives the credential that a server stores for a password, in PostgreSQL's format:
    /// <c>SCRAM-SHA-256$4096:salt$StoredKey:ServerKey</c>.</summary>
    public static string Keep(ScramMechanism mechanism, string password, byte[] salt, int iterations = IterationsMin)
    {
        var salted = SaltedPassword(mechanism, password, salt, iterations);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{NameOf(mechanism)}${iterations}:"
                + $"{Convert.ToBase64String(salt)}${Convert.ToBase64String(Hash(mechanism, ClientKey(mechanism, salted)))}:"
                + $"{Convert.ToBase64String(ServerKey(mechanism, salted))}");
    }

    public static byte[] ClientKey(ScramMechanism mechanism, byte[] saltedPassword) => Hmac(mechanism, saltedPassword, "Client Key"u8);

    public static byte[] ServerKey(ScramMechanism mechanism, byte[] saltedPassword) => Hmac(mechanism, saltedPassword, "Server Key"u8);

    public static byte[] Hmac(ScramMechanism mechanism, ReadOnlySpan<byte> key, ReadOnlySpan<byte> text) =>
        mechanism == ScramMechanism.Sha256 ? HMACSHA256.HashData(key, text) : HMACSHA512.HashData(key, text);

    public static byte[] Hash(ScramMechanism mechanism, ReadOnlySpan<byte> text) =>
        mechanism == ScramMechanism.Sha256 ? SHA256.HashData(text) : SHA512.HashData(text);

    /// <summary>XORs with the ClientSignature, which turns the ClientKey into the ClientProof, or the proof back into the key.</summary>
    /// <param name="said">The AuthMessage: the first messages of both sides, and the client's final message without its proof.</param>
    public static byte[] Combine(ScramMechanism mechanism, byte[] keyOrProof, byte[] storedKey, ReadOnlySpan<byte> said)
    {
        ArgumentNullException.ThrowIfNull(keyOrProof);
        var result = Hmac(mechanism, storedKey, said);
        for (var i = 0; i < result.Length; i++)
        {
            result[i] ^= keyOrProof[i];
        }

        return result;
    }
}

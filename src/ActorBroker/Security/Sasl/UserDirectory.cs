using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Security.Sasl;

/// <summary>Looks up credentials. Unknown users get a decoy, so that neither responses nor timing reveal which users exist.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="find">The credentials of a user, one for each mechanism; none: there is no such user.</param>
/// <param name="secret">The key from which decoys are derived.</param>
internal sealed class UserDirectory(Func<string, IReadOnlyList<ScramCredential>> find, byte[] secret)
{
    public ScramCredential Find(string user, ScramMechanism mechanism) =>
        find(user).FirstOrDefault(each => each.Mechanism == mechanism) ?? Decoy(user, mechanism);

    /// <summary>Returns the user's credential if the password is correct, otherwise null.</summary>
    public ScramCredential? Verify(string user, string password)
    {
        var credential = find(user) is [var known, ..] ? known : Decoy(user, ScramMechanism.Sha256);
        return credential.Matches(password) ? credential : null;
    }

    /// <summary>Whether the user still has the credential that a session authenticated with.</summary>
    public bool Has(string user, ScramCredential password) =>
        find(user).Any(each => each.StoredKey.AsSpan().SequenceEqual(password.StoredKey));

    /// <summary>A key that all nodes have, and that changes with any of the user's passwords; null for an unknown user.</summary>
    public byte[]? SigningKeyOf(string user) =>
        find(user) is [_, ..] known ? [.. known.OrderBy(each => each.Mechanism).SelectMany(each => each.ServerKey)] : null;

    /// <summary>A credential that matches no password. Like a real one, it is stable per user and differs per mechanism.</summary>
    private ScramCredential Decoy(string user, ScramMechanism mechanism)
    {
        var salt = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes($"{mechanism} {user}"))[..Scram.SaltBytes];
        return new ScramCredential(
            mechanism, Scram.IterationsMin, salt, Scram.Hmac(mechanism, secret, salt), Scram.Hmac(mechanism, salt, secret));
    }
}

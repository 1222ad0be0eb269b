using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Security.Login;

/// <summary>Finds what is kept of a user's password. For users that there are not it finds something, too, so that nobody can tell them apart by asking, or by time.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="find">The credentials of a user, one for each mechanism; none: there is no such user.</param>
/// <param name="secret">The node's own.</param>
internal sealed class UserDirectory(Func<string, IReadOnlyList<ScramCredential>> find, byte[] secret)
{
    public ScramCredential Find(string user, ScramMechanism mechanism) => find(user).FirstOrDefault(each => each.Mechanism == mechanism) ?? Decoy(user, mechanism);

    /// <summary>What is kept of the user's password, if this is it; else null.</summary>
    public ScramCredential? Recognize(string user, string password)
    {
        var kept = find(user) is [var known, ..] ? known : Decoy(user, ScramMechanism.Sha256);
        return kept.Matches(password) ? kept : null;
    }

    /// <summary>Whether the user still has the password that a login was by.</summary>
    public bool Has(string user, ScramCredential password) => find(user).Any(each => each.StoredKey.AsSpan().SequenceEqual(password.StoredKey));

    /// <summary>A key that all nodes have, and that changes with any of the user's passwords; null for an unknown user.</summary>
    public byte[]? SigningKeyOf(string user) =>
        find(user) is [_, ..] known ? [.. known.OrderBy(each => each.Mechanism).SelectMany(each => each.ServerKey)] : null;

    /// <summary>Always the same for a name, another one for each mechanism as with real users, and no password fits.</summary>
    private ScramCredential Decoy(string user, ScramMechanism mechanism)
    {
        var salt = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes($"{mechanism} {user}"))[..Scram.SaltBytes];
        return new ScramCredential(
            mechanism, Scram.IterationsMin, salt, Scram.Hmac(mechanism, secret, salt), Scram.Hmac(mechanism, salt, secret));
    }
}

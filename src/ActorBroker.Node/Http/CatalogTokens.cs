using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Node;

/// <summary>Bearer tokens for the Iceberg catalog, for engines that support only OAuth 2: <c>USER~EXPIRY~SIGNATURE</c>.</summary>
/// <remarks>Thread-safe. A token is signed with a key from the user's stored credential. So every node accepts it, also after a restart,
/// and changing the password or removing the user revokes it.</remarks>
/// <param name="keyOf">Returns null for an unknown user, whose token is never accepted.</param>
internal sealed class CatalogTokens(Func<string, byte[]?> keyOf, TimeProvider clock)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>Not a dot: clients take a token with three dotted parts for a JWT.</summary>
    private const char Separator = '~';

    /// <summary>Tells these tokens from JWTs, which never contain the separator.</summary>
    public static bool HasForm(string token) => token.Contains(Separator, StringComparison.Ordinal);

    public string Issue(string user) => Sign(keyOf(user) ?? [], user, (clock.GetUtcNow() + Lifetime).ToUnixTimeSeconds());

    /// <returns>Null if the token is malformed, forged, expired or revoked.</returns>
    public string? UserOf(string? token)
    {
        if (token?.Split(Separator, 3) is not [var name, var time, _] || !Base64Url.IsValid(name)
            || !long.TryParse(time, CultureInfo.InvariantCulture, out var expiry) || expiry <= clock.GetUtcNow().ToUnixTimeSeconds())
        {
            return null;
        }

        var user = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name));
        var key = keyOf(user);
        var expected = Encoding.UTF8.GetBytes(Sign(key ?? [], user, expiry));
        return CryptographicOperations.FixedTimeEquals(expected, Encoding.UTF8.GetBytes(token)) && key is not null ? user : null;
    }

    private static string Sign(byte[] key, string user, long expiry)
    {
        var claims = $"{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user))}{Separator}{expiry}";

        // The prefix keeps these apart from the messages that SCRAM signs with the same key.
        var signature = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"iceberg catalog token {claims}"));
        return $"{claims}{Separator}{Base64Url.EncodeToString(signature)}";
    }
}

using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Security.Access;

namespace ActorBroker.Security.Sasl;

/// <summary>Remembers valid tokens by their hash, because an HTTP client sends its token with every request.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TokenCache(TimeProvider clock)
{
    /// <summary>The total length of the remembered tokens, with which the size of their groups grows.</summary>
    public const int CharactersMax = 4 * ByteSizes.MiB;

    /// <summary>How long a token outlives the node's knowledge that its key was withdrawn.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, (UserIdentity User, long At)> _users = [];
    private int _characters;

    /// <summary>The caller checks whether the token has expired since.</summary>
    public UserIdentity? Find(string token) =>
        _users.TryGetValue(Hash(token), out var entry) && clock.GetElapsedTime(entry.At) < AgeMax ? entry.User : null;

    public void Add(string token, UserIdentity user)
    {
        if (Interlocked.Add(ref _characters, token.Length) > CharactersMax)
        {
            Volatile.Write(ref _characters, token.Length);
            _users.Clear();
        }

        _users[Hash(token)] = (user, clock.GetTimestamp());
    }

    private static string Hash(string token) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}

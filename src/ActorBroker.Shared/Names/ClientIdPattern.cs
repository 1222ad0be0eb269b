using System.Text;

namespace ActorBroker;

/// <summary>Reduces a client ID to the part that the instances of one application share.</summary>
internal static class ClientIdPattern
{
    public const char Wildcard = '*';

    /// <summary>A shorter group of a UUID may be a word, such as "feed", but it follows a group that is replaced.</summary>
    private const int HexWordMin = 8;

    /// <summary>Replaces each run of words that look generated, such as numbers, UUIDs and hashes, with <c>*</c>.</summary>
    public static string Of(string clientId)
    {
        var pattern = new StringBuilder(clientId.Length);
        var wildcardEnd = -1;
        for (var at = 0; at < clientId.Length;)
        {
            var (start, hasDigit, isHex) = (at, false, true);
            for (; at < clientId.Length && (char.IsAsciiLetterOrDigit(clientId[at]) || clientId[at] == Wildcard); at++)
            {
                hasDigit |= !char.IsAsciiLetter(clientId[at]);
                isHex &= char.IsAsciiHexDigit(clientId[at]);
            }

            var followsWildcard = wildcardEnd >= 0 && pattern.Length == wildcardEnd + 1;
            if (at == start)
            {
                pattern.Append(clientId[at++]);
            }
            else if (!hasDigit && !(isHex && (followsWildcard || at - start >= HexWordMin)))
            {
                pattern.Append(clientId, start, at - start);
            }
            else if (followsWildcard)
            {
                pattern.Length = wildcardEnd;
            }
            else
            {
                wildcardEnd = pattern.Append(Wildcard).Length;
            }
        }

        return pattern.ToString();
    }
}

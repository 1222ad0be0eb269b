using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Node;

/// <summary>The key in a path such as <c>/topics/orders/keys/17</c>.</summary>
internal static class KeyPath
{
    /// <summary>The parameter that makes the key hexadecimal. The server refuses a path with %00.</summary>
    public const string Hex = "hex";

    /// <summary>Decodes the raw path, because the server's decoding cannot tell %2F from %252F, and loses bytes that are not
    /// UTF-8.</summary>
    public static byte[] KeyOf(HttpContext context, int fromEnd)
    {
        var segments = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].TrimEnd('/').Split('/');
        if (segments.Length <= fromEnd + 1 || segments[^(fromEnd + 1)] != "keys" || segments[^fromEnd] is "." or "..")
        {
            throw HttpRefusal.BadRequest("The path must be /topics/NAME/keys/KEY, without the segments . and ..");
        }

        if (context.Request.Query.TryGetValue(Hex, out var flag))
        {
            var digits = segments[^fromEnd];
            return flag.ToString() is not ("" or "true") ? throw HttpRefusal.BadRequest($"Write ?{Hex} without a value, or leave it out.")
                : digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits)
                : throw HttpRefusal.BadRequest("The key is not hexadecimal. Write two digits for each byte, such as 0000002a.");
        }

        var escaped = Encoding.UTF8.GetBytes(segments[^fromEnd].Replace("+", "%2B", StringComparison.Ordinal));
        return WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length);
    }
}

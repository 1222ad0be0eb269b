using System.Text;

namespace ActorBroker;

/// <summary>Encodes and decodes HTTP Basic credentials (RFC 7617).</summary>
internal static class BasicAuth
{
    private const string Scheme = "Basic ";

    public static string Write(string user, string password) =>
        Scheme + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));

    /// <param name="header">The Authorization header, or null.</param>
    /// <returns>A null user if there are no Basic credentials.</returns>
    public static (string? User, string Password) Read(string? header)
    {
        if (header is null || !header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return (null, "");
        }

        var bytes = new byte[header.Length];
        var text = Convert.TryFromBase64String(header[Scheme.Length..].Trim(), bytes, out var count)
            ? Encoding.UTF8.GetString(bytes, 0, count)
            : "";
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? ("", "") : (text[..colon], text[(colon + 1)..]);
    }
}

using System.Security.Cryptography;
using System.Text;
using ActorBroker.Log.Files;

namespace ActorBroker.Security.Sasl;

/// <summary>The last download of the issuer's public keys, for a node that restarts while the issuer is down.</summary>
/// <remarks><code>issuer.keys   the SHA-256 of the URL and the document, in hexadecimal; a line feed; the document</code>
/// It is only a cache: a file that is damaged, or from another URL, counts as missing.</remarks>
internal sealed class TokenKeysFile(ILogFiles files, string dataFolder, Uri source, Action<string> warn)
{
    public const string Name = "issuer.keys";

    private readonly string _path = Path.Combine(dataFolder, Name);

    public string? Read()
    {
        try
        {
            var parts = Encoding.UTF8.GetString(files.ReadAll(_path) ?? []).Split('\n', 2);
            return parts is [var hash, var document] && hash == HashOf(document) ? document : null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public void Write(string document)
    {
        try
        {
            if (Read() != document) files.Replace(_path, Encoding.UTF8.GetBytes($"{HashOf(document)}\n{document}"));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            warn($"Could not save the token issuer's keys, which a restart needs while the issuer is down: {cause.Message}");
        }
    }

    private string HashOf(string document) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{source}\n{document}")));
}

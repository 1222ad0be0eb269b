using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Connect.Http;

/// <summary>Signs requests according to Standard Webhooks, once for each secret, so that secrets can be rotated without downtime.</summary>
internal sealed class WebhookSigner(ConnectorSettings settings)
{
    private const int KeyBytesMin = 24;

    private readonly byte[][] _keys =
        [.. settings.List("secret").Select(secret => KeyOf(settings.MarkSecret(secret.Replace("whsec_", "", StringComparison.Ordinal))))];

    /// <returns>An empty string if no secret is configured.</returns>
    public string Sign(string id, long seconds, byte[] body) => string.Join(' ', _keys.Select(key =>
        $"v1,{Convert.ToBase64String(HMACSHA256.HashData(key, (byte[])[.. Encoding.UTF8.GetBytes($"{id}.{seconds}."), .. body]))}"));

    private static byte[] KeyOf(string secret) => Base64.IsValid(secret, out var bytes) && bytes >= KeyBytesMin
        ? Convert.FromBase64String(secret)
        : throw new ConnectorException(
            $"the setting secret is not {KeyBytesMin} bytes or more in Base64: `openssl rand -base64 32` makes one");
}

using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security.Tls;

/// <summary>broker.security.certificate and related settings. All files are PEM.</summary>
/// <param name="Certificate">The node's certificate and its intermediates.</param>
/// <param name="Authorities">The CAs trusted for clients and nodes, or null for the system's trust store.</param>
/// <param name="Nodes">The common names accepted at the Akka port. A trailing * matches a prefix, and an empty list accepts any
/// name.</param>
internal sealed record TlsSettings(string Certificate, string Key, string? Authorities, IReadOnlyList<string> Nodes)
{
    /// <returns>Null: the node has no certificate.</returns>
    public static TlsSettings? Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var (certificate, key, authorities) =
            (at.OptionalText("certificate"), at.OptionalText("certificate-key"), at.OptionalText("authorities"));
        return (certificate, key) switch
        {
            (null, null) when authorities is null => null,
            (null, _) => throw at.Wrong("certificate", "is missing: name the PEM file with the node's certificate."),
            (_, null) =>
                throw at.Wrong("certificate-key", "is missing: name the PEM file with the private key of broker.security.certificate."),
            _ =>
                new TlsSettings(
                    certificate, key, authorities,
                    (at.OptionalText("nodes") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
        };
    }
}

using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security.Tls;

/// <summary>broker.security.certificate and what belongs to it: files in PEM.</summary>
/// <param name="Certificate">The node's certificate, and those between it and the authority.</param>
/// <param name="Authorities">Whose certificates of clients and other nodes are believed; null: those that this machine believes.</param>
/// <param name="Nodes">Common names of the certificates by which nodes and applications come to the Akka port; with a * at its end, what a name begins with. Empty: any name.</param>
public sealed record TlsSettings(string Certificate, string Key, string? Authorities, IReadOnlyList<string> Nodes)
{
    /// <returns>Null: the node has no certificate.</returns>
    public static TlsSettings? Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var (certificate, key, authorities) = (at.OptionalText("certificate"), at.OptionalText("certificate-key"), at.OptionalText("authorities"));
        return (certificate, key) switch
        {
            (null, null) when authorities is null => null,
            (null, _) => throw at.Wrong("certificate", "is missing: name the PEM file with the node's certificate."),
            (_, null) => throw at.Wrong("certificate-key", "is missing: name the PEM file with the private key of broker.security.certificate."),
            _ => new TlsSettings(certificate, key, authorities, (at.OptionalText("nodes") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
        };
    }
}

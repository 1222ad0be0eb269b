using ActorBroker.Messages.Configuration;

namespace ActorBroker.Security.Tls;

/// <summary>broker.security.certificate and related settings. All files are PEM.</summary>
/// <param name="Certificate">The node's certificate and its intermediates.</param>
/// <param name="Authorities">The CAs trusted for clients and nodes, or null for the system's trust store.</param>
/// <param name="Nodes">The common names accepted at the Akka port. A trailing * matches a prefix.</param>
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

    /// <summary>The Akka port grants full access, and a CA also issues certificates to other servers.</summary>
    /// <exception cref="SettingsException">With these settings, the port would admit more than the named nodes.</exception>
    public static void RequireForAkka(TlsSettings? tls)
    {
        if (tls is null) throw Missing("certificate", "name the PEM file with the node's certificate");
        if (tls.Authorities is null) throw Missing("authorities", "any holder of a certificate from a public CA could join as a node");
        if (tls.Nodes.Count == 0 || tls.Nodes.Contains("*"))
        {
            throw Missing(
                "nodes",
                "any server with a certificate from these CAs could join as a node. List the common names of all nodes and of the "
                    + $"gateway's applications, as in \"node-*, shop\". `openssl x509 -noout -subject -in {tls.Certificate}` shows this "
                    + "node's. A * alone is no name");
        }

        static SettingsException Missing(string name, string why) =>
            new($"broker.security.{name}", $"broker.security.{name} is missing, and akka.remote.dot-netty.tcp.enable-ssl is on: {why}.");
    }
}

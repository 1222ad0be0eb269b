using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Connect.Stores;

/// <summary>A setting that is a server's URL with credentials, and the settings of its TLS connection.</summary>
internal sealed class ServerAddress
{
    private readonly string? _authorities;
    private readonly string? _certificate;
    private readonly string? _key;

    public ServerAddress(ConnectorSettings settings, string setting, string example)
    {
        var (text, given) = (settings.Text(setting, $"the server, like '{example}'"), settings.Unresolved(setting));

        // A password may contain characters that have a meaning in a URL.
        Url = given.StartsWith('{') ? text : ConnectorSettings.SecretName().Replace(given, found => found.Index < given.LastIndexOf('@')
            ? settings.MarkSecret(Uri.EscapeDataString(settings.Resolve(found.Value)))
            : settings.Resolve(found.Value));
        _authorities = settings.OptionalSecretPath("authorities");
        (_certificate, _key) = (settings.OptionalSecretPath("certificate"), settings.OptionalSecretPath("certificate-key"));
        if (_key is not null && _certificate is null) throw settings.Wrong("certificate-key", "needs the setting certificate");
    }

    public string Url { get; }

    public bool HasTlsFiles => _authorities is not null || _certificate is not null;

    /// <summary>Null without the setting <c>certificate</c>.</summary>
    public X509Certificate2? LoadCertificate()
    {
        if (_certificate is null) return null;

        // Windows cannot use the ephemeral key of a PEM file for TLS.
        using var read = X509Certificate2.CreateFromPemFile(_certificate, _key);
        return X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null);
    }

    /// <summary>Trusts only the configured authorities. Null if the system's apply.</summary>
    public RemoteCertificateValidationCallback? LoadValidator()
    {
        if (_authorities is null) return null;
        X509Certificate2Collection trusted = [];
        trusted.ImportFromPemFile(_authorities);
        if (trusted.Count == 0) throw new ConnectorException($"{_authorities} has no PEM certificate");
        return (_, certificate, presented, errors) =>
        {
            if (certificate is not X509Certificate2 leaf || (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != 0) return false;
            using var chain = new X509Chain { ChainPolicy = TransportSecurity.TrustOnly(trusted, presented?.ChainPolicy.Clone() ?? new()) };
            return chain.Build(leaf);
        };
    }
}

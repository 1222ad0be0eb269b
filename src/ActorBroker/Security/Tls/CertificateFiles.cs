using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Security.Tls;

/// <summary>A certificate, its private key and the trusted CAs, loaded from PEM files.</summary>
/// <param name="Context">The certificate and its intermediates.</param>
/// <param name="Authorities">If empty, the system's trust store is used.</param>
internal sealed record CertificateFiles(
    X509Certificate2 Certificate, SslStreamCertificateContext Context, X509Certificate2Collection Authorities)
{
    /// <exception cref="CertificateException">A file cannot be read, or holds something else; the message says which.</exception>
    public static CertificateFiles Read(TlsSettings settings)
    {
        var certificate = Try(settings.Certificate, () => ReadWithKey(settings));
        var others = new X509Certificate2Collection();
        Try(settings.Certificate, () => others.ImportFromPemFile(settings.Certificate));
        var authorities = new X509Certificate2Collection();
        if (settings.Authorities is { } file)
        {
            Try(file, () => authorities.ImportFromPemFile(file));
            if (authorities.Count == 0)
            {
                throw new CertificateException($"{file} has no certificate");
            }
        }

        return new CertificateFiles(certificate, SslStreamCertificateContext.Create(certificate, others, offline: true), authorities);
    }

    /// <summary>The policy for validating remote certificates. It downloads nothing, because their URLs are untrusted.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = Authorities.Count == 0 ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
    }

    private static X509Certificate2 ReadWithKey(TlsSettings settings)
    {
        var certificate = X509Certificate2.CreateFromPemFile(settings.Certificate, settings.Key);
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        using (certificate)
        {
            // Windows TLS cannot use an ephemeral key.
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        }
    }

    private static T Try<T>(string file, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new CertificateException($"{file} cannot be used: {cause.Message}", cause);
        }
    }

    private static void Try(string file, Action read) => Try(file, () =>
    {
        read();
        return true;
    });
}

/// <summary>A certificate, its key or an authority cannot be used; the message names the file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CertificateException(string message, Exception? cause = null) : Exception(message, cause);

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Security.Tls;

/// <summary>A certificate with its key, and the authorities that it is used with, as they are in files of PEM.</summary>
/// <param name="Context">The certificate, and those between it and the authority.</param>
/// <param name="Authorities">Empty: those that this machine believes.</param>
internal sealed record CertificateFiles(X509Certificate2 Certificate, SslStreamCertificateContext Context, X509Certificate2Collection Authorities)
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

    /// <summary>What a certificate of somebody else is held against. Nothing is fetched from addresses in it: anybody can show one.</summary>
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
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);    // Windows shows no key that only memory has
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

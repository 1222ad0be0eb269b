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
        var authorities = settings.Authorities is { } file ? ReadAuthorities(file) : [];
        return new CertificateFiles(certificate, SslStreamCertificateContext.Create(certificate, others, offline: true), authorities);
    }

    /// <exception cref="CertificateException">The file cannot be read, or has no certificate.</exception>
    public static X509Certificate2Collection ReadAuthorities(string file)
    {
        var authorities = new X509Certificate2Collection();
        Try(file, () => authorities.ImportFromPemFile(file));
        return authorities.Count > 0 ? authorities : throw new CertificateException($"{file} has no certificate");
    }

    /// <summary>The policy for validating remote certificates. The node's own intermediates complete a chain that lacks them.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = PolicyFor(Authorities);
        policy.ExtraStore.AddRange(Context.IntermediateCertificates.ToArray());
        return policy;
    }

    /// <summary>A policy that downloads nothing, because the URLs in a remote certificate are untrusted.</summary>
    public static X509ChainPolicy PolicyFor(X509Certificate2Collection authorities)
    {
        var policy = TransportSecurity.TrustOnly(authorities, new() { DisableCertificateDownloads = true });
        if (authorities.Count == 0) policy.TrustMode = X509ChainTrustMode.System;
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
internal sealed class CertificateException(string message, Exception? cause = null) : Exception(message, cause);

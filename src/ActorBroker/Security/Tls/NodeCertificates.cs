using System.Collections.Immutable;
using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Security.Tls;

/// <summary>A node's certificate and trusted CAs. Changed files are reloaded, so certificates rotate without a restart.</summary>
/// <remarks>Thread-safe. Existing connections are not affected by a reload.</remarks>
internal sealed class NodeCertificates
{
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ExpiryWarningInterval = TimeSpan.FromDays(1);

    /// <summary>id-kp-serverAuth (RFC 5280, 4.2.1.12).</summary>
    private const string ServerUse = "1.3.6.1.5.5.7.3.1";

    private const int PeerIntermediatesMax = 64;

    private readonly TlsSettings _settings;
    private readonly TimeProvider _clock;
    private readonly Action<string> _warn;
    private CertificateFiles _files;
    private CertificateFiles? _offeredToAkka;

    /// <summary>The intermediates of the nodes verified so far, by hash. A resumed TLS session has a certificate but no chain, and Akka
    /// has no setting against resumption.</summary>
    private ImmutableDictionary<string, X509Certificate2> _peerIntermediates = ImmutableDictionary<string, X509Certificate2>.Empty;
    private string _filesHash;
    private string? _akkaChainProblem;
    private long _checkedAt;
    private DateTimeOffset _warnedAt;

    /// <param name="warn">Receives warnings, such as a failed reload. The node then keeps its previous certificate.</param>
    /// <exception cref="CertificateException">The files are unusable at startup.</exception>
    public NodeCertificates(TlsSettings settings, TimeProvider clock, Action<string> warn)
    {
        (_settings, _clock, _warn) = (settings, clock, warn);
        (_filesHash, _checkedAt) = (HashFiles(), clock.GetTimestamp());
        _files = CertificateFiles.Read(settings);
    }

    /// <summary>With its private key.</summary>
    public X509Certificate2 Certificate => Latest().Certificate;

    /// <summary>The certificate for a connection of the Akka port, whose intermediates are then sent with it.</summary>
    public X509Certificate2 ForAkka()
    {
        var files = Latest();
        if (!ReferenceEquals(Volatile.Read(ref _offeredToAkka), files))
        {
            _akkaChainProblem = IntermediateStore.TryAdd(files.Context.IntermediateCertificates);
            Volatile.Write(ref _offeredToAkka, files);
            WarnIfAkkaLacksChain();
        }

        return files.Certificate;
    }

    public CertificateExpiry ReadExpiry() => ExpiryOf(Latest());

    public SslServerAuthenticationOptions ForClients(ClientCertificates wanted)
    {
        var files = Latest();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = files.Context,
            ClientCertificateRequired = wanted != ClientCertificates.None,
            AllowTlsResume = wanted == ClientCertificates.None,    // a resumed session lacks the client's intermediates
            CertificateChainPolicy = files.Policy(),
            RemoteCertificateValidationCallback = (_, _, _, errors) => errors == SslPolicyErrors.None
                || (errors == SslPolicyErrors.RemoteCertificateNotAvailable && wanted != ClientCertificates.Required),
        };
    }

    /// <summary>The server's handshake.</summary>
    /// <exception cref="AuthenticationException">It failed. For a rejected client certificate, the message says why.</exception>
    public async Task AcceptAsync(SslStream stream, ClientCertificates wanted, CancellationToken cancel)
    {
        var options = ForClients(wanted);
        var isAccepted = options.RemoteCertificateValidationCallback!;
        string? rejection = null;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            rejection = isAccepted(sender, certificate, chain, errors) ? null
                : certificate is null ? "the client sent no certificate, and this listener has client-certificates = required"
                : "the client's certificate is not valid for the CAs in broker.security.authorities "
                    + $"({string.Join(", ", chain?.ChainStatus.Select(each => each.Status) ?? [])})";
            return rejection is null;
        };
        try
        {
            await stream.AuthenticateAsServerAsync(options, cancel).ConfigureAwait(false);
        }
        catch (AuthenticationException) when (rejection is not null)
        {
            throw new AuthenticationException(rejection);
        }
    }

    /// <param name="host">The name that the peer's certificate must have.</param>
    public SslClientAuthenticationOptions ForNode(string host)
    {
        var files = Latest();
        return new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = files.Context,
            CertificateChainPolicy = files.Policy(),
        };
    }

    /// <summary>Whether a certificate identifies a node: it is trusted, valid now, allowed for server authentication, and has a node's
    /// name. A client certificate does not qualify.</summary>
    /// <param name="sent">The intermediates that the peer has sent.</param>
    public bool IsOfNode(X509Certificate2 certificate, X509Certificate2Collection? sent = null)
    {
        if (!certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().SelectMany(uses => uses.EnhancedKeyUsages.Cast<Oid>())
            .Any(use => use.Value == ServerUse))
        {
            return false;
        }

        if (!HasNodeName(certificate))
        {
            return false;
        }

        using var chain = new X509Chain { ChainPolicy = Latest().Policy() };
        chain.ChainPolicy.ExtraStore.AddRange(sent ?? []);
        chain.ChainPolicy.ExtraStore.AddRange(Volatile.Read(ref _peerIntermediates).Values.ToArray());
        if (!chain.Build(certificate))
        {
            return false;
        }

        foreach (var intermediate in chain.ChainElements.Skip(1).SkipLast(1).Select(element => element.Certificate))
        {
            var hash = intermediate.GetCertHashString(HashAlgorithmName.SHA256);
            ImmutableInterlocked.Update(ref _peerIntermediates, known => known.ContainsKey(hash) ? known
                : (known.Count < PeerIntermediatesMax ? known : known.Clear()).Add(hash, intermediate));
        }

        return true;
    }

    /// <summary>Warns about a certificate that expires soon or that other nodes will reject, without waiting for a connection.</summary>
    public void WarnAtStart()
    {
        _warnedAt = default;    // an earlier warning had no log to go to
        WarnIfUntrusted(_files);
        WarnIfAkkaLacksChain();
        WarnIfExpiring(_files);
    }

    /// <returns>Null: the certificate is within its validity period.</returns>
    public string? WhyOutOfDate() => Volatile.Read(ref _files).Certificate is var certificate && IsInDate(certificate) ? null
        : $"the node's certificate is valid only from {Utc(certificate.NotBefore)} to {Utc(certificate.NotAfter)}: "
            + $"put a valid one into {_settings.Certificate} (broker.security.certificate), or correct the clock";

    private static string Utc(DateTime time) => time.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);

    private bool HasNodeName(X509Certificate2 certificate) =>
        (CertificateNames.UserOf(certificate, CertificateUser.Cn) ?? CertificateNames.UserOf(certificate, CertificateUser.Dns)) is { } name
        && _settings.Nodes.Any(node => node.EndsWith('*') ? name.StartsWith(node[..^1], StringComparison.Ordinal) : name == node);

    private void WarnIfAkkaLacksChain()
    {
        if (_akkaChainProblem is { } problem)
        {
            _warn($"the Akka port cannot send the intermediate CAs of {_settings.Certificate} ({problem}), so nodes with other "
                + "intermediates reject this one: set HOME to a writable directory, or add them to broker.security.authorities on all "
                + "nodes");
        }
    }

    private void WarnIfUntrusted(CertificateFiles files)
    {
        if (_settings.Authorities is null || !IsInDate(files.Certificate))
        {
            return;
        }

        using var chain = new X509Chain { ChainPolicy = files.Policy() };
        chain.ChainPolicy.VerificationTime = _clock.GetUtcNow().UtcDateTime;
        if (!chain.Build(files.Certificate))
        {
            var top = chain.ChainElements is [.., var last] ? last.Certificate : files.Certificate;
            _warn($"the node's certificate {_settings.Certificate} is not trusted by the CAs in {_settings.Authorities} "
                + $"({string.Join(", ", chain.ChainStatus.Select(each => each.Status))}), so nodes and clients that use these CAs reject "
                + $"it: add the CA {top.Issuer} to broker.security.authorities, or replace the certificate");
        }
    }

    private CertificateFiles Latest()
    {
        var checkedAt = Interlocked.Read(ref _checkedAt);
        if (_clock.GetElapsedTime(checkedAt) < ReloadInterval
            || Interlocked.CompareExchange(ref _checkedAt, _clock.GetTimestamp(), checkedAt) != checkedAt)
        {
            return Volatile.Read(ref _files);
        }

        var stamp = HashFiles();
        if (stamp != _filesHash)
        {
            try
            {
                var next = CertificateFiles.Read(_settings);
                if (!IsInDate(next.Certificate) && IsInDate(_files.Certificate))
                {
                    throw new CertificateException(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"{_settings.Certificate} is valid from {next.Certificate.NotBefore:u} to {next.Certificate.NotAfter:u}"));
                }

                Volatile.Write(ref _files, next);
                WarnIfUntrusted(next);
            }
            catch (CertificateException cause)
            {
                _warn($"the node's new certificate cannot be used, and the old one stays: {cause.Message}");
            }

            (_filesHash, _warnedAt) = (stamp, default);    // a half-written file is reloaded when it changes again
        }

        WarnIfExpiring(Volatile.Read(ref _files));
        return Volatile.Read(ref _files);
    }

    private bool IsInDate(X509Certificate2 certificate) =>
        _clock.GetUtcNow() is var now && certificate.NotBefore <= now && now < certificate.NotAfter;

    private CertificateExpiry ExpiryOf(CertificateFiles files)
    {
        X509Certificate2[] chain = [files.Certificate, .. files.Context.IntermediateCertificates];

        // Only the root of this chain counts: an older one may stay among the authorities after a rotation.
        var root = files.Authorities.Where(each => each.Subject == chain[^1].Issuer).MaxBy(each => each.NotAfter);
        var first = chain.Append(root ?? files.Certificate).MinBy(each => each.NotAfter)!;
        var subject = ReferenceEquals(first, files.Certificate) ? "certificate"
            : $"{(ReferenceEquals(first, root) ? "root" : "intermediate")} CA {first.Subject}";
        var left = first.NotAfter - _clock.GetUtcNow();
        return new(left, $"{subject} {(left > TimeSpan.Zero ? "expires" : "expired")} at {Utc(first.NotAfter)}");
    }

    private void WarnIfExpiring(CertificateFiles files)
    {
        var (now, expiry) = (_clock.GetUtcNow(), ExpiryOf(files));
        if ((expiry.IsNear || now < files.Certificate.NotBefore) && now - _warnedAt > ExpiryWarningInterval)
        {
            _warnedAt = now;
            _warn(WhyOutOfDate()
                ?? $"the node's {expiry.Text}: put a new one into {_settings.Certificate}, which is reloaded while the node runs");
        }
    }

    /// <summary>Hashes the contents, because a symbolic link's timestamp does not change with its target.</summary>
    private string HashFiles()
    {
        try
        {
#pragma warning disable RS0030 // reads a file that the operator names
            return string.Join(
                ' ', new[] { _settings.Certificate, _settings.Key, _settings.Authorities }.OfType<string>()
                    .Select(file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))));
#pragma warning restore RS0030
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return "";    // loading the files reports the error
        }
    }
}

/// <summary>Whether clients must present a certificate (mTLS).</summary>
internal enum ClientCertificates
{
    None,

    /// <summary>A client without a certificate connects as anonymous.</summary>
    Wanted,
    Required,
}

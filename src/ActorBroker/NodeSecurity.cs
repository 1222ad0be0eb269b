using System.Security.Cryptography;
using ActorBroker.Cluster;
using ActorBroker.Limits;
using ActorBroker.Log.Files;
using ActorBroker.Security;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Transport;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;

namespace ActorBroker;

/// <summary>The security state that must exist before a node's actors start: certificates and authentication.</summary>
internal sealed class NodeSecurity
{
    private readonly SecuritySettings _settings;
    private readonly LogRateLimiter _httpRefusals;
    private readonly LogRateLimiter _warnings;
    private AccessSettings _access;
    private ActorSystem? _system;

    /// <exception cref="NodeStartException">A certificate cannot be used; the message names the file.</exception>
    public NodeSecurity(SecuritySettings settings, TimeProvider clock)
    {
        (_settings, _access) = (settings, settings.Access);
        _warnings = new LogRateLimiter(clock, TimeSpan.FromMinutes(1), linesMax: 20);
        _httpRefusals = new LogRateLimiter(clock, TimeSpan.FromSeconds(5), linesMax: 20, sourceLinesMax: 10);
        try
        {
            Certificates = settings.Tls is { } tls ? new NodeCertificates(tls, clock, what => _system?.Log.Warning("{0}", what)) : null;
            if (settings.Authentication.Tokens?.Authorities is { } file)
            {
                _ = CertificateFiles.ReadAuthorities(file);    // a wrong file fails the start instead of the first login
            }
        }
        catch (CertificateException cause)
        {
            throw new NodeStartException($"{cause.Message} (broker.security)", cause);
        }
    }

    /// <summary>The node's TLS certificates; null if TLS is not configured.</summary>
    public NodeCertificates? Certificates { get; }

    /// <summary>Creates the actor system. With TLS it uses the node's certificate, and accepts only the certificates of named
    /// nodes.</summary>
    public ActorSystem CreateSystem(Config config)
    {
        // With an ActorSystemSetup, Akka always reads App.config and loads an XML reader, so one is passed only for TLS.
        var certificates = config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl") ? Certificates : null;
        if (certificates?.WhyOutOfDate() is { } why)
        {
            throw new NodeStartException(why);
        }

        _system = certificates is null
            ? ActorSystem.Create(NodeConfig.SystemName, config)
            : ActorSystem.Create(NodeConfig.SystemName, WithTls(config, certificates));
        Certificates?.WarnAtStart();
        return _system;
    }

    private static ActorSystemSetup WithTls(Config config, NodeCertificates certificates) => ActorSystemSetup.Create(
        BootstrapSetup.Create().WithConfig(config),
        DotNettySslSetup.FromSource(
            TlsCertificateSource.FromCallback(certificates.ForAkka),
            suppressValidation: false,
            requireMutualAuthentication: true,
            validateCertificateHostname: false,
            (certificate, chain, _, _, _) => certificate is not null && certificates.IsOfNode(certificate, chain?.ChainPolicy.ExtraStore)));

    public ClientSecurity ForClients(PublishedImage image, TimeProvider clock, ILogFiles files, string dataFolder)
    {
#pragma warning disable RS0030 // a secret must not be predictable
        var mechanisms = new SaslMechanisms(
            _settings.Authentication, user => image.Current.Users.GetValueOrDefault(user)?.Credentials ?? [],
            RandomNumberGenerator.GetBytes,
            _ => TokenKeySource.ReadAsync(_settings.Authentication.Tokens!), clock)
        {
            Warn = Warn,
        };
#pragma warning restore RS0030
        mechanisms.Tokens?.Prepare(
            _settings.Authentication.Tokens is { Keys: { IsFile: false } url } ? new TokenKeysFile(files, dataFolder, url, Warn) : null);
        if (_settings.Authentication.Tokens?.GroupsClaim is not null)
        {
            _access = _access with { WhyGroupsAreIgnored = null };
        }

        if (_settings is { IsAudited: true, IsAuditTopicAuto: true })
        {
            _access = _access with { FindAuditTopic = () => AuditTopic.NameIn(image.Current) };
        }

        return new ClientSecurity(_access, _settings.CertificateUser, mechanisms)
        {
            ReadExpiry = Certificates is null ? null : Certificates.ReadExpiry,
            CertificateRules = _settings.CertificateRules,
            WarnOfHttpRefusal = WarnOfHttpRefusal,
            Warn = Warn,
        };
    }

    /// <summary>Logs a failed authentication at the HTTP port, at a limited rate.</summary>
    private void WarnOfHttpRefusal(string address, string why)
    {
        if (_httpRefusals.TryPass(out var suppressed, address, subject: (address, why)))
        {
            _system!.Log.Warning("HTTP client {0}: {1}{2}", address, Printable(why), LogRateLimiter.SuppressedSuffix(suppressed));
        }
    }

    /// <summary>Warns about advertised hosts that the certificate does not cover, because clients would reject it.</summary>
    public void WarnOfUncoveredHosts(IEnumerable<string> advertised)
    {
        foreach (var host in advertised.Distinct().Where(host => Certificates?.Certificate.MatchesHostname(host) == false))
        {
            _system!.Log.Warning(
                "The advertised host is {0}, and the node's certificate is for other names: clients will reject it (advertised-host, "
                    + "broker.security.certificate)", host);
        }
    }

    /// <exception cref="Messages.Configuration.SettingsException">A port would serve other machines without a credential, and the
    /// operator has not allowed that.</exception>
    public static void RefuseUnsecuredPorts(BrokerSettings settings, Config config)
    {
        var isAnonymousUnlimited = !new ClientPermissions(settings.Security.Access, () => AclTable.Empty, "").IsSubjectToAcls;
        List<(string, string)> unsecured =
        [
            .. settings.Kafka.Listeners
                .Where(listener => isAnonymousUnlimited && listener.AdmitsAnonymous && !TransportSecurity.IsLoopback(listener.Host))
                .Select(listener => (UnsecuredPorts.Kafka, $"the Kafka port at {HostAddress.Text(listener.Host, listener.Port)}")),
        ];
        var tcp = config.GetConfig("akka.remote.dot-netty.tcp");
        if (!tcp.GetBoolean("enable-ssl") && tcp.GetString("hostname", "") is var host && !TransportSecurity.IsLoopback(host))
        {
            unsecured.Add((UnsecuredPorts.Akka, $"the Akka port at {host}"));
        }

        settings.Security.UnsecuredPorts.Require(unsecured);
    }

    /// <summary>Returns one warning for each insecure part of the configuration.</summary>
    public static IEnumerable<string> SecurityWarnings(BrokerSettings settings, Config config)
    {
        var tcp = config.GetConfig("akka.remote.dot-netty.tcp");
        var (akkaHost, authorizes) = (tcp.GetString("hostname"), settings.Security.Access.IsOn);
        var reached = settings.Kafka.Listeners.Select(listener => listener.Host).Append(akkaHost)
            .Where(host => !TransportSecurity.IsLoopback(host))
            .Distinct().ToArray();
        if (authorizes && !tcp.GetBoolean("enable-ssl") && reached.Contains(akkaHost))
        {
            yield return $"Any host that reaches the Akka port of this node at {akkaHost} can join the cluster with full access: set "
                + "akka.remote.dot-netty.tcp.enable-ssl = on, or block the port with a firewall";
        }

        if (!authorizes && reached.Length > 0)
        {
            yield return $"Any client that reaches this node at {string.Join(", ", reached)} may read, write and delete everything: "
                + "`actorbroker security init` generates a secure configuration (broker.security.authorization)";
        }
        else if (!authorizes && !settings.Security.Access.SuperUsers.IsEmpty)
        {
            yield return "Every user may do everything, not only the administrators: set broker.security.authorization = on";
        }

        if (settings.Security.Authentication.Tokens?.Audience == TokenSettings.AnyAudience)
        {
            yield return "The tokens of all the issuer's applications are accepted: name this cluster's audience, or with Cognito its "
                + "client IDs, in broker.security.oauth.audience";
        }

        if (settings.HttpUsesTls && settings.Security.SingleSignOn is { IsHttps: false } console)
        {
            yield return $"Single sign-on sends browsers to {console.Origin}, but the HTTP port uses TLS: write https in "
                + "broker.security.oauth.console.url";
        }

        if (settings.HttpPort >= 0 && !TransportSecurity.IsLoopback(settings.HttpHost) && !(authorizes && settings.HttpUsesTls))
        {
            yield return authorizes
                ? $"Passwords for the HTTP port at {settings.HttpHost} are sent unencrypted: set broker.http.tls = on"
                : $"Any client that reaches the HTTP port at {settings.HttpHost} is served without authentication: set broker.http.host = "
                    + "127.0.0.1, or broker.security.authorization = on";
        }

        if (!authorizes && settings.Ingest is { IsOn: true, WriteKeys.Count: 0 } ingest && !TransportSecurity.IsLoopback(ingest.Host)
            && !TransportSecurity.IsLoopback(settings.Kafka.Listeners[0].Host))
        {
            yield return $"Any client that reaches the ingest port at {ingest.Host} may send OTLP without a limit: configure "
                + "broker.ingest.write-keys, or set broker.security.authorization = on";
        }
    }

    /// <inheritdoc cref="SecurityWarnings"/>
    public void WarnIfUnsecured(BrokerSettings settings)
    {
        foreach (var line in SecurityWarnings(settings, _system!.Settings.Config))
        {
            _system.Log.Warning("{0}", line);
        }
    }

    private void Warn(string text)
    {
        if (_warnings.TryPass(out var suppressed, subject: text))
        {
            _system!.Log.Warning("{0}{1}", Printable(text), LogRateLimiter.SuppressedSuffix(suppressed));
        }
    }

    private static string Printable(string text) => string.Concat(text.Select(character => char.IsControl(character) ? '?' : character));
}

using ActorBroker.Messages.Configuration;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Sessions;

/// <summary>A Kafka listener's bind address and advertised address.</summary>
/// <param name="Name">Clients receive every node's address for the listener of this name. Empty for the default listener.</param>
/// <param name="Port">0: any free one.</param>
/// <param name="AdvertisedHost">If null, the bind address, or the machine's name for a wildcard address.</param>
/// <param name="AdvertisedPort">If 0, the bound port.</param>
internal sealed record ListenerSettings(string Name, string Host, int Port, string? AdvertisedHost, int AdvertisedPort)
{
    private const string Automatic = "auto", Loopback = "127.0.0.1", AllAddresses = "0.0.0.0";

    public ListenerProtocol Protocol { get; init; }

    /// <summary>Whether TLS clients must present a certificate.</summary>
    public ClientCertificates Certificates { get; init; }

    /// <summary>The SASL mechanisms. If empty, SASL is off.</summary>
    public IReadOnlyList<string> Mechanisms { get; init; } = [];

    public bool IsTls => Protocol is ListenerProtocol.Ssl or ListenerProtocol.SaslSsl;

    /// <summary>Whether clients can authenticate.</summary>
    public bool KnowsUsers => Mechanisms.Count > 0 || Certificates != ClientCertificates.None;

    /// <summary>Whether a client without a password, token or certificate can connect.</summary>
    public bool AdmitsAnonymous => Mechanisms.Count == 0 && Certificates != ClientCertificates.Required;

    /// <summary>Whether it binds all addresses although neither it nor the first listener is configured to.</summary>
    public bool BindsAllImplicitly { get; private init; }

    public static ListenerSettings Read(string name, SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return Read(name, at, at.OptionalText("host") is Automatic ? Loopback : null);
    }

    /// <summary>Reads an additional listener. If no host is configured, it binds the same address as the first listener, or all addresses
    /// if it advertises a different address that is not local.
    /// </summary>
    internal static ListenerSettings ReadAdditional(string name, SettingsReader at, ListenerSettings first)
    {
        if (at.OptionalText("host") is not Automatic)
        {
            return Read(name, at, host: null);
        }

        var listener = Read(name, at, first.Host);
        var advertisesAnother = listener.AdvertisedHost is { } advertised && advertised != first.Host
            && !TransportSecurity.IsLoopback(advertised);
        return advertisesAnother && !HostAddress.IsAny(first.Host)
            ? listener with { Host = AllAddresses, BindsAllImplicitly = true }
            : listener;
    }

    /// <param name="host">The address to bind, or null to read it from the <c>host</c> setting.</param>
    private static ListenerSettings Read(string name, SettingsReader at, string? host)
    {
        host ??= at.OptionalText("host")?.Trim('[', ']') ?? "*";
        if (!HostAddress.IsAny(host) && !HostAddress.IsDialable(host))
        {
            throw at.Wrong("host", "is not a host address. Give one of this machine, a name that has one, or 0.0.0.0 for all.");
        }

        var advertised = at.OptionalText("advertised-host");
        return advertised is null || HostAddress.IsDialable(advertised)
            ? new ListenerSettings(name, host, at.Count("port", 0, 65535), advertised, at.Count("advertised-port", 0, 65535))
                .WithSecurity(at)
            : throw at.Wrong(
                "advertised-host",
                "is not an address that a client can connect to. Give a name or address of this machine, or nothing for its own name.");
    }

    private ListenerSettings WithSecurity(SettingsReader at)
    {
        var protocol = Choices.TryParse<ListenerProtocol>(at.Text("protocol").Replace('_', '-'), out var named)
            ? named
            : throw at.Wrong("protocol", "is unknown. Use one of: plaintext, ssl, sasl_plaintext, sasl_ssl.");
        var certificates = at.Choice<ClientCertificates>("client-certificates");
        if (protocol is ListenerProtocol.Plaintext or ListenerProtocol.SaslPlaintext && certificates != ClientCertificates.None)
        {
            throw at.Wrong("client-certificates", "needs TLS: set protocol to ssl or sasl_ssl.");
        }

        var usesSasl = protocol is ListenerProtocol.SaslPlaintext or ListenerProtocol.SaslSsl;
        string[] mechanisms = usesSasl
            ? at.Text("mechanisms").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : [];
        return (usesSasl && mechanisms.Length == 0) || mechanisms.Except(SaslMechanisms.Mechanisms).Any()
            ? throw at.Wrong(
                "mechanisms",
                $"is empty, or names an unknown mechanism. Use one or more of: {string.Join(", ", SaslMechanisms.Mechanisms)}.")
            : this with { Protocol = protocol, Certificates = certificates, Mechanisms = mechanisms };
    }
}

using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Client;

/// <summary>TLS and SASL settings of a client.</summary>
/// <remarks>Its string form omits secrets.</remarks>
public sealed record ClientSecurity
{
    /// <summary>Plaintext, without authentication.</summary>
    public static readonly ClientSecurity None = new();

    private const string Plain = "PLAIN";
    private const string Bearer = "OAUTHBEARER";
    private static readonly string[] Protocols = ["plaintext", "ssl", "sasl_plaintext", "sasl_ssl"];

    /// <summary>Enables TLS, with host name verification.</summary>
    public bool UsesTls { get; init; }

    /// <summary>PEM file with the trusted CAs; null for the system's.</summary>
    public string? Authorities { get; init; }

    /// <summary>PEM file with the client certificate for mTLS; null for none.</summary>
    public string? Certificate { get; init; }

    /// <summary>File in PEM with the private key of <see cref="Certificate"/>.</summary>
    public string? CertificateKey { get; init; }

    /// <summary>SASL mechanism: <c>SCRAM-SHA-256</c>, <c>SCRAM-SHA-512</c>, <c>PLAIN</c> or <c>OAUTHBEARER</c>; null for none.</summary>
    public string? Mechanism { get; init; }

    public string User { get; init; } = "";

    public string Password { get; init; } = "";

    /// <summary>Provides the token for each <c>OAUTHBEARER</c> authentication.</summary>
    public Func<CancellationToken, Task<string>>? Token { get; init; }

    /// <summary>Reads settings by their librdkafka names: <c>security.protocol</c>, <c>sasl.mechanism</c>, <c>sasl.username</c>,
    /// <c>sasl.password</c>, <c>ssl.ca.location</c>, <c>ssl.certificate.location</c>, <c>ssl.key.location</c>. Others are
    /// ignored.</summary>
    /// <exception cref="ArgumentException">The settings are inconsistent.</exception>
    public static ClientSecurity Of(IReadOnlyDictionary<string, string> settings) => Of(settings, token: null);

    internal static ClientSecurity Of(IReadOnlyDictionary<string, string> settings, Func<CancellationToken, Task<string>>? token)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var protocol = (Find("security.protocol") ?? Protocols[0]).ToLowerInvariant();
        if (!Protocols.Contains(protocol))
        {
            throw new ArgumentException($"security.protocol = {protocol} is none of {string.Join(", ", Protocols)}");
        }

        var usesSasl = protocol.StartsWith("sasl", StringComparison.Ordinal);
        return new ClientSecurity
        {
            UsesTls = protocol.EndsWith("ssl", StringComparison.Ordinal),
            Authorities = Find("ssl.ca.location"),
            Certificate = Find("ssl.certificate.location"),
            CertificateKey = Find("ssl.key.location"),
            Mechanism = usesSasl ? Find("sasl.mechanism") ?? Find("sasl.mechanisms") ?? Scram.NameOf(ScramMechanism.Sha256) : null,
            User = Find("sasl.username") ?? "",
            Password = Find("sasl.password") ?? "",
            Token = token,
        }.Checked();

        string? Find(string name) => settings.TryGetValue(name, out var value) && value.Length > 0 ? value : null;
    }

    /// <exception cref="ArgumentException">The settings are inconsistent.</exception>
    public ClientSecurity Checked()
    {
        if (Mechanism is not null && Scram.Find(Mechanism) is null && Mechanism is not (Plain or Bearer))
        {
            throw new ArgumentException($"there is no mechanism {Mechanism} here: use SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER");
        }

        if (Mechanism is not (null or Bearer) && User.Length == 0)
        {
            throw new ArgumentException($"authentication with {Mechanism} needs a user (sasl.username) and a password (sasl.password)");
        }

        if (Mechanism == Bearer && Token is null)
        {
            throw new ArgumentException("authentication with OAUTHBEARER needs a token provider (ClientSecurity.Token)");
        }

        return Certificate is null != CertificateKey is null
            ? throw new ArgumentException("a certificate and its key must be set together (ssl.certificate.location, ssl.key.location)")
            : this;
    }

    public override string ToString() => $"{(UsesTls ? "TLS" : "no TLS")}{(Mechanism is null ? "" : $", {Mechanism} as {User}")}";
}

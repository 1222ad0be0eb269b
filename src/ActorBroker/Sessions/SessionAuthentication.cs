using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Sessions;

/// <summary>One connection's authentication state. With SASL, the handshake and the mechanism's messages must precede other requests
/// (KIP-43, KIP-152). A client may re-authenticate at any time as the same user (KIP-368).</summary>
/// <remarks>Owner: the session's actor.</remarks>
internal sealed class SessionAuthentication(NodeServices node, IClientConnection connection)
{
    /// <summary>The limit for a client that is unauthenticated or has no permissions.</summary>
    public const int RequestBytesMax = 64 * ByteSizes.KiB;

    private readonly IReadOnlyList<string> _mechanisms = node.Listener?.Mechanisms ?? [];
    private ISaslServer? _exchange;
    private string _mechanism = "";
    private bool _areTokensRaw;
    private bool _isAuthenticated = node.Listener?.Mechanisms is not { Count: > 0 };
    private bool _hasCheckedCertificate;
    private string? _certificateRefusal;
    private ScramCredential? _password;
    private bool _isCredentialRevoked;
    private TimeSpan _expiresAt = TimeSpan.MaxValue;
    private ImmutableDictionary<string, UserImage>? _lastCheckedUsers;

    public ClientPermissions Permissions { get; } = new(node.Security.Access, () => node.Metadata.Current.Access, connection.Address);

    /// <summary>The listener's SASL mechanisms; empty if SASL is off.</summary>
    public IReadOnlyList<string> Mechanisms => _mechanisms;

    /// <summary>The mechanism that the client has chosen.</summary>
    public string Mechanism => _mechanism;

    /// <summary>The client must authenticate before other requests are served.</summary>
    public bool IsRequired => !_isAuthenticated;

    /// <summary>The next frame is a raw SASL token, as after version 0 of SaslHandshake.</summary>
    public bool ExpectsToken => _areTokensRaw && _exchange is not null;

    /// <summary>Whether the client is unauthenticated or has no permissions. Such a client may not hold resources that others wait
    /// for.</summary>
    /// <remarks>Call it only after the first bytes have arrived, when the certificate is known.</remarks>
    public bool IsUnprivileged() => IsRequired || CheckCertificate() is not null || Permissions.HasNoPermissions();

    /// <summary>Returns why a request is too large for its API or for this client, or null if its size is allowed.</summary>
    /// <param name="request">The API key, or null if it has not arrived yet.</param>
    public string? WhyTooLarge(ApiKey? request, int bytes) =>
        request is not (null or ApiKey.Produce) && bytes > node.Settings.CommandBytesMax
            ? $"a {request} request of {bytes} bytes; the limit is {node.Settings.CommandBytesMax} (broker.kafka.command-bytes-max)"
        : bytes > RequestBytesMax && IsUnprivileged()
            ? _certificateRefusal
                ?? $"a request of {bytes} bytes; the limit is {RequestBytesMax} while {Permissions.User} has no permissions. An "
                    + "administrator can grant them: actorbroker acls allow"
        : null;

    /// <summary>Decides whether the client may send this request, and audits a rejection.</summary>
    /// <returns>The reason for a rejection, or null.</returns>
    public string? Admit(ApiKey request, string? clientId)
    {
        if (RequestTable.IsForPeers(request))
        {
            return null;    // peers authenticate with the peer handshake
        }

        var refusal = CheckCertificate() ?? (request is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate ? null
            : IsRequired ? NoAuthentication(request)
            : WhyExpired());
        if (refusal is not null)
        {
            node.Security.Audit?.Add(Permissions.User, connection.Address, clientId, AuditTrail.Connect, request.ToString(), refusal);
        }

        return refusal;
    }

    /// <summary>Audits a failed TLS handshake.</summary>
    public void OnTlsRefused(string why) =>
        node.Security.Audit?.Add(ClientPermissions.Anonymous, connection.Address, null, AuditTrail.Connect, "TLS", why);

    /// <summary>Returns why the authentication is no longer valid, or null.</summary>
    public string? WhyExpired() =>
        _expiresAt != TimeSpan.MaxValue && node.Now() > _expiresAt ? $"the SASL session of {Permissions.User} has expired"
        : IsCredentialRevoked() ? $"{Permissions.User} has been removed, or has another password"
        : null;

    /// <summary>Begins a SASL exchange.</summary>
    /// <param name="areTokensRaw">The client sends SASL tokens without request headers.</param>
    public ErrorCode Begin(string mechanism, bool areTokensRaw)
    {
        if (_exchange is not null)
        {
            return ErrorCode.IllegalSaslState;
        }

        if (node.Security.Sasl is not { } sasl || !_mechanisms.Contains(mechanism) || (!IsRequired && _mechanism != mechanism))
        {
            return ErrorCode.UnsupportedSaslMechanism;
        }

        (_exchange, _mechanism, _areTokensRaw) = (sasl.Begin(mechanism), mechanism, areTokensRaw);
        return ErrorCode.None;
    }

    /// <summary>Evaluates the next message of the current SASL exchange.</summary>
    /// <returns>Null if no exchange is in progress.</returns>
    public ValueTask<SaslStep>? Evaluate(ReadOnlyMemory<byte> message) => _exchange?.EvaluateAsync(message);

    /// <summary>Applies the result of a SASL step.</summary>
    /// <param name="lifetime">The session's lifetime, if this step completes the exchange.</param>
    /// <returns>Why authentication failed, or null.</returns>
    public string? ApplyStep(SaslStep step, TimeSpan lifetime)
    {
        if (step.User is null && step.Refusal is null)
        {
            return null;
        }

        _exchange = null;
        if (step.Refusal is not null)
        {
            return step.Refusal;
        }

        if (!IsRequired && step.User != Permissions.User)
        {
            return $"it was {Permissions.User}, and now authenticates as {step.User}";
        }

        if (step.Password is { } password && !node.Security.Sasl!.Users.Has(step.User!, password))
        {
            return "its password was changed while it authenticated";
        }

        Permissions.Identity = new UserIdentity(step.User!) { Groups = step.Groups, Until = step.Until };
        (_isAuthenticated, _password, _lastCheckedUsers, _isCredentialRevoked) = (true, step.Password, null, false);
        _expiresAt = lifetime == TimeSpan.MaxValue ? lifetime : node.Now() + lifetime;
        return null;
    }

    private string NoAuthentication(ApiKey request) =>
        $"it has not authenticated, and asks for {request}: set security.protocol to one with SASL, and sasl.mechanism to "
            + $"{string.Join(" or ", _mechanisms)}";

    /// <summary>Takes the user from the client's certificate, once.</summary>
    /// <returns>Why the certificate is rejected, or null.</returns>
    private string? CheckCertificate()
    {
        if (!_hasCheckedCertificate && _isAuthenticated && connection.Certificate is { } certificate)
        {
            if (CertificateNames.UserOf(certificate, node.Security.CertificateUser) is not { } name
                || node.Security.CertificateRules.UserOf(name) is not { } user)
            {
                _certificateRefusal =
                    $"its certificate names no user ({certificate.Subject}; broker.security.certificate-user, certificate-user-rules)";
            }
            else if (node.Security.Sasl?.IsAdministrator(user) == true)
            {
                _certificateRefusal = SaslMechanisms.PasswordOnly(user, "certificate");
            }
            else
            {
                Permissions.User = user;
            }
        }

        _hasCheckedCertificate = true;
        return _certificateRefusal;
    }

    private bool IsCredentialRevoked()
    {
        if (_password is not null && node.Metadata.Current.Users is var users && !ReferenceEquals(users, _lastCheckedUsers))
        {
            (_lastCheckedUsers, _isCredentialRevoked) = (users, !node.Security.Sasl!.Users.Has(Permissions.User, _password));
        }

        return _isCredentialRevoked;
    }
}

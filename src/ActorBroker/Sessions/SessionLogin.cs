using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Login;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Sessions;

/// <summary>One connection's authentication state. With SASL, the handshake and the mechanism's messages must precede other requests (KIP-43, KIP-152). A client may re-authenticate at any time as the same user (KIP-368).</summary>
/// <remarks>Owner: the session's actor.</remarks>
internal sealed class SessionLogin(NodeServices node, IClientConnection connection)
{
    /// <summary>The limit for a client that is unauthenticated or has no permissions.</summary>
    public const int RequestBytesMax = 64 * ByteSizes.KiB;

    private readonly IReadOnlyList<string> _mechanisms = node.Listener?.Mechanisms ?? [];
    private ILogin? _underWay;
    private string _mechanism = "";
    private bool _areTokensRaw;
    private bool _isIn = node.Listener?.Mechanisms is not { Count: > 0 };
    private bool _hasLookedAtCertificate;
    private string? _certificateRefusal;
    private ScramCredential? _password;
    private bool _isPasswordGone;

    /// <summary>The <see cref="UserImage.Identity"/> of the user that has authenticated.</summary>
    private object? _identity;
    private ImmutableDictionary<string, UserImage>? _usersAtHandshake;
    private TimeSpan _until = TimeSpan.MaxValue;
    private ImmutableDictionary<string, UserImage>? _known;

    public ClientRights Rights { get; } = new(node.Security.Access, () => node.Metadata.Current.Access, connection.Address);

    /// <summary>The listener's SASL mechanisms; empty if SASL is off.</summary>
    public IReadOnlyList<string> Mechanisms => _mechanisms;

    /// <summary>The mechanism that the client has chosen.</summary>
    public string Mechanism => _mechanism;

    /// <summary>The client must authenticate before other requests are served.</summary>
    public bool IsWanted => !_isIn;

    /// <summary>The next frame is a raw SASL token, as after version 0 of SaslHandshake.</summary>
    public bool ExpectsToken => _areTokensRaw && _underWay is not null;

    /// <summary>Whether the client is unauthenticated or has no permissions. Such a client may not hold resources that others wait for.</summary>
    /// <remarks>Call it only after the first bytes have arrived, when the certificate is known.</remarks>
    public bool IsStranger() => IsWanted || LookAtCertificate() is not null || Rights.HasNone();

    /// <summary>Why a client's request is too large for its kind, or for this client; null: it is not.</summary>
    /// <param name="request">Null: not known yet.</param>
    public string? WhyTooLarge(ApiKey? request, int bytes) =>
        request is not (null or ApiKey.Produce) && bytes > node.Settings.CommandBytesMax
            ? $"a {request} request of {bytes} bytes; the limit is {node.Settings.CommandBytesMax} (broker.kafka.command-bytes-max)"
        : bytes > RequestBytesMax && IsStranger()
            ? _certificateRefusal ?? $"a request of {bytes} bytes; the limit is {RequestBytesMax} while {Rights.User} has no permissions. An administrator can grant them: actorbroker acls allow"
        : null;

    /// <summary>Decides whether the client may send this request, and audits a rejection.</summary>
    /// <returns>The reason for a rejection, or null.</returns>
    public string? Admit(ApiKey request, string? clientId)
    {
        if (RequestTable.IsForPeers(request))
        {
            return null;    // peers authenticate with the peer handshake
        }

        var refusal = LookAtCertificate() ?? (request is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate ? null
            : IsWanted ? NoLogin(request)
            : WhyOver());
        if (refusal is not null)
        {
            node.Security.Audit?.Add(Rights.User, connection.Address, clientId, AuditTrail.Connect, request.ToString(), refusal);
        }

        return refusal;
    }

    /// <summary>Audits a failed TLS handshake.</summary>
    public void OnTlsRefused(string why) => node.Security.Audit?.Add(ClientRights.Anonymous, connection.Address, null, AuditTrail.Connect, "TLS", why);

    /// <summary>Returns why the authentication is no longer valid, or null.</summary>
    public string? WhyOver() =>
        _until != TimeSpan.MaxValue && node.Now() > _until ? $"the SASL session of {Rights.User} has expired"
        : IsPasswordGone() ? $"{Rights.User} has been removed, or has another password"
        : null;

    /// <summary>Begins a SASL exchange.</summary>
    /// <param name="areTokensRaw">The client sends SASL tokens without request headers.</param>
    public ErrorCode Begin(string mechanism, bool areTokensRaw)
    {
        if (_underWay is not null)
        {
            return ErrorCode.IllegalSaslState;
        }

        if (node.Security.Desk is not { } desk || !_mechanisms.Contains(mechanism) || (!IsWanted && _mechanism != mechanism))
        {
            return ErrorCode.UnsupportedSaslMechanism;
        }

        (_underWay, _mechanism, _areTokensRaw) = (desk.Begin(mechanism), mechanism, areTokensRaw);
        _usersAtHandshake = node.Metadata.Current.Users;
        return ErrorCode.None;
    }

    /// <summary>Evaluates the next message of the current SASL exchange.</summary>
    /// <returns>Null if no exchange is in progress.</returns>
    public ValueTask<LoginStep>? Hear(ReadOnlyMemory<byte> message) => _underWay?.HearAsync(message);

    /// <summary>Applies the result of a SASL step.</summary>
    /// <param name="lifetime">The session's lifetime, if this step completes the exchange.</param>
    /// <returns>Why authentication failed, or null.</returns>
    public string? Take(LoginStep step, TimeSpan lifetime)
    {
        if (step.User is null && step.Refusal is null)
        {
            return null;
        }

        _underWay = null;
        if (step.Refusal is not null)
        {
            return step.Refusal;
        }

        if (!IsWanted && step.User != Rights.User)
        {
            return $"it was {Rights.User}, and now authenticates as {step.User}";
        }

        if (step.Password is null && node.Security.Desk!.IsAdministrator(step.User!))
        {
            return NoPassword(step.User!, "token");
        }

        var identity = node.Metadata.Current.Users.GetValueOrDefault(step.User!)?.Identity;
        if (step.Password is { } password && !IsValid(step.User!, password, _usersAtHandshake?.GetValueOrDefault(step.User!)?.Identity))
        {
            return "its password was changed while it authenticated";
        }

        Rights.User = step.User!;
        (_identity, _usersAtHandshake) = (identity, null);
        (_isIn, _password, _known, _isPasswordGone) = (true, step.Password, null, false);
        _until = lifetime == TimeSpan.MaxValue ? lifetime : node.Now() + lifetime;
        return null;
    }

    private string NoLogin(ApiKey request) =>
        $"it has not authenticated, and asks for {request}: set security.protocol to one with SASL, and sasl.mechanism to {string.Join(" or ", _mechanisms)}";

    /// <summary>An external issuer or CA chooses its names, so it must not be able to impersonate an administrator.</summary>
    private static string NoPassword(string administrator, string proof) =>
        $"its {proof} names {administrator}, who is one of broker.security.administrators and authenticates by password alone";

    /// <summary>Takes the user from the client's certificate, once.</summary>
    /// <returns>Why the certificate is rejected, or null.</returns>
    private string? LookAtCertificate()
    {
        if (!_hasLookedAtCertificate && _isIn && connection.Certificate is { } certificate)
        {
            if (CertificateNames.UserOf(certificate, node.Security.CertificateUser) is not { } name || node.Security.CertificateRules.UserOf(name) is not { } user)
            {
                _certificateRefusal = $"its certificate names no user ({certificate.Subject}; broker.security.certificate-user, certificate-user-rules)";
            }
            else if (node.Security.Desk?.IsAdministrator(user) == true)
            {
                _certificateRefusal = NoPassword(user, "certificate");
            }
            else
            {
                Rights.User = user;
            }
        }

        _hasLookedAtCertificate = true;
        return _certificateRefusal;
    }

    /// <summary>A new password leaves connections open, as in Kafka. Deleting the user closes them, even if it is created again.</summary>
    private bool IsValid(string user, ScramCredential password, object? identity) => node.Security.Desk!.Users.Has(user, password)
        || (!node.Security.DisconnectsOnPasswordChange && node.Metadata.Current.Users.TryGetValue(user, out var now) && now.Identity == identity);

    private bool IsPasswordGone()
    {
        if (_password is not null && node.Metadata.Current.Users is var users && !ReferenceEquals(users, _known))
        {
            (_known, _isPasswordGone) = (users, !IsValid(Rights.User, _password, _identity));
            if (!_isPasswordGone)
            {
                _identity = users.GetValueOrDefault(Rights.User)?.Identity;    // a metadata snapshot renews all identities
            }
        }

        return _isPasswordGone;
    }
}

using System.Collections.Immutable;
using System.Security.Cryptography;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Security.Sasl;

/// <summary>Creates the SASL server for the mechanism that a client chooses.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class SaslMechanisms
{
    public const string Plain = "PLAIN";
    public const string Token = "OAUTHBEARER";
    private const int NonceBytes = 18;
    private const int SecretBytes = 32;

    private readonly AuthenticationSettings _settings;
    private readonly Func<int, byte[]> _random;

    /// <param name="find">Looks up the users that are stored in the cluster; see <see cref="UserDirectory"/>.</param>
    /// <param name="random">Returns that many cryptographically random bytes.</param>
    /// <param name="readKeys">Downloads the document at <see cref="TokenSettings.Keys"/>.</param>
    public SaslMechanisms(
        AuthenticationSettings settings, Func<string, ImmutableArray<ScramCredential>> find, Func<int, byte[]> random,
        Func<Uri, Task<string>> readKeys, TimeProvider clock)
    {
        (_settings, _random) = (settings, random);
        Users = new UserDirectory(
            user => settings.Administrators.TryGetValue(user, out var administrator) ? [administrator] : find(user),
            SecretOf(settings) ?? random(SecretBytes));
        if (settings.Tokens is { } tokens)
        {
            var keys = new TokenKeys(() => readKeys(tokens.Keys), clock, WarnOfKeys);
            Tokens = new TokenValidator(tokens, keys, clock) { IsAdministrator = IsAdministrator, Warn = text => Warn?.Invoke(text) };
        }
    }

    /// <summary>Derives a secret from the administrators' credentials, which all nodes share. Every node thus generates the same decoys
    /// (fake credentials that hide which users exist) for unknown users.</summary>
    private static byte[]? SecretOf(AuthenticationSettings settings) => settings.Administrators.IsEmpty ? null : SHA256.HashData(
        [.. settings.Administrators.OrderBy(each => each.Key, StringComparer.Ordinal).SelectMany(each => each.Value.ServerKey)]);

    /// <summary>All supported mechanisms.</summary>
    public static IReadOnlyList<string> Mechanisms { get; } =
        [Scram.NameOf(ScramMechanism.Sha256), Scram.NameOf(ScramMechanism.Sha512), Plain, Token];

    public UserDirectory Users { get; }

    /// <summary>Null if no issuer is trusted.</summary>
    public TokenValidator? Tokens { get; }

    /// <summary>Writes a warning to the node's log.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Whether the user is defined in the node's settings. Only the password there is valid.</summary>
    public bool IsAdministrator(string user) => _settings.Administrators.ContainsKey(user);

    /// <summary>The error for a token or certificate that names an administrator. An external issuer or CA can put any name into those, and
    /// must not be able to impersonate an administrator.</summary>
    public static string PasswordOnly(string administrator, string proof) =>
        $"its {proof} names {administrator}, who is one of broker.security.administrators and authenticates by password alone";

    /// <param name="mechanism">One of <see cref="Mechanisms"/>.</param>
    public ISaslServer Begin(string mechanism) => mechanism switch
    {
        Plain => new PlainSaslServer(Users),
        Token => new OAuthSaslServer(Tokens!),
        _ => new ScramSaslServer(
            mechanism == Mechanisms[0] ? ScramMechanism.Sha256 : ScramMechanism.Sha512, Users, Convert.ToBase64String(_random(NonceBytes))),
    };

    /// <summary>The address is logged without its credentials and query.</summary>
    private void WarnOfKeys(string problem)
    {
        var address = _settings.Tokens!.Keys.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        Warn?.Invoke($"Could not read the token issuer's keys from {address}: {problem}. Check that the issuer is running, and that "
            + "broker.security.oauth.keys is its jwks_uri.");
    }
}

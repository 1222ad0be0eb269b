using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client.Tokens;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Client.Wire;

/// <summary>Authenticates a connection with SASL (KIP-43, KIP-152).</summary>
internal static class SaslClient
{
    private const int NonceBytes = 18;

    /// <returns>Null if the mechanism needs no token.</returns>
    /// <exception cref="ConnectionLostException">No token is available.</exception>
    public static async Task<string?> TokenAsync(ClientSecurity security, CancellationToken cancel)
    {
        try
        {
            return security is { Mechanism: ClientSecurity.Bearer, Token: { } token }
                ? await token(cancel).WaitAsync(cancel).ConfigureAwait(false)
                : null;
        }
        catch (Exception cause)    // an application's callback may throw anything
        {
            var why = cancel.IsCancellationRequested ? "the identity provider gave no token within the connect timeout" : cause.Message;
            throw Refused(why, cause is TokenException { IsPermanent: true }, cause);
        }
    }

    /// <param name="token">The result of <see cref="TokenAsync"/>.</param>
    /// <returns>The session's lifetime; zero if it is unlimited.</returns>
    /// <exception cref="ConnectionLostException">The broker rejected the client, or its SCRAM signature is invalid.</exception>
    public static async Task<TimeSpan> RunAsync(Func<IRequest, Task<IResponse>> send, ClientSecurity security, string? token)
    {
        var handshake = (SaslHandshakeResponse)await send(new SaslHandshakeRequest { Mechanism = security.Mechanism! }).ConfigureAwait(
            false);
        if (handshake.ErrorCode != 0)
        {
            throw Refused(
                handshake.Mechanisms.Count == 0
                    ? "the listener does not use SASL: use security.protocol=PLAINTEXT or SSL"
                    : $"it does not support {security.Mechanism}, only {string.Join(", ", handshake.Mechanisms)}");
        }

        return Scram.Find(security.Mechanism!) is { } mechanism ? await RunScramAsync(send, security, mechanism).ConfigureAwait(false)
            : security.Mechanism == ClientSecurity.Bearer ? await RunBearerAsync(send, security, token!).ConfigureAwait(false)
            : (await ExchangeAsync(send, $"\0{security.User}\0{security.Password}").ConfigureAwait(false)).Lifetime;
    }

    private static async Task<TimeSpan> RunBearerAsync(Func<IRequest, Task<IResponse>> send, ClientSecurity security, string token)
    {
        try
        {
            var (challenge, lifetime) =
                await ExchangeAsync(send, $"n,,\u0001auth=Bearer {token}\u0001{security.Extensions}\u0001").ConfigureAwait(false);

            // Kafka refuses with a challenge instead of an error code (RFC 7628, section 3.2.2).
            return challenge.Length == 0 ? lifetime : throw Refused($"it refuses the token: {challenge}");
        }
        catch (ConnectionLostException refused) when (refused.IsPermanent && TokenProvider.Behind(security.Token) is { } provider)
        {
            throw new ConnectionLostException(refused.Message, isPermanent: !provider.OnRefused(token));
        }
    }

    private static async Task<TimeSpan> RunScramAsync(
        Func<IRequest, Task<IResponse>> send, ClientSecurity security, ScramMechanism mechanism)
    {
#pragma warning disable RS0030 // a nonce must not be predictable
        var nonce = Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes));
#pragma warning restore RS0030
        var name = security.User.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);
        var first = $"n={name},r={nonce}";
        var (response, _) = await ExchangeAsync(send, $"n,,{first}").ConfigureAwait(false);
        if (response.Split(',') is not [['r', '=', .. var nonces], ['s', '=', .. var salt], ['i', '=', .. var count], ..]
            || !nonces.StartsWith(nonce, StringComparison.Ordinal) || nonces.Length == nonce.Length
            || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            || iterations < Scram.IterationsMin)
        {
            throw Refused("its response is not a valid SCRAM message");
        }

        var salted = Scram.SaltedPassword(mechanism, security.Password, Convert.FromBase64String(salt), iterations);
        var final = $"c=biws,r={nonces}";
        var authMessage = Encoding.UTF8.GetBytes($"{first},{response},{final}");
        var key = Scram.ClientKey(mechanism, salted);
        var proof = Scram.Combine(mechanism, key, Scram.Hash(mechanism, key), authMessage);
        var (signature, lifetime) = await ExchangeAsync(send, $"{final},p={Convert.ToBase64String(proof)}").ConfigureAwait(false);
        if (signature != $"v={Convert.ToBase64String(Scram.Hmac(mechanism, Scram.ServerKey(mechanism, salted), authMessage))}")
        {
            throw Refused("its SCRAM server signature is invalid: it may be an impostor");
        }

        return lifetime;
    }

    private static async Task<(string Text, TimeSpan Lifetime)> ExchangeAsync(Func<IRequest, Task<IResponse>> send, string message)
    {
        var response = (SaslAuthenticateResponse)await send(
            new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }).ConfigureAwait(false);
        var lifetime = TimeSpan.FromMilliseconds(Math.Clamp(response.SessionLifetimeMs, 0, int.MaxValue));
        return response.ErrorCode == 0
            ? (Encoding.UTF8.GetString(response.AuthBytes.Span), lifetime)
            : throw Refused(response.ErrorMessage ?? ((ErrorCode)response.ErrorCode).ToString());
    }

    private static ConnectionLostException Refused(string why, bool isPermanent = true, Exception? cause = null) =>
        new($"{BrokerUnavailableException.AuthenticationFailed}: {why}", isPermanent, cause);
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Client.Wire;

/// <summary>Authenticates a new connection with SASL (KIP-43, KIP-152).</summary>
internal static class SaslClient
{
    private const int NonceBytes = 18;

    /// <exception cref="ConnectionLostException">The broker rejected the client, or its SCRAM signature is invalid.</exception>
    public static async Task RunAsync(Func<IRequest, Task<IResponse>> send, ClientSecurity security, CancellationToken cancel)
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

        if (Scram.Find(security.Mechanism!) is { } mechanism)
        {
            await RunScramAsync(send, security, mechanism).ConfigureAwait(false);
            return;
        }

        var message = security.Token is { } token && security.Mechanism == "OAUTHBEARER"
            ? $"n,,\u0001auth=Bearer {await token(cancel).ConfigureAwait(false)}\u0001\u0001"
            : $"\0{security.User}\0{security.Password}";
        await ExchangeAsync(send, message).ConfigureAwait(false);
    }

    private static async Task RunScramAsync(Func<IRequest, Task<IResponse>> send, ClientSecurity security, ScramMechanism mechanism)
    {
#pragma warning disable RS0030 // a nonce must not be predictable
        var nonce = Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes));
#pragma warning restore RS0030
        var name = security.User.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);
        var first = $"n={name},r={nonce}";
        var response = await ExchangeAsync(send, $"n,,{first}").ConfigureAwait(false);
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
        var signature = await ExchangeAsync(send, $"{final},p={Convert.ToBase64String(proof)}").ConfigureAwait(false);
        if (signature != $"v={Convert.ToBase64String(Scram.Hmac(mechanism, Scram.ServerKey(mechanism, salted), authMessage))}")
        {
            throw Refused("its SCRAM server signature is invalid: it may be an impostor");
        }
    }

    private static async Task<string> ExchangeAsync(Func<IRequest, Task<IResponse>> send, string message)
    {
        var response = (SaslAuthenticateResponse)await send(
            new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }).ConfigureAwait(false);
        return response.ErrorCode == 0
            ? Encoding.UTF8.GetString(response.AuthBytes.Span)
            : throw Refused(response.ErrorMessage ?? ((ErrorCode)response.ErrorCode).ToString());
    }

    private static ConnectionLostException Refused(string why) =>
        new($"{BrokerUnavailableException.AuthenticationFailed}: {why}", isPermanent: true);
}

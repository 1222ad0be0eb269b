using System.Threading.Channels;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Renews a connection's SASL session before it expires (KIP-368). The broker would otherwise close the connection at the next
/// request, whose outcome the client then cannot know.</summary>
internal sealed class Reauthentication(KafkaConnection connection, string clientId, ClientSecurity security, TimeProvider clock)
{
    /// <summary>Later than the half at which a token is renewed, so that the session gets the next token.</summary>
    private const double LifetimeShare = 0.6;

    /// <summary>Kafka refuses more frequent re-authentication.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1.1);

    /// <summary>Runs until the connection ends, and ends it if the session cannot be renewed.</summary>
    public async Task RunAsync(TimeSpan lifetime)
    {
        using var ended = new CancellationTokenSource();
        var renewing = RenewAsync(lifetime, ended.Token);
        await connection.Ended.ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(false);
    }

    private async Task RenewAsync(TimeSpan lifetime, CancellationToken ended)
    {
        try
        {
            while (lifetime > TimeSpan.Zero)
            {
                var token = await NextTokenAsync(lifetime, ended).ConfigureAwait(false);
                lifetime = await ExchangeAsync(token, ended).ConfigureAwait(false);
            }
        }
        catch (Exception cause)
        {
            // Never permanent: a new connection may succeed, for example with a token for another user.
            connection.End(new ConnectionLostException(cause.Message, cause: cause));
        }
    }

    /// <summary>Waits until the renewal is due. Requests go on meanwhile, and while no token is available.</summary>
    private async Task<string?> NextTokenAsync(TimeSpan lifetime, CancellationToken ended)
    {
        var startedAt = clock.GetTimestamp();
        while (true)
        {
            var pause = (lifetime - clock.GetElapsedTime(startedAt)) * LifetimeShare;
            await Task.Delay(pause < PauseMin ? PauseMin : pause, clock, ended).ConfigureAwait(false);
            try
            {
                return await SaslClient.TokenAsync(security, ended).ConfigureAwait(false);
            }
            catch (ConnectionLostException) when (clock.GetElapsedTime(startedAt) + PauseMin < lifetime)
            {
                // Repeated after the pause.
            }
        }
    }

    /// <summary>The responses may queue behind a long poll, so the timeouts of the connection's other requests stand in for their
    /// own.</summary>
    private async Task<TimeSpan> ExchangeAsync(string? token, CancellationToken ended)
    {
        var sequel = Channel.CreateBounded<InFlightRequest>(1);

        // After a failure, the waiting requests stay unsent until the connection has ended.
        var release = ended.Register(() => sequel.Writer.TryComplete());
        var lifetime = await SaslClient.RunAsync(SendAsync, security, token).ConfigureAwait(false);
        release.Unregister();
        sequel.Writer.TryComplete();
        return lifetime;

        Task<IResponse> SendAsync(IRequest request)
        {
            var reply = new TaskCompletionSource<IResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
            var pending = new InFlightRequest(request, hasResponse: true, InFlightRequest.Completing(reply))
            {
                ClientId = clientId,
                ResponseBuffer = bytes => new byte[bytes],    // the connection's buffer may hold records that are still in use
                Sequel = request is SaslHandshakeRequest ? sequel.Reader : null,
            };
            if (pending.Sequel is null) sequel.Writer.TryWrite(pending);
            else connection.Send(pending);
            return reply.Task.WaitAsync(ended);
        }
    }
}

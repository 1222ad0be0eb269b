using System.Net.Sockets;
using ActorBroker.Benchmarks.Cluster;

namespace ActorBroker.Benchmarks.Kill;

/// <summary>A client that reconnects whenever its connection breaks.</summary>
internal abstract class Worker(int port)
{
    private static readonly TimeSpan ReconnectBackoff = TimeSpan.FromMilliseconds(10);

    /// <summary>Runs until cancelled.</summary>
    /// <exception cref="GuaranteeViolatedException">The broker violated a guarantee.</exception>
    public async Task RunAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                using var client = await KafkaClient.ConnectAsync(port, end);
                await RunSessionAsync(client, end);
            }
            catch (Exception cause) when (cause is IOException or SocketException)
            {
                await PauseAsync(ReconnectBackoff, end);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>Works over one connection, until it breaks.</summary>
    protected abstract Task RunSessionAsync(KafkaClient client, CancellationToken end);

    protected static async Task PauseAsync(TimeSpan time, CancellationToken end)
    {
        try
        {
            await Pause.ForAsync(time, end);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // RunAsync checks for cancellation.
        }
    }
}

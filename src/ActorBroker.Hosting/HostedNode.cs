using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Hosting;

/// <summary>An embedded broker node, stored in the setup of the application's actor system. It is restarted if it fails or is expelled from
/// the cluster.</summary>
/// <param name="isTemporary">Whether the node's data is deleted when it stops, unless the options name a folder.</param>
internal sealed class HostedNode(BrokerNodeOptions options, bool isTemporary) : Setup
{
    private const string DefaultFolder = "actorbroker-data";

    private BrokerNodeOptions _options = options;
    private TaskCompletionSource<BrokerNode> _serving = Begin();
    private ILoggerFactory _loggers = NullLoggerFactory.Instance;

    /// <summary>Completed when the node serves clients; failed when it cannot be started.</summary>
    public Task<BrokerNode> Serving => Volatile.Read(ref _serving).Task;

    /// <summary>Completes when the node serves clients. The node then runs until <paramref name="system"/> terminates, and the shutdown
    /// waits for it.</summary>
    /// <exception cref="NodeStartException">The node cannot start; the message says why.</exception>
    public async Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver services)
    {
        _loggers = services.GetService<ILoggerFactory>();
        if (!isTemporary)
        {
            var root = services.GetService<IHostEnvironment>().ContentRootPath;
            _options = _options with { DefaultDataFolder = Path.Combine(root, DefaultFolder) };
        }

        var stopping = services.GetService<IHostApplicationLifetime>().ApplicationStopping;
        var node = await StartOnceAsync(stopping).ConfigureAwait(false);
        system.Log.Info("Broker node {0} serves clients at {1}; its data is in {2}.", node.NodeId, node.Bootstrap, node.DataFolder);
        var supervising = SuperviseAsync(system, node, stopping);
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "actorbroker-node", async () =>
        {
            // Stop the clients first. They belong to the system.
            await system.WhenTerminated.ConfigureAwait(false);
            await supervising.ConfigureAwait(false);
            return Done.Instance;
        });
    }

    private static TaskCompletionSource<BrokerNode> Begin() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task<BrokerNode> StartOnceAsync(CancellationToken stopping)
    {
        var serving = _serving;
        try
        {
            var node = await HostedNodeLog.StartNodeAsync(_options, _loggers, stopping).ConfigureAwait(false);
            serving.SetResult(node);
            return node;
        }
        catch (Exception cause)
        {
            serving.SetException(cause);
            _ = serving.Task.Exception;    // observe the exception, because the task may never be awaited
            throw;
        }
    }

    private async Task SuperviseAsync(ActorSystem system, BrokerNode node, CancellationToken stopping)
    {
        while (await Task.WhenAny(node.Ended, system.WhenTerminated).ConfigureAwait(false) == node.Ended && node.WasExpelled)
        {
            Volatile.Write(ref _serving, Begin());
            system.Log.Warning("Broker node {0} failed or was isolated from the cluster, see its log; restarting.", node.NodeId);
            await node.DisposeAsync().ConfigureAwait(false);
            try
            {
                node = await StartOnceAsync(stopping).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception cause)
            {
                system.Log.Error(cause, "The broker node cannot be started again: {0}", cause.Message);
                return;
            }
        }

        await system.WhenTerminated.ConfigureAwait(false);
        await node.DisposeAsync().ConfigureAwait(false);
    }
}

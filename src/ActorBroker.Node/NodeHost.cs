using System.Runtime.CompilerServices;
using ActorBroker.Messages;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Node;

/// <summary>Runs one node until the process receives a shutdown signal.</summary>
internal static class NodeHost
{
    /// <summary>Starts the node, prints a ready line, waits for SIGTERM or SIGINT, then flushes and stops. Restarts a node that has failed
    /// or that the cluster has downed.</summary>
    /// <exception cref="NodeStartException">The node cannot start, or keeps failing.</exception>
    public static async Task RunAsync(BrokerNodeOptions options, TextWriter output)
    {
        using var end = new ShutdownSignal();
        using var slowStart = ServiceManager.ReportStartedSoon();
        try
        {
            var outage = new StrongBox<CausalEvent?>();
            var failures = new FailureBudget(TimeProvider.System);
            while (await RunOnceAsync(options, outage, failures, output, end).ConfigureAwait(false) is { } why)
            {
                await PrintAsync(output, why).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (end.Token.IsCancellationRequested)
        {
            await PrintAsync(output, "stopped before it was ready").ConfigureAwait(false);
        }
    }

    /// <param name="outage">The outage that ended the previous run, which could not be recorded then.</param>
    /// <returns>The reason to restart, or null if a stop was requested.</returns>
    private static async Task<string?> RunOnceAsync(
        BrokerNodeOptions options, StrongBox<CausalEvent?> outage, FailureBudget failures, TextWriter output, ShutdownSignal end)
    {
        var ports = NodePorts.None;
        try
        {
            ConnectSettings? connect = null;
            TraceSettings? traces = null;
            options = options with { ReadMore = config => (connect, traces) = (ConnectSettings.Read(config), TraceSettings.Read(config)) };
            (var node, ports) = await StartAsync(options, end.Token).ConfigureAwait(false);
            using var export = traces is null ? null : TraceExport.Start(traces, node);
            var wasExpelled = false;
            await using (node.ConfigureAwait(false))
            {
                await using var services = new EmbeddedServices(node, ports.Http, connect!, ports.Ingest);
                var http = ports.Http is { Address: var address } ? $" http={address}{ConsoleOf(node.Settings, address)}" : "";
                http += ports.Ingest?.Addresses;
                var addresses = string.Join(',', node.Advertised);
                var advertised = addresses == node.Bootstrap ? "" : $" advertised={addresses}";
                await PrintAsync(
                    output,
                    $"ready node={node.NodeId} kafka={node.Bootstrap}{advertised} akka={node.AkkaAddress}{http} data={node.DataFolder}")
                        .ConfigureAwait(false);
                ServiceManager.ReportStarted();
                if (outage.Value is { } before)
                {
                    node.Services.Events?.AddPreviousOutage(before);
                }

                await Task.WhenAny(end.Received, node.Ended).ConfigureAwait(false);
                (wasExpelled, outage.Value) = (node.WasExpelled, node.Services.Events?.Outage);
            }

            await PrintAsync(output, $"stopped node={node.NodeId}").ConfigureAwait(false);
            return WhyRestart(node.Failure, wasExpelled, end.Token.IsCancellationRequested, failures);
        }
        finally
        {
            await ports.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Null: the node stays stopped, and the process exits with 0.</returns>
    /// <exception cref="NodeStartException">The node stays stopped after a failure.</exception>
    internal static string? WhyRestart(string? failure, bool wasExpelled, bool isStopRequested, FailureBudget failures) => failure switch
    {
        null when isStopRequested => null,
        null when wasExpelled => "the node was isolated from its cluster; restarting to rejoin",
        null => throw new NodeStartException("the node's actor system ended unexpectedly; see the log above"),
        _ when isStopRequested => throw new NodeStartException($"the node did not stop cleanly: {failure}"),
        _ when failures.TryRestart() => $"the node is restarting after a failure: {failure}",
        _ => throw new NodeStartException(
            $"the node failed more than {FailureBudget.RestartsMax} times in {FailureBudget.Window.TotalMinutes} minutes: {failure}"),
    };

    /// <summary>Starts both the broker and its HTTP ports, or neither. They start in parallel, because each keeps a core busy with JIT
    /// compilation.</summary>
    private static async Task<(BrokerNode Node, NodePorts Ports)> StartAsync(BrokerNodeOptions options, CancellationToken end)
    {
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(end);
        var listening = Task.FromResult(NodePorts.None);
        BrokerNode? node = null;
        try
        {
            options = options with { Prepare = BeginListening, Joining = peers => listening = ShowAsync(listening, peers) };
            node = await BrokerNode.StartAsync(options, giveUp.Token).ConfigureAwait(false);
            return (node, await listening.ConfigureAwait(false));
        }
        catch
        {
            if (node is not null)
            {
                await node.DisposeAsync().ConfigureAwait(false);
            }

            // If both failed, the HTTP port's error is reported.
            var ports = await listening.ConfigureAwait(false);
            await ports.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        Task BeginListening(BrokerSettings settings)
        {
#pragma warning disable RS0030 // opens the HTTP port while the actor system is created
            listening = Task.Run(() => ListenAsync(settings), CancellationToken.None);
#pragma warning restore RS0030
            return Task.CompletedTask;
        }

        static async Task<NodePorts> ShowAsync(Task<NodePorts> opening, Membership.AbsentPeers peers)
        {
            var ports = await opening.ConfigureAwait(false);
            ports.Http?.AbsentPeers = peers;
            return ports;
        }

        async Task<NodePorts> ListenAsync(BrokerSettings settings)
        {
            try
            {
                return await NodePorts.StartAsync(settings).ConfigureAwait(false);
            }
            catch
            {
                await giveUp.CancelAsync().ConfigureAwait(false);    // the broker may wait for its cluster
                throw;
            }
        }
    }

    /// <summary>The console's URL for a local browser, which cannot open a wildcard address.</summary>
    private static string ConsoleOf(BrokerSettings settings, string address)
    {
        var place = HostAddress.IsAny(settings.HttpHost) ? $"localhost{address[address.LastIndexOf(':')..]}" : address;
        return settings.HttpHasConsole ? $" console={(settings.HttpUsesTls ? "https" : "http")}://{place}/console/" : "";
    }

    public static async Task PrintAsync(TextWriter output, string line)
    {
        await output.WriteLineAsync(line).ConfigureAwait(false);
        await output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
    }
}

using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>A worker that can end as if its process had died: it neither commits nor aborts its transactions, and does not leave its
/// group. It has an actor system of its own, whose connections are cut before it is told to stop.</summary>
internal sealed class KillableWorker : IAsyncDisposable
{
    private readonly SemaphoreSlim _killing = new(1);
    private readonly Func<ConnectOptions> _options;
    private readonly Func<Task> _disconnect;
    private (ActorSystem System, SeverableNetwork Network, ConnectWorker Worker) _current;

    /// <param name="disconnect">Ends the database sessions that would have died with the process.</param>
    public KillableWorker(ConnectHarness harness, Func<ConnectOptions> options, Func<Task> disconnect)
    {
        (Harness, _options, _disconnect) = (harness, options, disconnect);
        _current = Start();
    }

    private ConnectHarness Harness { get; }

    /// <summary>Waits until the group's only worker has joined it.</summary>
    public static async Task<string> MemberAsync(ConnectHarness harness, CancellationToken ct) => (await Eventually.GetAsync(
        async () => (await harness.Client.Admin.DescribeGroupAsync(harness.Catalog.GroupId, ct: ct)).Members,
        all => all is [{ Partitions.Length: > 0 }], ConnectHarness.TimeLimit, "the worker's membership"))[0].MemberId;

    /// <summary>Removes a killed worker from its group, so that the test need not wait for the session timeout of 45 seconds.</summary>
    public static async Task ExpireAsync(ConnectHarness harness, string member, CancellationToken ct)
    {
        var request = new LeaveGroupRequest { GroupId = harness.Catalog.GroupId, Members = [new() { MemberId = member }] };
        var response = await KafkaClient.AskOnceAsync<LeaveGroupResponse>(harness.Node.KafkaPort, request, ct);
        Assert.Equal(0, Assert.Single(response.Members).ErrorCode);
    }

    /// <summary>Kills the worker, and starts another one.</summary>
    public Task KillAsync(CancellationToken ct) => KillAsync(() => Task.CompletedTask, ct);

    /// <param name="meanwhile">Runs while there is no worker.</param>
    public async Task KillAsync(Func<Task> meanwhile, CancellationToken ct)
    {
        await _killing.WaitAsync(ct);
        try
        {
            var member = await MemberAsync(Harness, ct);
            _current.Network.Sever();
            await EndAsync();
            await _disconnect();
            await ExpireAsync(Harness, member, ct);
            await meanwhile();
            _current = Start();
        }
        finally
        {
            _killing.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _current.Worker.DisposeAsync();
        await EndAsync();
        _killing.Dispose();
    }

    private async Task EndAsync()
    {
        await _current.System.Terminate();
        await _current.Worker.DisposeAsync();
    }

    private (ActorSystem, SeverableNetwork, ConnectWorker) Start()
    {
        var network = new SeverableNetwork();
        var config = BootstrapSetup.Create().WithConfig(Harness.System.Settings.Config);
        var system = ActorSystem.Create("worker", ActorSystemSetup.Create(config, new ClientSetup(network)));
        return (system, network, ConnectWorker.Start(system, _options()));
    }

    private sealed class SeverableNetwork : IBrokerNetwork
    {
        private readonly IBrokerNetwork _tcp = new ClientSetup().Network;
        private readonly ConcurrentQueue<IBrokerSocket> _sockets = [];
        private volatile bool _isSevered;

        public async Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken)
        {
            var socket = await _tcp.ConnectAsync(address, cancellationToken);
            _sockets.Enqueue(socket);
            if (!_isSevered) return socket;
            socket.Dispose();
            throw new IOException("the worker was killed");
        }

        public void Sever()
        {
            _isSevered = true;
            foreach (var socket in _sockets) socket.Dispose();
        }
    }
}

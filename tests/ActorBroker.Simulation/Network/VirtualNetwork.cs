using ActorBroker.Client.Wire;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Network;

/// <summary>The links between all hosts, and their current faults.</summary>
internal sealed class VirtualNetwork(VirtualWorld world)
{
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(2);
    private readonly List<Host> _hosts = [];
    private readonly List<Connection> _connections = [];
    private readonly HashSet<(Host From, Host To)> _cuts = [];
    private int _made;

    public IReadOnlyList<Host> Hosts => _hosts;

    public Host Add(string name)
    {
        var host = new Host(name);
        _hosts.Add(host);
        return host;
    }

    public TimeSpan Delay() => world.UpTo(DelayMax);

    /// <summary>Cuts the link in one direction.</summary>
    public void Cut(Host from, Host to) => _cuts.Add((from, to));

    public void Mend(Host from, Host to) => _cuts.Remove((from, to));

    /// <summary>Whether the link is cut or the target is paused.</summary>
    public bool IsBlocked(Host from, Host to) => _cuts.Contains((from, to)) || to.Machine is { IsPaused: true };

    /// <summary>Whether the link works in both directions.</summary>
    public bool AreConnected(Host one, Host other) => !IsBlocked(one, other) && !IsBlocked(other, one);

    /// <summary>A process runs on the host; it refuses connections until it listens.</summary>
    public void Up(Host host, Machine machine)
    {
        // Reset the connections from before a power cut.
        foreach (var connection in TakeConnections(host))
        {
            connection.Break();
        }

        (host.Machine, host.HasPower, host.Listener) = (machine, true, new Listener());    // the node disposes of it
    }

    /// <summary>The process on a host is gone; the system closes its connections.</summary>
    public void Killed(Host host)
    {
        foreach (var connection in TakeConnections(host))
        {
            connection.CloseAt(host);
        }

        (host.Machine, host.Listener) = (null, null);
    }

    /// <summary>Stops the host without closing its connections.</summary>
    public void PowerCut(Host host) => (host.Machine, host.Listener, host.HasPower) = (null, null, false);

    /// <exception cref="IOException">The target is not listening.</exception>
    public async Task<IBrokerSocket> ConnectAsync(Host from, string name, CancellationToken end)
    {
        var to = _hosts.Find(host => host.Name == name) ?? throw new IOException($"there is no host {name}");
        await world.Pause(Delay()).ConfigureAwait(false);
        while (!to.HasPower || !AreConnected(from, to))
        {
            end.ThrowIfCancellationRequested();
            await world.Pause(TimeSpan.FromMilliseconds(100)).ConfigureAwait(false);
        }

        if (to.Listener is not { IsDisposed: false } listener)
        {
            throw new IOException("connection refused");
        }

        var connection = new Connection(world, this, from, to, ++_made);
        _connections.Add(connection);
        listener.Add(connection.AtListener);
        return connection.AtOpener;
    }

    private Connection[] TakeConnections(Host host)
    {
        var taken = _connections.Where(connection => connection.Connects(host)).ToArray();
        _connections.RemoveAll(connection => connection.Connects(host));
        return taken;
    }
}

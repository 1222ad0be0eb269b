using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Network;

/// <summary>A computer on the network. It outlives the processes that run on it.</summary>
internal sealed class Host(string name)
{
    /// <summary>Its address, which may change while no process runs.</summary>
    public string Name { get; set; } = name;

    /// <summary>The process that runs now; null: none does.</summary>
    public Machine? Machine { get; set; }

    /// <summary>A host without power neither accepts nor refuses connections.</summary>
    public bool HasPower { get; set; } = true;

    /// <summary>Null: connections are refused.</summary>
    public Listener? Listener { get; set; }

    /// <summary>The number of socket writes and Akka.Remote messages that this host has sent.</summary>
    public long MessagesSent { get; set; }

    /// <summary>How often its processes have read from a connection.</summary>
    public long Reads { get; set; }

    public override string ToString() => Name;
}

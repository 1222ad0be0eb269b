using ActorBroker.Log.Files;

namespace ActorBroker;

/// <summary>How a <see cref="BrokerNode"/> is started. What is not set here comes from <see cref="Config"/>, then from
/// <see cref="ConfigFile"/>, then from the defaults (reference.conf), except that an embedded node uses free ports and a temporary data
/// folder.</summary>
public sealed record BrokerNodeOptions
{
    /// <summary>File of settings (HOCON); wins over the defaults.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>HOCON text; wins over <see cref="ConfigFile"/>.</summary>
    public string? Config { get; init; }

    /// <summary>Single settings, <c>path=value</c>; win over <see cref="Config"/>.</summary>
    public IReadOnlyList<string> Set { get; init; } = [];

    public int? NodeId { get; init; }

    /// <summary>Seed nodes, as <c>akka.tcp://ActorBroker@host:port</c>. Empty: as configured, or a new cluster.</summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>The data directory. If none is configured, a node in a host uses a default one. A node for tests uses a temporary one
    /// that is never flushed and is deleted on disposal.</summary>
    public string? DataFolder { get; init; }

    /// <summary>Replaces the temporary directory of an embedded node that has none configured.</summary>
    internal string? DefaultDataFolder { get; init; }

    /// <summary>0: any free port.</summary>
    public int? KafkaPort { get; init; }

    public int? AkkaPort { get; init; }

    /// <summary>0: any free port; −1: no health endpoint.</summary>
    public int? HttpPort { get; init; }

    /// <summary>If true (the default), the node defaults to free ports and a temporary directory.</summary>
    public bool IsEmbedded { get; init; } = true;

    /// <summary>Called with the settings before startup. An exception aborts the start.</summary>
    internal Func<BrokerSettings, Task>? Prepare { get; init; }

    /// <summary>Called each time the node begins to wait for its cluster.</summary>
    internal Action<Membership.AbsentPeers>? Joining { get; init; }

    /// <summary>Reads the host program's settings. An invalid one aborts the start, like a node setting.</summary>
    internal Action<Akka.Configuration.Config>? ReadMore { get; init; }

    /// <summary>The disk; null: the real one.</summary>
    internal ILogFiles? Files { get; init; }

    /// <summary>Replaces the configured object store.</summary>
    internal Objects.IObjectStore? ObjectStore { get; init; }

    /// <summary>Random seed. Null: derived from the data directory's ID.</summary>
    public int? Seed { get; init; }

    /// <summary>The clock; null for the system's. A FakeTimeProvider set to the present controls the expiry of records, offsets and
    /// sessions. Requests are served even while it stands still.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>Treats <see cref="Clock"/> as the machine's clock, which may be wrong. Otherwise the node trusts it.</summary>
    internal bool ChecksClock { get; init; }

    /// <summary>The release that the node's controller claims to run. A cluster that it founds begins at that metadata version.</summary>
    internal Versions.BrokerRelease Release { get; init; } = Versions.BrokerRelease.Current;
}

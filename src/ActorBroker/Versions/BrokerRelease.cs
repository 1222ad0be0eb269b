namespace ActorBroker.Versions;

/// <summary>A release with a metadata version of its own. <see cref="ClusterFeature"/> lists what the current one introduces.</summary>
/// <param name="Version">The highest metadata version that it reads.</param>
/// <param name="Format">The highest format of a data directory that it opens.</param>
/// <param name="NewSettings">Node settings that would stop the release before it.</param>
internal sealed record BrokerRelease(string Name, int Version, int Format, params string[] NewSettings)
{
    public static readonly BrokerRelease Previous = new("1.5.0", 13, Format: 8);

    /// <summary>The release that introduced this program's metadata version. Later releases that store nothing new share it, so their
    /// nodes can return to this one at any time.</summary>
    public static readonly BrokerRelease Current =
        new("2.0.0", 14, Format: 9, "broker.storage.shared-log-size", "broker.security.unsecured-ports") { OldestPeer = Previous };

    /// <summary>The only other release whose nodes it works with, and whose formats it writes until the upgrade is finalized.</summary>
    public BrokerRelease OldestPeer { get => field ?? this; private init; }

    /// <summary>The oldest release that reads everything that this one writes in a cluster of this version.</summary>
    public BrokerRelease RequiredBy(int clusterVersion) => clusterVersion > OldestPeer.Version ? this : OldestPeer;

    /// <summary>The generated one would follow <see cref="OldestPeer"/> for ever.</summary>
    public override string ToString() => Name;
}

namespace ActorBroker.Versions;

/// <summary>A release with a metadata version of its own. <see cref="ClusterFeature"/> lists what each version introduces.</summary>
/// <param name="Version">The highest metadata version that it reads.</param>
/// <param name="Format">The highest format of a data directory that it opens.</param>
/// <param name="NewSettings">Node settings that would stop the release before it.</param>
internal sealed record BrokerRelease(string Name, int Version, int Format, params string[] NewSettings)
{
    /// <summary>No node of a cluster is older, so its features need no check.</summary>
    public static readonly BrokerRelease OldestPeer = new("1.0.0", 7, Format: 2);

    /// <summary>Every program writes at least its formats, so older directories and clusters move up to it by themselves.</summary>
    public static readonly BrokerRelease OldestRollbackTarget = new("1.3.0", 11, Format: 6);

    public static readonly BrokerRelease Previous = new(
        "1.4.0", 12, Format: 7, "broker.cluster.auto-finalize", "broker.cluster.trash-retention", "broker.disk-probe-dispatcher",
        "broker.flush-dispatcher", "broker.storage.ack-flush-threads", "broker.security.oauth.console",
        "broker.security.oauth.groups-claim");

    /// <summary>The release that introduced this program's metadata version. Later releases that store nothing new share it, so their
    /// nodes can return to this one at any time.</summary>
    public static readonly BrokerRelease Current = new(
        "1.5.0", 13, Format: 8, "broker.http.proxies", "broker.http.public-url", "broker.http.session-secret", "broker.ingest",
        "broker.security.oauth.console.session-lifetime");

    public static readonly IReadOnlyList<BrokerRelease> All =
        [OldestPeer, new("1.1.0", 9, Format: 4), new("1.2.0", 10, Format: 5), OldestRollbackTarget, Previous, Current];

    public static BrokerRelease Introducing(int version) => All.FirstOrDefault(release => release.Version >= version) ?? Current;

    /// <summary>The oldest release that reads everything that this program writes in a cluster of this version.</summary>
    public static BrokerRelease RequiredBy(int clusterVersion) => Introducing(Math.Max(clusterVersion, OldestRollbackTarget.Version));
}

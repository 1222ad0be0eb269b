using ActorBroker.Cluster;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Checks;

/// <summary>Tracks whether the faults since the last check are ones that the cluster promises to hide from its clients.</summary>
internal sealed class FaultBudget(IReadOnlyList<Node> nodes)
{
    private readonly HashSet<Node> _lostData = [], _rolledBack = [], _replaced = [], _lagging = [], _lostUnflushed = [];
    private readonly HashSet<(Node Node, string Topic)> _missedCreations = [];
    private bool _wasExceeded, _hasRestoredAllCopies, _mayHaveFewVoters;

    /// <summary>Whether nothing has happened that could make a request fail.</summary>
    public bool IsCalm { get; private set; } = true;

    /// <summary>The nodes that are down or have a fault now.</summary>
    public HashSet<Node> Faulty { get; } = [];

    /// <summary>The topics with too few replicas, or with one that was down at their creation and so cannot vouch for them. One power
    /// failure raises a doubt about their last records.</summary>
    public HashSet<string> TopicsWithoutSpare { get; } = [];

    /// <summary>Whether files were changed, which only a scrub may notice.</summary>
    public bool HasDamage { get; set; }

    /// <summary>Whether a disk may have been full, which rightly empties the trash.</summary>
    public bool HadFullDisk { get; set; }

    /// <summary>Whether a partition may have only two replicas.</summary>
    public bool HasPairs { get; set; }

    /// <summary>The script claims that the cluster survives its faults, however many nodes they hit.</summary>
    public bool IsUnlimited { get; set; }

    /// <summary>Three replicas survive one that loses data. One that goes back in time can outvote the truth with one that lags.</summary>
    public bool IsExceeded => !IsUnlimited && (_wasExceeded || _lostData.Count > Spare
        || (_mayHaveFewVoters && HasLostMetadata)
        || _rolledBack.Any(node => _lagging.Any(other => other != node)));

    /// <summary>Whether no node can know what is missing: every directory was replaced as a whole, or each one that held some record was
    /// restored, or a majority has older journals while a power failure has taken what all nodes had written since.</summary>
    public bool LeavesNoEvidence => _replaced.Count == nodes.Count || _hasRestoredAllCopies
        || (2 * OlderJournals.Count > nodes.Count && _replaced.Union(_lostUnflushed).Count() == nodes.Count);

    /// <summary>The nodes whose Raft states were restored from a copy.</summary>
    public HashSet<Node> OlderJournals { get; } = [];

    /// <summary>Whether every partition has a majority of replicas without a fault. A replica that has missed its topic's creation
    /// cannot tell that from a restored volume, so it counts only once it has caught up.</summary>
    public bool MustBeAvailable =>
        !IsExceeded && Faulty.Union(_lostData).Union(_missedCreations.Select(each => each.Node)).Count() <= Spare;

    /// <summary>Whether the lost data includes a node's metadata.</summary>
    public bool HasLostMetadata { get; set; }

    /// <summary>The number of replicas that every partition can do without.</summary>
    private int Spare => nodes.Count >= 3 && !HasPairs ? 1 : 0;

    /// <summary>Such a node may have to fetch records again, and cannot tell that they are the ones that it sets aside.</summary>
    public bool HasJournalOlderThanLogs(Node node) => OlderJournals.Contains(node) && !_replaced.Contains(node);

    /// <summary>The nodes on which a fault has changed the notes of the logs' ends and commit offsets.</summary>
    public HashSet<Node> ChangedNotes { get; } = [];

    /// <param name="node">Null for an action that leaves all nodes healthy.</param>
    public void Disturb(Node? node)
    {
        IsCalm = false;
        if (node is not null) Faulty.Add(node);
    }

    /// <summary>When nodes shut down one after another, the metadata quorum shrinks, and then depends on those that remain.</summary>
    public void OnStopping(Node[] together) => _mayHaveFewVoters |= Faulty.Except(together).Any();

    /// <summary>A node that flushes loses nothing that it has acknowledged, so the power of all such nodes may fail at once.</summary>
    public void LoseUnflushed(Node node)
    {
        if (node.HasAlwaysFlushed) return;
        OnDataLost(node);
        _lostUnflushed.Add(node);
    }

    public void LoseData(Node node, bool isRollback, bool isWhole = false)
    {
        (IsCalm, HasDamage) = (false, true);
        OnDataLost(node);
        if (isRollback) _rolledBack.Add(node);
        if (isWhole) _replaced.Add(node);
    }

    /// <summary>A volume snapshot has replaced a replica that held the last copy of a record with an older replica.</summary>
    public void OnLastCopyRestoredOver() => _hasRestoredAllCopies |= OlderJournals.Intersect(_replaced).Count() > 1;

    public void OnTopicCreated(string topic)
    {
        if (Faulty.Count > 0) TopicsWithoutSpare.Add(topic);
        _missedCreations.UnionWith(Faulty.Select(node => (node, topic)));
    }

    /// <summary>Stops counting the replicas that have missed a creation, and have joined the ISR since.</summary>
    public void CreditCaughtUpReplicas(ClusterImage image) => _missedCreations.RemoveWhere(missed => !Faulty.Contains(missed.Node)
        && image.Topic(missed.Topic)?.Partitions.Any(
            each => each.Replicas.Contains(missed.Node.Id) && !image.IsInSync(each, missed.Node.Id)) != true);

    public void OnTimePassed() => _lagging.UnionWith(Faulty);

    /// <summary>An excess is not forgotten, because background workloads show their losses only at the end.</summary>
    public void OnRecovered()
    {
        (_wasExceeded, IsCalm, _mayHaveFewVoters, HasLostMetadata) = (IsExceeded, true, false, false);
        _lostData.Clear();
        _lostUnflushed.Clear();
        _rolledBack.Clear();
        _lagging.Clear();
        _missedCreations.Clear();
    }

    /// <summary>A link gives its copy the source's replication factor, so even a large cluster can have a topic with one replica.</summary>
    private void OnDataLost(Node node)
    {
        _lostData.Add(node);
        _wasExceeded |= TopicsWithoutSpare.Any(name => node.LastImage.Topic(name)?.Partitions is [{ Replicas: [var only] }]
            && only == node.Id);
    }
}

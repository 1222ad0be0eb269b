namespace ActorBroker.Objects;

/// <summary>The names of the objects that describe a cluster.</summary>
/// <remarks><code>
/// cluster/owners/GENERATION-CLUSTER                   the highest generation owns the prefix
/// cluster/nodes/CLUSTER/NODE                          shows that the node uses this store
/// cluster/snapshots/CLUSTER/heartbeat                 rewritten while the cluster runs, with its latest metadata offset
/// cluster/snapshots/CLUSTER/metadata/VERSION          the last name in each of these folders is the newest snapshot
/// cluster/snapshots/CLUSTER/offsets/PARTITION/EPOCH
/// cluster/snapshots/CLUSTER/schemas/EPOCH
/// cluster/snapshots/CLUSTER/connectors/TOPIC-ID/PARTITION/EPOCH
/// cluster/restores/CLUSTER/request, response, report  between the tool and the cluster that is restored
/// cluster/restores/CLUSTER/source, plan               exist while the restore runs
/// </code></remarks>
internal sealed record ClusterObjects(string ClusterId)
{
    public const string Owners = "cluster/owners";
    public const string AllSnapshots = "cluster/snapshots";
    public const string Topics = "topics";

    public string Nodes => $"cluster/nodes/{ClusterId}";

    public string Snapshots => $"{AllSnapshots}/{ClusterId}";

    public string Heartbeat => $"{Snapshots}/heartbeat";

    public string Metadata => $"{Snapshots}/metadata";

    public string Offsets => $"{Snapshots}/offsets";

    public string Schemas => $"{Snapshots}/schemas";

    public string Request => $"{Restore}/request";

    public string Response => $"{Restore}/response";

    /// <summary>Separate from the response, so that a late progress message cannot replace it.</summary>
    public string Report => $"{Restore}/report";

    public string Source => $"{Restore}/source";

    public string Plan => $"{Restore}/plan";

    private string Restore => $"cluster/restores/{ClusterId}";

    public string ConnectorTopic(Guid topicId) => $"{Snapshots}/connectors/{topicId:N}";
}

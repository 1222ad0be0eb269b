using ActorBroker.Fuzz.Running;

namespace ActorBroker.Fuzz.Targets;

/// <summary>The factories of all targets.</summary>
internal static class AllTargets
{
    public static IReadOnlyDictionary<string, Func<FuzzTarget>> Factories { get; } = new Dictionary<string, Func<FuzzTarget>>(
        StringComparer.Ordinal)
    {
        ["requests"] = () => new RequestTarget(),
        ["responses"] = () => new ResponseTarget(),
        ["batches"] = () => new BatchTarget(),
        ["compressed"] = () => new CompressionTarget(),
        ["log-files"] = () => new LogFilesTarget(),
        ["peer-messages"] = () => new PeerMessageTarget(),
        ["peer-links"] = () => new PeerLinkTarget(),
        ["replica-mails"] = () => new ReplicaEnvelopeTarget(),
        ["door-messages"] = () => new GatewayMessageTarget(),
        ["group-records"] = () => new GroupRecordTarget(),
        ["share-groups"] = () => new ShareTarget(),
        ["node"] = () => new NodeTarget(),
        ["node-batches"] = () => new NodeBatchTarget(),
        ["state-files"] = () => new StateFilesTarget(),
        ["logins"] = () => new SaslTarget(),
        ["closed-port"] = () => new SecuredPortTarget(),
        ["akka-port"] = () => new AkkaPortTarget(),
        ["http-port"] = () => new HttpPortTarget(),
        ["ingest"] = () => new IngestTarget(),
        ["metadata"] = () => new MetadataTarget(),
        ["binlog"] = () => new BinlogTarget(),
    };

    /// <summary>Distributes a number of inputs over the targets by weight, with at least one each.</summary>
    public static IReadOnlyList<(string Name, long Count)> Shares(long inputs)
    {
        var weights = Factories.Select(factory =>
        {
            using var target = factory.Value();
            return (factory.Key, target.Weight);
        }).ToArray();
        var all = weights.Sum(each => each.Weight);
        return [.. weights.Select(each => (each.Key, Math.Max(1, (inputs * each.Weight) / all)))];
    }
}

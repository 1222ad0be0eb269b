using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that only a recorded decision destroys a committed record. A copy anywhere on a disk or in the bucket counts, even if
/// no client can read it.</summary>
internal static class StoredCopies
{
    /// <summary>Injects a fault, and notes the records whose last copy it takes.</summary>
    /// <returns>The topics of those records.</returns>
    public static TopicModel[] Inject(ScriptContext run, Action fault)
    {
        var before = FindSent(run, FilesOf(run));
        fault();
        var taken = before.Except(FindSent(run, FilesOf(run))).ToHashSet();
        foreach (var record in taken) record.IsTakenByFault = true;
        return [.. run.Topics.Where(topic => topic.Sent.Any(taken.Contains))];
    }

    /// <summary>Notes the topic's records whose last copy is in a set-aside tail. Purging it is the operator's decision.</summary>
    public static void BeforePurgeOfTails(ScriptContext run, TopicModel topic)
    {
        var isTail = FilesOf(run).ToLookup(file => file.Key.Contains("/trash/set-aside/tail-", StringComparison.Ordinal));
        var purged = FindSent(run, isTail[true]).Except(FindSent(run, isTail[false]));
        foreach (var record in purged.Intersect(topic.Sent)) record.IsTakenByFault = true;
    }

    public static IEnumerable<Symptom> Violations(ScriptContext run)
    {
        var stored = FilesOf(run).SelectMany(file => ReadRecord.In(file.Value)).ToList();
        return
            from topic in run.Topics
            where topic.Cluster == run.Cluster
            let gone = topic.MissingFrom(stored).Where(each => !each.IsTakenByFault && (each.Offset is not null || !each.MayBeDelayed))
            where gone.Any()
            select new Symptom(SymptomKind.Destruction, topic.Name, $"{gone.Count()} records have no copy left, first {gone.First()}");
    }

    /// <summary>A record that is still delayed lies uncompressed inside a control batch, so its value is searched for.</summary>
    private static List<SentRecord> FindSent(ScriptContext run, IEnumerable<KeyValuePair<string, byte[]>> files)
    {
        var contents = files.Select(file => file.Value).ToList();
        var decoded = contents.SelectMany(ReadRecord.In).Select(each => each.Content.Id).ToHashSet();
        var sent = run.Topics.Concat(run.Trashed).SelectMany(topic => topic.Sent);
        return [.. sent.Where(record => decoded.Contains(record.Content.Id) || IsHeld(record))];

        bool IsHeld(SentRecord record) => record is { MayBeDelayed: true, Offset: null or -1, Content.Value: { Length: > 0 } value }
            && contents.Exists(bytes => bytes.AsSpan().IndexOf(value) >= 0);
    }

    private static IEnumerable<KeyValuePair<string, byte[]>> FilesOf(ScriptContext run) => run.Topics.Count + run.Trashed.Count == 0 ? []
        : run.Cluster.Nodes.SelectMany(node => SharedLogBytes.Replay(node.Disk, node.Disk.Contents()))
            .Where(file => file.Key.Contains(".log", StringComparison.Ordinal) && file.Key != SharedLogBytes.FilePath)
            .Concat(run.Cluster.Bucket.Content.Objects.Where(each => each.Key.Contains("/segments/", StringComparison.Ordinal)));
}

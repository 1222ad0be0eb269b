using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that only a recorded decision destroys a committed record. A copy anywhere on a disk or in the bucket counts, even if
/// no client can read it.</summary>
internal static class StoredCopies
{
    /// <summary>Injects a fault, and notes the records whose last copy it takes.</summary>
    /// <returns>The topics of those records.</returns>
    public static TopicModel[] Inject(ScriptContext run, Action fault)
    {
        var before = Find(run);
        fault();
        var taken = before.Select(each => each.Content.Id).Except(Find(run).Select(each => each.Content.Id)).ToHashSet();
        var sent = run.Topics.Concat(run.Trashed).SelectMany(topic => topic.Sent);
        foreach (var record in sent.Where(record => taken.Contains(record.Content.Id)))
        {
            record.IsTakenByFault = true;
        }

        return [.. run.Topics.Where(topic => topic.Sent.Any(record => taken.Contains(record.Content.Id)))];
    }

    /// <summary>Notes the topic's records whose last copy is in a set-aside tail. Purging it is the operator's decision.</summary>
    public static void BeforePurgeOfTails(ScriptContext run, TopicModel topic)
    {
        var elsewhere = Find(run, skipped: "/trash/set-aside/tail-").Select(each => each.Content.Id);
        var purged = Find(run).Select(each => each.Content.Id).Except(elsewhere).ToHashSet();
        foreach (var record in topic.Sent.Where(record => purged.Contains(record.Content.Id)))
        {
            record.IsTakenByFault = true;
        }
    }

    public static IEnumerable<Symptom> Violations(ScriptContext run)
    {
        var stored = Find(run);
        return
            from topic in run.Topics
            where topic.Cluster == run.Cluster
            let gone = topic.MissingFrom(stored).Where(each => !each.IsTakenByFault && (each.Offset is not null || !each.MayBeDelayed))
            where gone.Any()
            select new Symptom(SymptomKind.Destruction, topic.Name, $"{gone.Count()} records have no copy left, first {gone.First()}");
    }

    /// <param name="skipped">A part of the paths that are not searched.</param>
    private static List<ReadRecord> Find(ScriptContext run, string? skipped = null) => run.Topics.Count + run.Trashed.Count == 0 ? [] :
    [
        .. run.Cluster.Nodes.SelectMany(node => node.Disk.Contents()).Where(file => file.Key.Contains(".log", StringComparison.Ordinal))
            .Where(file => skipped is null || !file.Key.Contains(skipped, StringComparison.Ordinal))
            .Concat(run.Cluster.Bucket.Content.Objects.Where(each => each.Key.Contains("/segments/", StringComparison.Ordinal)))
            .SelectMany(file => ReadRecord.In(file.Value)),
    ];
}

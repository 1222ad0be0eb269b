using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor;
using ActorBroker.Topics;

namespace ActorBroker.Simulation.Checks;

/// <summary>Decides whether <c>doctor</c> has told the operator of a symptom: with an alarm of its kind, that names its topic and its
/// offsets. Pure.</summary>
/// <param name="findings">Null if the command fails.</param>
/// <param name="modelTopics">The topics that have a model. An alarm about one of them says nothing about any other subject.</param>
internal sealed class Excuses(IReadOnlyList<Finding>? findings, IReadOnlyCollection<string> modelTopics)
{
    /// <summary>The checks that say why a node, or all of them, cannot work.</summary>
    public static readonly string[] OfNodes = ["no-metadata-leader", "node-away", "node-silent", "storage-error"];

    /// <summary>The checks that say why a partition lacks a leader or a replica.</summary>
    public static readonly string[] OfReplicas = [.. OfNodes, "offline", "records-lost", "too-few-in-sync", "under-replicated"];

    private static readonly string[] OfStops =
    [
        .. OfNodes, "offline", "records-lost", "too-few-in-sync", "damage", "object-lost", "disk-full", "slow-disk", "hung-disk",
        "kafka-link-broken", "hanging-transaction", "connector-failing",
    ];

    public bool Cover(Symptom symptom) => findings is null ? symptom.Kind == SymptomKind.Stop : symptom.Kind switch
    {
        // A loss also stops the clients that remember what was lost, such as a producer with its transaction.
        SymptomKind.Stop => findings.Any(each => (OfStops.Contains(each.Check) || TellsOfLoss(each)) && MayAffect(each, symptom.Subject)),
        SymptomKind.Unrepaired or SymptomKind.Divergence =>
            findings.Any(each => symptom.Checks.Contains(each.Check) && MayAffect(each, symptom.Subject)),
        SymptomKind.Loss or SymptomKind.Duplicate or SymptomKind.Wrong => CoverRecords(symptom, [.. findings.Where(TellsOfLoss)]),
        _ => false,
    };

    /// <summary>Whether the partition has continued without some records. Other damage has to fail a read, and must not change its
    /// result.</summary>
    private static bool TellsOfLoss(Finding finding) =>
        finding.Check is AlarmKinds.PossibleLoss or AlarmKinds.SetAside or AlarmKinds.Rollback
        || finding is { Check: AlarmKinds.LostTail, Command: ["alarms", ..] };

    /// <summary>A finding without offsets names all those of its subject.</summary>
    private static IReadOnlyList<OffsetRange> RangesOf(Finding finding) =>
        finding.Ranges.Count > 0 ? finding.Ranges : [new(finding.Subject, 0, 0, null)];

    /// <summary>A topic also depends on the nodes and the internal topics.</summary>
    private bool MayAffect(Finding finding, string topic) =>
        topic.Length == 0 || RangesOf(finding).Any(range => range.Topic == topic || !modelTopics.Contains(range.Topic));

    private bool CoverRecords(Symptom symptom, Finding[] losses)
    {
        var ranges = losses.SelectMany(RangesOf).ToLookup(range => range.Topic);

        // A rollback concerns the whole cluster.
        if (ranges.Contains("")) return true;

        // Workloads, groups and connectors keep their state in topics without a model.
        if (symptom.Subject.Length == 0) return ranges.Any(topic => !modelTopics.Contains(topic.Key));

        // Without its schemas, a topic accepts and refuses other records.
        if (symptom.Origins.Count == 0) return ranges.Contains(symptom.Subject) || ranges.Contains("__schemas");

        return symptom.Origins.All(origin => ranges[symptom.Subject].Any(origin.Overlaps)
            || (origin.IsTransactional && ranges.Contains(TopicNames.TransactionState)));
    }
}

using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Repair;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that all replicas of a partition end up in sync and equal: byte for byte, or record for record if compacted. No node may
/// keep damage, or a replica that is not assigned to it.</summary>
internal sealed class ReplicaCheck(ScriptContext run)
{
    private Node[] Nodes => run.Cluster.Nodes;

    /// <param name="isIdle">Whether all clients have stopped writing.</param>
    public async Task RunAsync(TimeSpan deadline, bool isIdle)
    {
        var lacksMarker = Nodes.SelectMany(node => node.Alarms).Any(IsOfLostMarker);
        await (lacksMarker ? RequireDifferenceAsync()
            : Task.WhenAll(Nodes.Where(_ => run.Budget.HasDamage).Select(node => ScrubAsync(node, deadline))));
        for (; ; await run.PauseAsync(1))
        {
            Symptom[] found = [.. Unrepaired(OfNodes())];
            found = found.Length == 0 && isIdle ? [.. OfFiles(await LogStartsAsync())] : found;
            if (found.Length == 0 || run.World.Now > deadline)
            {
                run.Symptoms.AddRange(found.Take(5));
                return;
            }
        }
    }

    private static IEnumerable<Symptom> Unrepaired(IEnumerable<string> texts) =>
        texts.Select(text => new Symptom(SymptomKind.Unrepaired, "", text));

    private async Task ScrubAsync(Node node, TimeSpan deadline)
    {
        for (var isClean = false; run.World.Now < deadline; await run.PauseAsync(2))
        {
            await run.TryAsync(deadline - run.World.Now, async () => isClean = await OperatorSteps.ScrubAsync(run, node));
            if (isClean) return;
        }

        run.Report(SymptomKind.Unrepaired, "", $"no scrub of node {node.Id} is clean");
    }

    /// <summary>A scrub does not compare compacted topics, those with erased keys, or what has left the disks.</summary>
    private async Task RequireDifferenceAsync()
    {
        var topics = Nodes.SelectMany(node => node.Alarms).Where(IsOfLostMarker).SelectMany(alarm => run.TopicsOf(alarm.Topic));
        if (topics.Any(topic => !topic.WasCompacted && !topic.MayHave("remote.storage.enable", "true")
                && !topic.Sent.Any(record => record.MayBeErased))
            && !(await Task.WhenAll(Nodes.Select(node => OperatorSteps.ScrubAsync(run, node)))).Contains(false))
        {
            run.Report(SymptomKind.Wrong, "", "no scrub notices that some replicas lack a transaction marker");
        }
    }

    private IEnumerable<string> OfNodes() =>
    [
        .. Nodes.Where(node => node.Refusal is not null).Select(node => $"node {node.Id} was refused: {node.Refusal}"),
        .. Nodes.Where(node => node.Metadata.Substitute is not null).Select(node => $"node {node.Id} has no controller"),
        .. LeaderInvariant.Violations(Nodes),
        .. run.Cluster.Partitions
            .Where(each => each.Value.Replicas.Length < Math.Min(each.Value.TargetReplicaCount, run.Cluster.Image.PlaceableNodes))
            .Select(each => $"{each.Key} has {each.Value.Replicas.Length} of {each.Value.TargetReplicaCount} replicas"),
    ];

    private IEnumerable<Symptom> OfFiles(Dictionary<TopicPartition, long> starts)
    {
        var partitions = run.Cluster.Partitions;
        var startsByFolder = starts.ToDictionary(each => FolderOf(each.Key), each => each.Value);

        var left =
            from node in Nodes
            let assigned = partitions.Where(each => each.Value.Replicas.Contains(node.Id)).Select(each => FolderOf(each.Key))
            from folder in node.Folders.Except(assigned)
            select $"node {node.Id} keeps {folder}, which is not assigned to it";
        return partitions.SelectMany(each => Compare(each.Key, each.Value, starts.GetValueOrDefault(each.Key))).Concat(Unrepaired(
        [
            .. left,
            .. Nodes.SelectMany(node => node.Alarms.Where(alarm => !IsDue(node, alarm))
                .Select(alarm => $"node {node.Id} has raised an alarm: {alarm.Reason}")),
            .. run.Budget.HasDamage ? Nodes.SelectMany(node => DiskDamage.UnrepairedDamage(node, startsByFolder)) : [],
            .. run.Cluster.TiersAllTopics ? BucketInvariants.Violations(run.Cluster.Bucket, Nodes) : [],
        ]));
    }

    private string FolderOf(TopicPartition name) => PartitionFolder.NameOf(run.Cluster.Image.StoredNameOf(name));

    /// <summary>Whether the faults call for an alarm, although the clients have noticed nothing.</summary>
    private bool IsDue(Node node, SetAside alarm)
    {
        var beganWithoutNotes = !ClusterFeature.ReplicaFacts.IsIn(run.Cluster.FirstRelease.Version);
        return Says(LossLedger.Reason) || IsOfLostMarker(alarm)
            || (Says("nor of its deletion") && run.Budget.UnrecordedDeletions.Contains(alarm.Topic))
            || (Says("the leader lacks them") && run.Budget.HasJournalOlderThanLogs(node))
            || (Says(RecordDisposal.UntrackedTail) && (beganWithoutNotes || run.Budget.ChangedNotes.Contains(node)))
            || (alarm.Kind == SetAsideKind.Unflushed && run.Budget.TopicsWithoutSpare.Contains(alarm.Topic));

        bool Says(string cause) => alarm.Reason.EndsWith(cause, StringComparison.Ordinal);
    }

    private bool IsOfLostMarker(SetAside alarm) => run.TopicsOf(alarm.Topic) is [{ HasAcceptedLoss: true }]
        && alarm.Reason.EndsWith(LossLedger.MarkersDiffer, StringComparison.Ordinal);

    private IEnumerable<Symptom> Compare(TopicPartition name, PartitionImage partition, long start)
    {
        var leaderLog = partition.Leader == NodeId.None ? [] : Nodes[partition.Leader.Value - 1].LogOf(name);
        byte[][] logs = [.. partition.Replicas.Select(node => Nodes[node.Value - 1].LogOf(name))
            .Select(log => LogBytes.WithoutUncommittedTail(log, leaderLog, partition.Epoch))];

        // Some replicas may have compacted the predecessor of a lost record, and others not.
        var isEqual = run.TopicsOf(name.Topic) is [{ WasCompacted: true } topic]
            ? LogBytes.HaveSameState(LogBytes.FromCommonStart(logs, Math.Max(start, topic.LastLossFrom)))
            : IsCompacted(name.Topic) ? LogBytes.HaveSameState(logs)
            : LogBytes.AreSame(logs, start, run.TopicsOf(name.Topic) is [{ HasAcceptedLoss: true }]);
        if (!isEqual && !Nodes.SelectMany(node => node.Alarms).Any(alarm => alarm.Topic == name.Topic && IsOfLostMarker(alarm)))
        {
            yield return new(
                SymptomKind.Divergence, name.Topic, $"the replicas of {name} have {string.Join(", ", logs.Select(it => it.Length))} bytes");
        }

        if (logs.Any(LogBytes.HasRaftBatch))
        {
            yield return new(SymptomKind.Wrong, name.Topic, $"an election or a membership change took an offset of {name}");
        }
    }

    private bool IsCompacted(string topic) => topic is TopicNames.ConsumerOffsets or TopicNames.TransactionState
        || run.Cluster.Image.Topic(topic)!.Configs.GetValueOrDefault("cleanup.policy", "").Contains("compact", StringComparison.Ordinal);

    private async Task<Dictionary<TopicPartition, long>> LogStartsAsync()
    {
        Dictionary<TopicPartition, long> starts = [];
        var isHidden = run.Cluster.Partitions.Keys.ToLookup(name => TrashNames.IsHiddenName(name.Topic));
        await run.TryAsync(TimeSpan.FromSeconds(2), async () => starts =
            (await run.Cluster.Admin.OffsetsAsync([.. isHidden[false]], OffsetSpec.Earliest, TimeSpan.FromSeconds(2)))
            .ToDictionary(start => start.Key, start => start.Value.Offset.Value));
        foreach (var name in isHidden[true]) starts[name] = Nodes.Max(node => node.Directory.FindAny(name)?.Metrics?.Start ?? 0);
        return starts;
    }
}

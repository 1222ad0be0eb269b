using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Partitions.Repair;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that all replicas of a partition end up in sync and equal: byte for byte, or record for record if compacted. No node may
/// keep damage, or a replica that is not assigned to it.</summary>
internal sealed class ReplicaCheck(ScriptContext run)
{
    private Node[] Nodes => run.Cluster.Nodes;

    /// <summary>Otherwise no power failure is a reason for an alarm.</summary>
    private bool MayLackRecords => run.Budget.HasDamage || !Nodes.All(node => node.HasAlwaysFlushed);

    /// <param name="isIdle">Whether all clients have stopped writing.</param>
    public async Task RunAsync(TimeSpan deadline, bool isIdle)
    {
        var lacksMarker = Nodes.SelectMany(node => node.Alarms).Any(IsOfLostMarker);
        await (lacksMarker ? RequireDifferenceAsync()
            : Task.WhenAll(Nodes.Where(_ => run.Budget.HasDamage).Select(node => ScrubAsync(node, deadline))));
        for (; ; await run.PauseAsync(1))
        {
            Symptom[] found = [.. OfNodes()];
            found = found.Length == 0 && isIdle ? [.. OfFiles(await LogStartsAsync())] : found;
            if (found.Length == 0 || run.World.Now > deadline)
            {
                run.Symptoms.AddRange(found.Take(5));
                return;
            }
        }
    }

    /// <param name="checks">Those of <c>doctor</c> that report this state.</param>
    private static Symptom Unrepaired(string topic, string text, params string[] checks) =>
        new(SymptomKind.Unrepaired, topic, text) { Checks = checks };

    private static string CheckOf(SetAside alarm) => alarm.Kind switch
    {
        SetAsideKind.Rollback => AlarmKinds.Rollback,
        SetAsideKind.Unflushed => AlarmKinds.PossibleLoss,
        SetAsideKind.Unchecked => AlarmKinds.UncheckedRecords,
        _ => AlarmKinds.SetAside,
    };

    private async Task ScrubAsync(Node node, TimeSpan deadline)
    {
        for (var isClean = false; run.World.Now < deadline; await run.PauseAsync(2))
        {
            await run.TryAsync(deadline - run.World.Now, async () => isClean = await OperatorSteps.ScrubAsync(run, node));
            if (isClean) return;
        }

        run.Symptoms.Add(Unrepaired("", $"no scrub of node {node.Id} is clean", [.. Excuses.OfReplicas, "damage", "object-lost"]));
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

    private IEnumerable<Symptom> OfNodes() =>
    [
        .. Nodes.Where(node => node.Refusal is not null)
            .Select(node => Unrepaired("", $"node {node.Id} was refused: {node.Refusal}", Excuses.OfNodes)),
        .. Nodes.Where(node => node.Metadata.Substitute is not null)
            .Select(node => Unrepaired("", $"node {node.Id} has no controller", [.. Excuses.OfNodes, AlarmKinds.Rollback])),
        .. LeaderInvariant.ViolationsByTopic(Nodes).Select(each => Unrepaired(each.Topic, each.Text, Excuses.OfReplicas)),
        .. run.Cluster.Partitions
            .Where(each => each.Value.Replicas.Length < Math.Min(each.Value.TargetReplicaCount, run.Cluster.Image.PlaceableNodes))
            .Select(each => Unrepaired(
                each.Key.Topic, $"{each.Key} has {each.Value.Replicas.Length} of {each.Value.TargetReplicaCount} replicas",
                Excuses.OfReplicas)),
    ];

    private IEnumerable<Symptom> OfFiles(Dictionary<TopicPartition, long> starts)
    {
        var partitions = run.Cluster.Partitions;
        var startsByFolder = starts.ToDictionary(each => FolderOf(each.Key), each => each.Value);

        var left =
            from node in Nodes
            let assigned = partitions.Where(each => each.Value.Replicas.Contains(node.Id)).Select(each => FolderOf(each.Key))
            from folder in node.Folders.Except(assigned)
            select Unrepaired("", $"node {node.Id} keeps {folder}, which is not assigned to it", AlarmKinds.Rollback);
        var damage = run.Budget.HasDamage ? Nodes.SelectMany(node => DiskDamage.UnrepairedDamage(node, startsByFolder)) : [];
        var objects = run.Cluster.TiersAllTopics ? BucketInvariants.Violations(run.Cluster.Bucket, Nodes) : [];
        return
        [
            .. partitions.SelectMany(each => Compare(each.Key, each.Value, starts.GetValueOrDefault(each.Key))),
            .. left,
            .. Nodes.SelectMany(node => node.Alarms.Where(alarm => !IsDue(node, alarm))
                .Select(alarm => Unrepaired(alarm.Topic, $"node {node.Id} has raised an alarm: {alarm.Reason}", CheckOf(alarm)))),
            .. Nodes.Where(_ => !MayLackRecords).SelectMany(
                node => node.Machine?.System.GetExtension<NodeStorage>()?.Damage.Open ?? [],
                (node, open) => Unrepaired(open.Partition.Topic, $"node {node.Id} reports damage without a cause: {open}", "damage")),
            .. damage.Select(text => Unrepaired("", text, "damage")),
            .. objects.Select(text => Unrepaired("", text, "object-store", "upload-lag", "object-lost", AlarmKinds.Rollback)),
        ];
    }

    private string FolderOf(TopicPartition name) => PartitionFolder.NameOf(run.Cluster.Image.StoredNameOf(name));

    /// <summary>Whether the faults call for an alarm, although the clients have noticed nothing.</summary>
    private bool IsDue(Node node, SetAside alarm)
    {
        return (Says(LossLedger.Reason) && WasGivenUp(alarm)) || IsOfLostMarker(alarm) || Says(UncleanElectionAlarm.Cause)
            || (Says("the leader lacks them") && run.Budget.HasJournalOlderThanLogs(node))
            || (Says(RecordDisposal.UntrackedTail) && run.Budget.ChangedNotes.Contains(node))
            || (alarm.Kind == SetAsideKind.Unflushed && run.Budget.TopicsWithoutSpare.Contains(alarm.Topic) && MayLackRecords);

        bool Says(string cause) => alarm.Reason.EndsWith(cause, StringComparison.Ordinal);
    }

    private bool IsOfLostMarker(SetAside alarm) =>
        alarm.Reason.EndsWith(LossLedger.MarkersDiffer, StringComparison.Ordinal) && alarm.Offsets is { } offsets
        && LossesOf(new(alarm.Topic, offsets.Partition)).Any();

    private bool WasGivenUp(SetAside alarm) =>
        alarm.Offsets is var (partition, from, end) && WasGivenUp(new(alarm.Topic, partition), from, end);

    private bool WasGivenUp(TopicPartition name, long from, long end) =>
        LossesOf(name).Any(lost => lost.From.Value <= from && end <= lost.End.Value);

    private IEnumerable<DamagedRange> LossesOf(TopicPartition name) => Nodes.SelectMany(node => node.AcceptedLosses)
        .Where(loss => loss.Partition == name || loss.Partition == run.Cluster.Image.StoredNameOf(name)).Select(loss => loss.Range);

    private IEnumerable<Symptom> Compare(TopicPartition name, PartitionImage partition, long start)
    {
        var leaderLog = partition.Leader == NodeId.None ? [] : Nodes[partition.Leader.Value - 1].LogOf(name);
        byte[][] logs = [.. partition.Replicas.Select(node => Nodes[node.Value - 1].LogOf(name))
            .Select(log => LogBytes.WithoutUncommittedTail(log, leaderLog, partition.Epoch))];

        // Some replicas may have compacted the predecessor of a lost record, and others not.
        var isEqual = run.TopicsOf(name.Topic) is [{ WasCompacted: true } topic]
            ? LogBytes.HaveSameState(LogBytes.FromCommonStart(logs, Math.Max(start, topic.LastLossFrom)))
            : IsCompacted(name.Topic)
                ? LogBytes.HaveSameState(TrashNames.IsHiddenName(name.Topic) ? LogBytes.FromCommonStart(logs, start) : logs)
            : LogBytes.AreSame(logs, start, offset => WasGivenUp(name, offset, offset + 1));
        if (!isEqual && !Nodes.SelectMany(node => node.Alarms).Any(alarm => alarm.Topic == name.Topic && IsOfLostMarker(alarm)))
        {
            var sizes = string.Join(", ", logs.Select(log => log.Length));
            yield return new(SymptomKind.Divergence, name.Topic, $"the replicas of {name} have {sizes} bytes") { Checks = ["damage"] };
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

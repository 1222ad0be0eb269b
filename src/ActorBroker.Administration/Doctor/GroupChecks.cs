using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of consumer groups and what blocks them. Only partitions with a suspect offset are queried further.</summary>
internal sealed class GroupChecks(BrokerAdmin admin, ClusterSample sample, CancellationToken ct)
{
    private const int GroupsAtOnce = 16;

    /// <summary>Well above the clients' default transaction timeout of one minute.</summary>
    private static readonly TimeSpan LongTransaction = TimeSpan.FromMinutes(5);

    /// <summary>The committed offsets that are behind the end of a reachable partition.</summary>
    private readonly CommittedOffsetMetrics[] _lagging = LaggingOffsets(sample);

    public async Task<IEnumerable<Finding>> OfCommittedOffsetsAsync()
    {
        var missed = await MissedRecordsAsync();
        var (reachable, empty) = (sample.Reachable(), sample.Groups.Where(each => each.State == "Empty").ToLookup(each => each.GroupId));
        List<Finding> findings = [];
        foreach (var partitions in sample.Progress())
        {
            var (group, topic) = partitions.Key;
            if (missed.GetValueOrDefault(partitions.Key) is > 0 and var lost)
            {
                findings.Add(OfMissedRecords(group, topic, lost, isStopped: empty.Contains(group)));
            }
            // Retry topics are skipped: their delayed records occupy offsets that no committed offset passes, so they can show lag with
            // nothing to read.
            else if (empty[group].FirstOrDefault() is { } stopped && RetryTopics.GroupOf(topic) is null
                && OfStoppedGroup(stopped, topic, [.. partitions.Where(each => reachable.Contains(each.Partition))]) is { } finding)
            {
                findings.Add(finding);
            }
        }

        return findings;
    }

    /// <summary>A partition that has lost its last records uses their offsets again, and a group that had read them skips the new
    /// ones.</summary>
    public async Task<IEnumerable<Finding>> OfOffsetsPastTheEndAsync()
    {
        var reachable = sample.Reachable();
        var suspects = sample.CommittedOffsets.Where(committed => reachable.Contains(committed.Partition)
            && committed.Offset > sample.Ends.GetValueOrDefault(committed.Partition, long.MaxValue)).ToArray();
        if (suspects.Length == 0) return [];

        // The sample may have read an end before the commit.
        var ends = await admin.OffsetsAsync([.. suspects.Select(committed => committed.Partition).Distinct()], OffsetSpec.Latest, ct: ct);
        var lostFrom = Alarm.ReusedOffsetsOf(Alarm.AllOf(sample.Metrics));
        return suspects.Where(committed => committed.Offset > ends[committed.Partition].Offset.Value)
            .OrderBy(committed => !lostFrom.ContainsKey(committed.Partition))
            .DistinctBy(committed => (committed.GroupId, committed.Partition.Topic))
            .Select(each => OfOffsetPastTheEnd(each, ends[each.Partition].Offset.Value, lostFrom.ContainsKey(each.Partition)));
    }

    public async Task<IEnumerable<Finding>> OfMembersAsync()
    {
        var topics = sample.State.Topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length);
        List<Finding> findings = [];
        foreach (var chunk in sample.Groups.Where(group => group is { State: "Stable", ProtocolType: "consumer" }).Chunk(GroupsAtOnce))
        {
            foreach (var group in await Task.WhenAll(chunk.Select(group => admin.DescribeGroupAsync(group.GroupId, ct: ct))))
            {
                findings.AddRange(OfMembers(group, topics));
            }
        }

        return findings;
    }

    /// <param name="partitions">The partition count of each topic.</param>
    public static IEnumerable<Finding> OfMembers(GroupDescription group, IReadOnlyDictionary<string, int> partitions)
    {
        var (name, retries) = (group.GroupId, RetryTopics.RetryOf(group.GroupId));
        string[] read =
            [.. group.Members.SelectMany(member => member.Topics.Concat(member.Partitions.Select(each => each.Topic))).Distinct()];
        if (read.Length > 0 && partitions.ContainsKey(retries) && !read.Contains(retries))
        {
            yield return ConsumerDefinitions.RetriesUnread.FindingOf(
                name, $"no member of group {name} reads {retries}: its failed records are never retried", "groups", "describe", name);
        }

        var largest = read.Where(topic => topic != retries && partitions.ContainsKey(topic)).MaxBy(topic => partitions[topic]);
        if (largest is not null && partitions[largest] < group.Members.Length
            && group.Members.Count(member => member.Partitions.IsEmpty) is > 0 and var idle)
        {
            yield return ConsumerDefinitions.IdleMembers.FindingOf(
                name, $"{idle} of {group.Members.Length} members of group {name} have no partition",
                "topics", "add-partitions", largest, "--total", $"{group.Members.Length}");
        }
    }

    public async Task<IEnumerable<Finding>> OfTransactionsAsync()
    {
        var old = await admin.ListTransactionsAsync(LongTransaction, ct: ct).IfSupportedAsync() ?? [];
        List<Finding> findings =
        [
            .. old.Where(transaction => transaction.State == "Ongoing").Select(transaction => ConsumerDefinitions.LongTransaction.FindingOf(
                transaction.TransactionalId,
                $"a transaction of {transaction.TransactionalId} is open for more than {LongTransaction.TotalMinutes} minutes: it blocks "
                    + "read_committed consumers",
                "transactions", "abort", transaction.TransactionalId)),
        ];
        var blocked = MayBeBlocked();
        var hanging = blocked.Length == 0 ? null : await OpenTransactions.ReadAsync(admin, blocked, ct).IfSupportedAsync();
        var topics = (hanging?.Hanging ?? []).Select(producer => producer.Partition.Topic).Distinct();
        findings.AddRange(topics.Select(topic => ConsumerDefinitions.HangingTransaction.FindingOf(
            topic, $"a transaction is open in {topic} that no coordinator will end: it blocks read_committed consumers indefinitely",
            "transactions", "hanging", topic, "--abort")));
        return findings;
    }

    public async Task<IEnumerable<Finding>> OfDeadLettersAsync()
    {
        var reachable = sample.Reachable();
        var isWhole = sample.State.Topics.Where(topic => DeadLetterAdmin.IsDeadLetterTopic(topic.Name))
            .All(topic => topic.Partitions.All(each => reachable.Contains(new TopicPartition(topic.Name, each.Number))));
        if (!isWhole) throw new AdministrationException("not all of their partitions can be reached");
        List<Finding> findings = [];
        foreach (var topic in (await admin.ListDeadLetterTopicsAsync(ct)).Where(topic => topic.Count > 0))
        {
            var remedy = await RemedyForDeadLettersAsync(topic.Name);
            findings.Add(new(
                ConsumerDefinitions.DeadLetters, topic.Name,
                $"{topic.Name} has {(topic.HasMore ? "more than " : "")}{MessageFormat.Count(topic.Count, "dead letter")} not yet replayed",
                $"{remedy}. The reasons are shown by", "dead-letters", "list", topic.Name, "--by-reason"));
        }

        return findings;
    }

    private async Task<string> RemedyForDeadLettersAsync(string topic)
    {
        if (await admin.HasDatabaseChangesAsync(topic, ct))
        {
            return "these are changes of a database, so do not replay them. Fix the cause, read their table again with "
                + $"`actorbroker connect snapshot NAME TABLE`, and run `actorbroker topics delete {topic}`";
        }

        return await admin.ReadDeadLettersAsync(topic, ct: ct).FirstOrDefaultAsync(ct) is { IsInputOfSource: true }
            ? "these are a source's input, so give it the corrected input instead of replaying them, and run "
                + $"`actorbroker topics delete {topic}`"
            : $"fix the cause, and run `actorbroker dead-letters replay {topic} --all`. Unless they are a group's, name their source "
                + "topic with --to";
    }

    /// <summary>A reset keeps each offset within its log, so a shift by 0 changes only those that are outside.</summary>
    private static string[] ResetIntoLog(string group, string topic) =>
        ["groups", "reset-offsets", group, "--topic", topic, "--by", "0", "--execute"];

    private static Finding OfMissedRecords(string group, string topic, long count, bool isStopped)
    {
        var prevention = $"if a shortened retention removed them, `actorbroker trash restore {topic} --as NEW` has them. "
            + "Keep records longer, or read "
            + "sooner";
        var text = $"{topic} has deleted up to {MessageFormat.Count(count, "record")} that group {group} had not read";
        return isStopped
            ? new(
                ConsumerDefinitions.RecordsMissed, group, text,
                $"{prevention}. Have the group continue at the oldest record that is left", ResetIntoLog(group, topic))
            : new(ConsumerDefinitions.RecordsMissed, group, text, $"{prevention}; its retention is shown by", "topics", "describe", topic);
    }

    /// <param name="isLossKnown">An alarm has the first lost offset.</param>
    private static Finding OfOffsetPastTheEnd(CommittedOffsetMetrics committed, long end, bool isLossKnown)
    {
        var (group, topic) = (committed.GroupId, committed.Partition.Topic);
        var text = $"group {group} has committed offset {committed.Offset} in {committed.Partition}, which ends at {end}: it will skip "
            + "the records that are written up to there";
        return isLossKnown
            ? new(
                ConsumerDefinitions.OffsetPastEnd, group, text,
                "stop its consumers, and go back to the first lost offset of each partition",
                "groups", "reset-offsets", group, "--before-loss", "--execute")
            : new(
                ConsumerDefinitions.OffsetPastEnd, group, text,
                "stop its consumers, and go back to the end; if records were written since a loss, go back further with --by -N",
                ResetIntoLog(group, topic));
    }

    private static Finding? OfStoppedGroup(GroupSummary group, string topic, PartitionProgress[] partitions)
    {
        var behind = Array.FindAll(partitions, each => each.Unread > 0);
        var uncommitted = Array.FindAll(behind, each => each.Committed is null);

        // A group that never had a member belongs to consumers that choose their partitions, and may want no others.
        var hasSubscribed = group.ProtocolType.Length > 0;
        if (behind.Length == 0 || (!hasSubscribed && uncommitted.Length == behind.Length)) return null;

        var unread = MessageFormat.Count(behind.Sum(each => each.Unread) ?? 0, "record");
        var detail = uncommitted.Length == 0 ? ""
            : $", {uncommitted.Sum(each => each.Unread)} of them in {MessageFormat.Count(uncommitted.Length, "partition")} "
                + "without a commit";
        return ConsumerDefinitions.NoConsumers.FindingOf(
            group.GroupId, $"group {group.GroupId} has no members, and is {unread} behind in {topic}{detail}",
            "groups", "delete", group.GroupId);
    }

    /// <summary>The offsets between each group's commits and the log starts.</summary>
    private async Task<Dictionary<(string Group, string Topic), long>> MissedRecordsAsync()
    {
        if (_lagging.Length == 0) return [];
        var starts = await admin.OffsetsAsync([.. _lagging.Select(committed => committed.Partition)], OffsetSpec.Earliest, ct: ct);
        return _lagging.GroupBy(committed => (committed.GroupId, committed.Partition.Topic)).ToDictionary(
            offsets => offsets.Key, offsets => offsets.Sum(each => Math.Max(0, starts[each.Partition].Offset.Value - each.Offset)));
    }

    /// <summary>Asking every partition would activate the passivated ones. Lag is the only sign that other brokers give.</summary>
    private TopicPartition[] MayBeBlocked()
    {
        var reported =
            from topic in sample.Metrics.Values.SelectMany(node => node.Topics)
            from replica in topic.Replicas
            where replica is { IsLeader: true, HasOpenTransaction: true }
            select new TopicPartition(topic.Name, replica.Partition);
        return [.. reported.Intersect(sample.Reachable()).Union(_lagging.Select(committed => committed.Partition))];
    }

    private static CommittedOffsetMetrics[] LaggingOffsets(ClusterSample sample)
    {
        var reachable = sample.Reachable();
        return [.. sample.CommittedOffsets.Where(committed => sample.LagOf(committed) > 0 && reachable.Contains(committed.Partition))];
    }
}

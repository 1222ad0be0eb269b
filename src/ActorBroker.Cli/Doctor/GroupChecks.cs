using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using static ActorBroker.Cli.Doctor.Severity;

namespace ActorBroker.Cli.Doctor;

/// <summary>The checks of consumer groups and what blocks them. Only partitions with consumer lag are queried further.</summary>
internal sealed class GroupChecks(BrokerAdmin admin, ClusterSample load, CancellationToken ct)
{
    private const int GroupsAtOnce = 16;

    /// <summary>Well above the clients' default transaction timeout of one minute.</summary>
    private static readonly TimeSpan LongTransaction = TimeSpan.FromMinutes(5);

    private readonly PositionFigures[] _behind = Behind(load);

    public async Task<IEnumerable<Finding>> OfCommittedOffsetsAsync()
    {
        if (_behind.Length == 0) return [];
        var starts = await admin.OffsetsAsync([.. _behind.Select(committed => committed.Partition)], OffsetSpec.Earliest, ct: ct);
        var empty = load.Groups.Where(group => group.State == "Empty").Select(group => group.GroupId).ToHashSet();
        List<Finding> findings = [];
        foreach (var offsets in _behind.GroupBy(committed => (committed.GroupId, committed.Partition.Topic)))
        {
            var (group, topic) = offsets.Key;
            if (offsets.Sum(committed => Math.Max(0, starts[committed.Partition].Offset.Value - committed.Offset)) is > 0 and var lost)
            {
                findings.Add(
                    new(Warning, "records-missed", group,
                        $"{topic} has deleted up to {Words.Count(lost, "record")} that group {group} had not read",
                    "keep records longer, or read sooner; its retention is shown by", "topics", "describe", topic));
            }
            // Delayed records occupy offsets that no committed offset passes.
            else if (empty.Contains(group) && RetryTopics.GroupOf(topic) is null)
            {
                findings.Add(
                    new(Advice, "nobody-reads", group,
                        $"group {group} has no members, and is {Words.Count(offsets.Sum(load.LagOf) ?? 0, "record")} behind in {topic}",
                    "start its consumers; if it is not needed any more", "groups", "delete", group));
            }
        }

        return findings;
    }

    public async Task<IEnumerable<Finding>> OfMembersAsync()
    {
        var topics = load.State.Topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length);
        List<Finding> findings = [];
        foreach (var chunk in load.Groups.Where(group => group is { State: "Stable", ProtocolType: "consumer" }).Chunk(GroupsAtOnce))
        {
            foreach (var group in await Task.WhenAll(chunk.Select(group => admin.DescribeGroupAsync(group.GroupId, ct: ct))))
            {
                findings.AddRange(OfMembers(group, topics));
            }
        }

        return findings;
    }

    /// <param name="partitions">Of each topic.</param>
    public static IEnumerable<Finding> OfMembers(GroupDescription group, IReadOnlyDictionary<string, int> partitions)
    {
        var (name, retries) = (group.GroupId, RetryTopics.RetryOf(group.GroupId));
        string[] read =
            [.. group.Members.SelectMany(member => member.Topics.Concat(member.Partitions.Select(each => each.Topic))).Distinct()];
        if (read.Length > 0 && partitions.ContainsKey(retries) && !read.Contains(retries))
        {
            yield return new(
                Warning, "retries-unread", name, $"no member of group {name} reads {retries}: its failed records are never retried",
                "subscribe to it beside the other topics; the members are shown by", "groups", "describe", name);
        }

        var largest = read.Where(topic => topic != retries && partitions.ContainsKey(topic)).MaxBy(topic => partitions[topic]);
        if (largest is not null && partitions[largest] < group.Members.Length
            && group.Members.Count(member => member.Partitions.IsEmpty) is > 0 and var idle)
        {
            yield return new(Advice, "idle-members", name, $"{idle} of {group.Members.Length} members of group {name} have no partition",
                "unless they are standbys, add partitions; this changes the partition of existing keys", "topics", "add-partitions",
                largest, "--total", $"{group.Members.Length}");
        }
    }

    public async Task<IEnumerable<Finding>> OfTransactionsAsync()
    {
        var old = await admin.ListTransactionsAsync(LongTransaction, ct: ct).IfSupportedAsync() ?? [];
        List<Finding> findings =
        [
            .. old.Where(transaction => transaction.State == "Ongoing").Select(transaction => new Finding(
                Warning, "long-transaction", transaction.TransactionalId,
                $"a transaction of {transaction.TransactionalId} is open for more than {LongTransaction.TotalMinutes} minutes: it blocks "
                    + "read_committed consumers",
                "if its producer is stuck, fence it", "transactions", "abort", transaction.TransactionalId)),
        ];
        var hanging = _behind.Length == 0
            ? null
            : await OpenTransactions.ReadAsync(admin, [.. _behind.Select(committed => committed.Partition).Distinct()], ct)
                .IfSupportedAsync();
        findings.AddRange((hanging?.Hanging ?? []).Select(producer => producer.Partition.Topic).Distinct().Select(topic => new Finding(
            Problem, "hanging-transaction", topic,
            $"a transaction is open in {topic} that no coordinator will end: it blocks read_committed consumers indefinitely",
            "abort it", "transactions", "hanging", topic, "--abort")));
        return findings;
    }

    public async Task<IEnumerable<Finding>> OfDeadLettersAsync()
    {
        var reachable = load.Reachable();
        var isWhole = load.State.Topics.Where(topic => DeadLetterAdmin.IsDeadLetterTopic(topic.Name))
            .All(topic => topic.Partitions.All(each => reachable.Contains(new TopicPartition(topic.Name, each.Number))));
        return (isWhole ? await admin.ListDeadLetterTopicsAsync(ct) : throw new CliException("not all of their partitions can be reached"))
            .Where(topic => topic.Count > 0).Select(topic => new Finding(
                Warning, "dead-letters", topic.Name,
                $"{topic.Name} has {(topic.HasMore ? "more than " : "")}{Words.Count(topic.Count, "dead letter")} not yet replayed",
                "see why, fix that, and replay them", "dead-letters", "list", topic.Name, "--by-reason"));
    }

    private static PositionFigures[] Behind(ClusterSample load)
    {
        var reachable = load.Reachable();
        return [.. load.CommittedOffsets.Where(committed => load.LagOf(committed) > 0 && reachable.Contains(committed.Partition))];
    }
}
